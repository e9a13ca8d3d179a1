package memlimit

import "golang.org/x/sys/unix"

// systemLimit returns the machine's memory.
func systemLimit(int64) int64 {
	bytes, err := unix.SysctlUint64("hw.memsize")
	if err != nil {
		return None
	}
	return int64(bytes)
}
