package repo

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/compatmode"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// What was reviewed is what lands. So a replay must give the rows of its source in four cases:
//
//   - all rows, if the source contains the target's head
//   - the rows whose conflicts somebody has settled on the source
//   - the rows of calls that cannot run, because another row of theirs was erased
//   - signed row changes, which are a conflict where they do not fit
//
// If it does not, engine 2 merges by cell, which brings exactly these rows. Where that is impossible, and on engine 1, the merge stops.

// mismatch is the error of a replay that does not give the rows of its source.
type mismatch struct {
	reason     string // why the rows must be the source's
	rows       []merge.Difference
	excluded   []ledger.Verdict
	byCell     bool // a merge by cell may take the replay's place
	refused    bool // the calls run in the source's order, and the target refuses one
	noRebase   bool // a rebase would be refused for the same reason
	onlyTimes  bool // the replay is right, if a merge by cell is impossible
	rowChanges bool // signed row changes do not fit, so only a merge by cell can say why
	announced  bool // the replay reports excluded calls, and loses no settled or erased row
}

func (m *mismatch) Error() string { return m.reason }

// checkReplay returns a *mismatch if the outcomes of a replay up to the block part are not what the source shows.
func (d *draft) checkReplay(res *MergeResult, part objectstore.Hash, outcomes []merge.Outcome, o MergeOptions) error {
	if d.r.allowChanged || o.anyTimes {
		return nil
	}
	source, err := d.r.ledger.History().Read(part)
	if err != nil {
		return err
	}
	past, err := d.past()
	if err != nil {
		return err
	}
	settled, err1 := past.Settled(part)
	erased, err2 := past.LostToErasure(outcomes)
	sameOrder, err3 := ledger.OnLine(d.r.ledger.History(), o.contained, res.Source) // false for zero
	if err := errors.Join(err1, err2, err3); err != nil {
		return err
	}
	sameOrder = sameOrder && !slices.ContainsFunc(outcomes, func(o merge.Outcome) bool { return o.Transaction.Header().OfMerge() })
	byCell := d.Session().MergesSchemas() && !o.Strict && !o.requested
	if slices.ContainsFunc(outcomes, merge.Outcome.Conflicting) {
		return &mismatch{reason: "row changes of the source do not fit the rows of " + string(d.record.Name), byCell: byCell, noRebase: true, rowChanges: true,
			excluded: slices.DeleteFunc(slices.Clone(res.Verdicts), func(v ledger.Verdict) bool { return v.Included })}
	}
	if index, err := merge.Unindexed(d.r.ledger.Engine(), d.Parent().State, source.State, outcomes); err != nil {
		return err
	} else if index != "" && o.contained.IsZero() {
		return &mismatch{reason: "only one branch has the full-text index " + index, byCell: byCell, noRebase: true, rowChanges: true}
	}
	// The same calls in the same order on the same rows differ only by what they read of their block, such as its time.
	all := !o.contained.IsZero() && (!sameOrder || res.Excluded > 0)
	if all && !sameOrder && part != res.Source {
		return &mismatch{reason: "the source has merged " + string(d.record.Name) + ", and is too large to check that a replay gives its rows", byCell: byCell}
	}
	if !all && len(settled)+len(erased) == 0 {
		return nil
	}
	rows, err := past.Differences(d.Session(), source, outcomes)
	if err != nil {
		return err
	}
	among := func(keys map[string]bool) []merge.Difference {
		return slices.DeleteFunc(slices.Clone(rows), func(x merge.Difference) bool { return !keys[string(x.Key)] })
	}
	m := &mismatch{byCell: byCell, noRebase: len(settled)+len(erased) > 0 && !d.Session().MergesSchemas()}
	switch {
	case len(among(erased)) > 0:
		m.reason, m.rows = "calls of the source cannot run again, because their arguments were erased", among(erased)
	case len(among(settled)) > 0:
		m.reason, m.rows = "conflicts were settled on the source, and a replay would undo that", among(settled)
	case all && len(rows) > 0:
		m.reason, m.rows = "the source has all blocks of "+string(d.record.Name)+", but a replay would give other rows than the source has", rows
		m.refused, m.byCell = sameOrder, m.byCell && !sameOrder // a merge by cell must not get round a refusal
		m.announced = res.Excluded > 0
	default:
		return nil
	}
	m.onlyTimes = !slices.ContainsFunc(m.rows, func(x merge.Difference) bool { return !x.OnlyTimes })
	if m.onlyTimes && !m.byCell {
		return nil
	}
	m.excluded = slices.DeleteFunc(slices.Clone(res.Verdicts), func(v ledger.Verdict) bool { return v.Included || v.Code == merge.StaleCode })
	return m
}

