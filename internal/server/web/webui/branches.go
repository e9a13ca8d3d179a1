package webui

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
)

// BranchList has the branches on which people work.
type BranchList struct {
	Branches      []jsonview.Branch `json:"branches"`
	MergeRequests bool              `json:"merge_requests"` // they are turned on

	Deletable map[string]bool `json:"-"` // the branches that the visitor may delete, by name
}

func branchesPage(v *visit) (page, error) {
	all, err := v.RecentBranches()
	if err != nil {
		return page{}, err
	}
	book, err := v.book()
	if err != nil && !errors.Is(err, mergerequest.ErrUnknownContract) { // the front page reports that
		return page{}, err
	}
	list := BranchList{Branches: slicesx.Map(all, jsonview.BranchOf), MergeRequests: book != nil, Deletable: map[string]bool{}}
	for _, b := range all {
		list.Deletable[b.Name] = edit.CheckDeletes(v.repo.Ledger(), v.Account, b) == nil
	}
	return page{name: "branches", Title: "Branches", Data: list, list: list.Branches}, nil
}
