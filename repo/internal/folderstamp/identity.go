package folderstamp

import (
	"errors"
	"io/fs"
	"os"
)

// An identity tells a file from its copies. The inode number alone is not enough, because the system reuses it.
type identity struct {
	number  uint64
	created int64 // in ns. Without hasBirthTime it is the last change of the inode, which chmod, chown and link also set.

	// handle is the name by which an NFS server would know the file, or "" if there is none. It includes the inode's generation, so
	// it is never reused.
	handle string

	hasBirthTime bool
	inSubvolume  bool // a snapshot of the subvolume has the same number and time, but another handle
}

// needsHandle reports whether the handle says more than the number and the time do.
func (id identity) needsHandle() bool {
	return id.handle != "" && (!id.hasBirthTime || id.inSubvolume)
}

// isSame reports whether id is the file that was recorded. The record may lack the handle.
func (id identity) isSame(recorded identity) bool {
	if id.number != recorded.number {
		return false
	}
	if id.handle != "" && recorded.handle != "" {
		if id.handle == recorded.handle {
			return true
		}
		if id.inSubvolume {
			return false
		}
	}
	return id.created == recorded.created
}

// maxFileSize is the largest size of a file of this package.
const maxFileSize = 64 << 10

// readSmallFile reads a file of this package. The folder may come from anybody, so a link, a pipe or a large file counts as missing.
func readSmallFile(path string) (string, error) {
	info, err := os.Lstat(path)
	if err != nil {
		return "", err
	}
	if !info.Mode().IsRegular() || info.Size() > maxFileSize {
		return "", fs.ErrNotExist
	}
	data, err := os.ReadFile(path)
	return string(data), err
}

func isMissing(err error) bool { return errors.Is(err, fs.ErrNotExist) }
