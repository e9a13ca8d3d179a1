package webui

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
)

// book returns the merge requests that the visitor can read, or nil.
func (v *visit) book() (*mergerequest.Book, error) {
	book, err := mergerequest.Open(v.repo)
	if errors.Is(err, mergerequest.ErrNoBook) {
		return nil, nil
	}
	return book, err
}

// MergeRequest is the page of a merge request.
type MergeRequest struct {
	mergerequest.Report
	MergedRows
	Schema  []jsonview.SchemaChange `json:"schema,omitempty"`  // what its merge has changed, like MergedRows
	Omitted int                     `json:"omitted,omitempty"` // number of further changed rows, or of further entries of the outcome

	Change   Change          `json:"-"`
	May      map[string]bool `json:"-"` // the kinds of entries that the visitor can add
	Decides  string          `json:"-"` // what the form with the choices does: finish or choose; empty: there is none
	NoMerge  string          `json:"-"` // why a visitor who decides cannot merge yet
	Reviewed string          `json:"-"` // the stored request whose choices decide the rows
	Chooser  string          `json:"-"` // the account that has signed these choices
	Paths    []string        `json:"-"` // of the changed rows, for comments

	HasReviewed bool `json:"-"` // the visitor has approved the present source, or has asked for changes of it
}

func mergeRequestPage(v *visit) (page, error) {
	number, err := strconv.ParseInt(v.r.PathValue("number"), 10, 64)
	if err != nil {
		return noPage(v)
	}
	book, err := review.ServedBook(v.served, v.repo)
	if err != nil {
		return page{}, err
	}
	report, err := book.Report(v, number, v.Test)
	if err != nil {
		return page{}, err
	}

	m := MergeRequest{Report: report, May: map[string]bool{}, Reviewed: jsonview.ID(report.Review.Preview.Request)}
	for _, kind := range []mergerequest.Kind{mergerequest.Commented, mergerequest.Approved, mergerequest.Refused, mergerequest.Withdrawn} {
		m.May[string(kind)] = book.May(m.Request, kind, v.Account) == nil
	}
	own := m.LastReviewOf(v.Account)
	m.HasReviewed = own.Source == m.Source && own.Kind != mergerequest.ReviewWithdrawn
	switch {
	case m.Merge != nil:
		err = v.addPreview(&m, book)
	case m.Outcome != nil:
		err = v.addOutcome(&m)
	}
	if err != nil {
		return page{}, err
	}
	return page{name: "merge-request", Title: fmt.Sprintf("Merge request %d: %s", m.Number, m.Title), Data: m}, nil
}

// addPreview adds what the merge of an open request would do, and what the visitor can do about it.
func (v *visit) addPreview(m *MergeRequest, book *mergerequest.Book) (err error) {
	preview := m.Review.Preview
	if v.wantsData() {
		m.Omitted, m.Merge.Overwritten = shorten(&m.Merge.Changes, rowLines), overwritten(preview.Overwritten)
		shorten(&m.Merge.Verdicts, rowLines)
		for _, row := range m.Merge.Changes {
			if err := v.chargeBytes(row.Old, row.New); err != nil {
				return err
			}
		}
		return v.addAuthors(m.Merge.Conflicts, preview)
	}

	if m.Change, err = v.plannedMerge(m.Into, m.From, preview, preview); err != nil {
		return err
	}
	m.Change.Details.Contracts = m.Contracts
	m.Change.ListAll = fmt.Sprintf("aergo request show %d --json", m.Number)
	for _, row := range m.Change.Rows {
		m.Paths = append(m.Paths, jsonview.ConflictPath(repo.Conflict{Contract: row.Contract, Table: row.Table, Key: row.Key}))
	}
	if err := v.addStoredChoices(m); err != nil {
		return err
	}

	err = v.addDecision(m, book)
	m.Change.Conflicts.Chooses = m.Decides != ""
	return err
}

// addStoredChoices shows the choices that have settled the conflicts of the preview.
func (v *visit) addStoredChoices(m *MergeRequest) error {
	if m.Reviewed == "" {
		return nil
	}
	waiting, err := v.waiting()
	for _, w := range waiting {
		if choices, _ := w.Change["choices"].([]jsonview.Choice); w.ID == m.Reviewed && len(choices) > 0 {
			m.Change.Losses.Chosen, m.Chooser = choices, w.Account
		}
	}
	return err
}

// addDecision finds out what the visitor can do with the conflicts and the merge.
func (v *visit) addDecision(m *MergeRequest, book *mergerequest.Book) error {
	refusal := book.MayMerge(m.Request, m.Review, v.Account)
	if refusal == nil {
		m.Decides = "finish"
		return nil
	}
	if fault.Of(refusal) == nil {
		return refusal
	}
	m.NoMerge = fault.Of(refusal).What

	isAuthor, decides := m.Author == v.Account, m.May[string(mergerequest.Refused)]
	switch {
	case m.Review.TakesChoices(decides) && (isAuthor || decides):
		mayAsk, err := v.mayWriteOn(m.Into)
		if mayAsk {
			m.Decides = "choose"
		}
		return err
	}
	return nil
}

// addOutcome adds what the merge of a request has done.
func (v *visit) addOutcome(m *MergeRequest) error {
	o, c := m.Outcome, &m.Change
	c.Into, c.From = m.Into, m.From
	c.Losses = Losses{LeftOut: o.Excluded, NoEffect: o.NoEffect, Replaced: o.Overwritten, Chosen: o.Chosen, Unknown: o.Unknown}
	m.Omitted = v.shortenLosses(&c.Losses) + shorten(&o.Restated, rowLines) + shorten(&o.Different, rowLines)
	o.Excluded, o.NoEffect, o.Overwritten, o.Chosen = c.Losses.LeftOut, c.Losses.NoEffect, c.Losses.Replaced, c.Losses.Chosen
	c.Details.Calls = slices.Concat(o.Restated, o.Different)

	if m.Landing.Target.IsZero() || m.Landing.Unknown != "" {
		c.RowsNote = "The history of " + m.From + " has its rows."
		return nil
	}
	err := v.addDifference(c, m.Landing.Target, m.Landing.Block)
	m.MergedRows, m.Schema = mergedRowsOf(*c), c.Schema
	return err
}
