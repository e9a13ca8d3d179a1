package merge

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In the state, the change of a row's key is a deletion and an insertion. Taken separately, they would double the row, or bring it back
// after the other side has deleted it. This file joins the two, where an UPDATE of the key shows that they belong together.

// A move is the new place of a row whose key the target has changed.
type move struct {
	key []byte
	by  objectstore.Hash
}

// An update is a transaction of the target for whose text onlyUpdatesMakeRows holds.
type update struct {
	Candidate
	text *statement.Text
}

// onlyUpdatesMakeRows tells whether statements can make a new row only by changing a key.
func onlyUpdatesMakeRows(text *statement.Text) bool {
	return text.Mentions("update") && !text.Mentions("into") && !text.Calls
}

func setsKey(text *statement.Text, t *sqlcontract.Table) bool {
	isSet := func(name string) bool { return text.Assigns(name) || text.Computes(name) }
	return text.Mentions(t.Name) && slices.ContainsFunc(t.KeyNames(), isSet)
}

// mayRekey is setsKey, also through the foreign keys within primary keys, along which an UPDATE may cascade.
func mayRekey(c *sqlcontract.Contract, text *statement.Text, t *sqlcontract.Table, visited map[*sqlcontract.Table]bool) bool {
	visited[t] = true
	if setsKey(text, t) {
		return true
	}
	isInKey := func(name string) bool {
		return slices.ContainsFunc(t.KeyNames(), func(key string) bool { return strings.EqualFold(key, name) })
	}
	return slices.ContainsFunc(sqlcontract.ForeignKeys(t), func(k sqlcontract.ForeignKey) bool {
		parent := c.Table(k.Parent)
		return parent != nil && !visited[parent] && slices.ContainsFunc(k.From, isInKey) && mayRekey(c, text, parent, visited)
	})
}

// followMove gives a row that the target lacks under its key the place to which the target has moved it.
func (j *judge) followMove(s *sqlcontract.Session, e *step, r *rowStates, replayed map[string]*sqlcontract.RowChange) error {
	insertsAgain := e.class == adHoc && replayed[string(r.key)] != nil && !j.textOf(e).Upserts
	if r.a == nil || insertsAgain || j.sweeps(e) {
		return nil
	}
	if exists, err := existsBefore(s, r.key, replayed[string(r.key)]); err != nil || exists {
		return err
	}

	key, err := j.target.movedTo(r.key)
	if key == nil {
		return err
	}
	isOtherRow, err := j.isReusedNumber(e, *r)
	if err != nil || isOtherRow {
		return err
	}
	there, err := j.changesOnSource(e)
	if err != nil {
		return err
	}
	if changeOf(there, key) != nil { // both sides have made this change
		return nil
	}
	if isTaken, err := j.hasInsertedBefore(e, key); err != nil || isTaken { // an import makes it in two steps
		return err
	}
	r.key, r.isMoved = key, true
	j.needsReplay, j.reusesKey = true, true
	return nil
}

// hasInsertedBefore tells whether the source has a row of its own under a key, from before a step.
func (j *judge) hasInsertedBefore(e *step, key []byte) (bool, error) {
	writers, err := j.writersOf(key)
	if err != nil {
		return false, err
	}
	has := false
	for _, earlier := range writers {
		if earlier.index >= e.index {
			break
		}
		changes, err := j.changesOnSource(earlier)
		if err != nil {
			return false, err
		}
		change := changeOf(changes, key)
		has = len(change.New) > 0 && (has || len(change.Old) == 0)
	}
	return has, nil
}

// changeOf returns the change of a row among some that are in key order, or nil.
func changeOf(changes []sqlcontract.RowChange, key []byte) *sqlcontract.RowChange {
	i, found := slices.BinarySearchFunc(changes, key, func(c sqlcontract.RowChange, key []byte) int { return bytes.Compare(c.Key, key) })
	if !found {
		return nil
	}
	return &changes[i]
}

// existsBefore tells whether a row exists before its change, which is nil if the row does not change.
func existsBefore(s *sqlcontract.Session, key []byte, change *sqlcontract.RowChange) (bool, error) {
	if change != nil {
		return len(change.Old) > 0, nil
	}
	return s.HasRow(key)
}

// MovesSince returns a function that tells whether statements of the target have given a row of an earlier block another key.
func (g *Guard) MovesSince(block objectstore.Hash) func(key []byte) (bool, error) {
	w := newOwnWork(g.past, g, block, false)
	return func(key []byte) (bool, error) {
		moved, err := w.movedTo(key)
		if err != nil || moved == nil && !w.untraced[string(key)] {
			return false, err
		}
		insert, err := w.lastWrite(w.past.Target, key, rowWrite.inserts)
		if insert == nil {
			return false, err
		}
		isThatRow, err := w.past.History.IsAncestor(insert.block, block) // otherwise a newer row has had the key, and has moved
		return isThatRow, lacking(err)
	}
}

