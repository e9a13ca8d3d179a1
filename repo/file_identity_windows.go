package repo

import (
	"os"
	"syscall"
)

// fileIdentity returns the index of a file and its time of creation, in nanoseconds.
func fileIdentity(path string) (number uint64, created int64, err error) {
	f, err := os.Open(path)
	if err != nil {
		return 0, 0, err
	}
	defer f.Close()
	var info syscall.ByHandleFileInformation
	err = syscall.GetFileInformationByHandle(syscall.Handle(f.Fd()), &info)
	return uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow), info.CreationTime.Nanoseconds(), err
}
