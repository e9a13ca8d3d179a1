package vcs

import (
	"crypto"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func requestRedoCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "redo", Usage: "make a change of yours that cannot run again, on the current branch", ArgsUsage: "ID | BRANCH", Action: a.InRepo(requestRedo),
		Copies: cmdline.Follow,
		Description: `Signs the call, SQL transaction, import or deploy of a refused or expired request anew, and deletes
the request. All of it takes effect, or nothing. Use it if a colleague's branch was merged or deleted
before your change ran.

With BRANCH, it moves all your changes that wait for that branch to the current one, which must be
your own. This needs no server, so you can hand over your work in a bundle after you have left.`,
	}
}

func requestRedo(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	word := c.Args().First()
	from, err := r.Ledger().Record(word)
	if err == nil {
		return redoWaiting(a, r, string(from.Name))
	}
	if !fault.Is(err, fault.NoSuchBranch) {
		return err
	}

	st, err := keptRequest(a, r, word)
	if err != nil {
		return err
	}
	id := st.ID.Short()
	switch {
	case st.Ran():
		return st.Problem
	case !a.SignsFor(st.Account):
		return fault.New(fault.InvalidChoice, "Ask its author.", "request %s is not yours", id)
	case st.Problem == nil:
		return client.CanStillRunError(st)
	}

	if err := checkNeedsNoStored(r.Ledger(), st); err != nil {
		return err
	}
	call, err := repo.CallToRedo(st)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	if call.IsGroup() {
		err = redoGroup(a, r, key, call, st)
	} else {
		_, err = signing.SubmitCall(a, r, key, call)
	}
	if fault.Is(err, fault.SerializationFailure) && st.Branch != "" {
		return fault.New(fault.SerializationFailure, client.MoveAllAdvice(st.Branch), "request %s does not fit the rows of this branch", id)
	}
	if err != nil {
		return err
	}
	return r.Drop(st.ID)
}

// checkNeedsNoStored fails if a request has row changes that were made on another stored request. Without that one, a number in them could
// mean another row.
func checkNeedsNoStored(l *ledger.Ledger, st request.Status) error {
	h, err := sqlcontract.DecodeHeader(st.Request.Transactions()[0].Data)
	if err != nil || !h.HasRowChanges() {
		return err
	}
	needs, err := h.Needs()
	if err != nil {
		return err
	}
	kept, err := request.Kept(l)
	if err != nil {
		return err
	}

	for _, other := range kept {
		for _, t := range other.Request.Transactions() {
			earlier, err := sqlcontract.DecodeHeader(t.Data)
			if err != nil {
				return err
			}
			if slices.Contains(needs, earlier.Once()) && !other.Ran() {
				return fault.New(fault.InvalidChoice, "Begin with that one: aergo request redo "+other.ID.Short(),
					"request %s was made on the rows of request %s, which has not run", st.ID.Short(), other.ID.Short())
			}
		}
	}
	return nil
}

// redoWaiting moves the user's changes that wait for a branch to the current one.
func redoWaiting(a *command.Context, r *repo.Repository, from string) error {
	to, err := r.Ledger().Branch("")
	if err != nil {
		return err
	}
	isOwn := !to.Registered && !to.Scratch && to.Creator == a.Account()
	if !isOwn || to.Name == from {
		return fault.New(fault.InvalidChoice, "Create one first: aergo switch -c NAME "+human.ShellWord(from)+"~0",
			"the changes that wait for %s can move only to another branch of your own", from)
	}
	work, err := client.MovableWork(r.Ledger(), a.Account(), from)
	if err != nil {
		return err
	}
	if len(work.Requests) == 0 {
		return fault.New(fault.NoSuchRequest, "To list the requests: aergo request", "no change of yours waits for %s", from)
	}

	if err := work.CheckStart(r, to); err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	moved, err := work.Move(a.Ctx, sending.Sending(a, r), key, to.Name)
	sending.SayMoved(a, from, moved)
	if err != nil {
		return err
	}
	a.Warn("If you have passed on a file of these requests, nobody may submit it now, or they could run twice.")
	a.Done("Moved %s from %s to %s.", human.Plural(len(work.Requests), "change"), from, to.Name)
	a.Next("to hand them over without a server: aergo bundle create FILE")
	return a.Document(map[string]any{"branch": to.Name, "moved": len(work.Requests)})
}

// redoGroup runs the call that replaces a unit or a deploy, and prints the result.
func redoGroup(a *command.Context, r *repo.Repository, key crypto.Signer, call repo.Call, old request.Status) error {
	res, _, err := signing.RunCall(a, r, key, call)
	if err != nil {
		return err
	}
	a.Done("Request %s is signed anew: %s%s.", old.ID.Short(), signing.RanIn(res), signing.OnBranch(a, res.Branch))
	if res.Block.IsZero() {
		sending.NextFor(a, res.Transaction)
	}
	return nil
}
