package repo

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file turns the findings of a plan into conflicts and errors for people.

func (d *draft) summary(t sqlcontract.VerifiedTransaction, receipt sqlcontract.Receipt) ledger.CallSummary {
	return ledger.Summary(d.Session(), ledger.Body{Id: t.ID(), Header: t.Header(), Args: t.Arguments()}, receipt)
}

// succeeded stands for the receipt of a transaction on the source.
var succeeded = sqlcontract.Receipt{Status: sqlcontract.StatusOK}

// findingLines describes the findings about edits, each in one line. It leaves out an exclusion that another line explains.
func (d *draft) findingLines(findings []merge.Finding) []string {
	explained := map[objectstore.Hash]bool{}
	for _, f := range findings {
		if f.Kind == merge.Split && f.Receipt.Code != "" {
			explained[f.Transaction.ID()] = true
		}
	}

	var lines []string
	for _, f := range findings {
		if f.Kind == merge.Orphaned {
			lines = append(lines, f.Text)
		}
		isRepeated := (f.Kind == merge.Omitted || f.Kind == merge.Stale) && explained[f.Transaction.ID()]
		if !f.AboutEdit() || isRepeated {
			continue
		}
		line := d.summary(f.Transaction, succeeded).Text + " " + f.Text
		if f.Receipt.Code != "" {
			line += fmt.Sprintf(": %s [%s]", d.summary(f.Transaction, f.Receipt).Reason, f.Receipt.Code)
		}
		const namedRows = 5
		isAboutAnyRow := f.Receipt.Code != "" && len(f.Rows) > 1 // a receipt does not say which one has failed
		if isAboutAnyRow {
			line += "; among its rows are " + strings.Join(slicesx.Map(f.Rows[:min(len(f.Rows), namedRows)], rowPath), ", ")
		} else if len(f.Rows) > 0 {
			line += ", as in " + rowPath(f.Rows[0])
		}
		lines = append(lines, line)
	}
	return lines
}

// rowPath names a row, and the cell of its first conflict.
func rowPath(row merge.Row) string {
	_, _, key, _ := sqlcontract.RowKey(row.Key) // the plan has read the key
	path := request.Choice{Contract: row.Contract, Table: row.Table.Name, Key: slicesx.Map(key, sqlvalue.CellText)}
	if len(row.Conflicts) > 0 && row.Conflicts[0].Column != merge.WholeRow {
		path.Column = row.Table.Names(row.Table.Values)[row.Conflicts[0].Column]
	}
	return path.Short()
}

// addFindings adds the findings of a script to a result as conflicts: one for each cell or row that collides, and one for each unit with other
// findings. isOwnWork tells that the source is the user's own branch, so that its values are "ours".
func (d *draft) addFindings(script merge.Script, res *MergeResult, isOwnWork bool) error {
	state := prolly.Load(d.r.ledger.Nodes(), d.Parent().State)
	var rows []Conflict
	var owners []objectstore.Hash // for each of rows, the unit that it is about; zero for a collision
	var edits []*merge.Finding    // for each of rows
	var units []objectstore.Hash
	byUnit := map[objectstore.Hash][]merge.Finding{}
	for _, f := range script.Findings {
		var unit objectstore.Hash
		if !f.Collision {
			if unit = f.Unit[0].Transaction.ID(); byUnit[unit] == nil {
				units = append(units, unit)
			}
			byUnit[unit] = append(byUnit[unit], f)
		}
		for _, row := range f.Rows {
			conflicts, err := conflictsOf(state, row)
			if err != nil {
				return err
			}
			isNewRow := f.Collision && row.Base == nil && row.Merged != nil
			if isNewRow && row.Conflicts[0].Kind == merge.KindRow { // a choice can give it another parent
				res.touched = append(res.touched, row)
			}
			rows, owners = append(rows, conflicts...), append(owners, slices.Repeat([]objectstore.Hash{unit}, len(conflicts))...)
			edits = append(edits, slices.Repeat([]*merge.Finding{&f}, len(conflicts))...)
		}
	}

	if err := d.keepKeysOfMain(res.Source, rows); err != nil {
		return err
	}

	source := res.Source
	if source.IsZero() {
		source = script.Steps[len(script.Steps)-1].Block
	}
	if err := d.addAuthors(rows, script.Steps[0].Block, source); err != nil {
		return err
	}
	details := map[objectstore.Hash][]Conflict{}
	for i, c := range rows {
		if edits[i].Collision && len(c.TheirsBy) == 0 { // on the source, the edit has found the row under another key, or not at all
			c.TheirsBy = []ledger.CallSummary{d.summary(edits[i].Transaction, succeeded)}
		}
		if c.Rule = ""; isOwnWork {
			c = c.withSidesSwapped()
		}
		details[owners[i]] = append(details[owners[i]], c)
	}

	res.Conflicts, res.directory = details[objectstore.Hash{}], d.Directory()
	for _, unit := range units {
		c := d.unitConflict(byUnit[unit])
		c.Rows, c.swapped = details[unit], isOwnWork
		res.Conflicts = append(res.Conflicts, c)
	}
	return nil
}

