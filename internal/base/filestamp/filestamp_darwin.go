package filestamp

import (
	"fmt"
	"time"

	"golang.org/x/sys/unix"
)

func stampOf(path string) Stamp {
	var system unix.Statfs_t
	if unix.Statfs(path, &system) != nil || unix.ByteSliceToString(system.Fstypename[:]) != "apfs" {
		return Stamp{}
	}
	boot, err := unix.Sysctl("kern.bootsessionuuid")
	if err != nil {
		return Stamp{}
	}

	now := time.Now()
	var file unix.Stat_t
	if unix.Stat(path, &file) != nil {
		return Stamp{}
	}

	return Stamp{
		Text:      fmt.Sprintln(boot, file.Dev, file.Ino, file.Size, file.Mtim.Nano(), file.Ctim.Nano()),
		IsSettled: isSettled(time.Unix(file.Ctim.Unix()), now),
	}
}
