package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/repo"
)

func requestRedoCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "redo", Usage: "make a call of yours that cannot run again, on the current branch", ArgsUsage: "ID", Action: a.inRepo(requestRedo),
		Copies: cmdline.Follow,
		Description: `Signs the call or SQL statement of a refused or expired request anew, as if you typed it again, and
deletes the request. Use it if a colleague's branch was merged or deleted before your change ran.`,
	}
}

func requestRedo(a *app, c *ucli.Context, r *repo.Repository) error {
	st, err := a.keptRequest(r, c.Args().First())
	if err != nil {
		return err
	}
	id := st.ID.Short()
	header, args, isCall := st.Call(r.Ledger())
	switch {
	case st.Ran():
		return st.Problem
	case st.Account != a.account():
		return fault.New(fault.InvalidChoice, "Ask its author.", "request %s is not yours", id)
	case st.Problem == nil:
		return fault.New(fault.InvalidChoice, "Withdraw it first: aergo request reject "+id, "request %s can still run, so the change would be made twice", id)
	case !isCall:
		return fault.New(fault.InvalidChoice, "To see what it contains: aergo request show "+id, "request %s is not a single call or SQL statement", id)
	}

	key, err := a.key()
	if err != nil {
		return err
	}
	call := repo.Call{
		Contract: header.Contract, Action: header.Action, Args: args, GasLimit: header.GasLimit, Preconditions: header.Preconditions, Message: st.Message,
	}
	if _, err := a.submitCall(r, key, call); err != nil {
		return err
	}
	return a.dropRequest(r, st.ID)
}
