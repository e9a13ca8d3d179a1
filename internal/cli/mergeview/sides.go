package mergeview

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxColumns is how many values of a row a conflict shows. Of a wider row it shows those that differ.
const maxColumns = 6

// A side is what one branch has in a conflict.
type side struct {
	name   string
	branch string
	hasRow bool
	cells  []any
	calls  []ledger.CallSummary
}

// Between returns a view that labels the sides of a merge's conflicts with their branches, if each side is the head of one.
func (p View) Between(m repo.MergeResult) View {
	if len(m.Conflicts) == 0 {
		return p
	}
	branches, err := p.Ledger.Branches()
	if err != nil {
		p.LeftUndone("The branches of the two sides cannot be named: %s", human.CleanLines(err.Error()))
		return p
	}
	target, source := p.branchAt(m.Target, branches), p.branchAt(m.Source, branches)
	if target != "" && source != "" {
		p.target, p.source = target, source
	}
	return p
}

// branchAt returns the branch whose head is a block. Of several it takes the current one or main, and otherwise none.
func (p View) branchAt(head objectstore.Hash, branches []ledger.Branch) string {
	var names []string
	for _, b := range branches {
		if b.Head == head {
			names = append(names, b.Name)
		}
	}
	for _, name := range names {
		if len(names) == 1 || name == p.Ledger.Current() {
			return name
		}
	}
	if slices.Contains(names, string(branch.Main)) {
		return string(branch.Main)
	}
	return ""
}

func (p View) sidesOf(c repo.Conflict) []side {
	ours, theirs := p.target, p.source
	if c.OursIsSource() {
		ours, theirs = theirs, ours
	}
	return []side{{"ours", ours, c.InOurs, c.Ours, c.OursBy}, {"theirs", theirs, c.InTheirs, c.Theirs, c.TheirsBy}}
}

func (s side) isEmpty() bool { return !s.hasRow && len(s.calls) == 0 }

// placeOf returns the table, the key and the column of a conflict.
func placeOf(c repo.Conflict) []string {
	row := ledger.RowDiff{Columns: c.KeyNames, Key: c.Key, FirstCell: c.FirstCell}
	place := []string{human.TableName(c.Contract, c.Table), human.KeyTextWith(row, human.ShortCell), human.Clean(c.Column)}
	return slices.DeleteFunc(place, func(part string) bool { return part == "" })
}

// stack prints a heading with the old value of a conflict, and a line for each of some sides.
func (p View) stack(margin string, heading []string, c repo.Conflict, sides []side) {
	hasValues := len(c.Merged) == 0 && (c.Open() || c.InOurs || c.InTheirs)
	if hasValues {
		heading = append(heading, baseText(c))
	}
	heading[0] = margin + heading[0]
	p.Fitted(margin+"  ", [][]string{heading})

	if len(c.Merged) > 0 {
		p.Fitted(margin+continuation, [][]string{{margin + "  merged", namedCells(c.Columns, c.Merged)}})
	}
	var lines, labelled [][]string
	for _, s := range sides {
		cells := p.authorOf(s.calls)
		if hasValues {
			cells = slices.Insert(cells, 0, sideText(c, s))
		}
		lines = append(lines, append([]string{fmt.Sprintf("%s  %-6s", margin, s.name)}, cells...))
		labelled = append(labelled, append([]string{fmt.Sprintf("%s  %s (%s)", margin, s.name, human.Clean(s.branch))}, cells...))
	}
	isTooWide := func(line string) bool { return !render.Fits(line) }
	if p.target != "" && !slices.ContainsFunc(human.Aligned(labelled), isTooWide) {
		lines = labelled
	}
	p.Fitted(margin+continuation, lines)
}

func baseText(c repo.Conflict) string {
	switch {
	case c.BaseUnknown:
		return "the old value is unknown"
	case c.InBase:
		return strings.TrimSpace("was " + valueText(c, c.Base))
	case c.InOurs && c.InTheirs:
		return "new on both sides"
	}
	return ""
}

func sideText(c repo.Conflict, s side) string {
	switch {
	case s.hasRow:
		return valueText(c, s.cells)
	case c.InBase:
		return "deleted"
	}
	return "no such row"
}

// valueText returns the cell of a conflict on one side, or the values of its row.
func valueText(c repo.Conflict, cells []any) string {
	if c.Column != "" && len(cells) == 1 {
		return human.ShortCell(cells[0])
	}
	var names []string
	var values []any
	for _, i := range shownColumns(c) {
		if i < len(cells) {
			names, values = append(names, c.Columns[i]), append(values, cells[i])
		}
	}
	return cmp.Or(namedCells(names, values), "the row")
}

// shownColumns returns the positions of the values that a conflict of a whole row shows.
func shownColumns(c repo.Conflict) []int {
	var all, differing []int
	for i := range c.Columns {
		if c.IsLine && i == 0 { // its position in a file
			continue
		}
		all = append(all, i)
		if differs(i, c.Base, c.Ours) || differs(i, c.Base, c.Theirs) || differs(i, c.Ours, c.Theirs) {
			differing = append(differing, i)
		}
	}
	if len(all) <= maxColumns || len(differing) == 0 {
		return all
	}
	return differing
}

// differs reports whether two rows exist, and have different values at a position.
func differs(i int, a, b []any) bool {
	return i < len(a) && i < len(b) && !sqlcontract.SameCell(a[i], b[i])
}

func namedCells(names []string, cells []any) string {
	parts := make([]string, len(cells))
	for i, value := range cells {
		parts[i] = human.Clean(names[i]) + "=" + human.ShortCell(value)
	}
	return strings.Join(parts, " ")
}

// authorOf returns who has written a side last, and their message or their call.
func (p View) authorOf(calls []ledger.CallSummary) []string {
	if len(calls) == 0 {
		return nil
	}
	last := calls[len(calls)-1]
	var what []string
	if last.Message != "" {
		what = append(what, `"`+human.Subject(last.Message)+`"`)
	}
	if last.IsAction {
		what = append(what, human.Clean(last.Text))
	}
	if len(calls) > 1 {
		what = append(what, "after "+human.Plural(len(calls)-1, "other change"))
	}
	return []string{p.Signer(last.Account, last.SignedBy), strings.Join(what, " ")}
}
