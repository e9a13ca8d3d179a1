package merge

import (
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A transaction generates the same keys wherever it runs, but it may give them to other rows. On its branch, a call makes invoices for Ann
// and Bob. On main it also finds Abe, who comes first and gets the key that the caller knows as Ann's. This file notes the generated keys
// in the basis of a call, and shiftedKey detects such a shift.

// generatedRows selects the rows that a call has inserted under generated keys, for its basis. It selects none if the call's seed is
// not known yet, because the signed call will generate other keys.
func generatedRows(versions []sqlcontract.ContractVersion, reserved sqlcontract.Reservation, args map[string]any, written []sqlcontract.RowChange) (list []sqlcontract.NewRow, err error) {
	if reserved.Seed.IsZero() || !sqlcontract.MayGenerateKeys(versions) {
		return nil, nil
	}
	texts := map[string]bool{}
	for _, v := range args {
		if text, ok := v.(string); ok {
			texts[text] = true
		}
	}
	last, from, count := "", 0, 0
	for _, c := range written { // they are in key order, so those of a table are together
		if len(c.Old) > 0 || len(c.New) == 0 || c.Derived() {
			continue
		}
		table, _, err := tablerow.SplitKey(c.Key)
		if err != nil {
			return nil, err
		}
		if table != last {
			setCounts(list[from:], count)
			last, from, count = table, len(list), 0
		}
		if is, err := sqlcontract.KeyIsGenerated(reserved, versions, c.Key, func(text string) bool { return texts[text] }); err != nil {
			return nil, err
		} else if is {
			list = append(list, sqlcontract.NewRow{Key: c.Key, Index: count, Value: crc32.ChecksumIEEE(c.New)})
		}
		count++
	}
	setCounts(list[from:], count)
	return list, nil
}

// hasIdentityKey tells whether an insertion has taken a number of its key from an identity column. Another row with that key is then never
// the row that a later call means, however the call has found the key.
func hasIdentityKey(versions []sqlcontract.ContractVersion, in insertion) (bool, error) {
	if !sqlcontract.MayGenerateKeys(versions) {
		return false, nil
	}
	h, err := sqlcontract.DecodeHeader(in.call.Data)
	if err != nil || h.Kind != sqlcontract.KindCall {
		return false, err
	}
	reserved, err := h.Reservation()
	if err != nil {
		return false, err
	}
	return sqlcontract.KeyIsGenerated(reserved, versions, in.row.Key, func(string) bool { return true })
}

func setCounts(rows []sqlcontract.NewRow, count int) {
	for i := range rows {
		rows[i].Count = count
	}
}

// shiftedKey names a generated key that a call gives to another of its rows than when it was made, or returns "". A row is taken
// for another one if its values differ, and the call also inserts another number of rows or has these values under another key.
func shiftedKey(c *checkedCall, written []sqlcontract.RowChange) (string, error) {
	if !slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool { return r.By.IsZero() }) {
		return "", nil
	}
	reserved, err := c.Header().Reservation()
	if err != nil {
		return "", err
	}
	now, err := generatedRows(c.versions, reserved, c.Arguments(), written)
	if len(now) == 0 {
		return "", err
	}
	type content struct {
		table string
		value uint32
	}
	byKey, byValue := map[string]sqlcontract.NewRow{}, map[content][]any{}
	for _, row := range now {
		table, key, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return "", err
		}
		byKey[string(row.Key)], byValue[content{table, row.Value}] = row, key
	}
	for _, was := range c.basis.Rows {
		is, inserted := byKey[string(was.Key)]
		if !was.By.IsZero() || inserted && is.Value == was.Value {
			continue
		}
		table, key, err := tablerow.SplitKey(was.Key)
		if err != nil {
			return "", err
		}
		if other, moved := byValue[content{table, was.Value}]; moved {
			return fmt.Sprintf("it gave a row of %s the key %s, but here it would give that row the key %s", table, tablerow.KeyText(key), tablerow.KeyText(other)), nil
		}
		if inserted && is.Count != was.Count {
			return fmt.Sprintf("it inserts another number of rows into %s here, and would give the key %s to another row", table, tablerow.KeyText(key)), nil
		}
	}
	return "", nil
}
