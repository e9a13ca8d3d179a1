//go:build unix

package folderstamp

import (
	"fmt"

	"golang.org/x/sys/unix"
)

// spellMark returns the first three fields of a place.
func spellMark(path string) (string, error) {
	var stat unix.Stat_t
	err := unix.Lstat(path, &stat)
	return fmt.Sprintf("%d %d %d.%09d", stat.Dev, stat.Ino, stat.Ctim.Sec, stat.Ctim.Nsec), err
}
