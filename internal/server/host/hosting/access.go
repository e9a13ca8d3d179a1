package hosting

import (
	"cmp"
	"context"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Access is all that a person has in one ledger, or in the organisation. Only an admin learns the fields from Invited on.
type Access struct {
	Place   string   `json:"place"`
	Owner   bool     `json:"owner"`
	Public  bool     `json:"public"`
	Roles   []Role   `json:"roles"`
	Devices []string `json:"devices,omitempty"`
	// HandedOver says that the team holds the person's account. Its roles, and all that it owns, are no longer the person's.
	HandedOver bool `json:"handed_over,omitempty"`

	Invited []Invited `json:"invited,omitempty"`
	Tokens  []string  `json:"tokens,omitempty"` // whose secrets the person knows
	Holdings
	Unknown string `json:"unknown,omitempty"` // why the Holdings could not be read

	accounts []objectstore.Account // the person's and their tokens', without those that the team holds
	owning   []objectstore.Account // those of accounts that own a contract
	grants   []ContractGrant       // of accounts
}

// IsEmpty reports whether the person has no access and no invitation, and has left nothing behind.
func (a Access) IsEmpty() bool {
	things := len(a.Roles) + len(a.Invited) + len(a.Tokens) + len(a.ContractRoles) + len(a.Contracts)
	return things == 0 && !a.Public && !a.HandedOver
}

// Role is a role of a person, with its source.
type Role struct {
	Role     dd.Role   `json:"role"`
	Branches string    `json:"branches"`
	Source   string    `json:"source"` // the message of the grant, such as "invitation" or "team sales"
	By       string    `json:"by"`
	Since    time.Time `json:"since"`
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

// AccessIn returns what one directory says about the accounts of a person. log yields its blocks, the newest first.
func AccessIn(state dd.State, log iter.Seq2[dd.Block, error], accounts ...objectstore.Account) (a Access, err error) {
	a.Public = state.Public()
	var effective []objectstore.Account
	for _, account := range accounts {
		isHeld, err := state.IsHeldByTeam(account)
		if err != nil {
			return a, err
		}
		if isHeld {
			a.HandedOver = true
			continue
		}
		a.accounts = append(a.accounts, account)

		_, isRevoked, err := state.Revoked(account, nil)
		if err != nil {
			return a, err
		}
		if isRevoked {
			continue
		}
		devices, err := devicesIn(state, account)
		if err != nil {
			return a, err
		}
		effective, a.Devices = append(effective, account), append(a.Devices, devices...)
	}

	a.Owner = slices.Contains(effective, state.Owner())
	a.Roles, err = rolesIn(state, log, effective...)
	return a, err
}

func devicesIn(state dd.State, account objectstore.Account) ([]string, error) {
	data, err := state.Described(account)
	if err != nil || data == nil {
		return nil, err
	}
	descriptor, err := sign.ParseDescriptor(data)
	return slicesx.Map(descriptor.Holders(), DeviceID), err
}

// rolesIn returns the roles of accounts. log yields the blocks of the directory, the newest first.
func rolesIn(state dd.State, log iter.Seq2[dd.Block, error], accounts ...objectstore.Account) ([]Role, error) {
	records, err := state.RolesOf(accounts...)
	if err != nil {
		return nil, err
	}
	messages, err := dd.GrantMessages(log)
	if err != nil {
		return nil, err
	}

	roles := []Role{}
	for _, r := range records {
		by, _, err := state.NameOf(r.By)
		if err != nil {
			return nil, err
		}
		shown := r.Shown()
		roles = append(roles, Role{shown.Role, shown.Pattern, messages[r.Grant()], cmp.Or(by, string(r.By)), time.UnixMilli(r.Since).UTC()})
	}
	return roles, nil
}

// Access returns all that a person has in those ledgers of an owner that the client can read.
func (c *Client) Access(ctx context.Context, owner, who string) (list []Access, err error) {
	_, err = c.eachAccess(ctx, owner, who, func(_ *Directory, a Access) error {
		if !a.IsEmpty() {
			list = append(list, a)
		}
		return nil
	})
	return list, err
}

// eachAccess runs fn with the access of a person to each ledger of an owner in which the client has a role. who is a name or an account.
func (c *Client) eachAccess(ctx context.Context, owner, who string, fn func(*Directory, Access) error) (Listing, error) {
	list, err := OpList.Do(ctx, c, owner)
	if err != nil {
		return list, err
	}
	org, err := c.memberOf(ctx, owner)
	if err != nil {
		return list, err
	}
	var person Person
	if org != nil {
		if person, _, err = org.named(who); err != nil {
			return list, err
		}
	}

	return list, c.each(ctx, list.Ledgers, func(d *Directory) error {
		a, err := d.access(ctx, who, person)
		if err != nil {
			return err
		}
		return fn(d, a)
	})
}

// access returns all that a person has here. Their accounts are the one that who names, and those for which their devices in the organisation sign.
func (d *Directory) access(ctx context.Context, who string, inOrg Person) (Access, error) {
	accounts, err := d.accountsOf(inOrg)
	if err != nil {
		return Access{}, err
	}
	named, _, err := d.named(who)
	if err != nil {
		return Access{}, err
	}
	_, _, notAccount := sign.ParseAccount(who)
	if notAccount == nil {
		named.Account = objectstore.Account(who)
	}
	if named.Account != "" && !slices.Contains(accounts, named.Account) {
		accounts = append(accounts, named.Account)
	}

	a, err := AccessIn(d.State, d.Log(), accounts...)
	a.Place = d.Place
	if err != nil || d.mayAdminister() != nil {
		return a, err
	}
	invited, err := OpInvited.Do(ctx, d.c, d.Place)
	if err != nil {
		return a, err
	}
	a.Invited = slices.DeleteFunc(invited, func(i Invited) bool { return i.Name != who })
	if IsOrg(d.Place) || len(a.accounts) == 0 {
		return a, nil
	}

	if err := d.addTokens(ctx, &a); err != nil {
		return a, err
	}
	if err := d.addHoldings(ctx, &a); err != nil { // it must not keep anybody from taking access away
		a.Unknown = err.Error()
	}
	return a, nil
}

func (d *Directory) addTokens(ctx context.Context, a *Access) error {
	tokens, err := OpTokens.Do(ctx, d.c, d.Place)
	if err != nil {
		return err
	}
	isTheirs := func(holder string) bool { return slices.Contains(a.accounts, objectstore.Account(holder)) }
	for _, t := range tokens {
		account := keys.Account(t.Key)
		switch {
		case isTheirs(string(account)):
			a.Tokens = append(a.Tokens, t.Name)
		case slices.ContainsFunc(t.Holders, isTheirs):
			a.Tokens, a.accounts = append(a.Tokens, t.Name), append(a.accounts, account)
		}
	}
	return nil
}

func (d *Directory) addHoldings(ctx context.Context, a *Access) error {
	for _, account := range a.accounts {
		h, err := OpHoldings.Do(ctx, d.c, Holder{d.Place, account})
		if err != nil {
			return err
		}
		a.include(h)

		for _, g := range h.Revocable {
			if g.Account == account { // the host must not get a signature that concerns somebody else
				a.grants = append(a.grants, g)
			}
		}
		if len(h.Contracts) > 0 {
			a.owning = append(a.owning, account)
		}
	}
	return nil
}
