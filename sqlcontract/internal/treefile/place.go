//go:build linux || darwin

package treefile

import (
	"crypto/sha256"
	"fmt"
	"os"
	"sync"
	"syscall"
)

var thisBoot = sync.OnceValues(bootID)

func placeOf(info os.FileInfo) place {
	boot, err := thisBoot()
	stat, known := info.Sys().(*syscall.Stat_t)
	if err != nil || boot == "" || !known {
		return place{}
	}
	return sha256.Sum256(fmt.Appendf(nil, "%s %d %d", boot, stat.Dev, stat.Ino))
}
