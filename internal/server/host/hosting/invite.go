package hosting

import (
	"cmp"
	"context"
	"crypto"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
)

// A seat is a role that an invitation gives in one directory. Without a role, the invitation only replaces the person's keys there.
type seat struct {
	d    *Directory
	role dd.Role
}

// Invite gives a person a role in a ledger or organisation. If the client administers the organisation, the person joins that too. Somebody who is
// a member already gets the role at once. For anybody else, linked is true: the role waits for the holder of the key once. The name of a former
// member is refused.
func (c *Client) Invite(ctx context.Context, d *Directory, who Invited, once crypto.Signer) (linked bool, err error) {
	seats, org, err := c.seatsFor(ctx, d, who)
	if err != nil {
		return false, err
	}
	person, isMember, err := d.named(who.Name)
	if err != nil {
		return false, err
	}
	if !isMember && org != nil {
		if person, isMember, err = org.named(who.Name); err != nil {
			return false, err
		}
	}
	if isMember {
		return false, grantNow(ctx, seats, person)
	}

	namesakes, err := c.namesakes(ctx, d, who.Name)
	if err != nil {
		return false, err
	}
	if i := slices.IndexFunc(namesakes, func(n namesake) bool { return !n.isMember }); i >= 0 {
		return false, formerNameError(namesakes[i].Person, namesakes[i].in.Place)
	}
	return true, c.inviteByLink(ctx, seats, who, once)
}

// InviteAgain gives the holder of the key once the account that has a name: that of a former member, or of one who has lost all devices. The
// present devices stop signing at once. A member keeps their roles, and gets who.Role too unless it is empty. It returns the role for the link.
func (c *Client) InviteAgain(ctx context.Context, d *Directory, who Invited, once crypto.Signer) (dd.Role, error) {
	seats, _, err := c.seatsFor(ctx, d, who)
	if err != nil {
		return "", err
	}
	namesakes, err := c.namesakes(ctx, d, who.Name)
	if err != nil {
		return "", err
	}
	if seats, err = c.withOtherAccounts(seats, namesakes, who.Name); err != nil {
		return "", err
	}

	if who.Role == "" {
		present, err := d.roleOf(who.Name)
		if err != nil {
			return "", err
		}
		if who.Role = cmp.Or(present, dd.Reader); present == "" {
			seats[0].role = dd.Reader
		}
	}
	for _, s := range seats {
		if err := s.d.signLostDevices(who.Name); err != nil {
			return "", err
		}
	}
	return who.Role, c.inviteByLink(ctx, seats, who, once)
}

// seatsFor checks an invitation to a directory, and returns what it gives. org is the organisation of a ledger, if the client is in it.
func (c *Client) seatsFor(ctx context.Context, d *Directory, who Invited) (seats []seat, org *Directory, err error) {
	if err := d.mayAdminister(); err != nil {
		return nil, nil, err
	}
	if strings.HasPrefix(who.Name, teamPrefix) {
		return nil, nil, fault.New(fault.InvalidValue, "Choose another name.", "only the names of teams begin with %s", teamPrefix)
	}
	if who.Name == dd.TeamName {
		return nil, nil, fault.New(fault.InvalidValue, "Choose another name.", "%s is the name of the account that owns the team's tables", dd.TeamName)
	}

	seats = []seat{{d, who.Role}}
	if IsOrg(d.Place) {
		return seats, nil, nil
	}
	if org, err = c.memberOf(ctx, OwnerOf(d.Place)); err != nil {
		return nil, nil, err
	}
	if org != nil && org.mayAdminister() == nil {
		seats = append(seats, seat{org, dd.Reader})
	}
	return seats, org, nil
}

// namesake is the holder of a name in one directory.
type namesake struct {
	Person
	isMember bool
}

// namesakes returns the holders of a name in a directory, and then in the others of its organisation that the client can read.
func (c *Client) namesakes(ctx context.Context, first *Directory, name string) (found []namesake, err error) {
	look := func(d *Directory) error {
		p, isMember, err := d.named(name)
		if p.Account != "" {
			found = append(found, namesake{p, isMember})
		}
		return err
	}
	if err := look(first); err != nil {
		return nil, err
	}

	list, err := OpList.Do(ctx, c, OwnerOf(first.Place))
	if err != nil {
		return nil, err
	}
	others := slices.DeleteFunc(list.Ledgers, func(l Ledger) bool { return l.Place == first.Place })
	err = c.each(ctx, others, look)
	return found, err
}

