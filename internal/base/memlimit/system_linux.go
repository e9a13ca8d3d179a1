package memlimit

import (
	"io/fs"
	"os"
	"syscall"
)

// systemLimit returns the lowest of the machine's memory, the container's limit and what the limit on the address space leaves.
func systemLimit(native int64) int64 {
	root := os.DirFS("/")
	return min(machineMemory(), cgroupLimit(root), addressSpaceLimit(root, native))
}

func machineMemory() int64 {
	var info syscall.Sysinfo_t
	if syscall.Sysinfo(&info) != nil {
		return None
	}
	return int64(info.Totalram) * int64(info.Unit)
}

// addressSpaceLimit returns how much memory fits the limit on the address space. The Go runtime reserves more than a gigabyte of addresses that it
// never fills, so these do not count.
func addressSpaceLimit(root fs.FS, native int64) int64 {
	var limit syscall.Rlimit
	if syscall.Getrlimit(syscall.RLIMIT_AS, &limit) != nil || limit.Cur >= None {
		return None
	}
	pages, found := firstNumber(root, "proc/self/statm")
	if !found {
		return int64(limit.Cur)
	}

	unmapped := max(0, int64(limit.Cur)-pages*int64(os.Getpagesize()))
	usable := unmapped + Runtime("/memory/classes/total:bytes") + native
	return usable / 4 * 3 // neither allocator can use the addresses that the other has freed
}
