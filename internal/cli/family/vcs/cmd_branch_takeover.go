package vcs

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func takeOver(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if _, err := sending.TryFetchFirst(a); err != nil {
		return err
	}

	b, err := a.BranchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	var standbys []objectstore.Account
	if b.Protection != nil {
		standbys = b.Protection.Standbys
	}
	key, as, err := rights.Standby(a, r, standbys)
	if err != nil {
		return err
	}
	return rights.TakeOverBranch(a, r, b, key, as)
}

// nextStandby tells an admin how the stand-bys of a branch can take over the directory too, if the
// same producer makes both.
func nextStandby(a *command.Context, r *repo.Repository, b ledger.Branch) error {
	state, err := r.Ledger().DD().Head()
	if err != nil || b.Protection == nil || state.Producer() != b.Protection.Producer || dd.Decide(state, dd.Question{Account: a.Account(), Right: dd.RightAdmin, Name: "*"}) != nil {
		return err
	}
	standbys, err := state.Standbys()
	if err != nil {
		return err
	}
	n := len(standbys)
	for _, s := range b.Protection.Standbys {
		if !slices.Contains(standbys, s) {
			standbys = append(standbys, s)
		}
	}
	if len(standbys) == n {
		return nil
	}
	flags := slicesx.Map(standbys, func(s objectstore.Account) string { return "--standby " + human.ShellWord(a.Who(s)) })
	a.Say("  The same key also produces the directory. To take over, a standby must be a standby of the directory, too.")
	a.Next("aergo dd producer %s", strings.Join(flags, " "))
	return nil
}
