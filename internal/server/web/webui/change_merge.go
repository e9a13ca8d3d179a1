package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// plannedMerge returns the view of a merge. It has the conflicts and verdicts of one preview, and the rows and losses of another one, in which
// choices may have settled the conflicts.
func (v *visit) plannedMerge(into, from string, open, settled repo.MergeResult) (c Change, err error) {
	c = Change{Planned: true, Into: into, From: from, Revisions: []string{open.Source.String(), open.Target.String()}}
	c.Conflicts.Advice = "Both branches have changed the same data. Nothing is merged until somebody has chosen what " + into + " gets."
	if c.Conflicts.List, err = v.conflictsOf(c, open.Conflicts, conflictSides{open.Target, open.Source}); err != nil {
		return c, err
	}
	c.Details.Merge = shortRecordOf(open)
	c.Losses = lossesOf(jsonview.MergeOf(settled))
	c.Losses.Replaced = overwritten(settled.Overwritten)
	v.shortenLosses(&c.Losses)

	// A plan that stops for conflicts has no rows, and has not decided yet about the edits that it will restate.
	isStopped := len(settled.Conflicts) > 0 && len(settled.Changes) == 0 && mergerequest.Restates(settled)
	if isStopped {
		isUndecided := func(call jsonview.Call) bool { return call.Code == sqlcontract.CodeMeaningChanged }
		c.Losses.LeftOut = slices.DeleteFunc(c.Losses.LeftOut, isUndecided)

		base, err := v.MergeBase(open.Target.String(), open.Source.String())
		if err != nil {
			return c, err
		}
		c.RowsNote = "These are the rows as " + from + " has changed them. What " + into + " gets depends on the choices."
		return c, v.addDifference(&c, base, open.Source)
	}

	c.Schema = jsonview.SchemaChanges(settled.Schema)
	for _, row := range settled.Changes {
		c.Totals.Add(row)
	}
	v.addRows(&c, settled.Changes, len(settled.Changes))
	if !settled.Part.IsZero() {
		c.MoreRows = "The merge takes several blocks, and changes more rows than these."
	}
	return c, nil
}

// LosesWork reports whether a planned merge replaces a value or leaves out a change, or has a conflict that only this can settle.
func (c Change) LosesWork() bool {
	isAboutTransaction := func(open conflict) bool { return open.By != nil }
	return len(c.Losses.Replaced)+len(c.Losses.LeftOut) > 0 || slices.ContainsFunc(c.Conflicts.List, isAboutTransaction)
}

// shortRecordOf returns the record of a merge with as many verdicts as a page shows.
func shortRecordOf(m repo.MergeResult) *jsonview.Merge {
	shorten(&m.Verdicts, rowLines)
	m.Changes, m.Conflicts = nil, nil
	return new(jsonview.MergeOf(m))
}

// lossesOf returns what the record of a merge says about its losses.
func lossesOf(m jsonview.Merge) Losses {
	losses := Losses{Replaced: m.Overwritten, Chosen: m.Chosen, Unknown: m.OverwrittenUnknown}
	for _, verdict := range m.Verdicts {
		switch {
		case verdict.Verdict == "excluded" && !verdict.Restated:
			losses.LeftOut = append(losses.LeftOut, verdict.Call)
		case verdict.NoEffect:
			losses.NoEffect = append(losses.NoEffect, verdict.Call)
		}
	}
	for _, verdict := range m.TakenBack {
		losses.LeftOut = append(losses.LeftOut, verdict.Call)
	}
	return losses
}

func overwritten(rows []ledger.RowDiff) []jsonview.Overwritten {
	return slicesx.Map(rows, func(row ledger.RowDiff) jsonview.Overwritten { return jsonview.Overwritten{Row: jsonview.Row(row)} })
}

// shortenLosses cuts the lists to the size of a page, and returns the number of entries that it has removed.
func (v *visit) shortenLosses(l *Losses) (omitted int) {
	rows := 0
	for _, value := range l.Replaced {
		if rows == rowLines || !v.hasRoomFor(value.Row.Old, value.Row.New) {
			break
		}
		rows++
	}
	omitted = shorten(&l.Replaced, rows) + shorten(&l.LeftOut, rowLines) + shorten(&l.NoEffect, rowLines) + shorten(&l.Chosen, rowLines)
	if omitted > 0 && l.Unknown == "" {
		l.Unknown = "there is no room for " + plural(omitted, "more entry", "more entries")
	}
	return omitted
}

// add adds the losses of another block of the same merge.
func (l *Losses) add(more Losses) {
	l.LeftOut = append(l.LeftOut, more.LeftOut...)
	l.NoEffect = append(l.NoEffect, more.NoEffect...)
	l.Replaced = append(l.Replaced, more.Replaced...)
	l.Chosen = append(l.Chosen, more.Chosen...)
	if more.Unknown != "" {
		l.Unknown = more.Unknown
	}
}

// A proposalGroup counts the proposals that the same account must approve, and has approved.
type proposalGroup struct {
	Owner, AcceptedBy string
	Count             int
}

func proposalGroups(proposals []jsonview.Proposal) (groups []proposalGroup) {
	for _, p := range proposals {
		i := slices.IndexFunc(groups, func(g proposalGroup) bool { return g.Owner == p.Owner && g.AcceptedBy == p.AcceptedBy })
		if i < 0 {
			i, groups = len(groups), append(groups, proposalGroup{Owner: p.Owner, AcceptedBy: p.AcceptedBy})
		}
		groups[i].Count++
	}
	return groups
}