// withOtherAccounts adds a seat for each other directory in which a person is a member, so that no lost device is left anywhere.
func (c *Client) withOtherAccounts(seats []seat, namesakes []namesake, name string) ([]seat, error) {
	if len(namesakes) == 0 {
		return nil, fault.New(fault.NoSuchEntry, "To invite a new person: aergo invite "+name, "nobody has had the name %s here", name)
	}
	for _, n := range namesakes {
		if n.isHandedOver {
			return nil, formerNameError(n.Person, n.in.Place)
		}
		isSame, err := n.isSameAs(namesakes[0].Person)
		if err != nil {
			return nil, err
		}

		hasSeat := slices.ContainsFunc(seats, func(s seat) bool { return s.d.Ledger() == n.in.Ledger() })
		switch {
		case hasSeat && !isSame:
			return nil, fault.New(fault.StateConflict, "Choose another name.",
				"the name %s means different people in %s and %s", name, displayName(namesakes[0].in.Place), displayName(n.in.Place))
		case hasSeat || !isSame || !n.isMember:
		case n.in.mayAdminister() != nil:
			c.Skipped = append(c.Skipped, SkippedLedger{n.in.Place, NotAdmin(n.in.Place)})
		default:
			seats = append(seats, seat{d: n.in})
		}
	}
	return seats, nil
}

// roleOf returns the role that describes a member best, or "" for anybody else.
func (d *Directory) roleOf(name string) (dd.Role, error) {
	p, isMember, err := d.named(name)
	if err != nil || !isMember {
		return "", err
	}
	records, err := d.rolesOf(p.Account)
	if err != nil {
		return "", err
	}
	for _, role := range []dd.Role{dd.Admin, dd.Producer, dd.Editor, dd.Writer} {
		if slices.ContainsFunc(records, func(r dd.RoleRecord) bool { return r.Shown().Role == role }) {
			return role, nil
		}
	}
	return dd.Reader, nil
}

// signLostDevices signs that no device signs for a member any more.
func (d *Directory) signLostDevices(name string) error {
	p, isMember, err := d.named(name)
	switch {
	case err != nil || !isMember || len(p.Devices()) == 0:
		return err
	case p.Account == d.Me:
		return fault.New(fault.InvalidArgument, "To sign on another device: aergo device add", "%s is your own name", name)
	case p.Account == d.Producer():
		return fault.New(fault.InvalidArgument, "Choose another name.", "%s makes the blocks of %s", name, displayName(d.Place))
	case p.Account == d.Owner():
		return fault.New(fault.PermissionDenied, "Two other admins can run aergo remove "+name+", and then invite the person under another name.",
			"%s owns %s, and nobody else can replace the devices of an owner", name, displayName(d.Place))
	}
	return d.setDevices(p.Account, nil)
}

// grantNow gives a member their role in each directory.
func grantNow(ctx context.Context, seats []seat, p Person) error {
	for _, s := range seats {
		account, err := s.d.admit(p)
		if err != nil {
			return err
		}
		if err := s.d.checkMayGrant(s.role); err != nil {
			return err
		}
		if err := s.d.grant(account, s.role); err != nil {
			return err
		}
	}
	for _, s := range seats {
		if err := s.d.send(ctx); err != nil {
			return err
		}
	}
	return nil
}

// inviteByLink leaves the seats with the host for the holder of the key once. What is signed already takes effect now.
func (c *Client) inviteByLink(ctx context.Context, seats []seat, who Invited, once crypto.Signer) error {
	first := seats[0].d
	me, err := first.person(first.Me)
	if err != nil {
		return err
	}
	who.By = cmp.Or(me.Name, string(me.Account))
	invitation := Invitation{Invited: who, Owner: OwnerOf(first.Place)}

	for _, s := range seats {
		if err := s.d.checkMayGrant(s.role); err != nil {
			return err
		}
		if err := s.d.send(ctx); err != nil {
			return err
		}
	}
	for _, s := range seats {
		step, err := s.d.inviteStep(who.Name, s.role, once)
		if err != nil {
			return err
		}
		invitation.Steps = append(invitation.Steps, step)
	}
	return c.leave(ctx, invitation, once)
}

// inviteStep signs a name and a role for a one-time key. If the name has an account, that gets this key instead of its old ones.
func (d *Directory) inviteStep(name string, role dd.Role, once crypto.Signer) (s Step, err error) {
	before, _, err := d.named(name)
	if err != nil {
		return s, err
	}
	s.Account = cmp.Or(before.Account, keys.Account(once))
	if before.Account != "" {
		s.Keep = [][]byte{d.filler()}
	}

	if err := d.signKeys(&s, name, once); err != nil {
		return s, err
	}
	if role != "" {
		if err := d.grant(s.Account, role); err != nil {
			return s, err
		}
	}
	s.Changes = Changes{d.Place, d.signed}
	return s, nil
}
