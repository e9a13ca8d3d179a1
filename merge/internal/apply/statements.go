package apply

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An Edit is the merged change under one state key of the target. Its slices are in the order of Table.Values.
type Edit struct {
	Key      []byte
	Table    *sqlcontract.Table
	Old, New []any // nil if no row has the key
	Roles    []Role
}

// Role is a set of properties of a cell.
type Role uint8

const (
	Added Role = 1 << iota // the transaction only adds to it, so its statement adds too
	Held                   // it must end with its new value, whatever triggers do
)

// A Log has the writes of one run of the transaction.
type Log struct {
	*facts.Change
	Tables map[*facts.Row]*sqlcontract.Table // as they were in that run
	Keys   map[string][]byte                 // the state keys that are different on the target
}

func (l Log) keyOnTarget(key []byte) []byte {
	if other := l.Keys[string(key)]; other != nil {
		return other
	}
	return key
}

// A Statement inserts, updates or deletes one row.
type Statement struct {
	Table    *sqlcontract.Table
	From, To []byte       // the state keys before and afterwards; nil if the row does not exist then
	Values   []Assignment // of all columns for an insertion

	position int // of its write among those of all logs, from 1; 0 if it has none
}

// An Assignment gives a cell a value, or adds that to it.
type Assignment struct {
	Column int // among Table.Values
	Value  any
	Adds   bool
}

// Statements returns the statements that make some edits in a contract. A row follows the first log that explains its edit.
func Statements(c *sqlcontract.Contract, edits []Edit, logs ...Log) ([]Statement, error) {
	p := newPlan(edits)
	for _, log := range logs {
		if err := p.follow(log); err != nil {
			return nil, err
		}
	}

	statements := append(p.remaining(c, edits), p.statements...)
	slices.SortStableFunc(statements, func(a, b Statement) int { return a.position - b.position })
	return statements, nil
}

// A plan matches edits with the rows of logs. An edit has two halves, because the row that leaves a key need not be the one that takes it.
type plan struct {
	leaving, arriving map[string]*Edit // the halves that no row has explained yet
	earliest          map[string]int   // the position before which a row could not have its key or its parents
	positions         int              // the number of writes so far
	statements        []Statement
}

func newPlan(edits []Edit) *plan {
	p := &plan{leaving: map[string]*Edit{}, arriving: map[string]*Edit{}, earliest: map[string]int{}}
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

// follow adds the direct writes of a log whose rows explain edits.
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
		isLate, err := isInsertedBeforeCascade(log.Tables[row], row)
		if err != nil {
			return err
		}
		edit, isExplained := Edit{}, false
		if !isLate {
			edit, isExplained = p.claim(log, row)
		}
		if !isExplained {
			if err := p.noteEarliest(log, row, positions[row]); err != nil {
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
	beginsAlike := row.From == nil || leaving != nil && (leaving.New == nil || log.After(row.From) != nil)
	endsAlike := row.To == nil || arriving != nil && (arriving.Old == nil || log.Before(row.To) != nil)
	if !beginsAlike || !endsAlike || leaving == nil && arriving == nil {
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

// noteEarliest notes the last write that has given a row its key or a parent.
func (p *plan) noteEarliest(log Log, row *facts.Row, positions []int) error {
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
func (p *plan) remaining(c *sqlcontract.Contract, edits []Edit) []Statement {
	var rest []Edit
	for _, edit := range edits {
		leaving, arriving := p.leaving[string(edit.Key)], p.arriving[string(edit.Key)]
		if leaving != nil || arriving != nil {
			rest = append(rest, joinHalves(leaving, arriving))
		}
	}
	sortByReferences(c, rest)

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

func (e Edit) changes(i int) bool { return e.Old == nil || !sqlcontract.SameCell(e.Old[i], e.New[i]) }

// assign returns the assignment that gives a cell of a row, which is nil if it is new, a value.
func (e Edit) assign(i int, row []any, value any) Assignment {
	if row != nil && e.Roles[i]&(Added|Held) == Added {
		if difference, ok := summandOf(row[i], value); ok {
			return Assignment{Column: i, Value: difference, Adds: true}
		}
	}
	return Assignment{Column: i, Value: value}
}

// summandOf returns new - old. ok is false unless they are exact numbers, whose difference has their type.
func summandOf(old, new any) (difference any, ok bool) {
	from, isOldExact := sqlvalue.Exact(old)
	to, isNewExact := sqlvalue.Exact(new)
	if !isOldExact || !isNewExact {
		return nil, false
	}
	d := to.Sub(from)
	if _, isInteger := new.(int64); isInteger {
		return d.Int64()
	}
	return d, true
}

func (s Statement) isIdle() bool { return len(s.Values) == 0 && bytes.Equal(s.From, s.To) }

// Adds tells whether the statement adds to a cell.
func (s Statement) Adds() bool {
	return slices.ContainsFunc(s.Values, func(a Assignment) bool { return a.Adds })
}

// Correction returns the statement that gives the held cells of a present row their values. ok is false if they have them.
func (e Edit) Correction(present []any) (s Statement, ok bool) {
	s = Statement{Table: e.Table, From: e.Key, To: e.Key}
	for i, cell := range e.New {
		if e.Roles[i]&Held != 0 && !sqlcontract.SameCell(present[i], cell) {
			s.Values = append(s.Values, Assignment{Column: i, Value: cell})
		}
	}
	return s, !s.isIdle()
}
