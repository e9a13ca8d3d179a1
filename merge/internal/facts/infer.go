package facts

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/infer"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Infer returns the likely change of a call that cannot run again. The writes of a table that its statements do not name are indirect.
func Infer(p *Program, list []sqlcontract.RowChange) (*Change, error) {
	tables, err := p.byTable(list)
	if err != nil {
		return nil, err
	}

	var writes []sqlcontract.RowWrite
	var untraced [][]byte
	for _, t := range p.Contract.Tables {
		moves, err := p.inferMoves(t, tables[t])
		if err != nil {
			return nil, err
		}
		untraced = append(untraced, moves.Unknown...)
		for _, w := range joinMoves(tables[t], moves.To) {
			if p.own != nil && !p.NamesTable(t) {
				w.Depth = 1
			}
			writes = append(writes, w)
		}
	}

	c := FromNet(writes)
	c.IsInferred, c.Untraced = true, untraced
	return c, nil
}

func (p *Program) inferMoves(t *sqlcontract.Table, changes []sqlcontract.RowChange) (infer.Moves, error) {
	if !p.mayMove(t) {
		return infer.Moves{}, nil
	}
	addsToKey := slices.ContainsFunc(t.KeyNames(), func(name string) bool { return p.Manner(t.Name, name) == sqltype.Adds })
	rows := slicesx.Map(changes, func(c sqlcontract.RowChange) rowset.Change { return rowset.Change(c) })
	return infer.MovesOfUpdate(rows, addsToKey)
}

// joinMoves returns one write for each row of a change list. newKeys has the keys of the moved rows by their old ones.
func joinMoves(list []sqlcontract.RowChange, newKeys map[string][]byte) (writes []sqlcontract.RowWrite) {
	results, isReached := map[string][]byte{}, map[string]bool{}
	for _, change := range list {
		results[string(change.Key)] = change.New
		isReached[string(newKeys[string(change.Key)])] = true
	}

	for _, change := range list {
		if to := newKeys[string(change.Key)]; to != nil {
			writes = append(writes, sqlcontract.RowWrite{OldKey: change.Key, Old: change.Old, NewKey: to, New: results[string(to)]})
			change.Old = nil
		}
		if isReached[string(change.Key)] {
			change.New = nil
		}
		if len(change.Old)+len(change.New) > 0 {
			writes = append(writes, writeOf(change))
		}
	}
	return writes
}
