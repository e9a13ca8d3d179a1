// Package rowedit turns what a person has changed in a grid into one call, and finds the actions that apply to a row.
//
// No update is lost. Each statement matches only the values that the person has seen in the cells that it changes, and the call is valid
// only while each statement matches its row. So nothing is locked while the person signs, and a merge repeats the check.
package rowedit

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sort"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/browse"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Cells has values by column, as [browse.Selection.Text] writes them.
type Cells map[string]*string

// Edit is the change of one row.
type Edit struct {
	Old Cells // what the person has seen of the key and of the cells that change; nil adds a row
	New Cells // nil deletes the row
}

// Editor edits one table on a branch.
type Editor struct {
	browse.Selection
	View    *repo.Repository // as Account may read it
	Branch  string
	Account objectstore.Account
	Read    Reader
}

// ReadOnly tells whether the values of a column cannot be typed.
func ReadOnly(c sqlcontract.Column) bool { return c.Generated || c.Type == sqlcontract.FileType }

// Plan has edits whose values fit their types, and whose cells nobody else has changed so far.
type Plan struct {
	Edits []Edit // with their numbers and dates as they were read

	editor     Editor
	statements []statement
}

// Plan checks edits, and only reads. If single edits are at fault, the error is [Refusals].
func (e Editor) Plan(ctx context.Context, edits []Edit) (Plan, error) {
	if len(edits) > MaxEdits {
		return Plan{}, fault.New(fault.InvalidArgument, "Import a file instead.", "at most %d rows can be saved at once", MaxEdits)
	}
	edits, refused, err := e.readNotations(ctx, edits)
	if err != nil {
		return Plan{}, err
	}

	var statements []statement
	for i, edit := range edits {
		s, err := e.translate(ctx, i, edit)
		if list, ok := errors.AsType[Refusals](err); ok {
			refused = append(refused, list...)
		} else if err != nil {
			return Plan{}, err
		} else {
			statements = append(statements, s)
		}
	}
	if refused != nil {
		return Plan{}, refused
	}
	slices.SortStableFunc(statements, func(a, b statement) int { return cmp.Compare(a.kind, b.kind) })
	return Plan{edits, e, statements}, nil
}

// Call tries the edits against the contract, and returns the call that makes them, or [Refusals]. It uses up generated keys, but stores no rows.
func (p Plan) Call(ctx context.Context, message string) (repo.Call, error) {
	call, err := p.editor.rehearse(ctx, p.statements, message)
	if !concernsRow(err) {
		return call, err
	}
	// Invariants and deferred foreign keys fail only at the end. Bisect for a statement with which that failure begins.
	culprit := sort.Search(len(p.statements)-1, func(last int) bool {
		_, shorter := p.editor.rehearse(ctx, p.statements[:last+1], message)
		return shorter != nil && shorter.Error() == err.Error()
	})
	return repo.Call{}, p.editor.locate(p.statements[culprit], fault.Of(err))
}

// errRehearsed rolls a transaction back at the point where it would be signed.
var errRehearsed = errors.New("the transaction was only rehearsed")

func (e Editor) rehearse(ctx context.Context, statements []statement, message string) (call repo.Call, err error) {
	var session sqlsession.Session
	defer func() { err = cmp.Or(err, session.Close()) }()
	if err := session.SetMessage(message, false); err != nil {
		return call, err
	}
	target := sqlsession.Target{Repository: e.View, Revision: e.Branch, Account: e.Account, More: true, SignsElsewhere: true}
	target.Submit = func(c repo.Call) (repo.Result, error) {
		call = c
		return repo.Result{}, errRehearsed
	}
	var refused Refusals
	for _, s := range statements {
		switch matched, err := s.run(ctx, &session, target); {
		case concernsRow(err), fault.Is(err, fault.Restricted):
			refused = append(refused, e.locate(s, fault.Of(err))...)
		case err != nil:
			return call, err
		case matched != 1:
			refused = append(refused, Refusal{Edit: s.edit, Text: "another change has just affected this row"})
		}
	}
	if refused != nil {
		return call, refused
	}
	switch err := session.EndBatch(target); {
	case err == nil:
		return call, fault.New(fault.InvalidArgument, "", "these edits change nothing")
	case !errors.Is(err, errRehearsed):
		return call, err
	}
	return call, nil
}
