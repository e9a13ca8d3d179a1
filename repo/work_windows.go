package repo

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// writable always returns true, because Windows reports a missing permission only when a program
// writes.
func writable(string) bool { return true }

// placeOf identifies the folder of working trees by its path, and by the disk, number and time of
// its mark file.
func placeOf(dir string) (string, error) {
	path, err := filepath.EvalSymlinks(dir)
	if err != nil {
		return "", err
	}
	mark, err := os.Open(filepath.Join(path, markFile))
	if err != nil {
		return "", err
	}
	defer mark.Close()
	var info syscall.ByHandleFileInformation
	if err := syscall.GetFileInformationByHandle(syscall.Handle(mark.Fd()), &info); err != nil {
		return "", err
	}
	return fmt.Sprintf("%d %d-%d %d %q", info.VolumeSerialNumber, info.FileIndexHigh, info.FileIndexLow, info.CreationTime.Nanoseconds(), path), nil
}
