package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// laterNumbers returns the numbers that Terms.LaterWork has in the keys and rowids of a plain database, by the folded names of its tables.
// That work was made without the rows that the present merge renumbers, so these must get other numbers.
func (j *judge) laterNumbers(f *file) (map[string]plainmerge.UsedNumbers, error) {
	if f.laterNumbers != nil {
		return f.laterNumbers, nil
	}
	used := map[string]plainmerge.UsedNumbers{}
	for _, t := range j.terms.LaterWork {
		h, args, err := t.Read()
		if err != nil {
			return nil, err
		}
		data, hasRows := args[sqlcontract.RowsArg].([]byte)
		if h.Contract != f.name || !hasRows {
			continue
		}
		if err := noteNumbers(used, f.ours.Schema, data); err != nil {
			return nil, err
		}
	}
	f.laterNumbers = used
	return used, nil
}

func noteNumbers(used map[string]plainmerge.UsedNumbers, schema *plaindb.Schema, signedRows []byte) error {
	tables, err := rowset.Decode(signedRows)
	if err != nil {
		return err
	}
	for _, table := range tables {
		name := aergosql.Fold(table.Name)
		if used[name] == nil {
			used[name] = plainmerge.UsedNumbers{}
		}
		for _, row := range table.Rows {
			number, hasNumber, err := numberOfRow(schema.Table(name), row)
			if err != nil {
				return err
			}
			if !hasNumber {
				continue
			}
			if _, isKnown := used[name][number]; isKnown {
				continue
			}
			used[name][number] = nil
			if len(row.Old) == 0 {
				used[name][number] = row.New
			}
		}
	}
	return nil
}

// numberOfRow returns the rowid that a change gives its row, or else a key that is a number. t is nil for a new table.
func numberOfRow(t *plaindb.Table, row rowset.Change) (number int64, hasNumber bool, err error) {
	var cells []any
	if t == nil || !t.HasRowidValue() {
		_, cells, err = tableOfRow(row.Key)
	} else if len(row.New) > 0 {
		cells, err = wire.DecodeRow(row.New)
	}
	if err != nil || len(cells) == 0 {
		return 0, false, err
	}
	number, hasNumber = cells[0].(int64)
	return number, hasNumber, nil
}
