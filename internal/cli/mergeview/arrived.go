package mergeview

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// hasActions reports whether a merge replays a hand-written action. Then its verdicts say more than its rows.
func hasActions(m repo.MergeResult) bool {
	return slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return v.IsAction })
}

// isOfTables reports whether the source of a merge is known to have only work on ordinary tables. How that is merged is no news to its user.
func isOfTables(m repo.MergeResult) bool {
	return len(m.Calls) > 0 && !slices.ContainsFunc(m.Calls, func(c repo.CallCount) bool { return c.IsAction })
}

// withoutEarlierMerges removes from a merge of edits the verdicts about the results of earlier merges. They are never run again.
func withoutEarlierMerges(m repo.MergeResult) repo.MergeResult {
	if !hasActions(m) {
		m.Verdicts = slices.DeleteFunc(slices.Clone(m.Verdicts), func(v ledger.Verdict) bool { return v.IsOfEarlierMerge })
	}
	return m
}

// isToldByRows reports whether the changed rows of a merge stand for the edits that have simply arrived.
func isToldByRows(m repo.MergeResult) bool { return !hasActions(m) && len(m.Counts) > 0 }

// before returns the head that the branch had before a merge.
func before(m repo.MergeResult) objectstore.Hash {
	if m.Restarted {
		return m.Source
	}
	return m.Target
}

// WithRows adds to a finished merge of edits how many rows it has changed, and the first of them.
func (p View) WithRows(m repo.MergeResult) repo.MergeResult {
	isReplayed := m.Kind == "automatic" || m.Kind == "picked"
	if !isReplayed || m.Block.IsZero() || before(m).IsZero() || hasActions(m) {
		return m
	}
	rows, counts, err := p.readRows(before(m), m.Block)
	if err != nil { // the merge is made, so the command must go on
		p.noteUnlisted(err)
		return m
	}
	m.Changes, m.Counts = rows, counts
	return m
}

// readRows counts the rows in which two blocks differ, and returns the first ones.
func (p View) readRows(from, to objectstore.Hash) (first []ledger.RowDiff, counts ledger.ChangeCounts, err error) {
	err = p.Ledger.Diff(p.Ctx, from.String(), to.String(), func(row ledger.RowDiff) error {
		counts.Add(row)
		if len(first) < maxArrived && !row.Internal {
			first = append(first, row)
		}
		return nil
	})
	return first, counts, err
}

func (p View) noteUnlisted(cause error) {
	tell := p.LeftUndone
	if fault.Is(cause, branch.ShallowCode) { // the user has asked for a replica without them
		tell = p.Note
	}
	tell("The changed rows cannot be listed: %s", human.CleanLines(cause.Error()))
}

// Arrived prints what a finished merge of edits has changed, without the values that Overwritten lists. m comes from WithRows.
func (p View) Arrived(m repo.MergeResult) {
	if m.Block.IsZero() || !isToldByRows(m) {
		return
	}
	p.SchemaLines(m.Schema)
	p.firstRows(withoutOverwritten(m.Changes, m.Overwritten), moreRows(m.Counts), diffCommand(before(m), m.Block))
}

// RowsOfBlock prints the first rows that a block has changed, without the overwritten values that the caller lists.
func (p View) RowsOfBlock(parent, block objectstore.Hash, overwritten []ledger.RowDiff) error {
	rows, counts, err := p.readRows(parent, block)
	if fault.Is(err, branch.ShallowCode) {
		p.noteUnlisted(err)
		return nil
	}
	if err != nil {
		return err
	}
	p.firstRows(withoutOverwritten(rows, overwritten), moreRows(counts), diffCommand(parent, block))
	return nil
}

func diffCommand(from, to objectstore.Hash) string {
	return "aergo diff " + from.Short() + " " + to.Short()
}

// moreRows returns how many of the counted rows firstRows has no room for.
func moreRows(counts ledger.ChangeCounts) int {
	visible := slices.DeleteFunc(slices.Clone(counts), func(t ledger.TableCount) bool { return t.Internal })
	return visible.Rows() - maxArrived
}

// firstRows gives an impression of changed rows, in short lines. more counts the rows after those, and all is the command that lists them.
func (p View) firstRows(rows []ledger.RowDiff, more int, all string) {
	rows = slices.DeleteFunc(slices.Clone(rows), func(row ledger.RowDiff) bool { return row.Internal })
	for _, line := range p.alignedRows(rows[:min(len(rows), maxArrived)]) {
		p.Say("%s", render.Cut(line, render.Width))
	}
	p.omitted(more, all)
}

// Reverted prints the first rows of a revert or a restore. all is the command that lists all.
func (p View) Reverted(rows []ledger.RowDiff, counts ledger.ChangeCounts, all string) {
	p.firstRows(rows, moreRows(counts), all)
}

// A cellName names a cell of a row, or with an empty column the whole row.
type cellName struct {
	row    string
	column string
}

// withoutOverwritten removes from rows the changes that the list of overwritten values shows.
func withoutOverwritten(rows, overwritten []ledger.RowDiff) (rest []ledger.RowDiff) {
	listed := map[cellName]bool{}
	for _, row := range overwritten[:min(len(overwritten), maxOverwritten)] {
		for _, cell := range changedCells(row) {
			listed[cell] = true
		}
	}

	for _, row := range rows {
		cells := changedCells(row)
		hasOthers := slices.ContainsFunc(cells, func(cell cellName) bool { return !listed[cell] })
		if len(cells) > 0 && !hasOthers {
			continue
		}
		row.Old = slices.Clone(row.Old)
		for _, cell := range cells {
			i := slices.Index(row.Columns, cell.column)
			if listed[cell] && i >= 0 && i < min(len(row.Old), len(row.New)) {
				row.Old[i] = row.New[i]
			}
		}
		rest = append(rest, row)
	}
	return rest
}

func changedCells(row ledger.RowDiff) (cells []cellName) {
	name := row.Contract + "." + row.Table + " " + human.KeyText(row)
	if row.Old == nil || row.New == nil {
		return []cellName{{row: name}}
	}
	for i := len(row.Key); i < len(row.Columns); i++ {
		if !human.SameCell(row, i) {
			cells = append(cells, cellName{row: name, column: row.Columns[i]})
		}
	}
	return cells
}
