package hosting

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// ledgerRemoval is the removal of a person from one ledger, or from the organisation. Everything is signed before anything is sent.
type ledgerRemoval struct {
	d      *Directory
	who    string
	access Access

	begun       []dd.SignedOperation // by earlier admins
	unfinished  []dd.SignedOperation // for the next admin
	completed   []dd.SignedOperation // have the consent of enough admins
	revocations []signedRevocation
	isSigned    bool
	isDone      bool
	result      Removal
}

func (r *ledgerRemoval) message() string { return "removal of " + r.who }

func (r *ledgerRemoval) isOwnLeaving() bool { return slices.Contains(r.access.accounts, r.d.Me) }

// remains notes something that the removal cannot end.
func (r *ledgerRemoval) remains(format string, args ...any) {
	r.result.Remaining = append(r.result.Remaining, fmt.Sprintf(format, args...))
}

// sign signs the whole removal, or says why the person keeps their access.
func (r *ledgerRemoval) sign(ctx context.Context) (err error) {
	d, a := r.d, r.access
	roles, err := rolesIn(d.State, d.Log(), a.accounts...)
	if err != nil {
		return err
	}
	if len(a.Roles) > 0 { // without those of tokens
		roles = a.Roles
	}
	r.result = Removal{Place: d.Place, Public: a.Public, Roles: roles, Tokens: append([]string{}, a.Tokens...), Work: a.Work}

	isHosted, err := d.Hosted()
	if err != nil {
		return err
	}
	switch denied := d.mayAdminister(); {
	case len(roles) == 0 && denied != nil:
		return nil
	case denied != nil:
		return denied
	case len(roles) == 0 && !isHosted:
		r.result.Tokens, r.isSigned = []string{}, true // only an invitation can be withdrawn
		return nil
	case !isHosted:
		return NotHosted(d.Place)
	case slices.Contains(a.accounts, d.Producer()):
		return fault.New(fault.InvalidArgument, "To take the production back: aergo publish --revoke", "%s is the host", r.who)
	}

	if a.Owner || d.Threshold() > 1 {
		if r.begun, err = OpUnfinished.Do(ctx, d.c, Named{d.Place, r.who}); err != nil {
			return err
		}
	}
	if err := r.signContractRoles(); err != nil {
		return err
	}
	if err := r.signAccounts(); err != nil {
		return err
	}
	if err := d.followAdmins(); err != nil {
		return err
	}

	r.noteLeftovers()
	r.isSigned = true
	return nil
}

func (r *ledgerRemoval) noteLeftovers() {
	if r.access.Unknown != "" {
		r.remains("The contracts and contract roles of %s could not be read: %s", r.who, r.access.Unknown)
	}
	for _, name := range r.access.Produces {
		r.remains("%s has made the blocks of the branch %s. To appoint somebody else: aergo branch producer %[2]s WHO", r.who, name)
	}
}

// signAccounts ends each account of the person. The client's own comes last, because it signs for the others.
func (r *ledgerRemoval) signAccounts() error {
	for _, account := range r.access.accounts {
		if account == r.d.Me {
			continue
		}
		if err := r.signOtherAccount(account); err != nil {
			return err
		}
	}
	if r.isOwnLeaving() {
		return r.signOwnAccount()
	}
	return nil
}

func (r *ledgerRemoval) signOtherAccount(account objectstore.Account) error {
	if account == r.d.Owner() {
		return r.signOwnerByAdmins()
	}
	if !slices.Contains(r.access.owning, account) {
		return r.signRoles(account, false)
	}

	isHandedOver, err := r.signHandover(account)
	if err != nil {
		return err
	}
	return r.signRoles(account, isHandedOver)
}

// signHandover hands the account of somebody else to the team. If that is not possible now, the removal goes on without it.
func (r *ledgerRemoval) signHandover(account objectstore.Account) (isHandedOver bool, err error) {
	contracts := strings.Join(r.access.Contracts, ", ")
	change, err := r.d.HandToTeam(account, r.access.accounts...)
	if err == nil {
		isHandedOver, err = r.signWithAdmins(change)
	}
	switch {
	case errors.Is(err, ErrUnsigned) || fault.IsLocalFailure(err):
		return false, err
	case err != nil:
		r.remains("Nobody can change the contracts of %s (%s), because the team cannot take them over: %v", r.who, contracts, err)
		return false, nil
	case !isHandedOver:
		r.remains("The team gets the contracts of %s (%s) when another admin runs: aergo remove %[1]s", r.who, contracts)
		return false, nil
	}
	r.result.Contracts = r.access.Contracts
	return true, nil
}

