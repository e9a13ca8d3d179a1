package merge

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// laterNumbers returns the numbers that Terms.LaterWork has in the keys of a plain database, by the folded names of its tables.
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
		if err := noteNumbers(used, data); err != nil {
			return nil, err
		}
	}
	f.laterNumbers = used
	return used, nil
}

func noteNumbers(used map[string]plainmerge.UsedNumbers, signedRows []byte) error {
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
			_, key, err := tableOfRow(row.Key)
			if err != nil {
				return err
			}
			if len(key) != 1 || !isNumber(key[0]) {
				continue
			}
			number := key[0].(int64)
			if _, isKnown := used[name][number]; !isKnown {
				used[name][number] = len(row.Old) == 0
			}
		}
	}
	return nil
}
