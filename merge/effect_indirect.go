package merge

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Triggers and cascades follow the changes that arrive, so what they have written is not compared. It matters only where it would take
// away somebody's work: they delete a row, or assign a cell that a person has set on the target.

// computing has the manners in which a value depends on the old one, and assigning the others.
const (
	computing = sqltype.Adds | sqltype.Computes
	assigning = sqltype.Sets | sqltype.Derives
)

// mannerOf returns the ways in which the statements of a step assign the i-th value column of a pair.
func (j *judge) mannerOf(e *step, pair *tablePair, i int) sqltype.Manner {
	if e.class != adHoc {
		return 0
	}
	return j.guard.facts.programs.Of(pair.version, e.header.Action).Manner(pair.there.Name, pair.nameOnSource(i))
}

// triggersOf returns the program of the triggers that the contract of a pair has on the source.
func (j *judge) triggersOf(pair *tablePair) *facts.Program {
	return j.guard.facts.programs.Of(pair.version, "")
}

// factsOfReplay returns the change of the transaction that has run last, or nil if its change list tells all.
func factsOfReplay(s *sqlcontract.Session) *facts.Change {
	if log := s.LastWrites(); log != nil {
		return facts.FromLog(log)
	}
	return nil
}

// onlyFollows tells whether only triggers and cascades have written under a key, and have deleted no row.
func onlyFollows(change *facts.Change, key []byte) bool {
	follows := func(row *facts.Row) bool { return row == nil || row.To != nil && row.IsIndirect() }
	before, after := change.Before(key), change.After(key)
	return cmp.Or(before, after) != nil && follows(before) && follows(after)
}

// setAsideIndirect gives the source's states of a row the indirect writes of the target, so that they differ only by direct ones. isDone
// tells that nothing is left to compare.
func (j *judge) setAsideIndirect(s *sqlcontract.Session, e *step, x *effect, r *rowStates) (isDone bool, err error) {
	onSource, err := j.factsOf(e)
	if err != nil || onSource == nil && x.replay == nil {
		return false, err
	}
	there, here := onSource.Before(r.keyThere), x.replay.After(r.key)
	isOneRow := there == nil || r.isRekeyed || there == onSource.After(r.keyThere)

	collides := false
	if r.a != nil && r.b != nil && r.c != nil && isOneRow {
		if collides, err = j.setAsideCells(e, x, r, there, here); err != nil {
			return false, ignoreUnreadable(asUnreadable(err))
		}
	}
	if collides || r.replayed && !onlyFollows(x.replay, r.key) {
		return false, nil
	}
	if r.onSource && !onlyFollows(onSource, r.keyThere) {
		r.replayed = false // no statement has reached it
		return false, nil
	}
	if !r.replayed {
		isLost, err := isDeletedWithMovedParent(s, *r)
		return !isLost, err
	}

	result := r.row()
	result.Merged = r.d
	x.differing = append(x.differing, result)
	x.unchanged = append(x.unchanged, *changeOf(x.here, r.key))
	x.computes = true
	return true, nil
}

// setAsideCells is setAsideIndirect for the cells of an updated row. collides tells that one of them must still be compared.
func (j *judge) setAsideCells(e *step, x *effect, r *rowStates, there, here *facts.Row) (collides bool, err error) {
	result := r.d
	if result == nil {
		result = r.c
	}
	onSource, err := writersOf(there, r.pair.there)
	if err != nil {
		return false, err
	}
	inReplay, err := writersOf(here, r.pair.here)
	if err != nil {
		return false, err
	}

	r.a = slices.Clone(r.a)
	r.b = slices.Clone(r.b)
	for i, from := range r.pair.source {
		isDirectThere := !equalCell(r.a[i], r.b[i]) && (from < 0 || onSource[from] != facts.Indirect)
		isDirectHere := !equalCell(r.c[i], result[i]) && inReplay[i] != facts.Indirect
		isWritten := !equalCell(r.a[i], r.b[i]) || !equalCell(r.c[i], result[i])
		if isDirectThere || isDirectHere || !isWritten {
			continue
		}
		overwrites, err := j.triggerOverwrites(e, *r, i)
		if err != nil {
			return false, err
		}
		if overwrites {
			collides = true
			continue
		}

		if r.replayed && !equalCell(r.b[i], result[i]) {
			x.computes = true
			x.unlike = x.unlike || !new(comparison).alike(r.a[i], r.b[i], r.c[i], result[i])
		}
		r.a[i], r.b[i] = r.c[i], result[i]
	}
	return collides, nil
}

