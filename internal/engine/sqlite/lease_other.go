//go:build !linux

package sqlite

// IsOnlyUser reports whether it is certain that nobody else has the file of the main database open. Only Linux can tell.
func (c *Conn) IsOnlyUser() bool { return false }