// unitConflict joins the findings about one unit. Its kind is that of the gravest one.
func (d *draft) unitConflict(findings []merge.Finding) Conflict {
	order := []merge.FindingKind{
		merge.Twice, merge.Split, merge.Dependent, merge.Misplaced, merge.Invalid,
		merge.Omitted, merge.Overwritten, merge.Dropped, merge.Stale, merge.Doubled,
	}
	gravest := slices.MinFunc(findings, func(a, b merge.Finding) int { return slices.Index(order, a.Kind) - slices.Index(order, b.Kind) })
	c := Conflict{Kind: string(gravest.Kind), Contract: gravest.Transaction.Header().Contract, Code: fault.ReplayDiffers}
	c.Text, c.OfImport = firstLines(d.findingLines(findings)), gravest.OfImport
	c.IfAccepted, c.IsJoined = ifAccepted(findings), gravest.IsJoined
	for _, p := range gravest.Unit {
		c.Unit = append(c.Unit, d.summary(p.Transaction, succeeded))
	}
	return c
}

func (c Conflict) withSidesSwapped() Conflict {
	c.Ours, c.Theirs = c.Theirs, c.Ours
	c.InOurs, c.InTheirs = c.InTheirs, c.InOurs
	c.OursBy, c.TheirsBy = c.TheirsBy, c.OursBy
	c.swapped = !c.swapped
	return c
}

// firstLines joins the first lines of a list in an error.
func firstLines(lines []string) string {
	text := strings.Join(lines[:min(len(lines), listedStops)], "\n  ")
	if more := len(lines) - listedStops; more > 0 {
		text += fmt.Sprintf("\n  and %d more", more)
	}
	return text
}

// conflictsError is the error of a merge that a plan has stopped and opened.
func conflictsError(res MergeResult) error {
	next := "To see the rows and the ways out: aergo conflicts. To give up: aergo merge --abort"
	switch {
	case slices.ContainsFunc(res.Conflicts, Conflict.JoinsRows):
		next += "\nTo make one row of two new rows with one UNIQUE value: aergo resolve --both"
	case slices.ContainsFunc(res.Conflicts, Conflict.CanKeepBoth):
		next += "\nTo keep both new rows with one number, and renumber one of them: aergo resolve --both"
	}
	return fault.Advised(fault.ReplayDiffers, fault.Advise(fault.ResolveConflicts, "%s", next),
		"nothing was merged, because work would be lost: the merge has %s", openConflicts(res.Conflicts))
}

