//go:build !linux && !darwin && !windows

package membudget

// systemLimit knows no limit here, so only the settings and GOMEMLIMIT give a budget.
func systemLimit(int64) int64 { return unlimited }
