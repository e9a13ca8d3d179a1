package hosting

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Removal is what a removal has ended in one ledger, or in the organisation.
type Removal struct {
	Place      string   `json:"place"`
	Roles      []Role   `json:"roles"`
	Tokens     []string `json:"tokens"`     // whose secrets the person knew
	Invitation bool     `json:"invitation"` // that was not used yet
	Public     bool     `json:"public"`     // everybody can still read the ledger
}

// Role is a role of a person, with its source.
type Role struct {
	Role     dd.Role   `json:"role"`
	Branches string    `json:"branches"`
	Source   string    `json:"source"` // the message of the grant, such as "invitation" or "team sales"
	By       string    `json:"by"`
	Since    time.Time `json:"since"`
}

// rolesIn returns the roles of accounts. log yields the blocks of the directory, the newest first.
func rolesIn(state dd.State, log iter.Seq2[dd.Block, error], accounts ...objectstore.Account) ([]Role, error) {
	all, err1 := state.Roles()
	messages, err2 := dd.GrantMessages(log)
	list, err := []Role{}, cmp.Or(err1, err2)
	for _, r := range all {
		if slices.Contains(accounts, r.Account) {
			by, _, failed := state.NameOf(r.By)
			list, err = append(list, Role{r.Shown().Role, r.Shown().Pattern, messages[r.Grant()], cmp.Or(by, string(r.By)), time.UnixMilli(r.Since).UTC()}), cmp.Or(err, failed)
		}
	}
	return list, err
}

// everywhere runs fn for each ledger of an owner in which the client has a role, with the accounts of a person there. who is a name or an account.
func (c *Client) everywhere(ctx context.Context, owner, who string, fn func(*Directory, []objectstore.Account) error) (Listing, error) {
	list, err1 := OpList.Do(ctx, c, owner)
	org, err2 := c.memberOf(ctx, owner)
	var person Person
	err := cmp.Or(err1, err2)
	if org != nil && err == nil {
		person, _, err = org.named(who)
	}
	if err != nil {
		return list, err
	}
	return list, c.each(ctx, list.Ledgers, func(d *Directory) error {
		accounts, err1 := d.accountsOf(person)
		named, _, err2 := d.named(who)
		if err := cmp.Or(err1, err2); err != nil {
			return err
		}
		return fn(d, append(accounts, cmp.Or(named.Account, objectstore.Account(who))))
	})
}

// Access is what a person may do in one ledger, or in the organisation.
type Access struct {
	Place   string    `json:"place"`
	Owner   bool      `json:"owner"`
	Public  bool      `json:"public"`
	Roles   []Role    `json:"roles"`
	Invited []Invited `json:"invited,omitempty"`
}

// IsEmpty reports whether the person has no access, and no invitation.
func (a Access) IsEmpty() bool { return !a.Public && len(a.Roles)+len(a.Invited) == 0 }

// AccessIn returns what the accounts of a person may do by one directory. log yields its blocks, the newest first.
func AccessIn(state dd.State, log iter.Seq2[dd.Block, error], accounts ...objectstore.Account) (a Access, err error) {
	accounts = slices.DeleteFunc(slices.Clone(accounts), func(account objectstore.Account) bool {
		_, revoked, failed := state.Revoked(account, nil)
		err = cmp.Or(err, failed)
		return revoked
	})
	roles, failed := rolesIn(state, log, accounts...)
	return Access{Owner: slices.Contains(accounts, state.Owner()), Public: state.Public(), Roles: roles}, cmp.Or(err, failed)
}

// Access returns the roles of a person in those ledgers of an owner that the client can read.
func (c *Client) Access(ctx context.Context, owner, who string) (list []Access, err error) {
	_, err = c.everywhere(ctx, owner, who, func(d *Directory, accounts []objectstore.Account) (err error) {
		a, err := AccessIn(d.State, d.Log(), accounts...)
		if a.Place = d.Place; err == nil && d.mayAdminister() == nil {
			a.Invited, err = OpInvited.Do(ctx, c, d.Place)
		}
		if a.Invited = slices.DeleteFunc(a.Invited, func(i Invited) bool { return i.Name != who }); !a.IsEmpty() {
			list = append(list, a)
		}
		return err
	})
	return list, err
}

// Teams returns the teams among the roles of an organisation.
func Teams(roles []Role) (names []string) {
	for _, r := range roles {
		if name, is := strings.CutPrefix(r.Branches, teamPrefix); is {
			names = append(names, name)
		}
	}
	return names
}

