package repo

import "golang.org/x/sys/unix"

// fileIdentity returns the inode number of a file and its time of creation, in nanoseconds. The number alone is not enough,
// because the system reuses it. If the file system does not record creation, the time is that of the last change of the inode,
// which chmod and chown also set.
func fileIdentity(path string) (number uint64, created int64, err error) {
	var x unix.Statx_t
	if unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_INO|unix.STATX_BTIME, &x) == nil && x.Mask&unix.STATX_BTIME != 0 && x.Btime.Sec != 0 {
		return x.Ino, x.Btime.Sec*1e9 + int64(x.Btime.Nsec), nil
	}
	var st unix.Stat_t
	err = unix.Stat(path, &st)
	return st.Ino, st.Ctim.Nano(), err
}
