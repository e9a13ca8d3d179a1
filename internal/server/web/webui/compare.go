package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/history"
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

	NeedsRebase bool `json:"-"` // see mergerequest.Review.NeedsRebase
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
	p, err := v.repo.Merge(v, nil, source, repo.MergeOptions{DryRun: true, Into: into, Automatic: kind == "automatic", Consistent: kind == "consistent", Careful: true})
	if err != nil {
		return page{}, err
	}
	c.Merge = jsonview.PreviewOf(p)
	c.Merge.Overwritten = overwritten(p.Overwritten)
	if err := v.addAuthors(c.Merge.Conflicts, p); err != nil {
		return page{}, err
	}
	if c.Requests, err = v.waiting(); err != nil {
		return page{}, err
	}
	c.Requests = slices.DeleteFunc(c.Requests, func(w Waiting) bool { return w.Branch != into || w.Source != c.Merge.Source })
	if err := v.review(&c, p); err != nil {
		return page{}, err
	}
	base, err := v.MergeBase(into, source)
	if err != nil {
		return page{}, err
	}
	err = v.Diff(v, base.String(), source, func(d ledger.RowDiff) error {
		if len(c.Rows) == rowLines {
			c.More = true
			return fault.ErrEnough
		}
		c.Rows = append(c.Rows, jsonview.Row(d))
		return v.chargeBytes(d.Old, d.New)
	})
	return page{name: "compare", Title: "What " + source + " would bring to " + into, Data: c, list: c.Merge.Verdicts}, fault.Enough(err)
}

// review adds the rows that the merge would change, and its approvals. shown is the preview of the kind that the reader has chosen.
func (v *visit) review(c *Compare, shown repo.MergeResult) error {
	approved, missing, err := request.Approved(v.repo.Ledger(), c.Into, shown.Source, "")
	if err != nil {
		return err
	}
	m := shown
	if len(approved)+missing+len(c.Requests) > 0 {
		m, err = v.repo.Merge(v, nil, shown.Source.String(), repo.MergeOptions{DryRun: true, Into: c.Into, AsRequested: true, Careful: true})
		if err != nil && (fault.Of(err) == nil || fault.IsLocalFailure(err)) {
			return err
		}
	}
	target, failed := v.repo.Ledger().Branch(c.Into)
	if failed != nil {
		return failed
	}
	restatesFirst := len(m.Adopted) > 0 || target.RequiresReview
	c.NeedsRebase = len(approved)+missing > 0 && mergerequest.Restates(shown) && mergerequest.Restates(m) && !restatesFirst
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
	return nil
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

// MayRebase tells whether the visitor has created a branch, and this server may make its next block. It may not if a clone makes them.
func (v *visit) MayRebase(name string) (bool, error) {
	l := v.repo.Ledger()
	rec, err := l.Record(name)
	if fault.Of(err) != nil || err == nil && rec.Creator != v.Account { // the source may be a block
		return false, nil
	}
	if err != nil {
		return false, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}

	_, err = l.Speaker(state, rec)
	if fault.Of(err) != nil {
		return false, nil
	}
	return err == nil, err
}

// setBy returns the call that last set a conflicting cell or row, as of a block.
func (v *visit) setBy(block objectstore.Hash, c repo.Conflict) ([]jsonview.Call, error) {
	row := ledger.RowDiff{Contract: c.Contract, Table: c.Table, Key: c.Key, Columns: slices.Concat(c.KeyNames, c.Columns)}
	last, ok, err := history.LastSet(v, v.Ledger, block.String(), row)
	if !ok || err != nil {
		return []jsonview.Call{}, err
	}
	return []jsonview.Call{jsonview.CallOf(last.Call)}, nil
}

// MayBeNull tells whether the cell of a conflict can be without a value on a branch.
func (v *visit) MayBeNull(branch string, c jsonview.Conflict) bool {
	is, _, err := v.Contract(branch, c.Contract)
	if err != nil {
		return false
	}
	column := columnOf(is.Table(c.Table), c.Column)
	return column != nil && !column.NotNull
}

// Waits tells whether a request of an account waits here: its merge, or its approval.
func (c Compare) Waits(kind string, account objectstore.Account) bool {
	return slices.ContainsFunc(c.Requests, func(w Waiting) bool {
		return w.Kind == kind && w.Account == string(account) && w.Problem == ""
	})
}

// Chosen returns what somebody who asks for this merge has chosen for a conflict. Take is "null" for NULL.
func (c Compare) Chosen(path string) jsonview.Choice {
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