// Remove ends all access of a person to the ledgers of an owner: roles, teams, invitations, and the tokens whose secrets they know. It does all
// that it can, and the error names each ledger in which access may remain.
func (c *Client) Remove(ctx context.Context, owner, who string) (done []Removal, err error) {
	var planned []*Directory
	removals := map[*Directory]Removal{}
	list, failed := c.everywhere(ctx, owner, who, func(d *Directory, accounts []objectstore.Account) (err error) {
		if removals[d], err = d.signRemoval(ctx, who, accounts); err == nil && d.mayAdminister() == nil {
			planned = append(planned, d)
		}
		return err
	})
	if errors.Is(failed, errRemovesSelf) {
		return nil, errRemovesSelf
	} else if errors.Is(failed, ErrUnsigned) {
		return nil, failed
	}
	for _, d := range planned {
		r := removals[d]
		if err := c.sendRemoval(ctx, d, who, &r); err != nil {
			failed = errors.Join(failed, fmt.Errorf("%s: %w", d.Place, err))
		} else if r.Invitation || len(r.Roles)+len(r.Tokens) > 0 {
			done = append(done, r)
		}
	}
	if failed = errors.Join(failed, unreadable(list)); failed == nil && len(done) == 0 {
		failed = fault.New(fault.NoSuchEntry, "To list the people: aergo team", "%s has no access to a ledger of %s that you can read", who, owner)
	}
	return done, failed
}

// ErrUnsigned is the error of a key that signs later, as that of a browser does. The method has changed nothing that it cannot repeat.
var ErrUnsigned = errors.New("the signature has not arrived yet")

var errRemovesSelf = fault.New(fault.InvalidArgument, "Another admin can, except from the ledgers that you own.", "you cannot remove yourself")

// signRemoval signs the end of the roles of accounts, and of their tokens.
func (d *Directory) signRemoval(ctx context.Context, who string, accounts []objectstore.Account) (r Removal, err error) {
	r = Removal{Place: d.Place, Public: d.Public(), Tokens: []string{}}
	hosted, err := d.Hosted()
	if err == nil {
		r.Roles, err = rolesIn(d.State, d.Log(), accounts...)
	}
	switch denied := d.mayAdminister(); {
	case err != nil || len(r.Roles) == 0 && (denied != nil || !hosted):
		return r, err
	case slices.Contains(accounts, d.Me):
		return r, errRemovesSelf
	case denied != nil:
		return r, denied
	case !hosted:
		return r, NotHosted(d.Place)
	case slices.Contains(accounts, d.Owner()):
		return r, fault.New(fault.PermissionDenied, "An admin of the organisation can archive or delete the ledger.", "%s owns it, and the owner always has every right", who)
	case slices.Contains(accounts, d.Producer()):
		return r, fault.New(fault.InvalidArgument, "To take the production back: aergo publish --revoke", "%s is the host", who)
	}
	tokens, err := OpTokens.Do(ctx, d.c, d.Place)
	if err != nil {
		return r, err
	}
	roles, err := d.Roles()
	if err != nil {
		return r, err
	}

	gone := slicesx.Set(accounts)
	for _, t := range tokens {
		if account := keys.Account(t.Key); gone[account] || slices.ContainsFunc(t.Holders, func(h string) bool { return gone[objectstore.Account(h)] }) {
			gone[account], r.Tokens = true, append(r.Tokens, t.Name)
		}
	}
	var list []dd.Change
	for _, role := range roles {
		if gone[role.Account] {
			list = append(list, dd.Revoke(role.Grant()))
		}
	}
	return r, d.sign("removal of "+who, list...)
}

// sendRemoval withdraws the invitations first, so that the person cannot come back by one.
func (c *Client) sendRemoval(ctx context.Context, d *Directory, who string, r *Removal) (err error) {
	if r.Invitation, err = OpUninvite.Do(ctx, c, Named{d.Place, who}); err == nil {
		err = d.send(ctx)
	}
	for _, name := range r.Tokens {
		if err == nil {
			_, err = OpPutToken.Do(ctx, c, TokenChange{Named: Named{d.Place, name}})
		}
	}
	return err
}

// Summary says in plain sentences what a removal has done, and what the person keeps.
func Summary(who string, done []Removal) (lines []string) {
	var cloned []string
	for _, r := range done {
		place, ended := r.Place, slicesx.Map(r.Roles, func(r Role) string { return "the role " + string(r.Role) + " of " + human.Branches(r.Branches) })
		if IsOrg(place) {
			if place, ended = "the organisation "+OwnerOf(place), nil; len(r.Roles) > 0 {
				ended = append([]string{"the membership"}, slicesx.Map(Teams(r.Roles), func(name string) string { return "the team " + name })...)
			}
		} else if len(r.Roles) > 0 {
			cloned = append(cloned, place)
		}
		for _, name := range r.Tokens {
			ended = append(ended, "the token "+name)
		}
		if r.Invitation {
			ended = append(ended, "the invitation")
		}
		if lines = append(lines, fmt.Sprintf("In %s, %s has lost %s.", place, who, strings.Join(ended, ", "))); r.Public {
			lines = append(lines, place+" is public, so everybody can still read it.")
		}
	}
	if len(cloned) > 0 {
		lines = append(lines, "The host refuses "+who+" from now on, also on open connections.", StillHeld(who, strings.Join(cloned, ", ")))
	}
	return lines
}

// StillHeld says what a removed person keeps.
func StillHeld(who, ledgers string) string {
	return fmt.Sprintf("Any clone of %s that %s has made still holds the rows, files and history that they could read until now. Nothing can take that back.", ledgers, who)
}
