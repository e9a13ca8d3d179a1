// Package jsonview has the JSON of a ledger: what --json prints, and what a server answers.
//
// Each record is a struct X with a function XOf, which makes it from the results of packages ledger and repo. The names of the
// fields are stable: fields are added and never renamed. INTEGER is a number, BLOB a string "0x…", NULL is null, a hash is 64
// digits and a time is RFC 3339 in UTC. Write and Line turn a record into text that is safe for a terminal.
package jsonview

// ErrorDocument is what --json prints on standard error.
type ErrorDocument struct {
	Error Error `json:"error"`
}

// Error is an error with its remedy.
type Error struct {
	Code string `json:"code"` // "" where there is none
	What string `json:"what"`
	Next string `json:"next"`
	Exit int    `json:"exit"`

	Why *Refusal `json:"why,omitempty"` // the values and rows that explain a contract's refusal
}
