package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/analysis"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// References finds the rows to which calls refer. It caches what it learns about contracts. The zero value is ready for use
// by one goroutine.
type References struct {
	finder analysis.KeyFinder
}

// Of gives the state keys of the rows to which a call refers: the rows that it updates or deletes, the rows whose keys it stores in
// other rows, and the rows whose keys it compares with an argument. A key maps to false if the call inserts that row itself.
// written are the rows that the call wrote under the given versions.
func (r *References) Of(versions []ContractVersion, h Header, args map[string]any, written []RowChange) (map[string]bool, error) {
	rows := slicesx.Map(written, func(c RowChange) analysis.Row { return analysis.Row{Key: c.Key, Old: c.Old, New: c.New} })
	return r.finder.ReferencedRows(analysis.Call{Contract: h.Contract, Action: h.Action, Args: args}, compiledVersions(versions), rows)
}

// GeneratedIn gives the numbers in the key of a row that the call which inserted the row has computed, and not taken from its
// arguments. versions must have the contract of the row.
func GeneratedIn(versions []ContractVersion, key []byte, h Header, args map[string]any) (numbers []int64, err error) {
	contract, table, primary, err := RowKey(key)
	c := contractIn(versions, contract)
	if err != nil || c == nil || c.TableStoredAs(table) == nil || len(c.TableStoredAs(table).Key) != len(primary) {
		return nil, err
	}
	return analysis.GeneratedNumbers(analysis.Call{Contract: h.Contract, Action: h.Action, Args: args}, c.TableStoredAs(table), primary), nil
}

// ForeignKey says that the columns From of a table refer to the columns To of the table Parent.
type ForeignKey = ir.ForeignKey

// ForeignKeys returns the foreign keys of a table.
func ForeignKeys(t *Table) []ForeignKey { return ir.ForeignKeys(t) }

// RedirectedColumns returns the columns of a table of the old version whose foreign keys refer to other columns in the new one, so that
// their values may name other rows.
func RedirectedColumns(old, new *Contract, t *Table) (columns []Column) {
	for _, redirect := range ir.Redirects(old, new, t) {
		columns = append(columns, redirect.Columns...)
	}
	return columns
}
