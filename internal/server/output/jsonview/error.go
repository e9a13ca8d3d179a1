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
