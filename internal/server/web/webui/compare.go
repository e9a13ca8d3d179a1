package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Compare is the preview of a merge.
type Compare struct {
	Into     string         `json:"into"`
	Source   string         `json:"from"`
	Merge    jsonview.Merge `json:"merge"`
	Requests []Waiting      `json:"requests"` // requests for this merge, and approvals that wait for the producer
	Rows     []jsonview.Row `json:"rows"`     // rows that the source has changed since the merge base
	More     bool           `json:"more"`     // there are more of them
	Review   Review         `json:"review"`

	Change Change `json:"-"`
	Step   step   `json:"-"`
}

// Review is the effect of a merge on the head of its target. An approval is of these rows.
type Review struct {
	Target  string                  `json:"target"`
	Request string                  `json:"request,omitempty"` // the stored request whose kind and choices decide the rows
	Schema  []jsonview.SchemaChange `json:"schema,omitempty"`
	Rows    []jsonview.Row          `json:"rows"`
	Omitted int                     `json:"omitted,omitempty"` // number of further rows
	Problem string                  `json:"problem,omitempty"` // why there is no result
}

// comparePage shows the preview of a merge, and changes nothing.
func comparePage(v *visit) (page, error) {
	into, source, ok := strings.Cut(v.r.PathValue("sides"), "...")
	if !ok {
		return page{}, fault.New(fault.InvalidRevision, "Write compare/main...eu for what eu would bring to main.", "%q does not name two branches", v.r.PathValue("sides"))
	}
	c := Compare{Into: into, Source: source, Rows: []jsonview.Row{}}
	kind := v.Asked("kind")
	p, err := v.repo.Merge(v, nil, source, repo.MergeOptions{DryRun: true, Into: into, Automatic: kind == "automatic", Consistent: kind == "consistent"})
	if err != nil {
		return page{}, err
	}
	c.Merge = jsonview.PreviewOf(p)
	c.Merge.Overwritten = overwritten(p.Overwritten)
	if c.Requests, err = v.waiting(); err != nil {
		return page{}, err
	}
	c.Requests = slices.DeleteFunc(c.Requests, func(w Waiting) bool { return w.Branch != into || w.Source != c.Merge.Source })
	reviewed, err := v.review(&c, p)
	if err != nil {
		return page{}, err
	}

	shown := page{name: "compare", Title: "What " + source + " would bring to " + into, Data: &c, list: c.Merge.Verdicts}
	if v.wantsData() {
		return shown, v.completeRecord(&c, p)
	}
	if c.Step, err = v.nextStep(c); err != nil {
		return page{}, err
	}
	if c.Change, err = v.comparedChange(c, p, reviewed); err != nil {
		return page{}, err
	}
	return shown, nil
}

// completeRecord adds what only the JSON of a comparison has.
func (v *visit) completeRecord(c *Compare, p repo.MergeResult) error {
	if err := v.addAuthors(c.Merge.Conflicts, p); err != nil {
		return err
	}
	base, err := v.MergeBase(c.Into, c.Source)
	if err != nil {
		return err
	}
	err = v.Diff(v, base.String(), c.Source, func(d ledger.RowDiff) error {
		if len(c.Rows) == rowLines {
			c.More = true
			return fault.ErrEnough
		}
		c.Rows = append(c.Rows, jsonview.Row(d))
		return v.chargeBytes(d.Old, d.New)
	})
	return fault.Enough(err)
}

// comparedChange has the conflicts of the preview that the reader has chosen, and the rows of the one that approvals are about.
func (v *visit) comparedChange(c Compare, shown, reviewed repo.MergeResult) (Change, error) {
	isAsked := c.Review.Request != "" && len(c.Requests) > 0
	if c.Review.Problem != "" {
		reviewed, isAsked = shown, false
	}
	change, err := v.plannedMerge(c.Into, c.Source, shown, reviewed)
	if err != nil {
		return change, err
	}

	switch {
	case isAsked:
		change.RowsNote = "These are the rows with the choices that were asked for."
	case v.Asked("kind") != "" && reviewed.Kind != shown.Kind:
		change.RowsNote = "These are the rows of the usual merge for this branch, until somebody asks for this one."
	}
	change.Conflicts.Chooses = c.Step.Kind == askStep
	if c.Step.Kind == openStep || c.Step.Kind == followStep {
		change.Conflicts.Advice += " That is done in the request."
	}
	for i, open := range change.Conflicts.List {
		change.Conflicts.List[i].Chosen = c.chosen(open.Path)
	}
	return change, nil
}

