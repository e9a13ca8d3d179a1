// Package memlimit reads how much memory the system lets the process use.
package memlimit

import (
	"io/fs"
	"math"
	"os"
	"path"
	"runtime/metrics"
	"slices"
	"strconv"
	"strings"
)

// None is the result if no limit is known.
const None = math.MaxInt64

// Hard returns the number of bytes beyond which the system ends the process. native is the memory in use outside the Go heap.
func Hard(native int64) int64 { return systemLimit(native) }

// Available returns Hard, or the memory that no program is using now if the system tells that and it is less.
func Available() int64 { return min(Hard(0), unusedMemory(os.DirFS("/"))) }

// Runtime returns a metric of the Go runtime.
func Runtime(name string) int64 {
	sample := []metrics.Sample{{Name: name}}
	metrics.Read(sample)
	return int64(sample[0].Value.Uint64())
}

// Live returns the bytes of the stacks, and of the heap that the last collection has kept.
func Live() int64 {
	return Runtime("/gc/heap/live:bytes") + Runtime("/memory/classes/heap/stacks:bytes")
}

// unusedMemory returns Linux's estimate of the memory that programs can get without swapping. root is the root of the file system.
func unusedMemory(root fs.FS) int64 {
	kibibytes := labelledNumber(root, "proc/meminfo", "MemAvailable:")
	if kibibytes == None {
		return None
	}
	return kibibytes << 10
}

// labelledNumber returns the number that follows a label at the start of a line of a file, or None.
func labelledNumber(root fs.FS, name, label string) int64 {
	text, err := fs.ReadFile(root, name)
	if err != nil {
		return None // another system
	}
	for line := range strings.Lines(string(text)) {
		words := strings.Fields(line)
		if len(words) < 2 || words[0] != label {
			continue
		}
		if n, err := strconv.ParseInt(words[1], 10, 64); err == nil {
			return n
		}
	}
	return None
}

// cgroupLimit returns the lowest limit of the process's control groups and their ancestors. root is the root of the file system.
func cgroupLimit(root fs.FS) int64 {
	limit := int64(None)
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
			// A container cannot see the folders of its ancestors. Only this line has their limit.
			limit = min(limit, labelledNumber(root, "sys/fs/cgroup/memory/memory.stat", "hierarchical_memory_limit"))
		}
	}
	return limit
}

// lowestLimit returns the lowest number in a file of a group and of its ancestors. A container may have its own group at the mount point, and
// none of the folders below it. A missing file and the word "max" set no limit.
func lowestLimit(root fs.FS, mount, group, file string) int64 {
	limit := int64(None)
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
