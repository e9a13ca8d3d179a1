package sqlite

import (
	"golang.org/x/sys/unix"
	sqlite3 "modernc.org/sqlite/lib"
)

// IsOnlyUser reports whether it is certain that nobody else has the file of the main database open, not even without a lock. The kernel
// grants a write lease only then. It refuses one also to anybody but the owner of the file, and on some file systems.
func (c *Conn) IsOnlyUser() bool {
	file := deref[sqlite3.TunixFile](c.pager().Ffd)
	if file.FpMethod == 0 {
		return false
	}

	// Whoever opens the file during the lease causes a signal. Unlike SIGIO, this one ends no process.
	descriptor := uintptr(file.Fh)
	if _, err := unix.FcntlInt(descriptor, unix.F_SETSIG, int(unix.SIGURG)); err != nil {
		return false
	}
	if _, err := unix.FcntlInt(descriptor, unix.F_SETLEASE, unix.F_WRLCK); err != nil {
		return false
	}
	_, err := unix.FcntlInt(descriptor, unix.F_SETLEASE, unix.F_UNLCK)
	return err == nil
}
