package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Person is an account with its name and its roles.
type Person struct {
	Name    string           `json:"name"` // "" if nobody has named the account
	Account string           `json:"account"`
	Added   string           `json:"added,omitempty"`
	Grants  []jsonview.Grant `json:"grants"`
}

// people returns the accounts that have a name or a role.
func (v *visit) people() (list []Person, err error) {
	named, err := v.Identities()
	if err != nil {
		return nil, err
	}
	roles, err := v.Grants()
	at := map[objectstore.Account]int{}
	add := func(p Person) int {
		list = append(list, p)
		at[objectstore.Account(p.Account)] = len(list) - 1
		return len(list) - 1
	}
	for _, i := range named {
		r := jsonview.IdentityOf(i)
		add(Person{Name: r.Name, Account: r.Account, Added: r.Added})
	}
	for _, g := range roles {
		i, ok := at[g.Account]
		if !ok {
			i = add(Person{Account: string(g.Account)})
		}
		list[i].Grants = append(list[i].Grants, jsonview.GrantOf(g))
	}
	slices.SortStableFunc(list, func(a, b Person) int { return strings.Compare(a.Name, b.Name) })
	return list, err
}

// IsAdmin tells whether the visitor decides who may do what on all branches.
func (v *visit) IsAdmin() (bool, error) {
	state, err := v.DD().Head()
	if err != nil {
		return false, err
	}
	admins, err := state.Admins()
	return slices.Contains(admins, v.Account), err
}

// Keys returns the keys with which the visitor's account signs, if it has a name.
func (v *visit) Keys() (lines []string, err error) {
	identity, named, err := v.Ledger.Identity(v.NameOf(v.Account))
	if err != nil || !named {
		return nil, err
	}
	_, lines, _, err = v.KeysOf(identity)
	return lines, err
}

func peoplePage(v *visit) (page, error) {
	all, err := v.people()
	return page{name: "people", Title: "People", Data: all, list: all}, err
}

func personPage(v *visit) (page, error) {
	who := v.r.PathValue("who")
	all, err := v.people()
	if err != nil {
		return page{}, err
	}
	i := slices.IndexFunc(all, func(p Person) bool { return p.Name == who || p.Account == who })
	if i < 0 {
		return page{}, fault.New(fault.NoSuchRevision, "The page People lists everybody with a name or a role.", "no account in this ledger is called %s", who)
	}
	return page{name: "person", Title: who, Data: all[i], list: all[i].Grants}, nil
}
