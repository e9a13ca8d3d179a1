package webui

import (
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// BranchList has the branches on which people work.
type BranchList struct {
	Branches      []jsonview.Branch `json:"branches"`
	MergeRequests bool              `json:"merge_requests"` // they are turned on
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
	list := BranchList{Branches: slicesx.Map(all, jsonview.BranchOf), MergeRequests: book != nil}
	return page{name: "branches", Title: "Branches", Data: list, list: list.Branches}, nil
}
