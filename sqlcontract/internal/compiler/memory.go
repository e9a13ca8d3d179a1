package compiler

import "github.com/aergo-git/aergo-git/internal/engine/sqlite"

// withEnoughMemory runs a compilation, and returns a local failure in place of its result if SQLite has lacked memory meanwhile.
// Both the verdict on a source and its work reach blocks.
func withEnoughMemory[T any](compile func() (*T, error)) (*T, error) {
	watch := sqlite.WatchAllocations()
	compiled, err := compile()
	if lost := watch.Err(); lost != nil {
		return nil, lost
	}
	return compiled, err
}

// hasLackedMemory reports whether SQLite has ever lacked memory in this process. The cached parts of contracts may then be wrong.
func hasLackedMemory() bool { return sqlite.AllocationWatch{}.Err() != nil }