// movedTo returns the state key that the target has given to a row, or nil.
func (w *ownWork) movedTo(key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isMoved := w.moves[string(key)]
	if !isMoved {
		return nil, nil
	}
	beginsOrEnds := func(write rowWrite) bool { return write.inserts() || len(write.New) == 0 }
	last, err := w.lastWrite(w.past.Target, m.key, beginsOrEnds)
	if last == nil || !last.inserts() { // the row is deleted by now
		return nil, err
	}
	if last.id == m.by {
		return m.key, nil
	}
	isBack, err := w.isBack(m)
	if !isBack {
		return nil, err
	}
	return m.key, nil
}

// isBack tells whether the last insertion under the key of a moved row has values that this row has had, as after a revert of its deletion.
func (w *ownWork) isBack(m move) (bool, error) {
	writes, err := w.writesBeside(w.source, m.key)
	if err != nil {
		return false, err
	}

	hasHad := map[string]bool{}
	isThatRow := false
	for _, write := range slices.Backward(writes) {
		if write.inserts() {
			isThatRow = write.id == m.by || hasHad[string(write.New)]
		} else if isThatRow {
			hasHad[string(write.Old)] = true
		}
	}
	return isThatRow, nil
}

func (w *ownWork) readMoves() error {
	if w.moves != nil {
		return nil
	}
	if err := w.readStatements(); err != nil {
		return err
	}

	w.moves, w.shifts, w.untraced = map[string]move{}, map[string]move{}, map[string]bool{}
	firstKeys := map[string]string{} // by the present state key
	rows := sourceRows{Past: w.past}
	for _, u := range w.updates {
		versions, _, err := w.guard.versionsIn(u.Block, u.Position, u.contract)
		if err != nil {
			return lacking(err)
		}
		if len(versions) == 0 {
			continue
		}
		tables, err := rekeyedTables(versions[0].Contract(), u.text)
		if err != nil {
			return err
		}
		if len(tables) == 0 {
			continue
		}
		changes, err := rows.of(u.Block, u.Position)
		if err != nil {
			return err
		}
		if changes, err = withoutDroppedValues(versions[0].Contract(), changes); err != nil {
			return err
		}
		for _, t := range tables {
			w.addShifts(changes, t.prefix, u.Transaction.ID())
			moves, err := movesAmong(changes, t)
			if err != nil {
				return err
			}
			for old, new := range moves {
				w.addMove(firstKeys, old, move{new, u.Transaction.ID()})
			}
			w.addUntraced(t, changes, moves)
		}
	}

	for _, deploy := range w.deploys {
		if err := w.addShiftsOfMigration(deploy); err != nil {
			return err
		}
	}
	return nil
}

// addUntraced notes the rows that an update has moved, if their new keys are unknown.
func (w *ownWork) addUntraced(t rekeyedTable, changes []sqlcontract.RowChange, moves map[string][]byte) {
	var freed []string
	balance := 0
	for _, c := range changes {
		switch {
		case !bytes.HasPrefix(c.Key, t.prefix):
		case len(c.Old) == 0:
			balance++
		case len(c.New) == 0:
			balance--
			freed = append(freed, string(c.Key))
		}
	}
	if balance != 0 { // some rows are really deleted
		return
	}
	for _, key := range freed {
		w.untraced[key] = moves[key] == nil
	}
}

// addMove notes the move of a row under the key that it had first. It skips a new row that has only taken the key of a moved one.
func (w *ownWork) addMove(firstKeys map[string]string, old string, m move) {
	first, hasMoved := firstKeys[old]
	if _, isReused := w.moves[old]; isReused && !hasMoved {
		return
	}
	first = cmp.Or(first, old)
	delete(firstKeys, old)
	firstKeys[string(m.key)], w.moves[first] = first, m
}

// A rekeyedTable is a table in which statements may have changed keys.
type rekeyedTable struct {
	prefix    []byte // of its state keys
	addsToKey bool   // they add to a column of its key
}

func rekeyedTables(c *sqlcontract.Contract, text *statement.Text) (tables []rekeyedTable, err error) {
	for _, t := range c.Tables {
		if !mayRekey(c, text, t, map[*sqlcontract.Table]bool{}) {
			continue
		}
		prefix, err := tablePrefix(c.Name, t)
		if err != nil {
			return nil, err
		}
		tables = append(tables, rekeyedTable{prefix, slices.ContainsFunc(t.KeyNames(), text.OnlyAddsTo)})
	}
	return tables, nil
}

// contestMovedRows gives a conflict to each new row of a step that may be a row under another key which the target has deleted or moved.
// The step removes such rows from the given tables.
func (j *judge) contestMovedRows(e *step, x *effect, tables map[*tablePair]bool) {
	if e.class != adHoc || len(tables) == 0 || j.sweeps(e) || !onlyUpdatesMakeRows(j.textOf(e)) {
		return
	}
	isRekeyed := map[*sqlcontract.Table]bool{}
	for pair := range tables {
		isRekeyed[pair.here] = setsKey(j.textOf(e), pair.there)
	}
	for i, row := range x.rows {
		if row.Base == nil && row.Ours == nil && isRekeyed[row.Table] {
			row.Merged = nil
			x.rows[i] = inConflict(row, KindRow)
		}
	}
}
