package merge

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/merge/internal/filemerge"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/judge"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Consistent computes a valid merge by cell, but it sees only rows, and can lose what their authors meant. For example, it can exclude the
// deploy of an import, and still bring the rows. This file lets the producer veto such a merge: DecideByCell runs before people resolve
// conflicts, and DecidePatched after the patch is written. No verifier runs either.

// DecideByCell returns the findings that forbid a merge by cell, after Consistent has computed it in s.
func (p *Planner) DecideByCell(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	used, err := p.placedRowsByCell(s)
	if err != nil {
		return nil, err
	}
	if used != nil {
		return []Finding{*used}, nil
	}

	losses, err := p.lossesByCell(s, plan)
	if err != nil || len(losses) > 0 {
		return publish(losses), err
	}
	if p.terms.CanRestate && (plan.mayHaveMovedChildren(Ours, Theirs) || plan.mayHaveMovedChildren(Theirs, Ours)) {
		return []Finding{{Kind: Misplaced, Text: "a merge by cell could double the rows that have moved to another parent"}}, nil
	}
	return p.unmetDemands(plan.Outcomes), p.markIndependentByCell(s, plan.Rows)
}

// DecidePatched returns the findings that forbid a merge by cell, after Plan.Write has written its patch in s. Where the schemas are equal,
// the engine has checked all that the merge can break.
func (p *Planner) DecidePatched(s *sqlcontract.Session, plan Plan) ([]Finding, error) {
	if p.terms.AllowChanged {
		return nil, nil
	}
	if violations, err := p.accountForPatch(s, plan); err != nil || len(violations) > 0 {
		return publish(violations), err
	}
	_, patch := s.Last()
	broken, err := judgeFilesByCell(plan, func(plan Plan, name string) ([]string, error) {
		m := plan.plain[name]
		if m.ours.Source == m.theirs.Source {
			return nil, nil
		}
		changes := Net(append(slices.Clip(plan.Outcomes), Outcome{Changes: patch}))
		merged, err := filemerge.WithChanges(plaindb.Version{Schema: m.merged, Rows: m.ours.Rows}, changes)
		if err != nil {
			return nil, err
		}
		flaws, err := merged.NewFlaws(m.ours, m.theirs)
		return flawTexts(flaws), err
	})
	return publish(broken), err
}

// lossesByCell returns what a merge by cell would lose in plain databases and in contracts.
func (p *Planner) lossesByCell(s *sqlcontract.Session, plan Plan) ([]finding.Finding, error) {
	if p.terms.AllowChanged {
		return nil, nil
	}
	inFiles, err := judgeFilesByCell(plan, p.problemsBeforeChoices)
	if err != nil {
		return nil, err
	}
	changes, err := plan.Changes()
	if err != nil {
		return nil, err
	}
	stranded, err := p.strandedByCell(s, plan.Rows)
	if err != nil {
		return nil, err
	}
	others, err := p.judge.ConcludeByCell(s, judge.Patch{Rows: plan.plannedRows(), Changes: changes, Mixed: plan.mixed, Shortened: plan.shortened})
	return slices.Concat(others, inFiles, stranded), err
}

// plannedRows returns the rows as the stages of a plan take them.
func (p *Plan) plannedRows() []tablerow.Row {
	return slicesx.Map(p.Rows, func(r Row) tablerow.Row { return r.planned() })
}

// noteMixed remembers a row if both sides have changed it. Package plainmerge follows the rows of a plain database.
func (p *Plan) noteMixed(r Row) {
	if r.isPlain || r.Base == nil || r.Ours == nil || r.Theirs == nil {
		return
	}
	if tablerow.Same(r.Base, r.Ours) || tablerow.Same(r.Base, r.Theirs) {
		return
	}

	takesOurs, takesTheirs := false, false
	for i, base := range r.Base {
		inOurs, inTheirs := !sqlcontract.SameCell(base, r.Ours[i]), !sqlcontract.SameCell(base, r.Theirs[i])
		takesOurs = takesOurs || inOurs && !inTheirs
		takesTheirs = takesTheirs || inTheirs && !inOurs
	}
	if takesOurs {
		p.mixed.TakeOurs = append(p.mixed.TakeOurs, r.Key)
	}
	if takesTheirs {
		p.mixed.TakeTheirs = append(p.mixed.TakeTheirs, r.Key)
	}
}

// noteShortened remembers the table of a row that a merge by cell deletes, if it has no key.
func (p *Plan) noteShortened(r Row) {
	if r.isPlain || r.Ours == nil || r.Merged != nil || !tablerow.IsNumbered(r.Table) {
		return
	}
	name := tablerow.StoredColumn{Contract: r.Contract, Table: r.Table.StoredAs()}
	if !slices.Contains(p.shortened, name) {
		p.shortened = append(p.shortened, name)
	}
}

// mayHaveMovedChildren tells whether a side has deleted a row that the other one has changed, and may have moved children. A merge by cell
// cannot tell these from new rows with equal values, because it does not see the transactions.
func (p *Plan) mayHaveMovedChildren(deleter, keeper Side) bool {
	isDeleted := func(row Row) bool { return row.Base != nil && row.of(deleter) == nil && row.of(keeper) != nil }
	isDisputed := func(row Row) bool { return isDeleted(row) && !tablerow.Same(row.Base, row.of(keeper)) }
	if !slices.ContainsFunc(p.Rows, isDisputed) {
		return false
	}

	moved := tablerow.MovedChildren{}
	for _, row := range p.Rows {
		if row.Base == nil && row.of(keeper) == nil {
			moved.Add(row.planned(), row.of(deleter))
		}
	}
	return slices.ContainsFunc(p.Rows, func(row Row) bool { return isDeleted(row) && moved.Has(row.planned(), row.Base) })
}

// markIndependentByCell marks the rows of a merge by cell, which checks no constraint before the last choice.
func (p *Planner) markIndependentByCell(s *sqlcontract.Session, rows []Row) (err error) {
	contracts := map[string]*sqlcontract.Contract{}
	for i, row := range rows {
		if len(row.Conflicts) == 0 {
			continue
		}
		contract, isKnown := contracts[row.Contract]
		if !isKnown {
			contract, err = p.sides.UnchangedWritableContract(s, row.Contract)
			if err != nil {
				return err
			}
			contracts[row.Contract] = contract
		}
		if contract == nil || row.collided && tablerow.IsParentTable(contract, row.Table) { // see checkCollisions
			continue
		}
		rows[i].independence = tablerow.Independence{OfSides: true, OfValues: true}
	}
	return nil
}
