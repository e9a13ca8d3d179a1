package merge

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/statement"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A statement such as SET year = year - 1 moves rows onto each other's keys. Its changes then look like updates, so neither the guard
// nor movesAmong notices that a key means another row.

// addShifts notes the rows of a table that a statement has moved away from keys which it has given to other rows. It finds those that have
// kept their values.
func (w *ownWork) addShifts(changes []sqlcontract.RowChange, prefix []byte, by objectstore.Hash) {
	freesKey := func(c sqlcontract.RowChange) bool { return bytes.HasPrefix(c.Key, prefix) && len(c.New) == 0 }
	if !slices.ContainsFunc(changes, freesKey) { // it may only write its keys back, as an ORM does
		return
	}

	newKeys := map[string][]byte{} // by the values
	for _, c := range changes {
		if bytes.HasPrefix(c.Key, prefix) && len(c.New) > 0 {
			newKeys[string(c.New)] = c.Key
		}
	}
	for _, c := range changes {
		_, isKnown := w.shifts[string(c.Key)]
		newKey := newKeys[string(c.Old)]
		if bytes.HasPrefix(c.Key, prefix) && len(c.New) > 0 && newKey != nil && !isKnown {
			w.shifts[string(c.Key)] = move{newKey, by}
		}
	}
}

// addShiftsOfMigration is addShifts for all tables of a deploy, if it has a MIGRATION that computes values.
func (w *ownWork) addShiftsOfMigration(deploy Candidate) error {
	versions, _, err := w.guard.versionsIn(deploy.Block, deploy.Position, deploy.contract)
	if err != nil || len(versions) == 0 {
		return lacking(err)
	}
	c := versions[0].Contract()
	computes := func(m statement.Migration) bool { return !m.KeepsValues() }
	if !slices.ContainsFunc(statement.Migrations(c.Source), computes) {
		return nil
	}

	changes, err := w.guard.rows.of(deploy.Block, deploy.Position)
	if err != nil {
		return err
	}
	if changes, err = withoutDroppedValues(c, changes); err != nil {
		return err
	}
	for _, t := range c.Tables {
		prefix, err := tablePrefix(c.Name, t)
		if err != nil {
			return err
		}
		w.addShifts(changes, prefix, deploy.Transaction.ID())
	}
	return nil
}

// shiftedTo returns the key to which such a statement has moved a row, or nil if there is none that the author of a block lacks.
func (w *ownWork) shiftedTo(block objectstore.Hash, key []byte) ([]byte, error) {
	if err := w.readMoves(); err != nil {
		return nil, err
	}
	m, isShifted := w.shifts[string(key)]
	if !isShifted {
		return nil, nil
	}
	isSeen, err := w.past.countsAt(m.by, block)
	if err != nil || isSeen {
		return nil, err
	}
	return m.key, nil
}
