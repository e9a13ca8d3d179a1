//go:build !linux && !darwin && !windows

package memlimit

// systemLimit knows no limit here.
func systemLimit(int64) int64 { return None }
