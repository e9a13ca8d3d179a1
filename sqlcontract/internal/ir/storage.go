package ir

import (
	"cmp"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// A contract is compiled from its source alone, so the source says how rows of earlier versions are stored:
//
//	CREATE TABLE client (
//	  id INTEGER PRIMARY KEY,
//	  full_name TEXT STORED AS name,              -- renamed
//	  DROPPED COLUMN fax,                         -- rows may still have a cell here
//	  visits INTEGER DEFAULT 1 STORED DEFAULT 0   -- the DEFAULT was 0
//	) STORED AS customer;

// tableStorage has what the source says about the stored rows of a table.
type tableStorage struct {
	Name    string // after STORED AS; "" without it
	Dropped []Dropped
}

// Dropped is a DROPPED COLUMN. It keeps its cell in the rows, so that the later cells do not move.
type Dropped struct {
	Name  string
	Slot  int // position in the value of a row
	Field int // position among the columns of the table in SQLite
}

// columnStorage has what the source says about the stored cells of a column.
type columnStorage struct {
	Name       string // after STORED AS; "" without it
	HasDefault bool   // the column has a STORED DEFAULT
	Default    any
}

// TableStorage returns the storage of a table, for the compiler to fill in.
func TableStorage(t *Table) *tableStorage { return &t.storage }

// ColumnStorage returns the storage of a column, for the compiler to fill in.
func ColumnStorage(c *Column) *columnStorage { return &c.storage }

// StoredAs returns the name under which the state map has the table's rows. It stays when the table is renamed, so it identifies the
// table in all versions of a contract.
func (t *Table) StoredAs() string { return cmp.Or(t.storage.Name, aergosql.Fold(t.Name)) }

// StoredAs returns the name that identifies the column in all versions of its table. It stays when the column is renamed.
func (c Column) StoredAs() string { return cmp.Or(c.storage.Name, aergosql.Fold(c.Name)) }

// StoredDefault returns the value of a cell that a stored row leaves out. It is Default, unless the DEFAULT was changed later.
func (c Column) StoredDefault() any {
	if c.storage.HasDefault {
		return c.storage.Default
	}
	return c.Default
}

// PlainDefault reports whether SQLite gets a constant DEFAULT as a literal. Only then can it read the DEFAULT for a field that a
// record lacks. A REAL with a fraction is computed, because the digits that SQLite reads depend on its version.
func PlainDefault(cell any) bool {
	f, is := cell.(float64)
	return !is || f == math.Trunc(f) && math.Abs(f) < 1e15 && (f != 0 || !math.Signbit(f))
}

// TableStoredAs finds a table by the name in the state keys of its rows, or returns nil.
func (c *Contract) TableStoredAs(name string) *Table {
	return slicesx.Find(c.Tables, func(t *Table) bool { return t.StoredAs() == name })
}

// ColumnStoredAs finds a column by its identity, or returns nil.
func ColumnStoredAs(t *Table, name string) *Column {
	for i := range t.Columns {
		if t.Columns[i].StoredAs() == name {
			return &t.Columns[i]
		}
	}
	return nil
}

// StoredNames is Names with the identities of the columns, see Column.StoredAs.
func (t *Table) StoredNames(places []int) []string {
	return slicesx.Map(places, func(i int) string { return t.Columns[i].StoredAs() })
}

// DroppedSlots returns the positions of the cells in a row's value that belong to dropped columns, in ascending order.
func (t *Table) DroppedSlots() []int {
	var slots []int
	for _, d := range t.storage.Dropped {
		slots = append(slots, d.Slot)
	}
	return slots
}

// A Slot is the place of a cell in the value of a row.
type Slot struct {
	Name   string  // the identity of its column
	Column *Column // nil if the column was dropped
}

// Slots returns the slots of a table in order.
func Slots(t *Table) []Slot {
	slots := slicesx.Map(t.Values, func(i int) Slot { return Slot{t.Columns[i].StoredAs(), &t.Columns[i]} })
	for _, d := range t.storage.Dropped {
		slots = slices.Insert(slots, d.Slot, Slot{Name: d.Name})
	}
	return slots
}

// Field returns the position of a column among the columns of its table in SQLite, which include the dropped ones.
func Field(t *Table, column int) int {
	for _, d := range t.storage.Dropped {
		if d.Field <= column {
			column++
		}
	}
	return column
}

// withoutDropped removes the cells of dropped columns from the cells of a stored row.
func (t *Table) withoutDropped(cells []any) []any {
	for _, d := range slices.Backward(t.storage.Dropped) {
		if d.Slot < len(cells) {
			cells = slices.Delete(cells, d.Slot, d.Slot+1)
		}
	}
	return cells
}

// withDropped puts NULL in the place of each dropped column that comes before the last of the cells.
func (t *Table) withDropped(cells []any) []any {
	for _, d := range t.storage.Dropped {
		if d.Slot < len(cells) {
			cells = slices.Insert(slices.Clip(cells), d.Slot, nil)
		}
	}
	return cells
}

// Widens reports whether each value of the type from is also a value of the type to, with the same stored form.
func Widens(from, to string) bool {
	a, b := sqlvalue.Of(from), sqlvalue.Of(to)
	if from == FileType || to == FileType || a.Kind != b.Kind || !a.Limited {
		return from == to
	}
	return !b.Limited || b.Scale == a.Scale && b.Size >= a.Size
}

// SameLayout reports whether equal bytes are equal rows in two versions of a table. They may differ in names, in columns at the end,
// in dropped columns, and in types of which one widens the other.
func SameLayout(a, b *Table) bool {
	if !slices.Equal(a.StoredNames(a.Key), b.StoredNames(b.Key)) {
		return false
	}
	as, bs := Slots(a), Slots(b)
	for i := range min(len(as), len(bs)) {
		x, y := as[i].Column, bs[i].Column
		if as[i].Name != bs[i].Name {
			return false
		}
		if x != nil && y != nil && (!Widens(x.Type, y.Type) && !Widens(y.Type, x.Type) || !SameCell(x.StoredDefault(), y.StoredDefault())) {
			return false
		}
	}
	return true
}

// NamedAs returns the table with the names that it and its columns have in another version. A column keeps its name if it is not in
// that version, or if one of those that are not has its new name.
func (t *Table) NamedAs(other *Table) *Table {
	named := *t
	named.Name, named.storage.Name, named.Columns = other.Name, t.StoredAs(), slices.Clone(t.Columns)
	for i, c := range t.Columns {
		now := ColumnStoredAs(other, c.StoredAs())
		if now == nil {
			continue
		}
		if namesake := FindColumn(t, now.Name); namesake == nil || ColumnStoredAs(other, namesake.StoredAs()) != nil {
			named.Columns[i].Name, named.Columns[i].storage.Name = now.Name, c.StoredAs()
		}
	}
	return &named
}
