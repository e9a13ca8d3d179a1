package sending

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A branch begins at a real block, so it gets the work that waits for its start only by running that again. The work moves if the user
// switches to the branch. It cannot be on both branches, because it could then run twice, by a push and by a merge. Only a scratch branch
// gets a copy, because it is never merged.

// A NewBranch is a branch that a command creates.
type NewBranch struct {
	Start          string // empty for the head of the current branch
	IsScratch      bool
	BecomesCurrent bool
	// Create makes the branch at a real block.
	Create func(start string) (ledger.Branch, error)
}

// CreateBranch creates a branch with the user's waiting work that its start includes. If that is not possible, it changes nothing.
func CreateBranch(a *command.Context, r *repo.Repository, b NewBranch) (ledger.Branch, error) {
	work, err := b.workToTake(a, r)
	if err != nil {
		return ledger.Branch{}, err
	}
	if len(work.Requests) == 0 {
		return b.Create(b.Start)
	}

	start := work.Branch
	if !b.IsScratch {
		if start, err = work.Start(r); err != nil {
			return ledger.Branch{}, err
		}
	}
	created, err := b.Create(start)
	if err != nil {
		return created, err
	}
	if err := b.take(a, r, work, created.Name); err != nil {
		return ledger.Branch{}, err
	}
	return r.Ledger().Branch(created.Name)
}

// workToTake returns the work that the branch gets. It fails if the start includes work that the branch cannot get.
func (b NewBranch) workToTake(a *command.Context, r *repo.Repository) (client.OwnWork, error) {
	from := r.Ledger().Current()
	startsAtHead := b.Start == "" || b.Start == "HEAD" || b.Start == from
	movesWork := startsAtHead && b.BecomesCurrent && !b.IsScratch

	lacksBlock, err := needsBlock(a, r, b.Start)
	switch {
	case err != nil:
		return client.OwnWork{}, err
	case !lacksBlock && movesWork:
		return client.UnreviewedWork(r.Ledger(), a.Account(), from)
	case !lacksBlock:
		return client.OwnWork{}, nil
	case !startsAtHead:
		return client.OwnWork{}, NeedsBlockError(a, b.Start)
	case a.Sends(): // the daemon may be sending the work right now
		return client.OwnWork{}, NeedsBlockError(a, b.Start, client.MoveAllAdvice(from))
	case !movesWork && !b.IsScratch:
		return client.OwnWork{}, NeedsBlockError(a, b.Start, "To move them to the new branch: aergo switch -c NAME")
	}
	return client.UnsentWork(r.Ledger(), a.Account(), from)
}

// take moves or copies work to the branch that has been created for it. It deletes that branch if a change fails there.
func (b NewBranch) take(a *command.Context, r *repo.Repository, work client.OwnWork, name string) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	redone, err := Sending(a, r).Redo(a.Ctx, key, name, work.Requests)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		err = work.CannotMoveError(err)
	}
	if err != nil {
		return errors.Join(err, r.DeleteBranch(name, true))
	}

	if b.IsScratch {
		a.Note("The branch has a copy of what waits for %s: %s.", work.Branch, human.Plural(len(work.Requests), "change"))
		return nil
	}
	moved, err := client.Replace(r, redone)
	SayMoved(a, work.Branch, moved)
	return err
}

// SayMoved lists the changes that have left a branch.
func SayMoved(a *command.Context, from string, moved []request.Status) {
	for _, change := range moved {
		a.Note("Moved from %s: %s", from, human.Clean(change.Text(a.Who)))
	}
}
