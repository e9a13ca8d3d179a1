package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TeamOptions are the options of [Repository.UpdateTeam].
type TeamOptions struct {
	// ShareAll brings an older ledger along. It makes the ledger the team's, which takes an admin and cannot be undone. It also revokes
	// the roles that were copied from the directory into those contracts of the key's account which do not join the team.
	ShareAll bool
	// Consents names contracts of the key's account that have rules of their own. They become the team's too.
	Consents []string
}

// TeamUpdate says what [Repository.UpdateTeam] has done.
type TeamUpdate struct {
	Shared  []string              // contracts that have become the team's
	Updated []string              // other contracts, whose copied roles are revoked
	Rekeyed []objectstore.Account // held accounts that have got the admins' present keys
	Queued  bool                  // some of this waits for a push
}

// UpdateTeam brings what the team holds in line with the directory, as far as the key can sign for it. An admin's key renews the keys
// of the held accounts, and gives the team each contract on main that has no rules of its own. It writes nothing if there is nothing
// to do.
func (r *Repository) UpdateTeam(ctx context.Context, key crypto.Signer, o TeamOptions) (TeamUpdate, error) {
	r = r.live()
	main := string(branch.Main)
	if err := r.admitWrite(ctx, &main); err != nil {
		return TeamUpdate{}, err
	}
	account, err := r.ledger.AccountFor(key)
	if err != nil {
		return TeamUpdate{}, err
	}

	u := &teamUpdater{r: r, key: key, account: account, options: o}
	if err := u.updateKeys(ctx); err != nil { // first, because this key may be a new one
		return u.done, err
	}
	if o.ShareAll {
		if err := u.makeLedgerTeams(ctx); err != nil {
			return u.done, err
		}
	}
	isTeams, err := r.ledger.IsTeams()
	if err != nil || !isTeams {
		return u.done, err
	}

	if err := u.joinTables(ctx); err != nil {
		return u.done, err
	}
	if o.ShareAll {
		err = u.revokeCopiedRoles(ctx)
	}
	return u.done, err
}

// A teamUpdater is one run of UpdateTeam.
type teamUpdater struct {
	r       *Repository
	key     crypto.Signer
	account objectstore.Account
	options TeamOptions
	done    TeamUpdate
}

// updateKeys applies dd.State.TeamChanges, if the key's account is an admin.
func (u *teamUpdater) updateKeys(ctx context.Context) error {
	directory, err := u.r.ledger.DD().Head()
	if err != nil {
		return err
	}
	admins, err := directory.Admins()
	if err != nil || !slices.Contains(admins, u.account) {
		return err
	}
	changes, err := directory.TeamChanges()
	if err != nil {
		return err
	}

	for _, c := range changes {
		if err := u.setKeys(ctx, directory, c.(dd.SetKeys)); err != nil {
			return err
		}
	}
	return nil
}

// setKeys signs and delivers a change of a held account's keys. It leaves the change to other admins if the key cannot make it alone.
func (u *teamUpdater) setKeys(ctx context.Context, directory dd.State, c dd.SetKeys) error {
	isPending, err := hasPendingKeys(u.r.ledger, c.Account)
	if err != nil || isPending {
		return err
	}
	isHolder, err := holdsKeyOf(directory, c.Account, u.key)
	if err != nil {
		return err
	}
	needsOtherAdmins := directory.Threshold() > 1 || c.Account == directory.Owner()
	if !isHolder && needsOtherAdmins {
		return nil
	}

	as := u.account
	if isHolder { // an account changes its own keys without any admin
		as = c.Account
	}
	if err := u.changeDirectory(ctx, c, as); err != nil {
		return err
	}
	u.done.Rekeyed = append(u.done.Rekeyed, c.Account)
	return nil
}

// changeDirectory signs a change for an account, and delivers it.
func (u *teamUpdater) changeDirectory(ctx context.Context, c dd.Change, as objectstore.Account) error {
	st, err := u.r.Ask(ctx, u.key, Change{c}, as)
	if err != nil {
		return err
	}
	if !st.Ready {
		return st.Whole(u.r.ledger)
	}
	answers, err := u.r.Deliver(ctx, u.key, nil, st.Request)
	if err != nil {
		return err
	}
	u.done.Queued = u.done.Queued || answers[0].Waiting
	return nil
}

// hasPendingKeys reports whether a change of an account's keys waits here, and can still run.
func hasPendingKeys(l *ledger.Ledger, account objectstore.Account) (bool, error) {
	kept, err := request.Kept(l)
	return slices.ContainsFunc(kept, func(st request.Status) bool {
		c, setsKeys := st.Change.Change.(dd.SetKeys)
		return setsKeys && c.Account == account && st.Ready && st.Problem == nil
	}), err
}

// tableChanges has the transactions of one unit, and the contracts that they are for.
type tableChanges struct {
	contracts []string
	calls     []Call
}

func (c *tableChanges) add(contract string, calls ...Call) {
	c.contracts, c.calls = append(c.contracts, contract), append(c.calls, calls...)
}

// commit delivers changes as one unit, and returns their contracts.
func (u *teamUpdater) commit(ctx context.Context, changes tableChanges) ([]string, error) {
	if len(changes.calls) == 0 {
		return nil, nil
	}
	res, err := u.r.Call(ctx, u.key, unitOnMain(changes.calls))
	if err != nil {
		return nil, err
	}
	u.done.Queued = u.done.Queued || res.Block.IsZero()
	return changes.contracts, nil
}

// deployShared returns the deploy of a source that differs from the active version only in what it allows editors.
func deployShared(contract, source string, active ledger.ContractInfo) Call {
	replaces := int64(active.Version)
	source = sqltext.WithoutMigrationsFrom(source, replaces)
	deploy := Call{Contract: contract, Args: map[string]any{"source": source}, GasLimit: sqlcontract.MaxGas}
	deploy.kind, deploy.deployOptions = sqlcontract.KindDeploy, []DeployOptions{{Replaces: &replaces}}
	return deploy
}

// unitOnMain returns the group of some calls.
func unitOnMain(calls []Call) Call {
	members := func(emit func(Call) error) error {
		for _, c := range calls {
			c.tried = func(outcome) {} // so a refusal keeps its own advice
			if err := emit(c); err != nil {
				return err
			}
		}
		return nil
	}
	unit := Call{Contract: ledger.RoleContract, Action: sqlcontract.RowChanges, Branch: string(branch.Main)}
	unit.members, unit.unchanged = members, onAnyState
	return unit
}
