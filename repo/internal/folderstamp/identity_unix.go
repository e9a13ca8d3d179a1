//go:build unix && !linux && !darwin

package folderstamp

import "golang.org/x/sys/unix"

func identify(path string) (identity, error) {
	var stat unix.Stat_t
	err := unix.Stat(path, &stat)
	return identity{number: stat.Ino, created: stat.Ctim.Nano()}, err
}
