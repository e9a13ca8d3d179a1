package repo

import "golang.org/x/sys/unix"

// fileIdentity returns the inode number of a file and its time of creation, in nanoseconds. A replica may keep the time, but APFS
// does not reuse the number.
func fileIdentity(path string) (number uint64, created int64, err error) {
	var st unix.Stat_t
	err = unix.Stat(path, &st)
	return st.Ino, st.Btim.Nano(), err
}