// stopError words a decision that leaves no way. byCell is the error of the merge by cell, or nil if none was tried.
func (r *Repository) stopError(d *detour, by signer, source objectstore.Hash, byCell error, o runningMerge) error {
	first := d.Findings[0]
	switch {
	case first.Kind == merge.Excluded:
		return excludedError(d.verdicts)
	case first.Kind == merge.Orphaned:
		return orphanedError(d, by, source)
	case !first.MergeFirst.IsZero():
		next := "First bring the branch that has given the row its new key to the target, as far as the source has it: aergo merge " +
			first.MergeFirst.Short() + "\nThen try again."
		return fault.New(fault.ReplayDiffers, next, "nothing was merged: %s", first.Text)
	case first.Kind == merge.TwoKeys && byCell == nil:
		next := "Merge the branch that has the old key into the other one, or rebase it onto that. Its edits then follow the row."
		return fault.New(fault.ReplayDiffers, next, "nothing was merged: %s", first.Text)
	case first.Kind == merge.TwoKeys:
		return byCell
	case first.Kind == merge.Avoidable:
		return fault.New(fault.NotRebasable, "Merge the upstream into the branch instead.", "%s", first.Text)
	case first.Kind == merge.Unfit && source.IsZero():
		return fault.New(fault.NotMergeableByCell, "A merge shows the conflicts, and lets you resolve them. To leave the transaction out: aergo cherry-pick ..BRANCH --skip-changed",
			"%s:\n  %s", first.Text, firstLines(exclusionLines(d.verdicts)))
	case first.Kind == merge.Invalid && !first.AboutEdit():
		return fault.New(fault.ReplayDiffers, "Correct the value on its branch, or open a conflict for it: aergo merge SRC --automatic", "nothing was merged: %s, as in %s", first.Text, rowPath(first.Rows[0]))
	case first.Kind == merge.Misplaced && !first.AboutEdit():
		next := "Let the merge follow the rows: aergo merge SRC --automatic\nIf a merge is open, end it first: aergo merge --abort"
		return fault.New(fault.ReplayDiffers, next, "nothing was merged: %s", first.Text)
	case first.Kind == merge.Doubled && !first.AboutEdit():
		next := "To decide about each import: aergo merge SRC --automatic. To keep all rows: aergo merge SRC --consistent --allow-changed"
		return fault.New(fault.ReplayDiffers, next, "nothing was merged: %s", first.Text)
	case first.AboutEdit():
		return fault.New(fault.ReplayDiffers, lossAdvice(d, by), "nothing was merged, because work would be lost:\n  %s", firstLines(d.lines))
	}

	lines := slicesx.Map(first.Differences[:min(len(first.Differences), listedStops)], differenceText)
	if more := len(first.Differences) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more rows", more))
	}
	excluded := exclusionLines(d.verdicts)
	lines = append(lines, excluded[:min(len(excluded), listedStops)]...)
	if byCell != nil {
		lines = append(lines, "A consistent merge cannot take its place: "+byCell.Error())
	}
	ways, err := r.waysOn(first.Kind, by, source, byCell, o)
	if err != nil {
		return err
	}
	return fault.New(fault.ReplayDiffers, strings.Join(ways, "\n"), "nothing was merged: %s:\n  %s", first.Text, strings.Join(lines, "\n  "))
}

// lossAdvice is the advice for findings about edits that this merge cannot turn into conflicts.
func lossAdvice(d *detour, by signer) string {
	switch {
	case d.isEngine1:
		return "After an upgrade these are conflicts that you can resolve. An admin can upgrade the ledger: aergo migrate"
	case by.onRequest || by.mergeRequest != nil:
		return fmt.Sprintf("Fetch, and ask for the merge again. If it changes the schema, the contract's owner must make that merge.\n"+
			"Or resolve this on the source first: aergo rebase %s", by.record.Name)
	}
	return "To merge these edits, or to resolve them as conflicts, ask for no other kind of merge: aergo merge SRC --automatic"
}

func exclusionLines(verdicts []ledger.Verdict) []string {
	var lines []string
	for _, v := range verdicts {
		if !v.Included && v.Code != merge.StaleCode {
			lines = append(lines, fmt.Sprintf("%s would be excluded: %s [%s]", v.Text, v.Reason, v.Code))
		}
	}
	return lines
}

