package wire

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// Extensions are fields that a later version of a format may add: a key and the canonical
// CBOR of the value. A reader ignores an unknown odd key, but must refuse an object with
// an unknown even key. Use the type for a struct field with `omitempty`, so that an empty
// map is not written.
type Extensions map[uint64]Raw

// Check refuses an unknown even key, and a value that is not canonical CBOR. known
// reports whether the caller understands a key; nil means that it understands none.
func (e Extensions) Check(known func(key uint64) bool) error {
	if len(e) == 0 { // nearly always, and sorting allocates
		return nil
	}
	// Sorted, so that the same extensions always give the same error.
	for _, key := range slices.Sorted(maps.Keys(e)) {
		if key%2 == 0 && (known == nil || !known(key)) {
			return fault.Unknown("the required extension", key)
		}
		if err := Check(e[key]); err != nil {
			return fmt.Errorf("extension %d: %w", key, err)
		}
	}
	return nil
}

// With returns a copy of the extensions that has a value under a key.
func (e Extensions) With(key uint64, value any) (Extensions, error) {
	with := Extensions{}
	maps.Copy(with, e)
	data, err := Marshal(value)
	with[key] = data
	return with, err
}
