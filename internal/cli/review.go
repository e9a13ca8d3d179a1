package cli

import (
	"cmp"
	"errors"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A reviewer works on the merge requests of the open repository.
type reviewer struct {
	mergeview.View
	app  *app
	Repo *repo.Repository
}

// reviews opens the repository for the commands that work on merge requests.
func (a *app) reviews() (reviewer, error) {
	r, err := a.open()
	return reviewer{View: a.merges(), app: a, Repo: r}, err
}

// Enabled reports whether the ledger has merge requests.
func (e reviewer) Enabled() bool {
	_, err := mergerequest.Open(e.Repo)
	return !errors.Is(err, mergerequest.ErrNoBook)
}

// minID is the least number of digits with which users name a block or a waiting request.
const minID = 4

// Number reports whether a word of the command line is the number of a merge request, and not a branch or an id.
func (e reviewer) Number(word string) (int64, bool) {
	n, err := strconv.ParseInt(word, 10, 64)
	if _, unknown := e.Ledger.Branch(word); err != nil || unknown == nil {
		return 0, false
	}
	book, err := mergerequest.Open(e.Repo)
	if err == nil && len(word) >= minID {
		_, err = book.Get(e.Ctx, n)
	}
	return n, err == nil // after an error the command takes the word as an id, and reports what is wrong with that
}

// currentRequest is a merge request as the origin has it now.
type currentRequest struct {
	mergerequest.Request
	book *mergerequest.Book
}

// book returns the newest merge requests. If the server is unreachable, their producer and a command that only reads get those of this replica.
func (e reviewer) book(onlyReads bool) (*mergerequest.Book, error) {
	if err := e.app.refresh(); (fault.Is(err, fault.Unreachable) || fault.Is(err, fault.PermissionDenied)) && (onlyReads || e.produces()) {
		e.Note("These are the merge requests as of your last fetch: %s", human.CleanLines(err.Error()))
	} else if err != nil {
		return nil, err
	}
	book, err := mergerequest.Open(e.Repo)
	if err != nil {
		return nil, err
	}
	book.Approvals = e.approvalsOfProducer
	return book, nil
}

// produces reports whether the user is known to make the blocks of the merge requests.
func (e reviewer) produces() bool {
	me, err1 := e.me()
	state, err2 := e.Ledger.DD().Head()
	rec, err3 := e.Ledger.Record(mergerequest.Branch)
	return cmp.Or(err1, err2, err3) == nil && e.Ledger.MayProduce(state, me, rec) == nil
}

func (e reviewer) get(number int64, onlyReads bool) (q currentRequest, err error) {
	if q.book, err = e.book(onlyReads); err == nil {
		q.Request, err = q.book.Get(e.Ctx, number)
	}
	return q, err
}

// me returns the account for which the user signs.
func (e reviewer) me() (objectstore.Account, error) {
	key, err := e.app.key()
	if err != nil {
		return "", err
	}
	return e.Ledger.AccountFor(key)
}

// may fails unless the user can add an entry to a request.
func (e reviewer) may(q currentRequest, kind mergerequest.Kind) error {
	me, err := e.me()
	if err != nil {
		return err
	}
	return q.book.May(q.Request, kind, me)
}

func (e reviewer) sign(r *repo.Repository, what repo.RequestBody) (request.Status, error) {
	key, err := e.app.key()
	if err != nil {
		return request.Status{}, err
	}
	return r.Ask(e.Ctx, key, what, "")
}

// send signs a request and delivers it. It fails if the request was refused.
func (e reviewer) send(what repo.RequestBody, branches ...string) (repo.Answer, error) {
	st, err := e.sign(e.Repo.WithMessage(""), what)
	if err != nil {
		return repo.Answer{}, err
	}
	list, err := e.app.withOwnersApprovals(e.Repo, st)
	if err != nil {
		return repo.Answer{}, err
	}
	answers, err := e.app.deliver(branches, list...)
	if err != nil {
		return repo.Answer{}, err
	}
	return answers[len(answers)-1], nil
}

// step sends a call that adds an entry to a request, and prints the result. A number of 0 is that which the call returns.
func (e reviewer) step(number int64, call repo.Call, done string, branches ...string) error {
	answer, err := e.send(call, branches...)
	if err != nil {
		return err
	}
	if answer.Waiting {
		e.Done("Signed and sent. It waits for the producer of %s, who runs: aergo submit", mergerequest.Branch)
		return e.app.document(map[string]any{"waiting": true, "request": jsonview.ID(answer.Summary.Transaction)})
	}
	if rows := answer.Receipt.Rows; len(rows) > 0 {
		number, _ = rows[0][0].(int64)
	}
	return e.report(number, done)
}

// stored returns a request as the ledger has it now.
func (e reviewer) stored(number int64) (mergerequest.Request, error) {
	book, err := mergerequest.Open(e.Repo)
	if err != nil {
		return mergerequest.Request{}, err
	}
	return book.Get(e.Ctx, number)
}

// report says what has happened to a request.
func (e reviewer) report(number int64, done string) error {
	q, err := e.stored(number)
	if err != nil {
		return err
	}
	e.Done("Merge request %d %s: %s", q.Number, done, human.Clean(q.Title))
	return e.app.document(q)
}