// excludedError is the error of MergeOptions.AllOrNothing.
func excludedError(verdicts []ledger.Verdict) error {
	var lines []string
	for _, v := range verdicts {
		if !v.Included {
			lines = append(lines, fmt.Sprintf("%s: %s [%s]", v.Text, v.Reason, v.Code))
		}
	}
	return fault.New(fault.CallsExcluded, "Correct the calls on the source, or merge the others without --all-or-nothing.",
		"nothing was merged, because %d of %d transactions would be excluded:\n  %s", len(lines), len(verdicts), firstLines(lines))
}

// waysOn returns the advice for a replay that does not give the rows of its source.
func (r *Repository) waysOn(kind merge.FindingKind, by signer, source objectstore.Hash, byCell error, o runningMerge) (ways []string, err error) {
	if kind == merge.Refused {
		return []string{"To merge without the excluded calls, add --allow-changed."}, nil
	}
	known, _, err := r.ledger.DD().Branch(by.record.ID)
	if err != nil {
		return nil, err
	}
	canRestart, err := r.mayRestart(signer{})
	if err != nil {
		return nil, err
	}
	if isRequested := by.onRequest || by.mergeRequest != nil; isRequested && kind == merge.Unfit {
		return []string{fmt.Sprintf("A requested merge cannot open conflicts. To see and resolve them, fetch and run: aergo merge %s --into %s", source.Short(), by.record.Name),
			"To merge without these changes, add --allow-changed."}, nil
	}
	if (byCell == nil || fault.Is(byCell, fault.ExcludedCallsLost)) && audit.GuardKind(known, branch.Consistent) == nil && !o.restarts {
		ways = append(ways, fmt.Sprintf("To take the rows of the source: aergo merge %s --into %s --consistent", source.Short(), by.record.Name))
	}
	rebaseIsRefusedToo := kind == merge.Unfit || (kind == merge.Undone || kind == merge.Erased) && !canRestart
	switch {
	case o.restarts, rebaseIsRefusedToo:
	case known.Fixed() || by.record.Name == branch.Main:
		ways = append(ways, fmt.Sprintf("To put the calls of %[1]s first, run on the source: aergo rebase %[1]s. Then review the source, and merge it.", by.record.Name))
	default:
		ways = append(ways, fmt.Sprintf("To continue from the source: aergo rebase %s --into %s", source.Short(), by.record.Name))
	}
	return append(ways, "To replay the calls all the same, add --allow-changed."), nil
}

// differenceText names a row, and its first cell that differs.
func differenceText(d merge.Difference) string {
	contract, table, key, _ := sqlcontract.RowKey(d.Key) // the merge has read the key
	if d.Table != nil {
		table = d.Table.Name
	}
	path := request.Choice{Contract: contract, Table: table, Key: slicesx.Map(key, sqlvalue.CellText)}
	switch {
	case d.Table == nil:
		return path.String()
	case d.Merged == nil:
		return path.String() + " would be missing"
	case d.Source == nil:
		return path.String() + " would exist, but the source does not have it"
	}
	i := 0
	for sqlcontract.SameCell(d.Merged[i], d.Source[i]) {
		i++
	}
	path.Column = d.Table.Columns[d.Table.Values[i]].Name
	text := func(cell any) string {
		if cell == nil {
			return "NULL"
		}
		return fmt.Sprintf("%.60q", sqlvalue.CellText(cell))
	}
	return fmt.Sprintf("%s would be %s, but the source has %s", path, text(d.Merged[i]), text(d.Source[i]))
}

// ifAccepted joins what the findings about a unit offer. It returns "" if one of them rules the unit out.
func ifAccepted(findings []merge.Finding) string {
	var offers []string
	for _, f := range findings {
		if f.IfAccepted == "" && !f.Kind.MayAccept() {
			return ""
		}
		if f.IfAccepted != "" && !slices.Contains(offers, f.IfAccepted) {
			offers = append(offers, f.IfAccepted)
		}
	}
	return strings.Join(offers, " and ")
}
