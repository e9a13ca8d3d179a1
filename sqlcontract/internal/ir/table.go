package ir

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Table is the layout of one table in the state map. Key and Values select the columns of the key
// tuple and of the row value.
type Table struct {
	Name    string
	Columns []Column
	Key     []int // indices into Columns in PRIMARY KEY order
	Values  []int // non-key, non-generated columns in source order
	Line    int   // line of the CREATE TABLE in Source, from 1

	AppendOnly bool // rows can be inserted, but never updated or deleted
	Internal   bool // it has the statistics, a full-text index or the layout of the files of a plain database
	IsFile     bool // it is a tracked table file, and its first value is the position of a line
	HasLineID  bool // it is such a file without a key of its own
	foreign    []ForeignKey
	inputs     map[int][]int // see InputsOf
	storage    tableStorage
}

// Names gives the names of the columns at some places, such as those of Key or Values.
func (t *Table) Names(places []int) []string {
	return slicesx.Map(places, func(i int) string { return t.Columns[i].Name })
}

// Position returns the name of the column with the position of a line, or "" if the table is no file.
func (t *Table) Position() string {
	if !t.IsFile {
		return ""
	}
	return t.Columns[t.Values[0]].Name
}

// FirstCell returns the first filled cell among the values of a line, if its key means nothing to a person. Otherwise it returns nil.
func (t *Table) FirstCell(values []any) any {
	if !t.HasLineID || len(values) == 0 {
		return nil
	}
	return slicesx.Find(values[1:], func(cell any) bool { return cell != nil })
}

// KeyNames gives the names of the key columns.
func (t *Table) KeyNames() []string { return t.Names(t.Key) }

// ForeignKey is one FOREIGN KEY of a table.
type ForeignKey struct {
	Parent   string   // the referenced table
	From, To []string // the referring and the referenced columns
	OnDelete string   // CASCADE, SET NULL, SET DEFAULT, RESTRICT or NO ACTION
}

// Column is one column. Default is the constant for a missing trailing cell, nil for NULL.
type Column struct {
	Name      string
	Type      string // INTEGER, TEXT, BLOB or FILE; in dialect 2 also DECIMAL(12,2), DATE and others
	NotNull   bool
	Default   any // a cell
	Generated bool
	storage   columnStorage

	filling filling
}

// ColumnIndex returns the position of a column in Columns, or -1. The case of the name does not matter if the column has capitals.
func ColumnIndex(t *Table, name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool {
		return c.Name == name || len(c.Name) == len(name) && aergosql.Fold(c.Name) == name
	})
}

// ErrColumns means that a stored row has more cells than the table has columns: another version of
// the contract wrote it.
var ErrColumns = errors.New("the row has more values than the table has columns")

// DecodeRow decodes the value of a row in the state map to cells in the order of Values. Missing
// trailing cells get their column's default.
func (t *Table) DecodeRow(value []byte) ([]any, error) { return DecodeRowInto([]any{}, t, value) }

// DecodeRowInto is Table.DecodeRow that overwrites buf, if the cells fit.
func DecodeRowInto(buf []any, t *Table, value []byte) ([]any, error) {
	cells, err := wire.DecodeRowInto(buf, value)
	if cells = t.withoutDropped(cells); err == nil && len(cells) > len(t.Values) {
		err = ErrColumns
	}
	if err != nil {
		return nil, fmt.Errorf("a row of table %s: %w", t.Name, err)
	}
	for _, i := range t.Values[len(cells):] {
		cells = append(cells, t.Columns[i].StoredDefault())
	}
	return cells, nil
}

// AppendRow appends the encoded value of a row to dst. cells are in the order of Values. Trailing
// cells that equal their column's default are left out.
func (t *Table) AppendRow(dst []byte, cells []any) ([]byte, error) {
	n := len(cells)
	for n > 0 && SameCell(cells[n-1], t.Columns[t.Values[n-1]].StoredDefault()) {
		n--
	}
	return wire.AppendRow(dst, t.withDropped(cells[:n]))
}

// Takes tells whether the column can hold a value as it is. SQLite would convert: a STRICT INTEGER
// column turns '5' into 5.
func (c Column) Takes(v any) bool { return HasType(v, c.Type) || v == nil && !c.NotNull }

// FindColumn returns the column with this name, or nil.
func FindColumn(t *Table, name string) *Column {
	if i := ColumnIndex(t, name); i >= 0 {
		return &t.Columns[i]
	}
	return nil
}
