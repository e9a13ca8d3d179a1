package cli

import (
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func requestRedoCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "redo", Usage: "make a change of yours that cannot run again, on the current branch", ArgsUsage: "ID", Action: a.inRepo(requestRedo),
		Copies: cmdline.Follow,
		Description: `Signs the call, SQL transaction, import or deploy of a refused or expired request anew, and deletes
the request. All of it takes effect, or nothing. Use it if a colleague's branch was merged or deleted
before your change ran.`,
	}
}

func requestRedo(a *app, c *ucli.Context, r *repo.Repository) error {
	st, err := a.keptRequest(r, c.Args().First())
	if err != nil {
		return err
	}
	id := st.ID.Short()
	switch {
	case st.Ran():
		return st.Problem
	case !a.signsFor(st.Account):
		return fault.New(fault.InvalidChoice, "Ask its author.", "request %s is not yours", id)
	case st.Problem == nil:
		return fault.New(fault.InvalidChoice, "Withdraw it first: aergo request reject "+id, "request %s can still run, so the change would be made twice", id)
	}

	call, err := repo.CallToRedo(st.Request)
	if err != nil {
		return err
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	if call.IsGroup() {
		err = a.redoGroup(r, key, call, st)
	} else {
		_, err = a.submitCall(r, key, call)
	}
	if err != nil {
		return err
	}
	return a.dropRequest(r, st.ID)
}

// redoGroup runs the call that replaces a unit or a deploy, and prints the result.
func (a *app) redoGroup(r *repo.Repository, key crypto.Signer, call repo.Call, old request.Status) error {
	res, _, err := a.runCall(r, key, call)
	if err != nil {
		return err
	}
	a.Done("Request %s is signed anew: %s%s.", old.ID.Short(), ranIn(res), a.onBranch(res.Branch))
	if res.Block.IsZero() {
		a.nextFor(res.Transaction)
	}
	return nil
}
