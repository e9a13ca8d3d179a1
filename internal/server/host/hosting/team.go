package hosting

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

const (
	// teamPrefix begins the identity of a team, and the pattern of its members.
	teamPrefix = "team."
	// teamMessage, followed by names, is the message of a grant that teams have caused. Only such a grant ends with them.
	teamMessage = "team "
	// editorsSuffix follows the id of a ledger in the pattern of a second grant, which makes a team's role writer there the role editor.
	editorsSuffix = "/editors"
)

// Team is a group of people with the same role in some ledgers.
type Team struct {
	Name    string             `json:"name"`
	Members []string           `json:"members"`
	Roles   map[string]dd.Role `json:"roles"` // by the id of a ledger; in a Roster by its place, if the client can read it
}

// Roster has the people and teams of an organisation.
type Roster struct {
	People []string `json:"people"`
	Admins []string `json:"admins"`
	Teams  []Team   `json:"teams"`
}

// roster reads the directory of an organisation.
func (d *Directory) roster() (r Roster, err error) {
	identities, err1 := d.Identities()
	roles, err2 := d.Roles()
	names, teams := map[objectstore.Account]string{}, map[string]*Team{}
	for _, i := range identities {
		if name, is := strings.CutPrefix(i.Name, teamPrefix); is {
			teams[i.Name] = &Team{Name: name, Members: []string{}, Roles: map[string]dd.Role{}}
		}
		names[i.Account] = i.Name
	}
	held, err := d.TeamAccounts()
	if err != nil {
		return r, err
	}
	for _, role := range roles {
		switch name := names[role.Account]; {
		case slices.Contains(held, role.Account): // the founder has left
		case teams[name] != nil && strings.HasSuffix(role.Pattern, editorsSuffix): // it is sorted after the first grant
			teams[name].Roles[strings.TrimSuffix(role.Pattern, editorsSuffix)] = dd.Editor
		case teams[name] != nil:
			teams[name].Roles[role.Pattern] = role.Role
		case teams[role.Pattern] != nil:
			teams[role.Pattern].Members = append(teams[role.Pattern].Members, name)
		case role.Role == dd.Admin:
			r.People, r.Admins = append(r.People, name), append(r.Admins, name)
		case role.Pattern == peoplePattern:
			r.People = append(r.People, name)
		}
	}
	slices.Sort(r.Admins)
	r.People, r.Teams = slices.Compact(slices.Sorted(slices.Values(r.People))), []Team{}
	for _, name := range slices.Sorted(maps.Keys(teams)) {
		if t := teams[name]; len(t.Members)+len(t.Roles) > 0 {
			slices.Sort(t.Members)
			r.Teams = append(r.Teams, *t)
		}
	}
	return r, cmp.Or(err1, err2)
}

// Roster returns the people and teams of an organisation.
func (c *Client) Roster(ctx context.Context, org *Directory) (Roster, error) {
	r, err1 := org.roster()
	list, err2 := OpList.Do(ctx, c, OwnerOf(org.Place))
	if err := cmp.Or(err1, err2); err != nil {
		return r, err
	}
	return r, c.each(ctx, list.Ledgers, func(d *Directory) error {
		for _, t := range r.Teams {
			if role, has := t.Roles[d.Ledger().String()]; has {
				delete(t.Roles, d.Ledger().String())
				t.Roles[d.Place] = role
			}
		}
		return nil
	})
}

// team returns the account of a team. With create, it signs a team that does not exist.
func (d *Directory) team(name string, create bool) (objectstore.Account, error) {
	t, _, err := d.named(teamPrefix + name)
	if err := cmp.Or(err, d.mayAdminister()); err != nil || t.Account != "" {
		return t.Account, err
	}
	if !create {
		return "", fault.New(fault.NoSuchEntry, "To list the teams: aergo team. To make one: aergo team add TEAM PERSON", "%s has no team %s", OwnerOf(d.Place), name)
	}
	if t.Keys, err = sign.KeyDescriptor(d.filler()); err != nil {
		return "", err
	}
	return d.admit(t)
}

// RoleChange is a role that a command has granted or revoked in a ledger.
type RoleChange struct {
	Place   string  `json:"place"`
	Name    string  `json:"name"`
	Role    dd.Role `json:"role"`
	Granted bool    `json:"granted"`
}

