package vcs

import (
	"cmp"
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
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

// directoryStandbyChanges returns the change that gives the directory the standbys which a branch gets or loses, if one account produces both.
// A standby that cannot take over the directory could not record its takeover of the branch.
func directoryStandbyChanges(a *command.Context, r *repo.Repository, b ledger.Branch, next ledger.Protection) ([]dd.Change, error) {
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return nil, err
	}
	registered, _, err := state.Branch(b.ID)
	if err != nil {
		return nil, err
	}
	if state.HasValidators() || cmp.Or(next.Producer, registered.Producer) != state.Producer() {
		return nil, nil
	}
	present, err := state.Standbys()
	if err != nil {
		return nil, err
	}
	dropped, err := droppedStandbys(state, registered, next.Standbys)
	if err != nil {
		return nil, err
	}

	wanted := slices.DeleteFunc(slices.Clone(present), func(s objectstore.Account) bool { return slices.Contains(dropped, s) })
	for _, standby := range next.Standbys {
		if !slices.Contains(wanted, standby) {
			wanted = append(wanted, standby)
		}
	}
	if slices.Equal(wanted, present) {
		return nil, nil
	}
	isRequest := a.Request != nil // others may sign it
	if refusal := dd.Decide(state, dd.Question{Account: a.Account(), Right: dd.RightAdmin, Name: "*"}); refusal != nil && !isRequest {
		return nil, fmt.Errorf("nothing was changed, because the standbys of %s must be those of the directory too: %w", b.Name, refusal)
	}
	ofDirectory, err := change.DirectoryProducer(r.Ledger(), state.Producer(), wanted, "")
	if err != nil {
		return nil, err
	}
	return []dd.Change{ofDirectory}, nil
}

// droppedStandbys returns the standbys that a branch loses, and that no other branch has.
func droppedStandbys(state dd.State, of dd.Branch, kept []objectstore.Account) ([]objectstore.Account, error) {
	if of.Protection == nil {
		return nil, nil
	}
	branches, err := state.Branches()
	if err != nil {
		return nil, err
	}
	for _, other := range branches {
		if other.Name != of.Name && other.Protection != nil {
			kept = slices.Concat(kept, other.Protection.Standbys)
		}
	}
	return slices.DeleteFunc(slices.Clone(of.Protection.Standbys), func(s objectstore.Account) bool { return slices.Contains(kept, s) }), nil
}
