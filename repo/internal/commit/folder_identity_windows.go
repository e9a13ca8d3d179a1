package commit

import (
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// FolderIdentity identifies a folder of MarkFolder by its path, and by the disk, number and time of
// its mark file.
func FolderIdentity(dir string) (string, error) {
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
