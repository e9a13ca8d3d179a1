package aergo

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// A Role says what another key may do. Besides the constants, a role that a contract declares is written as "contract.role", such
// as "shop.clerk". It is valid on the DB's branch, for a key that is also a Writer.
type Role string

// The roles in the whole ledger. Each includes the one before it.
const (
	// Reader may clone the ledger and read it.
	Reader Role = "reader"
	// Writer may also call the PUBLIC actions of contracts, and create branches.
	Writer Role = "writer"
	// Editor may also run INSERT, UPDATE and DELETE in plain databases and in contracts that have only tables, and change stored files.
	// A contract with actions decides by itself, as in "ROLE (clerk) MAY WRITE;". An older ledger needs [Options].Team first.
	Editor Role = "editor"
	// Admin may also change the schemas of those databases and contracts, so that a device can run its migrations. An Admin can grant
	// and revoke every role too, so give it only to devices that you trust.
	Admin Role = "admin"
)

// Grant gives a role to the holder of a public key, which keys.PublicLine returns. publicKey may also be an account ("ag1…").
// Call it at every start if you like: it writes nothing if the role is granted already. In a clone it needs the network.
func (db *DB) Grant(ctx context.Context, publicKey string, role Role) error {
	return db.changeRole(ctx, publicKey, role, true)
}

// Revoke removes a role that [DB.Grant] has given, and the roles that include it. So revoking Reader ends all access, and revoking
// Editor leaves a Reader. Revoking Writer ends all access too, unless you have granted Reader. Clones keep what they have fetched.
// The roles of contracts stay, and apply again if the key becomes a Writer again, so revoke them separately.
func (db *DB) Revoke(ctx context.Context, publicKey string, role Role) error {
	return db.changeRole(ctx, publicKey, role, false)
}

func (db *DB) changeRole(ctx context.Context, publicKey string, role Role, grants bool) error {
	end, err := db.beginWrite(ctx)
	if err != nil {
		return err
	}
	defer end()

	account, key, err := db.accountOf(publicKey)
	if err != nil {
		return err
	}
	if contract, name, isOfContract := strings.Cut(string(role), "."); isOfContract {
		return db.changeContractRole(ctx, contract, strings.ToLower(name), account, grants)
	}
	if !slices.Contains([]Role{Reader, Writer, Editor, Admin}, role) {
		return fault.New(fault.InvalidValue, `Pass Reader, Writer, Editor, Admin, or a role of a contract, such as "shop.clerk".`, "there is no role %q", role)
	}

	state, err := db.repo.Ledger().DD().Head()
	if err != nil {
		return err
	}
	grant := dd.Grant{Role: dd.Role(role), Pattern: "*", Account: account}
	var changes []dd.Change
	switch {
	case !grants && role == Editor:
		changes, err = editorRevocations(state, grant)
	case !grants:
		changes, err = revocations(state, grant)
	case role == Admin:
		changes, err = adminGrants(state, grant, key)
	default:
		changes, err = roles.GrantChanges(state, grant)
	}
	if err != nil {
		return err
	}

	if err := db.changeDirectory(ctx, changes); err != nil {
		return err
	}
	_, err = db.sending().UpdateTeam(ctx, db.Key(), repo.TeamOptions{})
	return err
}

// accountOf returns the account of a public key, and that key. The key is nil if publicKey is an account.
func (db *DB) accountOf(publicKey string) (objectstore.Account, []byte, error) {
	if _, _, err := sign.ParseAccount(publicKey); err == nil {
		return objectstore.Account(publicKey), nil, nil
	}
	key, _, err := sign.ParsePublicKey(publicKey)
	if err != nil {
		return "", nil, fault.New(fault.InvalidValue, "Pass the result of keys.PublicLine.", "this is neither a public key nor an account: %w", err)
	}
	account, err := db.repo.Ledger().AccountFor(keys.Public(key))
	return account, key, err
}

