package repo

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// TeamOptions are the options of [Repository.UpdateTeam].
type TeamOptions struct {
	// Share names contracts that are to become team tables. ShareAll means all for which the key can sign, and that have no rules of
	// their own.
	Share    []string
	ShareAll bool
	// Consents names contracts of the key's account that have rules of their own. In a team's ledger, they become the team's too.
	Consents []string
	// Invited get their roles before they join.
	Invited []ledger.Invitee
}

// TeamUpdate says what [Repository.UpdateTeam] has done, and what is left to others.
type TeamUpdate struct {
	Shared  []string              // contracts that have become team tables
	Updated []string              // other contracts whose roles have changed
	Rekeyed []objectstore.Account // accounts of the team that have got the admins' present keys
	Queued  bool                  // some of this waits for a push

	Waiting  []ledger.TeamTable // their roles must be changed by their owners
	Unshared []ledger.TeamTable // they could be shared
}

// UpdateTeam brings what the team holds in line with the directory, as far as the key can sign for it: the keys of the team's accounts,
// and the role editor of the team's tables on main. If the key's account has brought the team's account, UpdateTeam also shares its own
// older contracts that have no rules. It writes nothing if there is nothing to do.
//
// In a team's ledger, an admin's key gives the team each contract on main that has no rules of its own.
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
	if u.isTeams, err = r.ledger.IsTeams(); err != nil {
		return u.done, err
	}
	if u.isTeams {
		if err := u.joinTables(ctx); err != nil {
			return u.done, err
		}
	}
	err = u.updateTables(ctx)
	return u.done, err
}

// A teamUpdater is one run of UpdateTeam.
type teamUpdater struct {
	r       *Repository
	key     crypto.Signer
	account objectstore.Account
	options TeamOptions
	isTeams bool // the ledger is a team's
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

// updateTables changes the roles of the team's tables, and then shares contracts. These are two units, because a branch that refuses
// a deploy must still get the roles.
func (u *teamUpdater) updateTables(ctx context.Context) error {
	present, err := u.r.Present(ctx, string(branch.Main))
	if err != nil {
		return err
	}
	tables, err := u.readTables(present.ledger)
	if err != nil {
		return err
	}

	var updates, shares tableChanges
	for _, t := range tables {
		signs, err := present.ledger.SignsFor(u.account, t.Owner)
		if err != nil {
			return err
		}
		switch {
		case u.isTeams && !sqlcontract.HasOwnRules(t.Contract): // it joins the team instead
		case t.MayBeShared:
			if err := u.planSharing(present.ledger, t, signs, &shares); err != nil {
				return err
			}
		case len(t.Changes) > 0 && signs:
			updates.add(t.Name, roleCalls(t.Name, t.Changes)...)
		case len(t.Changes) > 0:
			u.done.Waiting = append(u.done.Waiting, t)
		}
	}

	if u.done.Updated, err = u.commit(ctx, updates); err != nil {
		return err
	}
	shared, err := u.commit(ctx, shares)
	u.done.Shared = append(u.done.Shared, shared...)
	return err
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

// readTables returns the contracts of main. It fails if one that the options name cannot be shared.
func (u *teamUpdater) readTables(l *ledger.Ledger) ([]ledger.TeamTable, error) {
	team, err := l.TeamAccount()
	if err != nil {
		return nil, err
	}
	if team == "" && !u.isTeams && (u.options.ShareAll || len(u.options.Share) > 0) {
		return nil, fault.New(fault.StateConflict, "An admin can make the first one: aergo grant editor --to WHO",
			"this ledger has no editors with whom tables could be shared")
	}
	if team == "" {
		return nil, nil
	}
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return nil, err
	}
	tables, err := l.TeamTables(state, u.options.Invited...)
	if err != nil || u.isTeams {
		return tables, err
	}

	for _, name := range u.options.Share {
		if err := u.checkShareable(tables, name); err != nil {
			return nil, err
		}
	}
	return tables, nil
}

func (u *teamUpdater) checkShareable(tables []ledger.TeamTable, name string) error {
	i := slices.IndexFunc(tables, func(t ledger.TeamTable) bool { return t.Name == name })
	if i < 0 {
		return fault.New(fault.NotDeployed, "To list the contracts and tracked files: aergo status", "main has no contract %s", name)
	}
	t := tables[i]
	if !t.IsShared && !t.MayBeShared {
		return fault.New(fault.InvalidChoice, "Grant one of its own roles: aergo grant ROLE --contract "+name+" --to WHO",
			"%s has actions or rules of its own, which decide who writes it", name)
	}

	signs, err := u.r.ledger.SignsFor(u.account, t.Owner)
	if err != nil || signs {
		return err
	}
	return fault.New(fault.PermissionDenied, "Ask "+u.r.ledger.Approver(t.Owner)+" for: aergo share "+name, "only the owner of %s can share it", name)
}

// planSharing adds the transactions that share a contract, if that is wanted. signs tells whether the key signs for its owner.
func (u *teamUpdater) planSharing(l *ledger.Ledger, t ledger.TeamTable, signs bool, shares *tableChanges) error {
	_, active, err := l.Contract(string(branch.Main), t.Name)
	if err != nil {
		return err
	}
	isOlderOwn, err := u.ownedBeforeTeam(active)
	if err != nil {
		return err
	}
	isWanted := u.options.ShareAll || slices.Contains(u.options.Share, t.Name) || isOlderOwn
	if !isWanted || !signs {
		u.done.Unshared = append(u.done.Unshared, t)
		return nil
	}

	var calls []Call
	if t.Source != "" {
		calls = append(calls, deployShared(t.Name, t.Source, active))
	}
	shares.add(t.Name, append(calls, roleCalls(t.Name, t.Changes)...)...)
	return nil
}

// deployShared returns the deploy of a source that differs from the active version only in what it allows editors.
func deployShared(contract, source string, active ledger.ContractInfo) Call {
	replaces := int64(active.Version)
	source = sqltext.WithoutMigrationsFrom(source, replaces)
	deploy := Call{Contract: contract, Args: map[string]any{"source": source}, GasLimit: sqlcontract.MaxGas}
	deploy.kind, deploy.deployOptions = sqlcontract.KindDeploy, []DeployOptions{{Replaces: &replaces}}
	return deploy
}

// ownedBeforeTeam reports whether the key's account has brought the team's account, and had deployed a version of its own contract by then.
func (u *teamUpdater) ownedBeforeTeam(c ledger.ContractInfo) (bool, error) {
	if c.Owner != u.account {
		return false, nil
	}
	directory, err := u.r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	team, _, err := directory.Identity(dd.TeamName)
	if err != nil {
		return false, err
	}
	roles, err := directory.RolesOf(team.Account)
	if err != nil {
		return false, err
	}
	hasBroughtTeam := slices.ContainsFunc(roles, func(r dd.RoleRecord) bool { return r.By == u.account })
	return hasBroughtTeam && c.Created.UnixMilli() <= team.Added, nil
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
