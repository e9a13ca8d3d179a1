//go:build unix && !linux && !darwin

package repo

import "golang.org/x/sys/unix"

// fileIdentity returns the inode number of a file and the time of the last change of the inode, in nanoseconds.
func fileIdentity(path string) (number uint64, created int64, err error) {
	var st unix.Stat_t
	err = unix.Stat(path, &st)
	return st.Ino, st.Ctim.Nano(), err
}
