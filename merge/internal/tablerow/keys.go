package tablerow

import (
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// SplitKey splits a state key into "contract.table" and the primary key.
func SplitKey(key []byte) (string, []any, error) {
	contract, table, primary, err := sqlcontract.RowKey(key)
	return contract + "." + table, primary, err
}

// Prefix returns the beginning of the state keys of a table.
func Prefix(contract string, t *sqlcontract.Table) ([]byte, error) {
	return wire.AppendKey(nil, contract, strings.ToLower(t.StoredAs()))
}

// KeyText returns a primary key for people.
func KeyText(key []any) string {
	text := strings.Join(slicesx.Map(key, func(cell any) string {
		switch cell.(type) {
		case string:
			return fmt.Sprintf("%q", cell)
		case []byte:
			return fmt.Sprintf("x'%x'", cell)
		}
		return fmt.Sprint(cell)
	}), ", ")
	if len(key) > 1 {
		return "(" + text + ")"
	}
	return text
}

// IsNumber tells whether a cell is an integer.
func IsNumber(cell any) bool {
	_, ok := cell.(int64)
	return ok
}

// IsData tells whether a state key is that of a row which calls write, unlike fees, totals and the rows of system contracts.
func IsData(key []byte) bool {
	contract, _, _, err := sqlcontract.RowKey(key)
	return err == nil && !sqlcontract.IsSystem(contract) && !(sqlcontract.RowChange{Key: key}).Derived()
}

// IsFee tells whether a change is that of a fee.
func IsFee(c sqlcontract.RowChange) bool {
	_, table, _, err := sqlcontract.RowKey(c.Key)
	return err == nil && sqlcontract.IsFeeTable(table)
}

// HasIntegerKey tells whether the primary key of a table is one INTEGER column.
func HasIntegerKey(t *sqlcontract.Table) bool {
	return len(t.Key) == 1 && t.Columns[t.Key[0]].Type == "INTEGER"
}

// IsNumbered tells whether an import has made a table without a key, and numbers its rows.
func IsNumbered(t *sqlcontract.Table) bool {
	return len(t.Key) == 1 && strings.HasPrefix(t.Columns[t.Key[0]].StoredAs(), importactions.RowNumber)
}

// KeyIn returns the state key that a row of one table has in another table of its contract, whose primary key has the same columns.
func KeyIn(contract string, from, to *sqlcontract.Table, key []byte) ([]byte, error) {
	if from.StoredAs() == to.StoredAs() {
		return key, nil
	}
	oldPrefix, err := Prefix(contract, from)
	if err != nil {
		return nil, err
	}
	newPrefix, err := Prefix(contract, to)
	if err != nil {
		return nil, err
	}
	return append(newPrefix, key[len(oldPrefix):]...), nil
}

// PrimaryKeyText returns the primary key in a state key that has been read before.
func PrimaryKeyText(key []byte) string {
	_, cells, _ := SplitKey(key)
	return KeyText(cells)
}

// WithPrimaryKey returns the state key of another row in the table of a state key.
func WithPrimaryKey(key []byte, primary []any) ([]byte, error) {
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return nil, err
	}
	return wire.AppendKey(nil, append([]any{contract, table}, primary...)...)
}
