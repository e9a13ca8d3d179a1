package sqltext

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// WithoutMigrationsInto returns the source of a contract without the MIGRATION blocks that insert into tables of these names. The blocks
// of earlier versions no longer run, but the compiler checks that their INSERTs name the key that a table has now.
func WithoutMigrationsInto(source string, tables ...string) string {
	ed := NewEditor("", source)
	for _, d := range ed.Declarations() {
		for i := d.From; d.Kind == "migration" && i < d.To; i++ {
			if ed.Has(i, "INTO") && slices.Contains(tables, aergosql.NameOf(ed.Val(i+1))) {
				ed.Cut(d.From, d.To)
				break
			}
		}
	}
	return ed.Edited()
}
