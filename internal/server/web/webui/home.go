package webui

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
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
	Last      []jsonview.Entry  `json:"last"`     // blocks
	Warnings  int               `json:"warnings"` // number of notices on the page Trust
}

func home(v *visit) (page, error) {
	d, err := v.DirectoryOverview()
	if err != nil {
		return page{}, err
	}
	h := Home{Ledger: jsonview.ID(d.Ledger), Owner: string(d.Owner), Public: d.Public, Clone: v.Address, Warnings: len(d.Notices), Branches: []jsonview.Branch{}}
	all, err := v.Branches()
	if err != nil {
		return page{}, err
	}
	var heads []string // of the recent changes, which the steps of merge requests would crowd out
	for _, b := range all {
		if v.At() == "" && isWorkingBranch(b) {
			heads = append(heads, b.Head.String())
		}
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
	l, err := v.log("", strings.Join(heads, " "), recentLines)
	if err != nil {
		return page{}, err
	}
	h.Last = l.Blocks
	return page{name: "home", Title: v.Name(), Data: h, list: h.Branches}, nil
}

// openRequests is what waits for a decision.
type openRequests struct {
	Merges  []mergerequest.Request
	Problem string // why the merge requests cannot be listed
	Waiting int    // number of other requests, which are signed and have not run
}

// OpenRequests returns the open requests that the visitor may see.
func (v *visit) OpenRequests() (open openRequests, err error) {
	book, err := v.book()
	if book != nil {
		open.Merges, err = book.List(v)
	}
	if f := fault.Of(err); f != nil && !fault.Local(err) { // the rest of the front page is still of use
		open.Problem = f.What
	} else if err != nil {
		return open, err
	}
	open.Merges = slices.DeleteFunc(open.Merges, func(q mergerequest.Request) bool { return !q.IsOpen() })
	waiting, err := v.waiting()
	open.Waiting = len(slices.DeleteFunc(waiting, func(w Waiting) bool { return slices.ContainsFunc(open.Merges, w.belongsTo) }))
	return open, err
}

func noPage(v *visit) (page, error) {
	return page{}, fault.New(fault.NoSuchRevision, "Choose a page from the menu.", "this ledger has no page %s", v.Path)
}
