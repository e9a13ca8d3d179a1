package merge

import (
	"fmt"
	"hash/crc32"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Main deletes customer 7, and its next new customer gets the number 7 again. A call of the branch for customer 7 would now succeed for the
// wrong person. This file detects that, as the last check of wrongRow.

// reusedKey names a row that a call has found by a number among its arguments, although the row that had this number for the
// sender is deleted and the number was generated again. It returns "" if there is none. The calls of basis are the sender's own.
func (g *Guard) reusedKey(c *checkedCall, refers map[string]bool) (string, error) {
	for _, key := range slices.Sorted(maps.Keys(refers)) {
		table, cells, err := tablerow.SplitKey([]byte(key))
		if err != nil {
			return "", err
		}
		if !refers[key] || !slices.ContainsFunc(cells, func(cell any) bool { return tablerow.IsNumber(cell) && hasValue(c.Arguments(), cell) }) {
			continue
		}
		if g.restater.HasBroughtRow(key) { // it is the sender's own row, which a choice has kept
			continue
		}
		u, err := g.unseen(c.from, key)
		if err != nil {
			return "", err
		}
		if u.inserted == nil || slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool { return r.By == u.inserted.row.By }) {
			continue
		}
		if !u.existed && !g.senderInserted(c, table, key) {
			continue
		}
		isReused, err := g.generatesAgain(c, *u.inserted)
		if err == nil && !isReused && g.isReused != nil {
			isReused, err = g.isReused(c.from.block, []byte(key))
		}
		if err != nil {
			return "", err
		}
		if isReused {
			return fmt.Sprintf("it refers to the row of %s with the key %s, but here that row was deleted, and call %s has given the key to a new row",
				table, tablerow.KeyText(cells), u.inserted.row.By.Short()), nil
		}
	}
	return "", nil
}

// generatesAgain is generatedNumber, but false for row changes that only bring back the row which the sender of a call knew. An editor's revert
// or restore is signed in that way.
func (g *Guard) generatesAgain(c *checkedCall, in insertion) (bool, error) {
	generated, err := generatedNumber(c.versions, in, c.Arguments())
	if err != nil || !generated {
		return false, err
	}
	h, err := sqlcontract.DecodeHeader(in.call.Data)
	if err != nil || !h.HasRowChanges() {
		return true, err
	}

	changes, err := g.targetChanges(c.from, string(in.row.Key))
	insertsAnother := func(b blockChange) bool { return b.inserted != nil && b.inserted.row.By != in.row.By }
	if err != nil || slices.ContainsFunc(changes, insertsAnother) {
		return true, history.Lacking(err)
	}
	deletion, err := g.rowHistory().LastWrite(g.past.Target, in.row.Key, func(w lineage.Write) bool { return len(w.New) == 0 })
	if deletion == nil || err != nil {
		return true, err
	}
	if crc32.ChecksumIEEE(deletion.Old) == in.row.Value {
		return false, nil
	}
	deleted, err := g.past.reader().RewrittenAt(g.past.Target, in.row.Key, deletion.Old)
	return crc32.ChecksumIEEE(deleted) != in.row.Value, err
}

// senderInserted tells whether an earlier call of a basis has inserted a row on the target with the key that the sender knows.
// Guard.moved has read the effects of these calls.
func (g *Guard) senderInserted(c *checkedCall, table, key string) bool {
	return slices.ContainsFunc(c.basis.Rows, func(r sqlcontract.NewRow) bool {
		inserted := g.effects[r.By][table].inserted
		return string(r.Key) == key && len(inserted) == r.Count && string(inserted[r.Index]) == key
	})
}