// SetMembers adds people to a team or takes them out, and signs what follows in each of its ledgers.
func (c *Client) SetMembers(ctx context.Context, org *Directory, team string, people []string, in bool) ([]RoleChange, error) {
	account, err := org.team(team, in)
	if err != nil {
		return nil, err
	}
	for _, name := range people {
		p, member, err := org.named(name)
		if err != nil || !member || len(p.Devices()) == 0 {
			return nil, cmp.Or[error](err, fault.New(fault.NoSuchEntry, "Invite them first, and wait until they have joined: aergo invite "+name, "%s is not in the organisation %s", name, OwnerOf(org.Place)))
		}
		if !in && p.Account == org.Owner() { // the directory revokes no role of its owner
			return nil, fault.New(fault.PermissionDenied, "To end a role that the team gives them, run in a clone: aergo revoke ROLE --from "+name,
				"%s has founded the organisation, and a founder stays in a team until they leave the organisation", name)
		}
		grant := dd.Grant{Role: dd.Reader, Pattern: teamPrefix + team, Account: p.Account}
		if in {
			err = org.sign("", grant)
		} else if err = org.sign("", dd.Revoke(grant)); fault.Is(err, fault.NoSuchEntry) { // an earlier run may have missed a ledger
			err = nil
		}
		if err != nil {
			return nil, err
		}
	}
	roles, err1 := org.rolesOf(account)
	list, err2 := OpList.Do(ctx, c, OwnerOf(org.Place))
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	if err := org.send(ctx); err != nil {
		return nil, err
	}
	missing := map[string]bool{} // the ledgers of the team that have not been visited
	for _, r := range roles {
		missing[strings.TrimSuffix(r.Pattern, editorsSuffix)] = true
	}
	changes := []RoleChange{}
	err = c.each(ctx, list.Ledgers, func(d *Directory) error {
		if hosted, err := d.Hosted(); err != nil || !missing[d.Ledger().String()] {
			return err
		} else if !hosted {
			return NotHosted(d.Place)
		}
		delete(missing, d.Ledger().String())
		more, err := d.follow(ctx, org, func(t, person string) bool { return in && t == team && slices.Contains(people, person) })
		changes = append(changes, more...)
		return err
	})
	if len(missing) > 0 { // unless they were deleted
		err = errors.Join(err, unreadable(list), c.SkippedError())
	}
	return changes, err
}

// NotHosted is the error for a ledger that the host only stores.
func NotHosted(place string) error {
	return fault.New(fault.NotHosted, "Change the roles in the replica that makes its blocks, and push. Or hand them to the host: aergo publish", "the host does not make the blocks of %s", place)
}

// unreadable returns an error if an organisation has ledgers whose roles the client cannot see.
func unreadable(list Listing) error {
	hidden := slices.DeleteFunc(slices.Clone(list.Ledgers), func(l Ledger) bool { return l.Member })
	if len(hidden) == 0 {
		return nil
	}
	return fault.New(fault.PermissionDenied, "Ask an admin of each to run the same command.", "nothing was changed in %s, where you have no role",
		strings.Join(slicesx.Map(hidden, func(l Ledger) string { return l.Place }), ", "))
}

// SetRole gives a team a role in a ledger, in place of the one that it had. An empty role ends its access.
func (c *Client) SetRole(ctx context.Context, org, d *Directory, team string, role dd.Role) ([]RoleChange, error) {
	account, err := org.team(team, false)
	if err := cmp.Or(err, d.mayAdminister()); err != nil {
		return nil, err
	}
	if err := org.signTeamRole(account, d.Ledger(), role); err != nil {
		return nil, err
	}
	if err := d.checkMayGrant(role); err != nil {
		return nil, err
	}
	if err := org.send(ctx); err != nil {
		return nil, err
	}
	return d.follow(ctx, org, func(t, _ string) bool { return t == team })
}

