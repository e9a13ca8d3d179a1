package sqltext

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// WithoutUnfitMigrations returns the source of a contract without the MIGRATION blocks that insert rows without the key that their table has
// now. The blocks of earlier versions no longer run, but a deploy would be refused for them. keyOf returns the columns of a table's key.
func WithoutUnfitMigrations(source string, keyOf func(table string) []string) string {
	ed := NewPartialEditor("", source, func(s Section) bool { return s.Kind == "" })
	for _, d := range ed.Declarations() {
		if d.Kind == "migration" && ed.insertsWithoutKey(d, keyOf) {
			ed.Cut(d.From, d.To)
		}
	}
	return ed.Edited()
}

// WithoutMigrationsFrom returns the source of a contract without the MIGRATION blocks for some versions. A source that is
// made from the active version must lose the block for that version, because it was written for another change.
func WithoutMigrationsFrom(source string, versions ...int64) string {
	ed := NewPartialEditor("", source, func(s Section) bool { return s.Kind == "" })
	for _, d := range ed.Declarations() {
		isNamed := func(version int64) bool { return ed.Val(d.From+2) == strconv.FormatInt(version, 10) }
		if d.Kind == "migration" && slices.ContainsFunc(versions, isNamed) {
			ed.Cut(d.From, d.To)
		}
	}
	return ed.Edited()
}

func (ed *Editor) insertsWithoutKey(d Declaration, keyOf func(table string) []string) bool {
	for i := d.From; i < d.To; i++ {
		if !ed.Has(i, "INTO") || !ed.Op(i+2, "(") {
			continue
		}
		var listed []string
		for k := i + 3; k < d.To && !ed.Op(k, ")"); k++ {
			listed = append(listed, aergosql.NameOf(ed.Val(k)))
		}
		isUnlisted := func(column string) bool { return !slices.Contains(listed, aergosql.Fold(column)) }
		if slices.ContainsFunc(keyOf(aergosql.NameOf(ed.Val(i+1))), isUnlisted) {
			return true
		}
	}
	return false
}
