package filemerge

import (
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/plainmerge"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A clone has two waiting commits, which insert the rows 8 and 9. The upstream has its own row 8, so the merge of the first commit renumbers that
// row. It must not choose 9, which the second commit still needs. This file collects the numbers in such later work, so that plainmerge avoids them.

// laterNumbers returns the numbers that Terms.LaterWork has in the keys and rowids of a plain database, by the folded names of its tables.
func (m *Merger) laterNumbers(f *File) (map[string]plainmerge.UsedNumbers, error) {
	if f.laterNumbers != nil {
		return f.laterNumbers, nil
	}
	used := map[string]plainmerge.UsedNumbers{}
	for _, t := range m.Terms.LaterWork {
		h, args, err := t.Read()
		if err != nil {
			return nil, err
		}
		data, hasRows := args[sqlcontract.RowsArg].([]byte)
		if h.Contract != f.Name || !hasRows {
			continue
		}
		if err := noteNumbers(used, f.Ours.Schema, data); err != nil {
			return nil, err
		}
	}
	f.laterNumbers = used
	return used, nil
}

// noteNumbers adds the numbers in the signed rows of one commit to used.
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
			if err := noteNumbersOfRow(used[name], schema.Table(name), row); err != nil {
				return err
			}
		}
	}
	return nil
}

// noteNumbersOfRow notes the numbers that a row has before and after a change. Only the first use of a number counts. If that is an
// insertion, the number was free, and used gets the inserted value; otherwise it gets nil.
func noteNumbersOfRow(used plainmerge.UsedNumbers, t *plaindb.Table, row rowset.Change) error {
	for _, value := range [][]byte{row.Old, row.New} {
		number, hasNumber, err := numberOfRow(t, row.Key, value)
		if err != nil {
			return err
		}
		if _, isKnown := used[number]; isKnown || !hasNumber {
			continue
		}
		used[number] = nil
		if len(row.Old) == 0 {
			used[number] = row.New
		}
	}
	return nil
}

// numberOfRow returns the rowid in the value of a row, or else a key that is a number. t is nil for a new table.
func numberOfRow(t *plaindb.Table, key, value []byte) (number int64, hasNumber bool, err error) {
	var cells []any
	if t == nil || !t.HasRowidValue() {
		_, cells, err = tablerow.SplitKey(key)
	} else if len(value) > 0 {
		cells, err = wire.DecodeRow(value)
	}
	if err != nil || len(cells) == 0 {
		return 0, false, err
	}
	number, hasNumber = cells[0].(int64)
	return number, hasNumber, nil
}
