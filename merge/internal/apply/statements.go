package apply

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file matches the edits with the rows of the logs. Say that a transaction renames 'jam' to 'plum jam'. Its edits are a deletion under one key
// and an insertion under the other, and only the log shows that they are one row. They must become one UPDATE, because a DELETE would cascade to
// the children of the row.
//
// So each edit is taken as two halves: a row leaves its key, and a row arrives there. A logged row claims the leaving half of its old key and the
// arriving half of its new key. For a plain update, these are the halves of one edit.

// Statements returns the statements that make some edits in a contract. A row follows the first log that explains its edit.
func Statements(c *sqlcontract.Contract, edits []Edit, logs ...Log) ([]Statement, error) {
	p := newPlan(c, edits)
	for _, log := range logs {
		if err := p.follow(log); err != nil {
			return nil, err
		}
	}

	statements := append(p.remaining(edits), p.statements...)
	slices.SortStableFunc(statements, func(a, b Statement) int { return a.position - b.position })
	return statements, nil
}

// A plan collects statements while it matches edits with the rows of logs. Its maps are by state key.
type plan struct {
	contract          *sqlcontract.Contract
	leaving, arriving map[string]*Edit // the halves that no row has explained yet
	earliest          map[string]int   // by state key, the position for the statement of an edit that no log explains
	temporary         map[string]bool  // the first keys of the temporary rows that have statements
	positions         int              // the number of writes so far
	statements        []Statement
}

func newPlan(c *sqlcontract.Contract, edits []Edit) *plan {
	p := &plan{contract: c, leaving: map[string]*Edit{}, arriving: map[string]*Edit{}, earliest: map[string]int{}, temporary: map[string]bool{}}
	for i, edit := range edits {
		key := string(edit.Key)
		if edit.Old != nil {
			p.leaving[key] = &edits[i]
		}
		if edit.New != nil {
			p.arriving[key] = &edits[i]
		}
	}
	return p
}

// follow adds a statement for each direct write of the rows of a log that explain edits.
func (p *plan) follow(log Log) error {
	positions := map[*facts.Row][]int{}
	for _, w := range log.Writes {
		p.positions++
		positions[w.Row] = append(positions[w.Row], p.positions)
	}

	for _, row := range log.Rows {
		if log.Tables[row] == nil {
			continue
		}
		if row.IsTemporary() { // it has no edit
			if err := p.repeatTemporary(log.Tables[row], row, positions[row]); err != nil {
				return err
			}
			continue
		}

		edit, isExplained := p.claim(log, row)
		if !isExplained {
			if err := p.notePosition(log, row, positions[row]); err != nil {
				return err
			}
			continue
		}

		statements, err := retrace(log, row, edit, positions[row])
		if err != nil {
			return err
		}
		p.statements = append(p.statements, statements...)
	}
	return nil
}

// claim takes the halves of edits that belong to a row, if they insert, update, move or delete it as the log does.
func (p *plan) claim(log Log, row *facts.Row) (edit Edit, isExplained bool) {
	from, to := string(log.keyOnTarget(row.From)), string(log.keyOnTarget(row.To))
	leaving, arriving := p.leaving[from], p.arriving[to]

	// An edit may also have another row that takes the old key, or that leaves the new one. The log must then have that row too.
	beginsAlike := row.From == nil || leaving != nil && (leaving.New == nil || log.After(row.From) != nil)
	endsAlike := row.To == nil || arriving != nil && (arriving.Old == nil || log.Before(row.To) != nil)
	hasEdit := leaving != nil || arriving != nil
	if !beginsAlike || !endsAlike || !hasEdit {
		return Edit{}, false
	}

	delete(p.leaving, from)
	delete(p.arriving, to)
	return joinHalves(leaving, arriving), true
}

// joinHalves returns the edit of one row. One of the halves may be nil.
func joinHalves(leaving, arriving *Edit) Edit {
	edit := *cmp.Or(arriving, leaving)
	edit.Old, edit.New = nil, nil
	if leaving != nil {
		edit.Old = leaving.Old
	}
	if arriving != nil {
		edit.New = arriving.New
	}
	return edit
}

// notePosition notes where the statement for an unexplained row belongs: at the last logged write that has given the row its key or a parent.
// Before that, the key may be taken, or the parent may be missing.
func (p *plan) notePosition(log Log, row *facts.Row, positions []int) error {
	key, table := string(log.keyOnTarget(row.To)), log.Tables[row]
	if p.arriving[key] == nil || p.earliest[key] > 0 {
		return nil
	}
	for i, w := range row.Writes {
		old, new, err := facts.Decode(table, w)
		if err != nil {
			return err
		}
		if old == nil || new == nil || w.Moves() || changesParent(table, old, new) {
			p.earliest[key] = positions[i]
		}
	}
	return nil
}

// remaining returns one statement for each edit that no log explains.
func (p *plan) remaining(edits []Edit) []Statement {
	var rest []Edit
	for _, edit := range edits {
		leaving, arriving := p.leaving[string(edit.Key)], p.arriving[string(edit.Key)]
		if leaving != nil || arriving != nil {
			rest = append(rest, joinHalves(leaving, arriving))
		}
	}
	sortByReferences(p.contract, rest)

	var statements []Statement
	for _, edit := range rest {
		s := Statement{Table: edit.Table, position: p.earliest[string(edit.Key)]}
		if edit.Old != nil {
			s.From = edit.Key
		}
		if edit.New != nil {
			s.To = edit.Key
		}
		for i := range edit.New {
			if edit.changes(i) {
				s.Values = append(s.Values, edit.assign(i, edit.Old, edit.New[i]))
			}
		}
		if !s.isIdle() {
			statements = append(statements, s)
		}
	}
	return statements
}
