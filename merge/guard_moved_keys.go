package merge

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An earlier call gave its new customer the number 7 on the branch, but gives them 8 here. A later call that still uses 7 would reach the
// wrong row. The guard checks that in two phases. Before the call runs, Guard.moved finds the rows of its basis that have another key here.
// After it has run, wrongRow tells from its writes whether it has used one of the old keys.

// movedRow is a row of a basis that does not have its key here.
type movedRow struct {
	sqlcontract.NewRow
	now []byte // its state key here; nil if the earlier call did not insert it
}

// moved selects the rows of a call's basis that have another key here, or none. Where the earlier call has not inserted the row here:
//
//   - A generated key matters if another row has it, if the earlier call has inserted other rows, or if the call is a waiting one, because
//     the earlier call may then still arrive.
//   - A key that the sender chose matters if the target has inserted a different row with it.
func (g *Guard) moved(s *sqlcontract.Session, c *checkedCall) (list []movedRow, err error) {
	if err := g.index(s); err != nil {
		return nil, err
	}
	for _, row := range c.basis.Rows {
		if row.By.IsZero() { // known only after the call has run, see ownMoved
			continue
		}
		effect, err := g.effectOf(s, row)
		if err != nil {
			return nil, err
		}
		arrived := g.restater.HasBroughtRow(string(row.Key)) || g.restater.HasCancelled(row.By)
		if !arrived && len(effect.changed) == 0 {
			if arrived, err = g.past.reader().HasRestatedWhole(row.By); err != nil {
				return nil, err
			}
		}
		switch {
		case arrived: // a restatement has kept its key, or a revert has cancelled it
		case len(effect.inserted) == row.Count: // as many rows as before, so they correspond by position
			if now := effect.inserted[row.Index]; !bytes.Equal(now, row.Key) {
				list = append(list, movedRow{row, now})
			}
		case effect.changed[string(row.Key)]: // the earlier call has written the row under its old key
		case row.Generated:
			taken, err := s.HasRow(row.Key)
			if err != nil {
				return nil, err
			}
			if taken || c.state.IsZero() || len(effect.inserted) > 0 {
				list = append(list, movedRow{NewRow: row})
			}
		case namedBy(c.Arguments(), row.Key):
			u, err := g.unseen(c.from, string(row.Key))
			if err != nil {
				return nil, err
			}
			if u.inserted != nil && u.inserted.row.Value != row.Value {
				list = append(list, movedRow{NewRow: row})
			}
		}
	}
	return list, nil
}

// wrongRow names a moved row whose old key a call has used, or returns "". A call that has found the row under its new
// key, for example by a name, is right, unless an argument also leads it to the old key.
func (g *Guard) wrongRow(c *checkedCall, written []sqlcontract.RowChange) (string, error) {
	if cause, err := shiftedKey(c, written); cause != "" || err != nil {
		return cause, err
	}
	refers, err := g.refs.Of(c.versions, c.Header(), c.Arguments(), written)
	if err != nil {
		return "", err
	}
	own, err := ownMoved(c.basis.Rows, written)
	if err != nil {
		return "", err
	}
	for _, row := range slices.Concat(own, c.moved) {
		table, old, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return "", err
		}
		by := "the earlier call " + row.By.Short()
		if row.By.IsZero() {
			by = "it has"
		}
		cause := fmt.Sprintf("it refers to the row of %s that %s inserted with the key %s", table, by, tablerow.KeyText(old))
		if row.now == nil {
			return cause + ", but that call has not inserted this row here", nil
		}
		_, key, err := tablerow.SplitKey(row.now)
		if err != nil {
			return "", err
		}
		named := slices.ContainsFunc(old, func(cell any) bool { return hasValue(c.Arguments(), cell) && !slices.ContainsFunc(key, sameAs(cell)) })
		_, usesOld := refers[string(row.Key)]
		_, usesNew := refers[string(row.now)]
		if named && usesOld || !usesNew && (named || usesOld) {
			return cause + ", but here that row has the key " + tablerow.KeyText(key), nil
		}
	}
	return g.reusedKey(c, refers)
}

// ownMoved selects the rows that a call has inserted itself, and to which it has given other keys than when it was made.
func ownMoved(rows []sqlcontract.NewRow, written []sqlcontract.RowChange) (list []movedRow, err error) {
	var effects map[string]tableEffect
	for _, row := range rows {
		if !row.By.IsZero() {
			continue
		}
		if effects == nil {
			if effects, err = effectsOf(written); err != nil {
				return nil, err
			}
		}
		table, _, err := tablerow.SplitKey(row.Key)
		if err != nil {
			return nil, err
		}
		if now := effects[table].inserted; len(now) == row.Count && !bytes.Equal(now[row.Index], row.Key) {
			list = append(list, movedRow{row, now[row.Index]})
		}
	}
	return list, nil
}

// tableEffect is what a transaction did to one table on the target.
type tableEffect struct {
	inserted [][]byte // state keys, in order
	changed  map[string]bool
}

// effectOf tells what the call that inserted a row did to the row's table on the target, in this block or before.
func (g *Guard) effectOf(s *sqlcontract.Session, row sqlcontract.NewRow) (tableEffect, error) {
	table, _, err := tablerow.SplitKey(row.Key)
	if err != nil {
		return tableEffect{}, err
	}
	if effects, known := g.effects[row.By]; known {
		return effects[table], nil
	}
	changes, err := g.changesOf(s, row.By)
	if err != nil || len(changes) == 0 { // the call may still run in this block
		return tableEffect{}, err
	}
	g.effects[row.By], err = effectsOf(changes)
	return g.effects[row.By][table], err
}

// effectsOf groups the changes of a transaction by table.
func effectsOf(changes []sqlcontract.RowChange) (map[string]tableEffect, error) {
	effects := map[string]tableEffect{}
	for _, c := range changes {
		name, _, err := tablerow.SplitKey(c.Key)
		if err != nil {
			return nil, err
		}
		e := effects[name]
		if e.changed == nil {
			e.changed = map[string]bool{}
		}
		if e.changed[string(c.Key)] = true; len(c.Old) == 0 && len(c.New) > 0 {
			e.inserted = append(e.inserted, c.Key)
		}
		effects[name] = e
	}
	return effects, nil
}

// changesOf gives the rows that a transaction changed on the target, or none if it has no effect there.
func (g *Guard) changesOf(s *sqlcontract.Session, tx objectstore.Hash) ([]sqlcontract.RowChange, error) {
	if i, ok := g.positions[tx]; ok {
		return s.Changes(i), nil
	}
	if g.blocks.Stored != nil {
		if err := g.blocks.Stored(); err != nil {
			return nil, err
		}
	}
	block, position, err := g.past.reader().ExecutionByRules(tx, g.past.Target)
	if fault.Is(err, fault.HistoryMissing) { // this replica has only the header of the block, so the guard cannot confirm the key
		return nil, nil
	}
	if err != nil || block.IsZero() {
		return nil, err
	}
	return g.blocks.Changes(block, position)
}

func sameAs(cell any) func(any) bool {
	return func(v any) bool { return sqlcontract.SameCell(v, cell) }
}

func hasValue(args map[string]any, cell any) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(args)), sameAs(cell))
}
