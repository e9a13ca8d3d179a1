package access

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// revoking runs a command that revokes something, and then reports the access that the account has in the resulting state.
func revoking(a *command.Context, r *repo.Repository, account objectstore.Account, revoke func() error) error {
	a.Requested = false
	return a.Extended(func() (any, error) {
		failed := revoke()
		if failed != nil && !fault.Is(failed, fault.NoSuchEntry) { // with AG0203 the role was granted with another pattern, if at all
			return nil, failed
		}
		did, held, err := revoked(a, r, account)
		if err != nil {
			return nil, errors.Join(failed, err)
		}
		if a.Request == nil || a.Request.Output != "-" { // otherwise standard output has the request
			sayAccess(a, account, did)
			sayLeftBehind(a, account, did.Remaining, held)
		}
		return did, failed
	})
}

func revoked(a *command.Context, r *repo.Repository, account objectstore.Account) (did jsonview.Revoked, held hosting.Holdings, err error) {
	did = jsonview.Revoked{Pending: a.Requested, Unpushed: []string{}}
	if did.Remaining, held, err = roles.AccessOf(a.Ctx, r, account); err != nil || !a.Unpushed {
		return did, held, err
	}
	remotes, err := a.ReadRemotes()
	for _, remote := range remotes {
		if command.TakesPushes(remote.Address) {
			did.Unpushed = append(did.Unpushed, remote.Name)
		}
	}
	return did, held, err
}

// sayLeftBehind names the contracts and the work of an account that has lost its last role.
func sayLeftBehind(a *command.Context, account objectstore.Account, is jsonview.Access, held hosting.Holdings) {
	if is.Owner || is.Revoked || len(is.Roles) > 0 {
		return
	}
	who := a.Who(account)
	if len(held.Contracts) > 0 {
		a.Say("  Only %s can change the contracts %s. To hand them to the admins: aergo remove %[1]s", who, human.Clean(strings.Join(held.Contracts, ", ")))
	}
	if work := held.Work.String(); work != "" {
		a.Say("  This work of %s is not merged: %s.", who, human.Clean(work))
	}
}

func sayAccess(a *command.Context, account objectstore.Account, did jsonview.Revoked) {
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
		if a.Sends() {
			a.Say("  Remote %s grants the old access until this change reaches it. To check: aergo sync", name)
		} else {
			a.Say("  Remote %s does not have this change yet, and grants the old access until you run: aergo push %[1]s", name)
			a.Advised = true
		}
	}
}
