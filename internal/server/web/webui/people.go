package webui

import (
	"cmp"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Person is an account with its name and its roles.
type Person struct {
	Name    string           `json:"name"` // "" if nobody has named the account
	Account string           `json:"account"`
	Added   string           `json:"added,omitempty"`
	Grants  []jsonview.Grant `json:"grants"`
}

// peopleList is one page of people. Accounts without a name follow all names.
type peopleList struct {
	People []Person
	Next   string // the name or account with which the next page begins, or ""
}

// directoryState returns the newest state of the directory, if the visitor may read it.
func (v *visit) directoryState() (dd.State, error) {
	state, err := v.DD().Head()
	if err != nil {
		return dd.State{}, err
	}
	return state, ledger.MayRead(state, v.Account, nil)
}

// listPeople returns at most limit of the accounts that have a name or a role. It begins at a name, or at an account without one.
func listPeople(state dd.State, from string, limit int) (list peopleList, err error) {
	var firstUnnamed objectstore.Account
	if isAccount(from) {
		firstUnnamed = objectstore.Account(from)
	} else {
		named, err := state.IdentitiesFrom(from, limit+1)
		if err != nil {
			return list, err
		}
		list.People = slicesx.Map(named, personOf)
	}
	if len(list.People) <= limit {
		unnamed, err := state.Unnamed()
		if err != nil {
			return list, err
		}
		unnamed = slices.DeleteFunc(unnamed, func(a objectstore.Account) bool { return a == dd.TeamMark }) // it is no person
		first, _ := slices.BinarySearch(unnamed, firstUnnamed)
		for _, account := range unnamed[first:] {
			list.People = append(list.People, Person{Account: string(account)})
		}
	}
	if len(list.People) > limit {
		next := list.People[limit]
		list.People, list.Next = list.People[:limit], cmp.Or(next.Name, next.Account)
	}
	if list.People, err = withoutTeamAccounts(state, list.People); err != nil {
		return list, err
	}
	return list, addGrants(state, list.People)
}

// withoutTeamAccounts leaves out the accounts that the team holds, because they are no people.
func withoutTeamAccounts(state dd.State, all []Person) (people []Person, err error) {
	for _, p := range all {
		isHeld, err := state.IsHeldByTeam(objectstore.Account(p.Account))
		if err != nil {
			return nil, err
		}
		if !isHeld {
			people = append(people, p)
		}
	}
	return people, nil
}

// person finds somebody by name or account.
func (v *visit) person(who string) (Person, error) {
	state, err := v.directoryState()
	if err != nil {
		return Person{}, err
	}
	name, _, err := state.NameOf(objectstore.Account(who))
	if err != nil {
		return Person{}, err
	}
	name = cmp.Or(name, who)
	identity, _, err := state.Identity(name)
	if err != nil {
		return Person{}, err
	}
	found := []Person{{Account: who}}
	if identity.Name == name {
		found[0] = personOf(identity)
	} else if member, err := state.HasRole(objectstore.Account(who)); err != nil {
		return Person{}, err
	} else if !member {
		return Person{}, fault.New(fault.NoSuchRevision, "The page People lists everybody with a name or a role.", "no account in this ledger is called %s", who)
	}
	err = addGrants(state, found)
	return found[0], err
}

func isAccount(text string) bool {
	_, _, err := sign.ParseAccount(text)
	return err == nil
}

func personOf(i dd.Identity) Person {
	view := jsonview.IdentityOf(i)
	return Person{Name: view.Name, Account: view.Account, Added: view.Added}
}

// addGrants fills in the roles of people.
func addGrants(state dd.State, people []Person) error {
	byAccount := map[objectstore.Account]*Person{}
	for i, p := range people {
		byAccount[objectstore.Account(p.Account)] = &people[i]
	}
	roles, err := state.RolesOf(slices.Collect(maps.Keys(byAccount))...)
	for _, role := range roles {
		p := byAccount[role.Account]
		p.Grants = append(p.Grants, jsonview.GrantOf(role.Shown()))
	}
	return err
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

// peoplePage lists people from the URL parameter from on. JSON and CSV have everybody.
func peoplePage(v *visit) (page, error) {
	state, err := v.directoryState()
	if err != nil {
		return page{}, err
	}
	if v.format == ".json" || v.format == ".csv" {
		all, err := listPeople(state, "", math.MaxInt-1)
		slices.SortStableFunc(all.People, func(a, b Person) int { return strings.Compare(a.Name, b.Name) })
		return page{Data: all.People, list: all.People}, err
	}
	from := v.Asked("from")
	if from != "" && !isAccount(from) && dd.CheckIdentityName(from) != nil {
		return page{}, fault.New(fault.InvalidArgument, "Open the page People again.", "the parameter from is neither a name nor an account")
	}
	list, err := listPeople(state, from, peopleLines)
	return page{name: "people", Title: "People", Data: list, list: list.People}, err
}

func personPage(v *visit) (page, error) {
	who := v.r.PathValue("who")
	p, err := v.person(who)
	if err != nil {
		return page{}, err
	}
	return page{name: "person", Title: who, Data: p, list: p.Grants}, nil
}
