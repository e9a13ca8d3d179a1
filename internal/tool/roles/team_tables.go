package roles

import (
	"context"
	"crypto"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// The roles of the team's tables follow the directory only when somebody signs for their owners.

// HasTeam reports whether a ledger has editors, or an account that a user holds.
func HasTeam(l *ledger.Ledger, user objectstore.Account) (bool, error) {
	hasEditors, err := l.HasEditors()
	if err != nil || hasEditors {
		return hasEditors, err
	}
	directory, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	held, err := directory.HeldBy(user)
	return len(held) > 0, err
}

// An Invitee is a person who has got a link to a ledger. The zero value is nobody.
type Invitee struct {
	Ledger  objectstore.Hash
	Account objectstore.Account
	Role    dd.Role
	Until   time.Time
}

// BecomesEditor reports whether the invitee will edit the team's tables of a ledger.
func (i Invitee) BecomesEditor(l *ledger.Ledger) bool {
	return i.Ledger == l.ID() && (i.Role == dd.Editor || i.Role == dd.Admin)
}

// Follow brings what the team holds in line with the directory. An invited editor gets the roles of the tables before joining.
func Follow(ctx context.Context, r *repo.Repository, key crypto.Signer, invitee Invitee) (repo.TeamUpdate, error) {
	var o repo.TeamOptions
	if invitee.BecomesEditor(r.Ledger()) {
		o.Invited = []ledger.Invitee{{Account: invitee.Account, Until: invitee.Until}}
	}
	return r.UpdateTeam(ctx, key, o)
}

// Share lets the editors write some contracts of the key. Without names, it shares all that it can.
func Share(ctx context.Context, r *repo.Repository, key crypto.Signer, names []string) (repo.TeamUpdate, error) {
	return r.UpdateTeam(ctx, key, repo.TeamOptions{Share: names, ShareAll: len(names) == 0})
}

// AwaitedTables returns the shared tables of main that an editor cannot write until their owners have run [Follow].
func AwaitedTables(l *ledger.Ledger, editor objectstore.Account) (awaited []ledger.TeamTable, err error) {
	team, err := l.TeamAccount()
	if err != nil || team == "" {
		return nil, err
	}
	tables, err := tablesOfMain(l)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) { // this replica lacks main or its rows
		return nil, nil
	}
	if err != nil {
		return nil, err
	}

	for _, t := range tables {
		signs, err := l.SignsFor(editor, t.Owner)
		if err != nil {
			return nil, err
		}
		if t.IsShared && t.Awaits(editor) && !signs {
			awaited = append(awaited, t)
		}
	}
	return awaited, nil
}

func tablesOfMain(l *ledger.Ledger) ([]ledger.TeamTable, error) {
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return nil, err
	}
	return l.TeamTables(state)
}

// A TeamPlan makes a ledger and its tables the team's.
type TeamPlan struct {
	Changes []dd.Change // of the directory, which come first
	Joining []ledger.Joining
	Staying []ledger.Joining // with their owners

	consents []string
}

// PlanTeam returns what an account can give to the team. consents names its contracts that have rules of their own.
func PlanTeam(l *ledger.Ledger, by objectstore.Account, consents []string) (plan TeamPlan, err error) {
	directory, err := l.DD().Head()
	if err != nil {
		return plan, err
	}
	if plan.Changes, err = directory.MissingForTeam(); err != nil {
		return plan, err
	}
	if len(plan.Changes) > 0 {
		if err := dd.Decide(directory, dd.Question{Account: by, Right: dd.RightAdmin, Name: "*"}); err != nil {
			return plan, err
		}
	}

	plan.consents = consents
	if plan.Joining, err = l.JoiningFor(by, nil, consents); err != nil {
		return plan, err
	}
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return plan, err
	}
	outside, err := l.OutsideTeam(state)
	joins := ContractsOf(plan.Joining)
	plan.Staying = slices.DeleteFunc(outside, func(j ledger.Joining) bool { return slices.Contains(joins, j.Contract) })
	return plan, err
}

// MoveTables gives the joining contracts to the team. The directory must have the changes of the plan.
func (p TeamPlan) MoveTables(ctx context.Context, r *repo.Repository, key crypto.Signer) (repo.TeamUpdate, error) {
	return r.UpdateTeam(ctx, key, repo.TeamOptions{Consents: p.consents})
}

// ContractsOf returns the names of joining contracts.
func ContractsOf(list []ledger.Joining) []string {
	return slicesx.Map(list, func(j ledger.Joining) string { return j.Contract })
}
