package mergeoracle

import (
	"maps"
	"slices"
	"strings"
)

// A tag is the identity of a row of the shop, such as "sale-4". The row stores it in a column that nobody edits.
type tag string

// schemaTag is the row in which the model notes the migrations that have run.
const schemaTag tag = "schema"

func (t tag) table() string {
	table, _, _ := strings.Cut(string(t), "-")
	return table
}

// goesWithParent reports whether the row cannot outlive its customer.
func (t tag) goesWithParent() bool {
	return slices.Contains([]string{"sale", "phone", "loan"}, t.table())
}

// A field is a cell, named by the identity of its row and the first name of its column.
type field struct {
	row    tag
	column string
}

func (f field) String() string { return string(f.row) + "." + f.column }

// A shop has the values of all cells. NULL is empty, a reference is the tag of its parent, and a fee is in euros.
type shop map[field]string

func (s shop) has(row tag) bool { return s[field{row, "tag"}] != "" }

func (s shop) hasRun(migration editKind) bool { return s[field{schemaTag, string(migration)}] != "" }

func (s shop) parentOf(row tag) tag { return tag(s[field{row, "customer"}]) }

func (s shop) rows() []tag {
	var rows []tag
	for f, value := range s {
		if f.column == "tag" && value != "" {
			rows = append(rows, f.row)
		}
	}
	slices.Sort(rows)
	return rows
}

func (s shop) rowsOf(table string) []tag {
	return slices.DeleteFunc(s.rows(), func(row tag) bool { return row.table() != table })
}

func (s shop) childrenOf(parent tag) []tag {
	return slices.DeleteFunc(s.rows(), func(row tag) bool { return s.parentOf(row) != parent })
}

// keyOf returns the primary key that a row has now.
func (s shop) keyOf(row tag) []string {
	id := s[field{row, "id"}]
	if row.table() == "phone" {
		return append(s.keyOf(s.parentOf(row)), id)
	}
	return []string{id}
}

// A manner says how a cell has got its value.
type manner int

const (
	bySetting manner = iota
	byAdding
	indirectly // by a trigger or a cascade
)

// A write is a change of one cell. A deletion empties the tag.
type write struct {
	field
	manner        manner
	before, after string
}

// A shopUnit is a SQL transaction or a revert.
type shopUnit struct {
	number     int
	statements []string
	writes     []write
	uses       []tag // the rows that it writes or whose keys it takes, and their parents
	reverts    *shopUnit
}

// A shopBranch is the work that one branch has added to the base.
type shopBranch struct {
	name     string
	units    []*shopUnit
	now      shop
	versions []shop // the base, and the shop after each edit
	triggers []string
	hasRule  bool // see addRule
}

func (b *shopBranch) fork(name string) *shopBranch {
	return &shopBranch{name: name, now: maps.Clone(b.now), versions: []shop{b.now}, triggers: b.triggers}
}

// work is a list of writes in their order.
type work []write

// workWithout returns the writes of the units that are neither left out nor reverted.
func (b *shopBranch) workWithout(leftOut map[*shopUnit]bool) work {
	var all work
	for _, u := range b.units {
		isReverted := slices.ContainsFunc(b.units, func(later *shopUnit) bool { return later.reverts == u && !leftOut[later] })
		if !isReverted && !leftOut[u] {
			all = append(all, u.writes...)
		}
	}
	return all
}

func (w work) where(keep func(write) bool) work {
	return slices.DeleteFunc(slices.Clone(w), func(one write) bool { return !keep(one) })
}

func (w work) on(f field) work {
	return w.where(func(one write) bool { return one.field == f })
}

func (w work) direct() work {
	return w.where(func(one write) bool { return one.manner != indirectly })
}

func (w work) deletes(row tag) bool {
	return w.on(field{row, "tag"}).appliedTo(string(row)) == ""
}

// edits reports whether a row survives the work with a new value that a person has written.
func (w work) edits(row tag) bool {
	return !w.deletes(row) && slices.ContainsFunc(w.direct(), func(one write) bool { return one.row == row && w.on(one.field).isChange() })
}

// isChange reports whether the writes of one cell end at another value than they began with.
func (w work) isChange() bool {
	return len(w) > 0 && w[0].before != w[len(w)-1].after
}

// endsIndirectly reports whether a trigger or a cascade has made the last of the writes.
func (w work) endsIndirectly() bool {
	return len(w) > 0 && w[len(w)-1].manner == indirectly
}

// hasEffect reports whether the writes leave another shop than they have found.
func (w work) hasEffect() bool {
	return slices.ContainsFunc(w, func(one write) bool {
		existence := w.on(field{one.row, "tag"})
		isTemporary := len(existence) > 0 && !existence.isChange()
		return !isTemporary && w.on(one.field).isChange()
	})
}

// appliedTo returns what the writes of one cell make of a value.
func (w work) appliedTo(value string) string {
	for _, one := range w {
		if one.manner == byAdding {
			value = text(number(value) + number(one.after) - number(one.before))
		} else {
			value = one.after
		}
	}
	return value
}
