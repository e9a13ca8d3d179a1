// Package roles plans grants and revocations, and keeps the team's keys and tables in line with them, for the command and for package aergo.
package roles

import (
	"context"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// GrantChanges returns the changes that grant a role. Only the role editor needs two: the role writer, and its own grant.
func GrantChanges(state dd.State, g dd.Grant) (changes []dd.Change, err error) {
	if g.Role != dd.Editor {
		return []dd.Change{g}, nil
	}
	roles, err := state.RolesOf(g.Account)
	if err != nil {
		return nil, err
	}
	editor := dd.EditorGrant(g.Account)
	if !HasGrant(roles, editor) {
		if err := state.CheckMayGrant(dd.Editor); err != nil {
			return nil, err
		}
	}

	writer := dd.Grant{Role: dd.Writer, Pattern: "*", Account: g.Account}
	if !HasGrant(roles, writer) {
		changes = append(changes, writer)
	}
	return append(changes, editor), nil
}

// RevokeChanges returns the changes that revoke a role. A former writer is no editor.
func RevokeChanges(state dd.State, g dd.Grant) ([]dd.Change, error) {
	held, err := state.RolesOf(g.Account)
	if err != nil {
		return nil, err
	}
	if g.Role == dd.Editor {
		return EditorRevocations(held, g.Account), nil
	}

	editor := dd.EditorGrant(g.Account)
	if g.Role == dd.Writer && g.Pattern == "*" && HasGrant(held, editor) {
		return []dd.Change{dd.Revoke(editor), dd.Revoke(g)}, nil
	}
	return []dd.Change{dd.Revoke(g)}, nil
}

// EditorRevocations returns the changes that end the role editor of an account that holds some roles. They leave a reader, unless another
// role needs the role writer. So they also stop somebody in an older ledger, where a writer can write the tables that they own.
func EditorRevocations(held []dd.RoleRecord, account objectstore.Account) []dd.Change {
	editor := dd.EditorGrant(account)
	changes := []dd.Change{dd.Revoke(editor)}
	writer := dd.Grant{Role: dd.Writer, Pattern: "*", Account: account}
	needsWriter := slices.ContainsFunc(held, func(r dd.RoleRecord) bool {
		_, contract := r.Grant().OfContract()
		return r.Role == dd.Admin || contract != ""
	})
	if needsWriter || !HasGrant(held, editor) || !HasGrant(held, writer) {
		return changes
	}
	if reader := (dd.Grant{Role: dd.Reader, Pattern: "*", Account: account}); !HasGrant(held, reader) {
		changes = append(changes, reader)
	}
	return append(changes, dd.Revoke(writer))
}

// OnlyChanges returns the changes after which an account has the grants of an invitation with a role, and no others.
func OnlyChanges(state dd.State, g dd.Grant) (changes []dd.Change, err error) {
	if g.Account == state.Owner() || g.Account == state.Producer() {
		return nil, fault.New(fault.StateConflict, "", "the owner of a ledger and the producer of its directory cannot be limited to one role")
	}
	wanted, err := hosting.GrantsFor(g.Role, g.Account)
	if err != nil {
		return nil, err
	}
	held, err := state.RolesOf(g.Account)
	if err != nil {
		return nil, err
	}
	if err := state.CheckMayGrant(g.Role); err != nil {
		return nil, err
	}

	for _, grant := range wanted {
		if !HasGrant(held, grant) {
			changes = append(changes, grant)
		}
	}
	var admins []dd.Change // last, because other admins may have to sign them, and the signer may lose the role
	for _, record := range held {
		switch {
		case slices.Contains(wanted, record.Grant()):
		case record.Role == dd.Admin:
			admins = append(admins, dd.Revoke(record.Grant()))
		default:
			changes = append(changes, dd.Revoke(record.Grant()))
		}
	}
	return append(changes, admins...), nil
}

// HigherRole returns the highest role for a person that the account of a grant has on the same branches, if that is above the grant's.
// Otherwise it returns "".
func HigherRole(state dd.State, g dd.Grant) (dd.Role, error) {
	ranks := []dd.Role{dd.Reader, dd.Writer, dd.Editor, dd.Producer, dd.Admin}
	held, err := state.RolesOf(g.Account)
	if err != nil || !slices.Contains(ranks, g.Role) {
		return "", err
	}
	for _, role := range slices.Backward(ranks[slices.Index(ranks, g.Role)+1:]) {
		isHeld := slices.ContainsFunc(held, func(r dd.RoleRecord) bool { return r.Shown().Role == role && r.Shown().Pattern == g.Pattern })
		if isHeld {
			return role, nil
		}
	}
	return "", nil
}

// OnlyReads reports whether reader is the highest role of an account for all its branches.
func OnlyReads(l *ledger.Ledger, account objectstore.Account) (bool, error) {
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	reader := dd.Grant{Role: dd.Reader, Pattern: "*", Account: account}
	if isReader, err := state.HasGrant(reader); err != nil || !isReader {
		return false, err
	}
	higher, err := HigherRole(state, reader)
	return higher == "", err
}

// HasGrant reports whether one of some roles comes from a grant.
func HasGrant(roles []dd.RoleRecord, g dd.Grant) bool {
	return slices.Contains(slicesx.Map(roles, dd.RoleRecord.Grant), g)
}

// ContractCall returns the call that grants or revokes a role of a contract. verb is grant or revoke.
func ContractCall(verb, branch, contract, role string, account objectstore.Account) repo.Call {
	args := map[string]any{"contract": contract, "role": role, "account": string(account)}
	return repo.Call{Contract: ledger.RoleContract, Action: verb, Branch: branch, Args: args}
}

// Holds reports whether an account has a role of a contract on a branch.
func Holds(ctx context.Context, r *repo.Repository, branch, contract, role string, account objectstore.Account) (bool, error) {
	rights, err := rightsOn(r.Ledger(), branch, contract, account)
	if err != nil || rights.FollowsDirectory(role) {
		return rights.IsEditor, err
	}

	const query = "SELECT 1 FROM aergo_role.role WHERE contract = ?1 AND role = ?2 AND account = ?3"
	rows, err := r.Query(ctx, branch, query, contract, role, string(account))
	if err != nil {
		return false, err
	}
	defer rows.Close()
	return rows.Next(), rows.Err()
}

// TeamChange returns the change that grants or revokes the role editor or admin of one of the team's contracts. It returns nil for a role
// that the contract stores.
func TeamChange(l *ledger.Ledger, grants bool, branch, contract, role string, account objectstore.Account) (dd.Change, error) {
	rights, err := rightsOn(l, branch, contract, account)
	if err != nil {
		return nil, err
	}
	isAdmin := dd.Role(role) == dd.Admin && rights.IsTeams
	if !isAdmin && !rights.FollowsDirectory(role) {
		return nil, nil
	}

	grant := dd.ContractGrant(dd.Role(role), contract, account)
	if grants {
		return grant, nil
	}
	state, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	isGranted, err := state.HasGrant(grant)
	switch {
	case err != nil || isGranted:
		return dd.Revoke(grant), err
	case isAdmin && rights.IsOwner || !isAdmin && rights.IsEditor:
		return nil, fault.New(fault.StateConflict, "To list the roles: aergo dd show",
			"%s has the role %s of %s by another role, which must be revoked instead", l.Called(account), role, contract)
	}
	return nil, fault.New(fault.NoChange, "", "%s does not have the role %s of %s", l.Called(account), role, contract)
}

func rightsOn(l *ledger.Ledger, branch, contract string, account objectstore.Account) (sqlcontract.Rights, error) {
	isTeams, err := l.IsTeams()
	if err != nil || !isTeams {
		return sqlcontract.Rights{}, err
	}
	state, err := l.StateOf(branch)
	if err != nil {
		return sqlcontract.Rights{}, err
	}
	return l.RightsIn(state, contract, account)
}
