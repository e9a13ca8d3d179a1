package webui

import (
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
