package folderstamp

import (
	"fmt"

	"golang.org/x/sys/unix"
)

func identify(path string) (identity, error) {
	var stat unix.Stat_t
	if err := unix.Stat(path, &stat); err != nil {
		return identity{}, err
	}
	id := identity{number: stat.Ino, created: stat.Ctim.Nano()}

	var extended unix.Statx_t
	err := unix.Statx(unix.AT_FDCWD, path, 0, unix.STATX_BTIME, &extended) // an old kernel or a sandbox refuses the call
	id.hasBirthTime = err == nil && extended.Mask&unix.STATX_BTIME != 0 && extended.Btime.Sec != 0
	if id.hasBirthTime {
		id.created = extended.Btime.Sec*1e9 + int64(extended.Btime.Nsec)
	}

	id.handle, id.inSubvolume = handleOf(path)
	return id, nil
}

// handleOf returns a file's handle, or "" if its file system has no handles that last.
func handleOf(path string) (text string, inSubvolume bool) {
	var system unix.Statfs_t
	if err := unix.Statfs(path, &system); err != nil {
		return "", false
	}
	kind := uint32(system.Type)
	if kind == unix.FUSE_SUPER_MAGIC { // it may give a handle to another file after each mount
		return "", false
	}

	handle, _, err := unix.NameToHandleAt(unix.AT_FDCWD, path, 0)
	if err != nil {
		return "", false
	}
	return fmt.Sprintf("%d:%x", handle.Type(), handle.Bytes()), kind == unix.BTRFS_SUPER_MAGIC
}
