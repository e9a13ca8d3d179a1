package merge

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// laterNumbers returns the highest numbers that Terms.LaterWork has in the keys of a plain database, by the folded names of its tables.
// That work was made without the rows that the present merge renumbers, so these must get other numbers.
func (j *judge) laterNumbers(f *file) (map[string]int64, error) {
	if f.laterNumbers != nil {
		return f.laterNumbers, nil
	}
	highest := map[string]int64{}
	for _, t := range j.terms.LaterWork {
		h, args, err := t.Read()
		if err != nil {
			return nil, err
		}
		data, hasRows := args[sqlcontract.RowsArg].([]byte)
		if h.Contract != f.name || !hasRows {
			continue
		}
		if err := noteHighestNumbers(highest, data); err != nil {
			return nil, err
		}
	}
	f.laterNumbers = highest
	return highest, nil
}

func noteHighestNumbers(highest map[string]int64, signedRows []byte) error {
	tables, err := rowset.Decode(signedRows)
	if err != nil {
		return err
	}
	for _, table := range tables {
		name := aergosql.Fold(table.Name)
		for _, row := range table.Rows {
			_, key, err := tableOfRow(row.Key)
			if err != nil {
				return err
			}
			if len(key) == 1 && isNumber(key[0]) {
				highest[name] = max(highest[name], key[0].(int64))
			}
		}
	}
	return nil
}
