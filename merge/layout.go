package merge

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// keepsValues fails if the source has changed a cell of a row to a value for which the table has no place.
func (l *layout) keepsValues(base, theirs *prolly.Map, was, is []byte) error {
	source, err := l.In(theirs.Root())
	if err != nil || is == nil || len(source.Unlike) == 0 || sqlcontract.SameValue(was, is) {
		return err
	}
	earlier, err := l.In(base.Root())
	if err != nil {
		return err
	}
	before := tablerow.StoredDefaults(source.Table)
	if _, erased := wire.ErasedHash(was); was != nil && !erased {
		if before, err = tablerow.NewVersion(earlier.Table, source.Table).Row(was); err != nil {
			return err
		}
	}
	after, err := source.DecodeRow(is)
	if column := source.Lost(before, after); column != "" && l.plain {
		return fault.New(fault.NotMergeableByCell, samePlainNext, "one branch has written to column %s.%s.%s, which the other one has dropped, renamed or given another type", l.Contract, source.Name, column)
	} else if column != "" {
		return fault.New(fault.NotMergeableByCell, "Merge automatically: aergo merge SRC --automatic. It brings a column that the source has added. "+
			"If the target has dropped the column, it excludes the calls that use it, or asks about them.",
			"the source has written a value to column %s.%s.%s, but the target's version of the contract has no place for it", l.Contract, source.Name, column)
	}
	return err
}

// matches reports whether two versions of a table have the same key, and whether the columns that both have mean the same. Their
// types may differ in length or precision.
func matches(a, b *sqlcontract.Table) bool {
	kind := func(c sqlcontract.Column) string { name, _, _ := strings.Cut(c.Type, "("); return name }
	if !slices.EqualFunc(a.Key, b.Key, func(i, j int) bool {
		return a.Columns[i].StoredAs() == b.Columns[j].StoredAs() && kind(a.Columns[i]) == kind(b.Columns[j])
	}) {
		return false
	}
	mine, yours := tablerow.StoredDefaults(a), tablerow.StoredDefaults(b)
	for i, at := range a.Values {
		if j := tablerow.CellOf(b, a.Columns[at]); j >= 0 && (kind(a.Columns[at]) != kind(b.Columns[b.Values[j]]) || !sqlcontract.SameCell(mine[i], yours[j])) {
			return false
		}
	}
	return true
}

// A layout is a table of a merge by cell, with its rules.
type layout struct {
	*tablerow.Layout
	rules rowRules
	plain bool
}

// withoutRules returns the layouts that a function gives, for readers of the history.
func withoutRules(table func(key []byte) (*layout, error)) func(key []byte) (*tablerow.Layout, error) {
	return func(key []byte) (*tablerow.Layout, error) {
		l, err := table(key)
		if l == nil {
			return nil, err
		}
		return l.Layout, err
	}
}
