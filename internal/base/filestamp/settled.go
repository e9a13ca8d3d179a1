//go:build linux || darwin

package filestamp

import "time"

// isSettled reports whether a change that happens after now gets another time than an earlier one has.
func isSettled(changed, now time.Time) bool {
	margin := 10 * time.Millisecond
	if changed.Nanosecond() == 0 { // the file system may store whole seconds
		margin = 2 * time.Second
	}
	return now.Sub(changed) > margin
}
