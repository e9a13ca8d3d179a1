package sqlcontract

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// layout converts the rows of one table to entries of the state map and back.
type layout struct {
	*Table
	contract string
	prefix   []byte // prefix of every key: (contract, table)
	fees     bool   // see IsFeeTable
}

func newLayout(contract string, t *Table) *layout {
	return &layout{Table: t, contract: contract, prefix: tablePrefix(contract, t.Name), fees: IsFeeTable(t.Name)}
}

// tablePrefix gives the prefix of a table's keys. It cannot fail, because names have at most 63 bytes.
func tablePrefix(contract, table string) []byte {
	b, _ := wire.AppendKey(nil, contract, table)
	return b
}

// contractPrefix gives the prefix of the keys of all tables of a contract.
func contractPrefix(contract string) []byte {
	b, _ := wire.AppendKey(nil, contract)
	return b
}

// cells gives all columns of a row except generated ones, by column index.
func (l *layout) cells(key, value []byte) ([]any, error) {
	row := make([]any, len(l.Columns))
	k, err := wire.DecodeKey(key[len(l.prefix):])
	if err != nil {
		return nil, err
	}
	v, err := l.DecodeRow(value)
	if err != nil {
		return nil, fmt.Errorf("contract %s: %w", l.contract, err)
	}
	if len(k) != len(l.Key) {
		return nil, fmt.Errorf("a row of %s.%s has %d key cells", l.contract, l.Name, len(k))
	}
	for i, c := range l.Key {
		row[c] = k[i]
	}
	for i, c := range l.Values {
		row[c] = v[i]
	}
	return row, nil
}

// stored gives the columns that are written, in the order of insertSQL's parameters: key columns,
// then values.
func (l *layout) stored() []int { return append(append([]int(nil), l.Key...), l.Values...) }

func (l *layout) insertSQL() string { return l.insertInto("main") }

// insertInto gives the INSERT for a table in the given schema. OR ABORT overrides the constraints'
// ON CONFLICT clauses, because IGNORE or REPLACE would silently lose rows.
func (l *layout) insertInto(schema string) string {
	var names, marks []string
	for i, c := range l.stored() {
		names = append(names, aergosql.Name(l.Columns[c].Name))
		marks = append(marks, fmt.Sprintf("?%d", i+1))
	}
	return "INSERT OR ABORT INTO " + aergosql.Name(schema) + "." + aergosql.Name(l.Name) + "(" + strings.Join(names, ",") + ") VALUES (" + strings.Join(marks, ",") + ")"
}

// selectSQL gives a SELECT of the stored columns of all rows.
func (l *layout) selectSQL() string {
	names := slicesx.Map(l.stored(), func(c int) string { return aergosql.Name(l.Columns[c].Name) })
	return "SELECT " + strings.Join(names, ",") + " FROM " + aergosql.Name(l.Name)
}

func (l *layout) deleteSQL() string {
	return "DELETE FROM " + aergosql.Name(l.Name) + " WHERE " + l.whereKey()
}

func (l *layout) whereKey() string {
	var terms []string
	for i, c := range l.Key {
		terms = append(terms, fmt.Sprintf("%s = ?%d", aergosql.Name(l.Columns[c].Name), i+1))
	}
	return strings.Join(terms, " AND ")
}

func (l *layout) insertRow(st *sqlite.Stmt, key, value []byte) error {
	row, err := l.cells(key, value)
	if err != nil {
		return err
	}
	for i, c := range l.stored() {
		if err := st.Bind(i+1, row[c]); err != nil {
			return err
		}
	}
	return st.Run()
}

func (l *layout) deleteRow(st *sqlite.Stmt, key []byte) error {
	k, err := wire.DecodeKey(key[len(l.prefix):])
	if err != nil {
		return err
	}
	return st.Run(k...)
}

// hasKey tells whether a state key has as many cells as the table's key.
func (l *layout) hasKey(key []byte) bool {
	k, err := wire.DecodeKey(key[len(l.prefix):])
	return err == nil && len(k) == len(l.Key)
}

func (t *Table) index(name string) int {
	return slices.IndexFunc(t.Columns, func(c Column) bool { return c.Name == name })
}

// SameCell tells whether two cells have the same type and value. Here NULL equals NULL.
func SameCell(a, b any) bool {
	if x, ok := a.([]byte); ok {
		y, ok := b.([]byte)
		return ok && bytes.Equal(x, y)
	}
	return a == b
}

// goodText tells whether a text can be stored, returned, emitted or bound.
func goodText(s string) bool { return utf8.ValidString(s) && strings.IndexByte(s, 0) < 0 }

// IsSystem tells whether a name belongs to a system contract. Every ledger has these contracts, and
// nobody can deploy them.
func IsSystem(contract string) bool { return strings.HasPrefix(contract, systemPrefix) }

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

// ErrColumns means that a stored row has more cells than the table has columns: another version of
// the contract wrote it.
var ErrColumns = errors.New("the row has more values than the table has columns")

// DecodeRow decodes the value of a row in the state map to cells in the order of Values. Missing
// trailing cells get their column's default.
func (t *Table) DecodeRow(value []byte) ([]any, error) {
	cells, err := wire.DecodeRow(value)
	if err == nil && len(cells) > len(t.Values) {
		err = ErrColumns
	}
	if err != nil {
		return nil, fmt.Errorf("a row of table %s: %w", t.Name, err)
	}
	for _, i := range t.Values[len(cells):] {
		cells = append(cells, t.Columns[i].Default)
	}
	return cells, nil
}

// AppendRow appends the encoded value of a row to dst. cells are in the order of Values. Trailing
// cells that equal their column's default are left out.
func (t *Table) AppendRow(dst []byte, cells []any) ([]byte, error) {
	n := len(cells)
	for n > 0 && SameCell(cells[n-1], t.Columns[t.Values[n-1]].Default) {
		n--
	}
	return wire.AppendRow(dst, cells[:n])
}

// Takes tells whether the column can hold a value as it is. SQLite would convert: a STRICT INTEGER
// column turns '5' into 5.
func (c Column) Takes(v any) bool { return fits(v, c.Type) || v == nil && !c.NotNull }
