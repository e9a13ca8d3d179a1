package lists

import (
	"bytes"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Both sides have replaced a numbered list by a file. This file makes a Line for each line that both have added or corrected. successors.go
// tells which new line is the correction of which old one.

// errUnmatched ends the matching of a list. The judge then asks about whole imports.
var errUnmatched = errors.New("the lines cannot be matched")

// isReplacedList tells whether the source has written a numbered table only as a whole list. Equal rows that two
// people have appended may be two payments. A row that other rows or triggers depend on cannot simply take the place of another one.
func (m *merger) isReplacedList() (bool, error) {
	isNumbered := tablerow.IsNumbered(m.Table)
	generatesKey := len(m.Table.Key) == 1 && m.Table.Columns[m.Table.Key[0]].HasComputedDefault()
	if m.isCherryPick() || !isNumbered && !generatesKey || tablerow.IsParentTable(m.contract, m.Table) {
		return false, nil
	}
	if slices.ContainsFunc(m.contract.Schema, func(o sqlcontract.Object) bool { return o.Type == "trigger" }) {
		return false, nil
	}
	prefix, err := tablerow.Prefix(m.Contract, m.Table)
	if err != nil {
		return false, err
	}

	isInTable := func(c sqlcontract.RowChange) bool { return bytes.HasPrefix(c.Key, prefix) }
	isInsertion := func(c sqlcontract.RowChange) bool { return isInTable(c) && inserts(c) }
	isReplaced := false
	for _, step := range m.Source.InOrder {
		if step.Contract() != m.Contract || !step.EditsRows() {
			continue
		}
		changes, err := step.Changes()
		if err != nil {
			return false, err
		}
		// The actions of an import write the keys that its file has. If that lacks them, the import is signed as row changes.
		replacesList := step.Claims.ReplacesList && (isNumbered || step.Class != incoming.Imported)
		if !replacesList && slices.ContainsFunc(changes, isInsertion) {
			return false, nil
		}
		isReplaced = isReplaced || replacesList && slices.ContainsFunc(changes, isInTable)
	}
	return isReplaced, nil
}

// matchLines sets Lines and IsMatched, if it can.
func (m *merger) matchLines() error {
	if hasAppended, err := m.Target.HasAppended(m.Contract, m.Table); err != nil || hasAppended {
		return err
	}
	matched := &matching{compared: m.sharedCells(m.base, m.ours, m.theirs), scanBase: m.scanBase}
	matched.inBoth = slices.DeleteFunc(m.sharedCells(m.ours, m.theirs), m.mayBeComputed)
	for key, c := range m.ours.changes {
		matched.ours.add(key, c)
	}
	for key, c := range m.theirs.changes {
		matched.theirs.add(key, c)
	}
	if err := m.noteUpdates(matched); err != nil {
		return err
	}

	pairs, err := matched.pairs()
	if err == nil {
		m.Lines, err = m.linesOf(pairs, matched.theirs.unpaired())
	}
	m.IsMatched = err == nil
	if errors.Is(err, errUnmatched) {
		return nil
	}
	return err
}

// noteUpdates finds the rows that a side has changed under their numbers, as SQL or an edited export does. An import may also give the number
// of a deleted line to another one.
func (m *merger) noteUpdates(matched *matching) error {
	for key := range m.theirs.changes {
		writes, err := m.writesOnSource(key)
		if err != nil {
			return err
		}
		if !slices.ContainsFunc(writes, inserts) {
			matched.theirs.noteUpdate(key)
		}
	}

	for key, c := range m.ours.changes {
		if _, isContested := m.theirs.changes[key]; !isContested {
			continue
		}
		if c.old != nil && c.new != nil {
			isReused, err := m.Target.IsReused(m.Target.Source, []byte(key))
			if err != nil {
				return err
			}
			if isReused {
				continue
			}
		}
		matched.ours.noteUpdate(key)
	}
	return nil
}

func (m *merger) scanBase(visit func(row []any)) error {
	prefix, err := tablerow.Prefix(m.Contract, m.Table)
	if err != nil {
		return err
	}
	return m.base.rows.Scan(prefix, wire.KeyPrefixEnd(prefix), func(_, value []byte) error {
		row, err := m.read(m.base, value)
		if err == nil {
			visit(row)
		}
		return err
	})
}

// linesOf returns the lines for some pairs, and for those other new lines of the source whose numbers the target has used too.
func (m *merger) linesOf(pairs []pair, others []*entry) ([]Line, error) {
	for _, e := range others {
		if m.ours.changes[e.key].new != nil {
			pairs = append(pairs, pair{theirs: e})
		}
	}

	var lines []Line
	free := freeNumbers{merger: m}
	for _, p := range pairs {
		p.isDoubtful = p.isDoubtful || m.differsInComputedCells(p)
		line := m.mergePair(p)
		if p.ours == nil && m.ours.changes[p.theirs.key].new != nil {
			key, err := free.after(line.Key)
			if err != nil {
				return nil, err
			}
			line.Key = key
		}
		if p.theirs != nil && p.theirs.key != string(line.Key) {
			line.KeyThere, line.Displaced = []byte(p.theirs.key), m.ours.changes[p.theirs.key].new
		}

		hasOwnNumbers := line.KeyThere != nil && line.Displaced == nil && m.theirs.changes[string(line.Key)].new == nil
		line.CanKeepBoth = p.isDoubtful && p.ours != nil && hasOwnNumbers
		lines = append(lines, line)
	}
	return lines, nil
}

// mayBeComputed tells whether a cell may come from a default such as the time of the import, and not from the file.
func (m *merger) mayBeComputed(cell int) bool {
	return m.Table.Columns[m.Table.Values[cell]].HasComputedDefault()
}

// differsInComputedCells tells whether two new lines are equal only apart from such cells.
func (m *merger) differsInComputedCells(p pair) bool {
	if p.base != nil || p.ours == nil || p.theirs == nil {
		return false
	}
	return slices.ContainsFunc(m.sharedCells(m.ours, m.theirs), func(i int) bool { return !sqlcontract.SameCell(p.ours.cells[i], p.theirs.cells[i]) })
}

// mergePair merges the versions of a line, under the number that it has on the target if it has one.
func (m *merger) mergePair(p pair) Line {
	holder := p.ours
	if holder == nil {
		holder = p.theirs
	}
	line := m.newLine(holder.key, p.base.row(), p.ours.row(), p.theirs.row())

	switch {
	case p.base == nil && p.ours == nil:
		line.Merged = line.Theirs
	case p.base == nil && !p.isDoubtful:
		m.mergeTwins(&line)
	case p.ours != nil && p.theirs != nil && !p.isDoubtful:
		m.mergeCells(&line)
	case (p.ours == nil || p.theirs == nil) && tablerow.Same(line.Base, holder.cells): // one side has deleted it, and the other only renumbered it
		line.Merged = nil
	default:
		line.Row = tablerow.InConflict(line.Row, model.KindRow)
	}
	return line
}

// freeNumbers gives numbers to the lines of a clone, whose range of numbers is that of its upstream.
type freeNumbers struct {
	*merger
	last int64
}

// after returns a state key that neither side has used, and whose number follows that of a taken one. A branch would go on using the old
// number, so only waiting work gets another one.
func (f *freeNumbers) after(taken []byte) ([]byte, error) {
	_, primary, err := tablerow.SplitKey(taken)
	if err != nil {
		return nil, err
	}
	number, isNumber := primary[0].(int64)
	if !isNumber || !f.Terms.IsWaiting {
		return nil, errUnmatched
	}

	f.last = max(f.last, number)
	for {
		f.last++
		key, err := tablerow.WithPrimaryKey(taken, []any{f.last})
		if err != nil {
			return nil, err
		}
		_, isOnTarget, err := f.ours.rows.Hash(key)
		if err != nil {
			return nil, err
		}
		if _, isOnSource := f.theirs.changes[string(key)]; !isOnTarget && !isOnSource {
			return key, nil
		}
	}
}

func sortedEntries(byKey map[string]*entry) []*entry {
	var entries []*entry
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		entries = append(entries, byKey[key])
	}
	return entries
}
