package webui

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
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

// MergeRequests is a part of the list of merge requests.
type MergeRequests struct {
	Requests []mergerequest.Request `json:"requests"`
	More     bool                   `json:"more"`
}

// mergeRequestsPage lists the open merge requests, or with state=all all of them.
func mergeRequestsPage(v *visit) (page, error) {
	book, err := mergerequest.Open(v.repo)
	if err != nil {
		return page{}, err
	}
	list, err := book.List(v)
	list = slices.DeleteFunc(list, func(q mergerequest.Request) bool { return v.Asked("state") != "all" && !q.IsOpen() })
	list = list[min(len(list), (v.Number()-1)*logLines):]
	part := MergeRequests{append([]mergerequest.Request{}, list[:min(len(list), logLines)]...), len(list) > logLines}
	return page{name: "merge-requests", Title: "Merge requests", Data: part}, err
}

// MergeRequest is the page of a merge request.
type MergeRequest struct {
	mergerequest.Report
	MergedRows
	Schema  []jsonview.SchemaChange `json:"schema,omitempty"`  // what its merge has changed, like MergedRows
	Omitted int                     `json:"omitted,omitempty"` // number of further changed rows, or of further entries of the outcome

	May      map[string]bool `json:"-"` // the kinds of entries that the visitor can add
	NoMerge  string          `json:"-"` // why a visitor who decides cannot merge yet
	Reviewed string          `json:"-"` // the stored request whose choices decide the rows
	Paths    []string        `json:"-"` // of the changed rows, for comments
}

// Chosen returns no choice. The preview of a merge request has applied those that somebody has asked for, so their conflicts are gone.
func (MergeRequest) Chosen(string) jsonview.Choice { return jsonview.Choice{} }

func mergeRequestPage(v *visit) (page, error) {
	number, err := strconv.ParseInt(v.r.PathValue("number"), 10, 64)
	if err != nil {
		return noPage(v)
	}
	book, err := mergerequest.Open(v.repo)
	if err != nil {
		return page{}, err
	}
	book.Careful = true
	if key := v.served.Producer; key != nil {
		book.Approvals = mergerequest.ApprovalsIfProducer(v.served.Repository.Ledger(), keys.Account(key))
	}
	report, err := book.Report(v, number, v.Test)
	if err != nil {
		return page{}, err
	}
	m := MergeRequest{Report: report, May: map[string]bool{}, Reviewed: jsonview.ID(report.Review.Preview.Request)}
	for _, kind := range []mergerequest.Kind{mergerequest.Commented, mergerequest.Approved, mergerequest.Refused, mergerequest.Withdrawn} {
		m.May[string(kind)] = book.May(m.Request, kind, v.Account) == nil
	}
	if m.Merge != nil {
		if err := book.MayMerge(m.Request, m.Review, v.Account); fault.Of(err) != nil {
			m.NoMerge = fault.Of(err).What
		} else if err != nil {
			return page{}, err
		}
		if err := v.addAuthors(m.Merge.Conflicts, m.Review.Preview); err != nil {
			return page{}, err
		}
		rows := m.Merge.Changes[:min(len(m.Merge.Changes), rowLines)]
		m.Merge.Overwritten, m.Merge.Changes, m.Omitted = overwritten(m.Review.Preview.Overwritten), rows, len(m.Merge.Changes)-len(rows)
		m.Merge.Verdicts = m.Merge.Verdicts[:min(len(m.Merge.Verdicts), rowLines)]
		for _, row := range rows {
			m.Paths = append(m.Paths, jsonview.ConflictPath(repo.Conflict{Contract: row.Contract, Table: row.Table, Key: row.Key}))
			if err := v.chargeBytes(row.Old, row.New); err != nil {
				return page{}, err
			}
		}
	}
	if m.Outcome != nil {
		m.Omitted = v.shortenOutcome(m.Outcome)
	}
	if landing := m.Landing; !landing.Target.IsZero() && landing.Unknown == "" {
		if m.MergedRows, err = v.mergedRows(landing.Target, landing.Block); err != nil {
			return page{}, err
		}
		schema, err := v.DiffSchema(landing.Target.String(), landing.Block.String())
		if err != nil {
			return page{}, err
		}
		m.Schema = jsonview.SchemaChanges(schema)
	}
	return page{name: "merge-request", Title: fmt.Sprintf("Merge request %d: %s", m.Number, m.Title), Data: m}, nil
}

// shortenOutcome cuts the lists of an outcome to the size of a page, and returns the number of entries that it has removed.
func (v *visit) shortenOutcome(o *mergerequest.OutcomeRecord) (omitted int) {
	rows := 0
	for _, value := range o.Overwritten {
		if rows == rowLines || !v.hasRoomFor(value.Row.Old, value.Row.New) {
			break
		}
		rows++
	}
	omitted += shorten(&o.Overwritten, rows)
	omitted += shorten(&o.Excluded, rowLines)
	omitted += shorten(&o.NoEffect, rowLines)
	omitted += shorten(&o.Restated, rowLines)
	omitted += shorten(&o.Chosen, rowLines)
	return omitted
}

// shorten keeps at most n entries of a list, and returns the number of the others.
func shorten[T any](list *[]T, n int) (removed int) {
	kept := min(len(*list), n)
	removed = len(*list) - kept
	*list = (*list)[:kept]
	return removed
}

// Opening is what the comparison of two branches offers about merge requests.
type Opening struct {
	Number     int64     // of the open request for this source
	MayApprove bool      // the visitor can add an approval to that request
	Call       repo.Call // without one: the call with which the visitor opens or updates a request, if they may
}

// Opening returns nil if the ledger has no merge requests.
func (v *visit) Opening(c Compare) (o *Opening, err error) {
	book, err := v.book()
	if book == nil {
		return nil, err
	}
	o = &Opening{}
	if o.Number, err = book.Find(v, c.Merge.Source, c.Into); err != nil || book.May(mergerequest.Request{}, mergerequest.Opened, v.Account) != nil {
		return o, err
	}
	if o.Number != 0 {
		q, err := book.Get(v, o.Number)
		o.MayApprove = err == nil && book.May(q, mergerequest.Approved, v.Account) == nil
		return o, err
	}
	if o.Call, _, err = book.Ask(v, v.Account, c.Source, c.Into, "", ""); fault.Of(err) != nil && !fault.Local(err) {
		err = nil // such as for a source that is a block, and no branch
	}
	return o, err
}
