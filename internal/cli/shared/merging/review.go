package merging

import (
	"errors"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/repo"
)

// A Reviewer works on the merge requests of the open repository.
type Reviewer struct {
	mergeview.View
	app  *command.Context
	Repo *repo.Repository
}

// Reviews opens the repository for the commands that work on merge requests.
func Reviews(a *command.Context) (Reviewer, error) {
	r, err := a.Open()
	return Reviewer{View: a.Merges(), app: a, Repo: r}, err
}

// Enabled reports whether the ledger has merge requests.
func (e Reviewer) Enabled() bool {
	_, err := mergerequest.Open(e.Repo)
	return !errors.Is(err, mergerequest.ErrNoBook)
}

// minID is the least number of digits with which users name a block or a waiting request.
const minID = 4

// Number reports whether a word of the command line is the number of a merge request, and not a branch or an id.
func (e Reviewer) Number(word string) (int64, bool) {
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

// Current returns the number of the open merge request of the current branch. It does not fetch, so that a later step can tell
// whether the request has changed since the user saw it.
func (e Reviewer) Current() (int64, error) {
	var list []mergerequest.Request
	book, err := mergerequest.Open(e.Repo)
	if err == nil {
		list, err = book.List(e.Ctx)
	}
	if err != nil && !errors.Is(err, mergerequest.ErrNoBook) {
		return 0, err
	}

	name := e.Ledger.Current()
	list = slices.DeleteFunc(list, func(q mergerequest.Request) bool { return !q.IsOpen() || q.From != name })
	if len(list) != 1 {
		return 0, fault.New(fault.InvalidArgument, "To list the requests: aergo request",
			"an argument is missing, and the branch %s has %s", name, human.Plural(len(list), "open merge request"))
	}
	return list[0].Number, nil
}

// Book returns the newest merge requests. If the server is unreachable, their producer and a command that only reads get those of this replica.
func (e Reviewer) Book(onlyReads bool) (*mergerequest.Book, error) {
	err := sending.Refresh(e.app)
	isCutOff := fault.Is(err, fault.Unreachable) || fault.Is(err, fault.PermissionDenied)
	if isCutOff && (onlyReads || client.Produces(e.Repo, e.app.Account(), mergerequest.Branch)) {
		e.Note("These are the merge requests as of your last fetch: %s", human.CleanLines(err.Error()))
	} else if err != nil {
		return nil, err
	}
	return mergerequest.Open(e.Repo)
}

// fetchedParticipant is participant after a fetch.
func (e Reviewer) fetchedParticipant() (review.Participant, error) {
	if _, err := e.Book(false); err != nil {
		return review.Participant{}, err
	}
	return e.participant()
}

// participant returns the user, who is about to take a step.
func (e Reviewer) participant() (review.Participant, error) {
	clone, err := hosts.DeliveringClone(e.app)
	if err != nil {
		return review.Participant{}, err
	}
	clone.Approvals = e.approvalsOfProducer
	return review.InClone(clone)
}

// run runs a step, and prints the result.
func (e Reviewer) run(step review.Step, done string) error {
	report, err := step.Run(e.Ctx)
	if err != nil {
		return err
	}
	return e.report(report, done)
}

// report says what has happened to a request.
func (e Reviewer) report(report review.Report, done string) error {
	if report.Waits {
		e.Done("Signed and sent. It waits for the producer of %s, who runs: aergo submit", mergerequest.Branch)
		return e.app.Document(map[string]any{"waiting": true, "request": jsonview.ID(report.Entry.Summary.Transaction)})
	}
	q := report.Request
	e.Done("Merge request %d %s: %s", q.Number, done, human.Clean(q.Title))
	return e.app.Document(q)
}