// revocations returns the changes of the directory after which an account lacks a role, on whichever branches it was granted.
func revocations(state dd.State, of dd.Grant) ([]dd.Change, error) {
	if of.Account == state.Owner() {
		return nil, fault.New(fault.StateConflict, "", "nothing was revoked, because the owner of a ledger has every role")
	}
	held, err := state.RolesOf(of.Account)
	if err != nil {
		return nil, err
	}

	var admins, editors, others []dd.Change
	for _, record := range held {
		grant := record.Grant()
		_, contract := grant.OfContract()
		switch {
		case contract != "": // it would keep the key a member
			if of.Role == dd.Reader || of.Role == dd.Writer {
				others = append(others, dd.Revoke(grant))
			}
		case grant.Role == dd.Admin:
			admins = append(admins, dd.Revoke(grant))
		case of.Role == dd.Admin: // no other role includes it
		case grant == dd.EditorGrant(of.Account):
			editors = append(editors, dd.Revoke(grant))
		case grant.Role == of.Role, grant.Role == dd.Writer && of.Role == dd.Reader:
			others = append(others, dd.Revoke(grant))
		case grant.Role != dd.Reader && grant.Role != dd.Writer:
			return nil, fault.New(fault.StateConflict, "To revoke that first: aergo revoke "+string(grant.Role)+" --from "+string(of.Account),
				"nothing was revoked, because the key would keep its access by the role %s", grant.Role)
		}
	}
	if len(admins) == 0 {
		return append(editors, others...), nil
	}

	leaving, err := state.TeamChanges(of.Account) // first, so that no failure leaves a key in the team that is no admin's
	if err != nil {
		return nil, err
	}
	return slices.Concat(leaving, admins, editors, others), nil
}

// editorRevocations is revocations for the role Editor. It also ends the role Writer that came with it, as the command does.
func editorRevocations(state dd.State, of dd.Grant) ([]dd.Change, error) {
	of.Role = dd.Admin
	changes, err := revocations(state, of)
	if err != nil {
		return nil, err
	}
	held, err := state.RolesOf(of.Account)
	if err != nil {
		return nil, err
	}
	if !roles.HasGrant(held, dd.EditorGrant(of.Account)) {
		return changes, nil
	}

	remaining := slices.DeleteFunc(held, func(r dd.RoleRecord) bool { return r.Role == dd.Admin })
	return append(changes, roles.EditorRevocations(remaining, of.Account)...), nil
}

// changeDirectory makes changes one by one, each of which the key can sign alone. It skips those that the directory has already.
func (db *DB) changeDirectory(ctx context.Context, changes []dd.Change) error {
	for _, change := range changes {
		if err := db.deliverChange(ctx, change); err != nil {
			return err
		}
	}
	return nil
}

func (db *DB) deliverChange(ctx context.Context, change dd.Change) error {
	st, err := db.repo.Ask(ctx, db.Key(), repo.Change{Change: change}, "")
	if fault.Is(err, fault.NoChange) {
		return nil
	}
	if err != nil {
		return err
	}
	if !st.Ready {
		return st.Whole(db.repo.Ledger())
	}

	answers, err := db.sending().Deliver(ctx, db.Key(), nil, st.Request)
	if err == nil && answers[0].Waiting {
		return fault.New(fault.OutcomeUnknown, "Call DB.Sync later.", "the change of the role waits for the replica that keeps the rights")
	}
	return err
}

func (db *DB) changeContractRole(ctx context.Context, contract, role string, account objectstore.Account, grants bool) error {
	present, err := db.repo.Present(ctx, db.branch)
	if err != nil {
		return err
	}
	deployed, _, err := present.Ledger().Contract(db.branch, contract)
	if err != nil {
		return err
	}
	change, err := roles.TeamChange(present.Ledger(), grants, db.branch, contract, role, account)
	switch {
	case fault.Is(err, fault.NoChange):
		return nil
	case err != nil:
		return err
	case change != nil:
		return db.deliverChange(ctx, change)
	}
	isHeld, err := roles.Holds(ctx, present, db.branch, contract, role, account)
	if err != nil {
		return err
	}
	if !isHeld && !slices.Contains(deployed.Roles(), role) {
		return fault.New(fault.NoSuchEntry, "Declare it in the contract, as in: ROLE ("+role+") MAY WRITE;", "contract %s has no role %s", contract, role)
	}
	if isHeld == grants {
		return nil
	}

	verb := "revoke"
	if grants {
		verb = "grant"
	}
	_, err = db.sending().Call(ctx, db.Key(), roles.ContractCall(verb, db.branch, contract, role, account))
	return err
}
