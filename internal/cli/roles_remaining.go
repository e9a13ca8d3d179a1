package cli

import (
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// revoking runs a command that revokes something, and then reports the access that the account has in the resulting state.
func (a *app) revoking(r *repo.Repository, account objectstore.Account, revoke func() error) error {
	a.requested = false
	return a.extended(func() (any, error) {
		failed := revoke()
		if failed != nil && !fault.Is(failed, fault.NoSuchEntry) { // with AG0203 the role was granted with another pattern, if at all
			return nil, failed
		}
		did, err := a.revoked(r, account)
		if err != nil {
			return nil, errors.Join(failed, err)
		}
		if a.request == nil || a.request.Output != "-" { // otherwise standard output has the request
			a.sayAccess(account, did)
		}
		return did, failed
	})
}

func (a *app) revoked(r *repo.Repository, account objectstore.Account) (did jsonview.Revoked, err error) {
	did = jsonview.Revoked{Pending: a.requested, Unpushed: []string{}}
	if did.Remaining, err = a.accessOf(r, account); err != nil || !a.unpushed {
		return did, err
	}
	remotes, err := a.readRemotes()
	for _, remote := range remotes {
		if strings.Contains(remote.Address, "://") {
			did.Unpushed = append(did.Unpushed, remote.Name)
		}
	}
	return did, err
}

// accessOf reads the roles of an account from the directory and from the heads of all branches.
func (a *app) accessOf(r *repo.Repository, account objectstore.Account) (jsonview.Access, error) {
	is := jsonview.Access{Roles: []jsonview.BranchRole{}, ContractRoles: []jsonview.ContractRole{}}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return is, err
	}
	is.Owner, is.Public = account == state.Owner(), state.Public()
	if _, is.Revoked, err = state.Revoked(account, nil); err != nil {
		return is, err
	}
	grants, err := grantsOf(r, account)
	if err != nil {
		return is, err
	}
	for _, g := range grants {
		is.Roles = append(is.Roles, jsonview.BranchRole{Role: string(g.Shown().Role), Branches: g.Shown().Pattern})
	}
	branches, err := r.Ledger().Branches()
	if err != nil {
		return is, err
	}
	for _, b := range branches {
		if b.Deleted {
			continue
		}
		roles, err := a.contractRoles(r.Ledger(), b.Head, account)
		if fault.Is(err, branch.ShallowCode) {
			is.Unchecked = append(is.Unchecked, b.Name)
		} else if err != nil {
			return is, err
		}
		for _, role := range roles {
			i := slices.IndexFunc(is.ContractRoles, func(c jsonview.ContractRole) bool { return c.Contract == role.Contract && c.Role == role.Role })
			if i < 0 {
				i, is.ContractRoles = len(is.ContractRoles), append(is.ContractRoles, role)
			}
			is.ContractRoles[i].Branches = append(is.ContractRoles[i].Branches, b.Name)
		}
	}
	return is, nil
}

// contractRoles reads the roles of an account from the state of a block, without building a working tree.
func (a *app) contractRoles(l *ledger.Ledger, block objectstore.Hash, account objectstore.Account) (list []jsonview.ContractRole, err error) {
	state, err := l.StateOf(block.String())
	if err != nil {
		return nil, err
	}
	tree, err := l.TreeOf(state)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	rows, err := tree.Query(a.ctx, "SELECT contract, role FROM aergo_role.role WHERE account = ?1", string(account))
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	for rows.Next() {
		var c jsonview.ContractRole
		if err := rows.Scan(&c.Contract, &c.Role); err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	return list, rows.Err()
}

func (a *app) sayAccess(account objectstore.Account, did jsonview.Revoked) {
	is, who := did.Remaining, a.Who(account)
	var left []string
	if !is.Revoked {
		if is.Owner {
			left = append(left, "all rights, as the owner of the ledger")
		}
		for _, r := range is.Roles {
			left = append(left, r.Role+" of "+human.Branches(r.Branches))
		}
		for _, c := range is.ContractRoles {
			on := "on " + strings.Join(c.Branches, ", ")
			if len(c.Branches) > 3 {
				on = "on " + strings.Join(c.Branches[:2], ", ") + " and " + human.Plural(len(c.Branches)-2, "other branch")
			}
			left = append(left, "role "+c.Role+" of contract "+c.Contract+" "+on)
		}
	}
	if is.Public {
		left = append(left, "reading, because the ledger is public")
	}
	switch {
	case len(left) == 0:
		a.Say("  No access remains for %s.", who)
	case did.Pending:
		a.Say("  Nothing is revoked until the request has run. Access that still remains for %s: %s.", who, human.Clean(strings.Join(left, "; ")))
	default:
		a.Say("  Access that still remains for %s: %s.", who, human.Clean(strings.Join(left, "; ")))
	}
	if len(is.Unchecked) > 0 {
		a.Say("  This replica lacks the rows of %s, so roles of contracts may remain there.", human.Clean(strings.Join(is.Unchecked, ", ")))
	}
	for _, name := range did.Unpushed {
		if a.sends() {
			a.Say("  Remote %s grants the old access until this change reaches it. To check: aergo sync", name)
		} else {
			a.Say("  Remote %s does not have this change yet, and grants the old access until you run: aergo push %[1]s", name)
			a.Advised = true
		}
	}
}
