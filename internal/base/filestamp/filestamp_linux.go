package filestamp

import (
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const zfsMagic = 0x2fc12fc1

// trusted has the file systems that keep the time of a change.
var trusted = []uint32{
	unix.EXT4_SUPER_MAGIC, unix.XFS_SUPER_MAGIC, unix.BTRFS_SUPER_MAGIC, unix.F2FS_SUPER_MAGIC, unix.TMPFS_MAGIC, unix.OVERLAYFS_SUPER_MAGIC, zfsMagic,
}

func stampOf(path string) Stamp {
	var system unix.Statfs_t
	if unix.Statfs(path, &system) != nil || !slices.Contains(trusted, uint32(system.Type)) {
		return Stamp{}
	}
	boot, err := os.ReadFile("/proc/sys/kernel/random/boot_id")
	if err != nil {
		return Stamp{}
	}

	var now unix.Timespec // of the clock from which files get their times
	if unix.ClockGettime(unix.CLOCK_REALTIME_COARSE, &now) != nil {
		return Stamp{}
	}
	var file unix.Stat_t
	if unix.Stat(path, &file) != nil {
		return Stamp{}
	}

	return Stamp{
		Text:      fmt.Sprint(string(boot), file.Dev, file.Ino, file.Size, file.Mtim.Nano(), file.Ctim.Nano()),
		IsSettled: isSettled(time.Unix(file.Ctim.Unix()), time.Unix(now.Unix())),
	}
}
