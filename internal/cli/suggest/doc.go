// Package suggest finds what a user probably meant: the closest name after a typing error, or our equivalent of a command, flag or
// statement of Git, Dolt, psql or sqlite3.
package suggest
