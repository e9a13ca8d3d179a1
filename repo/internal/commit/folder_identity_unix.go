//go:build unix

package commit

import (
	"fmt"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// FolderIdentity identifies a folder of MarkFolder by its path, and by the disk, number and last
// change of its mark file. No program can set the time of the last change in a copy. The number
// alone is not enough, because the system uses numbers again.
func FolderIdentity(dir string) (string, error) {
	path, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	var st unix.Stat_t
	if err := unix.Lstat(filepath.Join(path, markFile), &st); err != nil {
		return "", err
	}
	return fmt.Sprintf("%d %d %d.%09d %q", st.Dev, st.Ino, st.Ctim.Sec, st.Ctim.Nsec, path), nil
}
