package webui

import (
	"net/url"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
)

// Home is the summary of a ledger, with its newest blocks.
type Home struct {
	Ledger    string            `json:"ledger"`
	Owner     string            `json:"owner"`
	Public    bool              `json:"public"`
	Clone     string            `json:"clone"` // address for aergo clone
	Branches  []jsonview.Branch `json:"branches"`
	Producers []Producers       `json:"producers,omitempty"` // of branches with a validator set
	Contracts []Contract        `json:"contracts"`
	Last      []jsonview.Entry  `json:"last"` // blocks
}

func home(v *visit) (page, error) {
	d, err := v.DirectoryHead()
	if err != nil {
		return page{}, err
	}
	h := Home{Ledger: jsonview.ID(d.Ledger), Owner: string(d.Owner), Public: d.Public, Clone: v.Address, Branches: []jsonview.Branch{}}
	all, err := v.Branches()
	if err != nil {
		return page{}, err
	}
	for _, b := range all {
		h.Branches = append(h.Branches, jsonview.BranchOf(b))
		if p, err := v.producers(b); err != nil {
			return page{}, err
		} else if p != nil {
			h.Producers = append(h.Producers, *p)
		}
	}
	if h.Contracts, err = v.contracts(); err != nil {
		return page{}, err
	}
	l, err := v.log("", "", 8)
	h.Last = l.Blocks
	return page{name: "home", Title: v.Name(), Data: h, list: h.Branches}, err
}

func noPage(v *visit) (page, error) {
	return page{}, fault.New(fault.NoSuchRevision, "Choose a page from the menu.", "this ledger has no page %s", v.Path)
}

// searchPage leads to the page of what somebody looks for: a block, a transaction, a branch, a table or a person.
func searchPage(v *visit) (page, error) {
	q := strings.TrimSpace(v.r.FormValue("q"))
	contract, table, dotted := strings.Cut(q, ".")
	if is, _, err := v.Contract("", contract); err == nil {
		switch {
		case !dotted:
			return page{to: "/contracts/" + url.PathEscape(contract)}, nil
		case is.Table(table) != nil:
			return page{to: "/tables/" + url.PathEscape(contract) + "/" + url.PathEscape(table)}, nil
		}
	}
	if _, err := v.Branch(q); err == nil && q != "" {
		return page{to: "/history/" + q}, nil
	}
	if p, err := v.people(); err == nil {
		for _, p := range p {
			if q != "" && (p.Name == q || p.Account == q) {
				return page{to: "/people/" + url.PathEscape(q)}, nil
			}
		}
	}
	if id, err := v.TransactionID(q); err == nil {
		return page{to: "/transactions/" + id.String()}, nil
	}
	id, err := v.Resolve(q)
	if err != nil || q == "" {
		return page{}, fault.New(fault.NoSuchRevision, "You can look for a branch, a tag, a day such as 2026-11-01, a contract, a table such as shop.item, a person, or the beginning of an id.", "nothing in this ledger is called %q", q)
	}
	return page{to: "/blocks/" + id.String()}, nil
}