// signTeamRole signs, in an organisation, that a team has exactly one role in a ledger, or none if role is empty.
func (d *Directory) signTeamRole(team objectstore.Account, ledger objectstore.Hash, role dd.Role) error {
	var wanted []dd.Grant
	switch pattern := ledger.String(); role {
	case "":
	case dd.Editor:
		wanted = []dd.Grant{{Role: dd.Writer, Pattern: pattern, Account: team}, {Role: dd.Writer, Pattern: pattern + editorsSuffix, Account: team}}
	default:
		if err := CheckRole(role); err != nil {
			return err
		}
		wanted = []dd.Grant{{Role: role, Pattern: pattern, Account: team}}
	}
	present, err := d.rolesOf(team)
	if err != nil {
		return err
	}

	var changes []dd.Change
	for _, r := range present {
		if strings.HasPrefix(r.Pattern, ledger.String()) && !slices.Contains(wanted, r.Grant()) {
			changes = append(changes, dd.Revoke(r.Grant()))
		}
	}
	for _, g := range wanted {
		changes = append(changes, g)
	}
	return d.sign("", changes...)
}

// A membershipFilter selects the members of teams that a command is about.
type membershipFilter func(team, person string) bool

// follow ends the roles that a ledger has from teams, and that the organisation no longer lists. It grants missing roles only to those whom the
// command is about, because an admin may have revoked the others directly.
func (d *Directory) follow(ctx context.Context, org *Directory, isMeant membershipFilter) ([]RoleChange, error) {
	if err := d.mayAdminister(); err != nil {
		return nil, err
	}
	wanted, order, err := d.teamGrants(org, isMeant)
	if err != nil {
		return nil, err
	}
	roles, err := d.Roles()
	if err != nil {
		return nil, err
	}
	messages, err := dd.GrantMessages(d.Log())
	if err != nil {
		return nil, err
	}

	changes, held := []RoleChange{}, slicesx.Set(slicesx.Map(roles, dd.RoleRecord.Grant))
	sign := func(g dd.Grant, granted bool, list ...dd.Change) error {
		name, _, err := d.NameOf(g.Account)
		if len(list) == 1 {
			changes = append(changes, RoleChange{d.Place, name, dd.RoleRecord{Role: g.Role, Pattern: g.Pattern}.Shown().Role, granted})
		}
		if err != nil {
			return err
		}
		return d.sign(wanted[g], list...)
	}
	for _, g := range order {
		if !held[g] {
			held[g] = true
			if err := sign(g, true, g); err != nil {
				return nil, err
			}
		}
	}
	for _, r := range slices.Backward(roles) { // the role admin comes last, because the client may lose it
		switch g := r.Grant(); {
		case TeamsOfGrant(messages[g]) == "" || messages[g] == wanted[g]:
		case wanted[g] == "":
			if err := sign(g, false, dd.Revoke(g)); err != nil {
				return nil, err
			}
		case g.Account != d.Me: // other teams give the role now
			if err := sign(g, true, dd.Revoke(g), g); err != nil {
				return nil, err
			}
		}
	}

	if err := d.send(ctx); err != nil {
		return nil, err
	}
	return changes, nil
}

// teamGrants returns the grants that the teams of an organisation have in a ledger, each with its message, and those of them that a command is
// about. It signs the names that these need.
func (d *Directory) teamGrants(org *Directory, isMeant membershipFilter) (messages map[dd.Grant]string, meant []dd.Grant, err error) {
	roster, err := org.roster()
	if err != nil {
		return nil, nil, err
	}

	messages = map[dd.Grant]string{}
	for _, t := range roster.Teams {
		role, hasRole := t.Roles[d.Ledger().String()]
		if !hasRole {
			continue
		}
		for _, name := range t.Members {
			grants, err := d.memberGrants(org, name, role, isMeant(t.Name, name))
			if err != nil {
				return nil, nil, err
			}
			for _, g := range grants {
				if messages[g] == "" {
					messages[g] = teamMessage + t.Name
				} else {
					messages[g] += ", " + t.Name
				}
			}
			if isMeant(t.Name, name) {
				meant = append(meant, grants...)
			}
		}
	}
	return messages, meant, nil
}

// memberGrants returns the grants that a team's role means for one member. With admit, it signs their name if the ledger lacks it.
func (d *Directory) memberGrants(org *Directory, name string, role dd.Role, admit bool) ([]dd.Grant, error) {
	p, _, err := org.named(name)
	if err != nil {
		return nil, err
	}
	accountOf := d.find
	if admit {
		accountOf = d.admit
	}
	account, err := accountOf(p)
	if err != nil || account == "" || account == d.Owner() {
		return nil, err
	}
	return GrantsFor(role, account)
}
