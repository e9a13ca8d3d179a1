package folderstamp

import (
	"os"
	"syscall"
)

func identify(path string) (identity, error) {
	info, err := fileInformation(path)
	number := uint64(info.FileIndexHigh)<<32 | uint64(info.FileIndexLow)
	return identity{number: number, created: info.CreationTime.Nanoseconds(), hasBirthTime: true}, err
}

func fileInformation(path string) (info syscall.ByHandleFileInformation, err error) {
	file, err := os.Open(path)
	if err != nil {
		return info, err
	}
	defer file.Close()

	err = syscall.GetFileInformationByHandle(syscall.Handle(file.Fd()), &info)
	return info, err
}
