package statetable

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// Layout converts the rows of one table to entries of the state map and back.
type Layout struct {
	*ir.Table
	Contract string
	Prefix   []byte // prefix of every key: (contract, table)
	Fees     bool   // see IsFeeTable
	Padded   bool   // the table has a dropped column

	Types []sqlvalue.Type // of the columns; nil if they all have basic types
}

// NewLayout returns the layout of a contract's table.
func NewLayout(contract string, t *ir.Table) *Layout {
	l := &Layout{Table: t, Contract: contract, Prefix: TablePrefix(contract, t.StoredAs()), Fees: ir.IsFeeTable(t.Name), Padded: t.DroppedSlots() != nil}
	if slices.ContainsFunc(t.Columns, func(c ir.Column) bool { return !ir.IsBasicType(c.Type) }) {
		l.Types = slicesx.Map(t.Columns, func(c ir.Column) sqlvalue.Type { return sqlvalue.Of(c.Type) })
	}
	return l
}

// Cell returns the cell for the value that SQLite holds in column i. ok is false if the column cannot store the value.
func (l *Layout) Cell(i int, v any) (cell any, ok bool) {
	switch x := v.(type) {
	case string:
		if (l.Types == nil || l.Types[i].Kind != sqlvalue.Decimal) && !ir.ValidText(x) {
			return nil, false
		}
	case float64:
		if l.Types == nil {
			return nil, false
		}
	}
	if l.Types == nil {
		return v, true
	}
	return l.Types[i].Cell(v)
}

// TablePrefix gives the prefix of a table's keys. It cannot fail, because names have at most 63 bytes.
func TablePrefix(contract, table string) []byte {
	b, _ := wire.AppendKey(nil, contract, table)
	return b
}

// ContractPrefix gives the prefix of the keys of all tables of a contract.
func ContractPrefix(contract string) []byte {
	b, _ := wire.AppendKey(nil, contract)
	return b
}

// Cells gives all columns of a row except generated ones, by column index.
func (l *Layout) Cells(key, value []byte) ([]any, error) {
	return l.CellsInto(make([]any, len(l.Columns)), key, value)
}

// CellsInto is Cells that fills and returns row, which has a place for each column.
func (l *Layout) CellsInto(row []any, key, value []byte) ([]any, error) {
	k, err := wire.DecodeKeyInto(make([]any, 0, 4), key[len(l.Prefix):])
	if err != nil {
		return nil, err
	}
	v, err := ir.DecodeRowInto(make([]any, 0, 16), l.Table, value)
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", l.Contract, err)
	}
	if len(k) != len(l.Key) {
		return nil, fmt.Errorf("a row of %s.%s has %d key cells", l.Contract, l.Name, len(k))
	}
	for i, c := range l.Key {
		row[c] = k[i]
	}
	for i, c := range l.Values {
		row[c] = v[i]
	}
	return row, nil
}

// Stored gives the columns that are written, in the order of InsertSQL's parameters: key columns,
// then values.
func (l *Layout) Stored() []int { return append(append([]int(nil), l.Key...), l.Values...) }

// InsertSQL returns the statement for InsertRow.
func (l *Layout) InsertSQL() string { return l.InsertInto("main") }

// InsertInto gives the INSERT for a table in the given schema. OR ABORT overrides the constraints'
// ON CONFLICT clauses, because IGNORE or REPLACE would silently lose rows.
func (l *Layout) InsertInto(schema string) string {
	var names, marks []string
	for i, c := range l.Stored() {
		names = append(names, aergosql.Name(l.Columns[c].Name))
		marks = append(marks, fmt.Sprintf("?%d", i+1))
	}
	return "INSERT OR ABORT INTO " + aergosql.Name(schema) + "." + aergosql.Name(l.Name) + "(" + strings.Join(names, ",") + ") VALUES (" + strings.Join(marks, ",") + ")"
}

// SelectSQL gives a SELECT of the stored columns of all rows.
func (l *Layout) SelectSQL() string {
	names := slicesx.Map(l.Stored(), func(c int) string { return aergosql.Name(l.Columns[c].Name) })
	return "SELECT " + strings.Join(names, ",") + " FROM " + aergosql.Name(l.Name)
}

// DeleteSQL returns the statement for DeleteRow.
func (l *Layout) DeleteSQL() string {
	return "DELETE FROM " + aergosql.Name(l.Name) + " WHERE " + l.WhereKey()
}

// WhereKey returns a condition that compares the key columns with the parameters ?1, ?2, ….
func (l *Layout) WhereKey() string {
	var terms []string
	for i, c := range l.Key {
		terms = append(terms, fmt.Sprintf("%s = ?%d", aergosql.Name(l.Columns[c].Name), i+1))
	}
	return strings.Join(terms, " AND ")
}

// InsertRow runs a prepared InsertSQL or InsertInto for an entry of the state map.
func (l *Layout) InsertRow(st *sqlite.Stmt, key, value []byte) error {
	if err := l.bindRow(st, key, value); err != nil {
		return err
	}
	return st.Run()
}

// bindRow binds the stored cells of a row to the parameters of an InsertSQL.
func (l *Layout) bindRow(st *sqlite.Stmt, key, value []byte) error {
	row, err := l.Cells(key, value)
	if err != nil {
		return err
	}
	for i, c := range l.Stored() {
		if err := st.Bind(i+1, row[c]); err != nil {
			return err
		}
	}
	return nil
}

// DeleteRow runs a prepared DeleteSQL for a key of the state map.
func (l *Layout) DeleteRow(st *sqlite.Stmt, key []byte) error {
	k, err := wire.DecodeKey(key[len(l.Prefix):])
	if err != nil {
		return err
	}
	return st.Run(k...)
}

// HasKey tells whether a state key has as many cells as the table's key.
func (l *Layout) HasKey(key []byte) bool {
	k, err := wire.DecodeKey(key[len(l.Prefix):])
	return err == nil && len(k) == len(l.Key)
}

// RowKey splits the key of a row in the state map into contract, table and primary key.
func RowKey(key []byte) (contract, table string, primary []any, err error) {
	k, err := wire.DecodeKey(key)
	if err != nil || len(k) < 3 {
		return "", "", nil, fmt.Errorf("the key of a row cannot be read: %w", errors.Join(err, errors.New("it has a contract, a table and a primary key")))
	}
	contract, ok1 := k[0].(string)
	table, ok2 := k[1].(string)
	if !ok1 || !ok2 {
		return "", "", nil, errors.New("the key of a row does not begin with contract and table")
	}
	return contract, table, k[2:], nil
}

// ErasedValue returns the value that a query shows for an erased row.
func (l *Layout) ErasedValue() ([]byte, error) {
	return l.AppendRow(nil, slicesx.Map(l.Values, func(i int) any {
		if sqlvalue.Of(l.Columns[i].Type).Kind == sqlvalue.Text && l.Columns[i].Type != ir.FileType {
			return ErasedText
		}
		return nil
	}))
}
