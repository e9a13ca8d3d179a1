package membudget

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/gcpace"
)

const unlimited = math.MaxInt64

// limits are the limits on the memory of the process, in bytes.
type limits struct {
	hard int64 // beyond it, the system ends the process
	soft int64 // GOMEMLIMIT
}

// readLimits returns the present limits. native is the memory in use outside the Go heap.
func readLimits(native int64) limits {
	return limits{hard: systemLimit(native), soft: gcpace.OperatorLimit()}
}

// forWork returns the limit from which the default budget follows.
func (l limits) forWork() int64 { return min(l.hard, l.soft) }

// cgroupLimit returns the lowest limit of the process's control groups and their ancestors. root is the root of the file system.
func cgroupLimit(root fs.FS) int64 {
	limit := int64(unlimited)
	groups, err := fs.ReadFile(root, "proc/self/cgroup")
	if err != nil {
		return limit // the system has no control groups
	}
	for line := range strings.Lines(string(groups)) {
		_, rest, _ := strings.Cut(strings.TrimSpace(line), ":")
		controllers, group, _ := strings.Cut(rest, ":")
		switch {
		case controllers == "": // version 2
			limit = min(limit, lowestLimit(root, "sys/fs/cgroup", group, "memory.max"), lowestLimit(root, "sys/fs/cgroup", group, "memory.high"))
		case slices.Contains(strings.Split(controllers, ","), "memory"):
			limit = min(limit, lowestLimit(root, "sys/fs/cgroup/memory", group, "memory.limit_in_bytes"))
		}
	}
	return limit
}

// lowestLimit returns the lowest number in a file of a group and of its ancestors. A container may have its own group at the mount point, and
// none of the folders below it. A missing file and the word "max" set no limit.
func lowestLimit(root fs.FS, mount, group, file string) int64 {
	limit := int64(unlimited)
	for group = path.Join("/", group); ; group = path.Dir(group) {
		if n, found := firstNumber(root, path.Join(mount, group, file)); found {
			limit = min(limit, n)
		}
		if group == "/" {
			return limit
		}
	}
}

// firstNumber returns the number with which a file begins.
func firstNumber(root fs.FS, name string) (n int64, found bool) {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return 0, false
	}
	word, _, _ := strings.Cut(strings.TrimSpace(string(text)), " ")
	n, err = strconv.ParseInt(word, 10, 64)
	return n, err == nil
}
