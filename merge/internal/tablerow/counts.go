package tablerow

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Counts counts rows by the digest of their values.
type Counts map[[sha256.Size]byte]int

// HasAny tells whether any row is counted.
func (counts Counts) HasAny() bool {
	for _, n := range counts {
		if n > 0 {
			return true
		}
	}
	return false
}

// Digest identifies the values of a row. It omits NULLs, so that a column which only one side has added makes no difference.
func Digest(t *sqlcontract.Table, cells []any) [sha256.Size]byte {
	var values []string
	for i, name := range t.StoredNames(t.Values) {
		if cells[i] != nil {
			values = append(values, fmt.Sprintf("%q=%#v", name, cells[i]))
		}
	}
	slices.Sort(values)
	return sha256.Sum256([]byte(strings.Join(values, ",")))
}