// writersOf is facts.Row.Cells for a row that may be nil.
func writersOf(row *facts.Row, t *sqlcontract.Table) ([]facts.Writers, error) {
	if row == nil {
		return make([]facts.Writers, len(t.Values)), nil
	}
	return row.Cells(t)
}

// triggerOverwrites tells whether triggers assign a cell regardless of its value, which somebody on the target has set.
func (j *judge) triggerOverwrites(e *step, r rowStates, i int) (bool, error) {
	manner := j.triggersOf(r.pair).TriggerManner(r.pair.there.Name, r.pair.nameOnSource(i))
	if manner == 0 || manner&computing != 0 || equalCell(r.a[i], r.c[i]) {
		return false, nil
	}
	writes, err := j.target.unseenWrites(e.Block, r.key)
	if err != nil {
		return false, err
	}

	for _, write := range writes {
		change, err := j.guard.facts.of(location{write.block, write.position}, write.raw)
		if err != nil {
			return false, err
		}
		if change == nil {
			change = facts.FromList([]sqlcontract.RowChange{write.RowChange})
		}
		writers, err := writersOf(change.After(r.key), r.pair.here)
		if err != nil {
			return false, err
		}
		if writers[i] != 0 {
			return writers[i]&facts.Direct != 0, nil
		}
	}
	return false, nil
}

// isDeletedWithMovedParent tells whether a row has followed its parent to another key on the source, and the target has neither.
// A choice that keeps the parent must be able to keep this row too.
func isDeletedWithMovedParent(s *sqlcontract.Session, r rowStates) (bool, error) {
	if r.a == nil || r.b == nil || r.c != nil {
		return false, nil
	}
	row := r.row()
	row.Merged = r.a
	before, err := missingParents(s, row)
	if len(before) == 0 {
		return false, err
	}
	row.Merged = r.b
	after, err := missingParents(s, row)
	return len(after) > 0 && !slices.EqualFunc(before, after, bytes.Equal), err
}

// isCascaded tells whether only foreign-key actions have made a write, so that it is nobody's edit.
func (w *ownWork) isCascaded(write rowWrite) (bool, error) {
	at := location{write.block, write.position}
	program, err := w.guard.facts.programAt(at, write.header)
	if program == nil {
		return false, err
	}
	_, name, _, err := sqlcontract.RowKey(write.Key)
	if err != nil {
		return false, err
	}
	table := program.Contract.TableStoredAs(name)
	if table == nil || len(sqlcontract.ForeignKeys(table)) == 0 || program.TriggersWrite(table) {
		return false, nil
	}
	change, err := w.guard.facts.of(at, write.raw)
	return onlyFollows(change, write.Key), err
}

// editedRows returns the changes of data that a transaction has made, apart from the updates by triggers and cascades.
func (w *ownWork) editedRows(block objectstore.Hash, position int) ([]sqlcontract.RowChange, error) {
	changes, err := w.guard.rows.of(block, position)
	if err != nil || len(changes) == 0 {
		return nil, err
	}
	b, err := w.past.History.Read(block)
	if err != nil {
		return nil, err
	}
	inBlock, err := w.writesIn(b)
	if err != nil {
		return nil, err
	}
	writes := inBlock[string(changes[0].Key)]
	own := slices.IndexFunc(writes, func(write rowWrite) bool { return write.position == position })
	change, err := w.guard.facts.of(location{block, position}, writes[own].raw)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(onlyData(changes), func(c sqlcontract.RowChange) bool { return len(c.Old) > 0 && onlyFollows(change, c.Key) }), nil
}
