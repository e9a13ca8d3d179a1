package folderstamp

import "golang.org/x/sys/unix"

// identify relies on APFS, which does not reuse an inode number. A copy may keep the time of creation.
func identify(path string) (identity, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return identity{number: stat.Ino, created: stat.Btim.Nano(), hasBirthTime: true}, err
}