// signRoles revokes the roles of an account. One that the team holds is left with the role writer, because its contracts need that.
func (r *ledgerRemoval) signRoles(account objectstore.Account, staysWriter bool) error {
	admin := dd.Grant{Role: dd.Admin, Pattern: "*", Account: account}
	roles, err := r.d.rolesOf(account)
	if err != nil {
		return err
	}

	var changes []dd.Change
	isAdmin := false
	for _, role := range roles {
		if role.Grant() == admin {
			isAdmin = true
		} else {
			changes = append(changes, dd.Revoke(role.Grant()))
		}
	}
	if staysWriter { // the grant is new, because one that a team or a registrar has made would end with them
		changes = append(changes, dd.Grant{Role: dd.Writer, Pattern: "*", Account: account})
	}
	if err := r.d.sign(r.message(), changes...); err != nil || !isAdmin {
		return err
	}

	isComplete, err := r.signWithAdmins(dd.Revoke(admin)) // it comes last, because the client may lose it
	if err != nil || isComplete {
		return err
	}
	return r.waitsError()
}

func (r *ledgerRemoval) waitsError() error {
	return fault.New(fault.SignaturesMissing, "Your signature is kept. Another admin now runs: aergo remove "+r.who, "the removal of %s needs another admin", r.who)
}

// signOwnAccount signs the client's own leaving. An account may change its own keys, so the handover needs no other admin.
func (r *ledgerRemoval) signOwnAccount() error {
	d := r.d
	isOwner := d.Me == d.Owner()
	handsOver := isOwner || slices.Contains(r.access.owning, d.Me)
	if isOwner {
		successors, err := adminsBesideOwner(d.State)
		if err != nil {
			return err
		}
		if len(successors) == 0 {
			return fault.New(fault.StateConflict, "First make somebody else an admin, and wait until they have joined: "+inviteAdminCommand(d.Place),
				"you are its only admin")
		}
	} else if err := r.signRoles(d.Me, handsOver); err != nil {
		return err
	}
	if !handsOver {
		return nil
	}

	change, err := d.HandToTeam(d.Me, r.access.accounts...)
	if err != nil {
		return err
	}
	r.result.Ownership, r.result.Contracts = isOwner, r.access.Contracts
	return d.sign(r.message(), change)
}

// signOwnerByAdmins hands the owner's account to the team without the owner. The directory allows that only at a threshold of 2 or more, so a
// threshold of 1 is raised and lowered again in the same block.
func (r *ledgerRemoval) signOwnerByAdmins() error {
	d := r.d
	others, err := adminsBesideOwner(d.State)
	if err != nil {
		return err
	}
	if needed := max(2, int(d.Threshold())); len(others) < needed {
		return fault.New(fault.PermissionDenied, fmt.Sprintf("Ask %s to run aergo remove %[1]s, or add an admin: %s", r.who, inviteAdminCommand(d.Place)),
			"%s owns it, and an owner either leaves by their own command or is removed by %d other admins", r.who, needed)
	}
	handover, err := d.HandToTeam(d.Owner(), r.access.accounts...)
	if err != nil {
		return err
	}

	changes := []dd.Change{handover}
	if d.Threshold() == 1 {
		if err := d.sign(r.message(), dd.SetThreshold{Threshold: 2}); err != nil {
			return err
		}
		changes = append(changes, dd.SetThreshold{Threshold: 1})
	}
	allComplete := true
	for _, change := range changes {
		isComplete, err := r.signWithAdmins(change)
		if err != nil {
			return err
		}
		allComplete = allComplete && isComplete
	}
	if !allComplete {
		return r.waitsError()
	}
	r.result.Ownership, r.result.Contracts = true, r.access.Contracts
	return nil
}

// send carries out what is signed. The directory comes last, because the client may lose its own access with it.
func (r *ledgerRemoval) send(ctx context.Context) (err error) {
	d := r.d
	if len(r.begun)+len(r.unfinished) > 0 {
		if err := r.storeUnfinished(ctx); err != nil {
			return err
		}
	}
	if !r.isSigned {
		return nil
	}

	if r.result.Invitation, err = OpUninvite.Do(ctx, d.c, Named{d.Place, r.who}); err != nil {
		return err
	}
	for _, name := range r.result.Tokens {
		if _, err := OpPutToken.Do(ctx, d.c, TokenChange{Named: Named{d.Place, name}}); err != nil {
			return err
		}
	}
	r.sendContractRoles(ctx)
	if err := d.send(ctx); err != nil {
		return err
	}
	r.isDone = true
	return nil
}

func (r *ledgerRemoval) storeUnfinished(ctx context.Context) error {
	_, err := OpPutUnfinished.Do(ctx, r.d.c, Unfinished{Named{r.d.Place, r.who}, r.unfinished})
	return err
}
