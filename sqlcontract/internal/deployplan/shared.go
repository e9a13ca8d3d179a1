package deployplan

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// SharedStorage tells which b-trees of a SQLite file of one version serve the queries of any other version, be it older, newer or of
// another branch. Rows with equal bytes in both states need no change there. tables has identities, and indexes has names in small letters.
func SharedStorage(file, queried *ir.Contract) (tables, indexes map[string]bool) {
	has, wants := outlineOf(file), outlineOf(queried)
	tables, indexes = map[string]bool{}, map[string]bool{}
	var forward, backward map[string]bool
	if file.Dialect > 1 && queried.Dialect > 1 {
		forward, backward = keptTables(has, wants), keptTables(wants, has)
	}

	for _, t := range queried.Tables {
		was := has.tables[t.StoredAs()]
		if was == nil || !ir.SameLayout(was, t) {
			continue
		}

		isSame := ir.FindObject(file, "table", was.Name).SQL == ir.FindObject(queried, "table", t.Name).SQL
		hasAllColumns := len(was.DroppedSlots()) == len(t.DroppedSlots())
		tables[t.StoredAs()] = isSame || forward[t.StoredAs()] || hasAllColumns && backward[t.StoredAs()]
	}

	for _, o := range queried.Schema {
		if o.Type != "index" || !tables[queried.Table(o.Table).StoredAs()] {
			continue
		}
		isSame := sameMeaning(has, wants, o.Type, o.Name, o.Name)
		indexes[aergosql.Fold(o.Name)] = isSame
	}
	return tables, indexes
}

// keptTables returns the tables whose rows an upgrade between two versions would leave where they are.
func keptTables(old, new outline) map[string]bool {
	p := Plan{replaced: map[string]bool{}}
	p.alter(old, new)
	return p.alteration.Kept
}
