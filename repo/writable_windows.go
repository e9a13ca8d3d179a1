package repo

// writable always returns true, because Windows reports a missing permission only when a program
// writes.
func writable(string) bool { return true }
