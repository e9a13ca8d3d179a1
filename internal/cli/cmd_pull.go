package cli

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) pullCommand() *ucli.Command {
	return &ucli.Command{
		Name: "pull", Usage: "fetch new blocks, and merge them into your own branch", ArgsUsage: "[SOURCE]", Category: "work",
		Flags: flags.Fetch(), Action: a.pull,
	}
}

func (a *app) pull(c *ucli.Context) error {
	if r, err := a.open(); err != nil {
		return err
	} else if len(r.Ledger().Origins()) > 0 {
		if err := flags.RefuseFetch(c, "a private branch is always copied from the head of its origin"); err != nil {
			return err
		}
		a.noMerge()
		return a.pullOrigin(c)
	}
	did, err := a.fetched(c)
	if err != nil {
		return err
	}
	l := a.repo.Ledger()
	if a.status != 0 {
		return a.document(jsonview.FetchedOf(l.ID(), did))
	}
	here, err := l.Branch("")
	if err != nil {
		return err
	}
	up, err := upstream(l, here)
	if err != nil {
		return err
	}
	if up.ID != here.ID && here.Creator == a.account() {
		return a.mergeFrom(a.repo, string(up.Name), repo.MergeOptions{Into: here.Name, NoFF: a.message != ""})
	}
	a.noMerge()
	if did.Blocks+did.Shallow == 0 {
		a.sayNoBlocks(did)
	}
	return a.document(jsonview.FetchedOf(l.ID(), did))
}

// noMerge tells a user who has given a message that nothing will carry it.
func (a *app) noMerge() {
	if a.message != "" {
		a.Note("This pull makes no merge, so the message is not recorded.")
	}
}

// upstream is the branch on which a branch began: main itself for main.
func upstream(l *ledger.Ledger, b ledger.Branch) (branch.Record, error) {
	from, err := l.History().Read(b.From)
	if err != nil {
		return branch.Record{}, err
	}
	return l.BranchByID(from.Branch)
}