// mergeExactly makes the first block of a merge. It merges by cell if a replay does not give the rows of the source.
func (r *Repository) mergeExactly(ctx context.Context, by signer, from objectstore.Hash, policy string, at time.Time, o MergeOptions) (MergeResult, error) {
	res, err := r.mergePart(ctx, by, from, policy, at, o)
	m, ok := errors.AsType[*mismatch](err)
	if !ok {
		return res, err
	}
	firstRelease, unknown := compatmode.Applies(ctx, r.ledger)
	if unknown != nil {
		return res, unknown
	}
	own := !o.requested && !o.forReview     // the requests and approvals of others must not depend on the mode
	if firstRelease && own && m.announced { // its programs expect the verdicts, not a stop before them
		o.anyTimes = true
		return r.mergePart(ctx, by, from, policy, at, o)
	}
	if !m.byCell {
		return res, r.mismatchError(m, by, res.Source, nil)
	}
	cells := o
	cells.Consistent, cells.Automatic, cells.Keep, cells.NoFF = true, false, true, true
	byCell, err := r.mergePart(ctx, by, from, "", at, cells)
	switch {
	case fault.Of(err) == nil || fault.IsLocalFailure(err) || fault.Is(err, fault.ApprovalsMissing) || fault.Is(err, fault.ProposalNotAccepted):
		byCell.ByCellBecause = m.reason
		return byCell, err
	case m.rowChanges && fault.Is(err, fault.NotMergeableByCell):
		return res, err
	case m.onlyTimes:
		o.anyTimes = true
		return r.mergePart(ctx, by, from, policy, at, o)
	}
	return res, r.mismatchError(m, by, res.Source, err)
}

// mismatchError words a mismatch. byCell is the error of the merge by cell, or nil if none was tried. Other errors pass through.
func (r *Repository) mismatchError(err error, by signer, source objectstore.Hash, byCell error) error {
	m, ok := errors.AsType[*mismatch](err)
	if !ok {
		return err
	}
	lines := slicesx.Map(m.rows[:min(len(m.rows), listedStops)], differenceText)
	if more := len(m.rows) - len(lines); more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more rows", more))
	}
	for _, v := range m.excluded[:min(len(m.excluded), listedStops)] {
		lines = append(lines, fmt.Sprintf("%s would be excluded: %s [%s]", v.Text, v.Reason, v.Code))
	}
	if byCell != nil {
		lines = append(lines, "A consistent merge cannot take its place: "+byCell.Error())
	}
	ways, err := r.waysOn(m, by, source, byCell)
	if err != nil {
		return err
	}
	return fault.New(fault.ReplayDiffers, strings.Join(ways, "\n"), "nothing was merged: %s:\n  %s", m.reason, strings.Join(lines, "\n  "))
}

// waysOn returns the advice for a mismatch.
func (r *Repository) waysOn(m *mismatch, by signer, source objectstore.Hash, byCell error) (ways []string, err error) {
	if m.refused {
		return []string{"To merge without the excluded calls, add --allow-changed."}, nil
	}
	known, _, err := r.ledger.DD().Branch(by.record.ID)
	if err != nil {
		return nil, err
	}
	if (byCell == nil || fault.Is(byCell, fault.ExcludedCallsLost)) && audit.GuardKind(known, branch.Consistent) == nil && !by.restarts {
		ways = append(ways, fmt.Sprintf("To take the rows of the source: aergo merge %s --into %s --consistent", source.Short(), by.record.Name))
	}
	switch {
	case by.restarts, m.noRebase:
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

// joinsHistories tells whether a merge that has nothing to bring makes a block all the same. On engine 2 it does if both sides have
// blocks of their own, as in Git. The block makes the source an ancestor, so that the merge back makes the branches equal.
func (d *draft) joinsHistories(o MergeOptions) bool {
	return d.Session().MergesSchemas() && o.contained.IsZero()
}

// checkAllIncluded fails for MergeOptions.AllOrNothing if the merge would leave something out.
func checkAllIncluded(res MergeResult, outcomes []merge.Outcome) error {
	if !res.Part.IsZero() {
		return fault.New(fault.MergeTooLarge, "Merge a part first: aergo merge "+res.Part.Short()+" --all-or-nothing", "the merge needs several blocks, so it cannot be all or nothing")
	}
	var lines []string
	for i, v := range res.Verdicts {
		if !v.Included && !outcomes[i].Transaction.Header().OfMerge() {
			lines = append(lines, fmt.Sprintf("%s: %s [%s]", v.Text, v.Reason, v.Code))
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fault.New(fault.CallsExcluded, "Correct the calls on the source, or merge the others without --all-or-nothing.",
		"nothing was merged, because %d of %d transactions would be excluded:\n  %s", len(lines), len(res.Verdicts), strings.Join(lines[:min(len(lines), listedStops)], "\n  "))
}