// review adds the rows that the merge would change, and its approvals. shown is the preview of the kind that the reader has chosen. It returns
// the preview that approvals are about.
func (v *visit) review(c *Compare, shown repo.MergeResult) (repo.MergeResult, error) {
	approved, missing, err := request.Approved(v.repo.Ledger(), c.Into, shown.Source, "")
	if err != nil {
		return shown, err
	}
	m := shown
	if len(approved)+missing+len(c.Requests) > 0 {
		m, err = v.repo.Merge(v, nil, shown.Source.String(), repo.MergeOptions{DryRun: true, Into: c.Into, AsRequested: true})
		if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
			return shown, err
		}
	}
	rows := m.Changes[:min(len(m.Changes), rowLines)]
	c.Review = Review{Target: jsonview.ID(m.Target), Request: jsonview.ID(m.Request), Rows: jsonview.Rows(rows), Omitted: len(m.Changes) - len(rows)}
	c.Review.Schema = jsonview.SchemaChanges(m.Schema)
	if err != nil {
		c.Review.Problem = fault.Of(err).What
	} else if len(m.Conflicts) > 0 {
		c.Review.Problem = "they depend on the choices for the conflicts"
	}
	reviewed := jsonview.MergeOf(repo.MergeResult{Proposals: m.Proposals, Effect: m.Effect})
	c.Merge.Proposals, c.Merge.Effect = reviewed.Proposals, reviewed.Effect
	approved = slices.DeleteFunc(approved, func(a objectstore.Account) bool { return slices.Contains(m.Void, a) })
	for _, p := range m.Proposals { // also on a branch that needs no approvals
		if p.AcceptedBy != "" && !slices.Contains(approved, p.AcceptedBy) {
			approved = append(approved, p.AcceptedBy)
		}
	}
	c.Merge.Approved, c.Merge.Void, c.Merge.Missing = jsonview.Accounts(approved), jsonview.Accounts(m.Void), max(missing, m.Missing)
	return m, nil
}

// addAuthors leaves each side of the conflicts of a preview only the call that has set its value.
func (v *visit) addAuthors(conflicts []jsonview.Conflict, p repo.MergeResult) (err error) {
	for i, conflict := range p.Conflicts {
		at := &conflicts[i]
		if mergerequest.Restates(p) { // the source may know the cell by another name
			keepLastAuthors(at)
			continue
		}
		if !conflict.Open() {
			continue
		}
		if at.OursBy, err = v.setBy(p.Target, conflict); err != nil {
			return err
		}
		if at.TheirsBy, err = v.setBy(p.Source, conflict); err != nil {
			return err
		}
	}
	return nil
}

func keepLastAuthors(c *jsonview.Conflict) {
	c.OursBy = c.OursBy[max(0, len(c.OursBy)-1):]
	c.TheirsBy = c.TheirsBy[max(0, len(c.TheirsBy)-1):]
	for i := range c.Rows {
		keepLastAuthors(&c.Rows[i])
	}
}

// setBy returns the call that last set a conflicting cell or row, as of a block.
func (v *visit) setBy(block objectstore.Hash, c repo.Conflict) ([]jsonview.Call, error) {
	last, ok, err := v.lastSet(block, c)
	if !ok || err != nil {
		return []jsonview.Call{}, err
	}
	return []jsonview.Call{jsonview.CallOf(last.Call)}, nil
}

// Waits tells whether a request of an account waits here: its merge, or its approval.
func (c Compare) Waits(kind string, account objectstore.Account) bool {
	return slices.ContainsFunc(c.Requests, func(w Waiting) bool {
		return w.Kind == kind && w.Account == string(account) && w.Problem == ""
	})
}

// chosen returns what somebody who asks for this merge has chosen for a conflict. Take is "null" for NULL.
func (c Compare) chosen(path string) jsonview.Choice {
	for _, w := range c.Requests {
		choices, _ := w.Change["choices"].([]jsonview.Choice)
		if i := slices.IndexFunc(choices, func(x jsonview.Choice) bool { return x.Path == path }); i >= 0 {
			if c := choices[i]; c.Value != nil {
				return jsonview.Choice{Path: path, Take: c.Take, Value: sqlvalue.CellText(c.Value)}
			} else if c.Take == "set" {
				return jsonview.Choice{Path: path, Take: "null"}
			}
			return choices[i]
		}
	}
	return jsonview.Choice{}
}
