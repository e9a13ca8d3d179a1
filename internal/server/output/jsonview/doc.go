// Package jsonview has the JSON of a ledger: what --json prints, and what a server responds with.
//
// Each record is a struct X with a function XOf, which makes it from the results of packages ledger and repo. The names of the
// fields are stable: fields are added and never renamed. INTEGER is a number, BLOB a string "0x…", NULL is null, a hash is 64
// digits and a time is RFC 3339 in UTC. Write and Line turn a record into text that is safe for a terminal.
package jsonview
