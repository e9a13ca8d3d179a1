package hosting

import (
	"context"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// GrantsFor returns the grants that an account gets with a role for a person. An admin could grant themselves the role writer, and needs it
// to merge.
func GrantsFor(role dd.Role, account objectstore.Account) ([]dd.Grant, error) {
	everywhere := func(r dd.Role) dd.Grant { return dd.Grant{Role: r, Pattern: "*", Account: account} }
	switch role {
	case dd.Reader, dd.Writer, dd.Producer:
		return []dd.Grant{everywhere(role)}, nil
	case dd.Editor:
		return []dd.Grant{dd.EditorGrant(account), everywhere(dd.Writer)}, nil
	case dd.Admin:
		return []dd.Grant{everywhere(dd.Admin), everywhere(dd.Writer)}, nil
	}
	return nil, fault.New(fault.InvalidValue, "Use reader, writer, editor, producer or admin.", "%q is not a role for a person", role)
}

// CheckRole fails unless a person can be invited with a role.
func CheckRole(role dd.Role) error {
	_, err := GrantsFor(role, "")
	return err
}

// Position names a role in a ledger or organisation.
func Position(role dd.Role, place string) string {
	switch {
	case !IsOrg(place):
		return string(role) + " of " + place
	case role == dd.Admin:
		return "admin of the organisation " + OwnerOf(place)
	}
	return "member of the organisation " + OwnerOf(place)
}

// TeamsOfGrant returns the names of the teams that have caused a grant with a message, or "" if it was granted directly.
func TeamsOfGrant(message string) string {
	names, isOfTeam := strings.CutPrefix(message, teamMessage)
	if !isOfTeam {
		return ""
	}
	return names
}

// grant signs the roles of an invitation.
func (d *Directory) grant(account objectstore.Account, role dd.Role) error {
	grants, err := GrantsFor(role, account)
	if err != nil {
		return err
	}
	if IsOrg(d.Place) {
		if err := d.sign("", dd.Grant{Role: dd.Reader, Pattern: peoplePattern, Account: account}); err != nil || role != dd.Admin {
			return err
		}
	}

	for _, g := range grants {
		if _, err := d.detachFromTeams("invitation", g); err != nil {
			return err
		}
		err := d.sign("invitation", g)
		if g.Role == dd.Admin && fault.Is(err, fault.SignaturesMissing) {
			return fault.New(fault.SignaturesMissing, "Invite the person as a writer. When they have joined, run in a clone: aergo grant admin --to NAME",
				"a new admin of %s needs the signatures of %d admins, and an invitation has only one", displayName(d.Place), d.Threshold())
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// detachFromTeams signs a grant anew if teams have caused it, so that it does not end with them. It reports whether it has.
func (d *Directory) detachFromTeams(message string, g dd.Grant) (bool, error) {
	roles, err := d.rolesOf(g.Account)
	if err != nil {
		return false, err
	}
	hasRole := slices.ContainsFunc(roles, func(r dd.RoleRecord) bool { return r.Grant() == g })
	canGrantAgain := g.Role != dd.Admin || g.Account != d.Me && d.Threshold() == 1
	if !hasRole || !canGrantAgain {
		return false, nil
	}

	messages, err := dd.GrantMessages(d.Log())
	if err != nil || TeamsOfGrant(messages[g]) == "" {
		return false, err
	}
	return true, d.sign(message, dd.Revoke(g), g)
}

// DetachFromTeams makes a direct grant of each of the grants that teams have caused. It reports whether there was one.
func (d *Directory) DetachFromTeams(ctx context.Context, message string, grants ...dd.Grant) (found bool, err error) {
	for _, g := range grants {
		isDetached, err := d.detachFromTeams(message, g)
		if err != nil {
			return false, err
		}
		found = found || isDetached
	}
	return found, d.send(ctx)
}

// checkMayGrant fails if a role would allow nothing in the ledger.
func (d *Directory) checkMayGrant(role dd.Role) error {
	if IsOrg(d.Place) {
		return nil
	}
	return d.CheckMayGrant(role)
}
