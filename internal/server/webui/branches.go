package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
)

// BranchList has the branches on which people work.
type BranchList struct {
	Branches      []jsonview.Branch `json:"branches"`
	MergeRequests bool              `json:"merge_requests"` // they are turned on
}

func branchesPage(v *visit) (page, error) {
	all, err := v.Branches()
	if err != nil {
		return page{}, err
	}
	book, err := v.book()
	if err != nil {
		return page{}, err
	}
	all = slices.DeleteFunc(all, func(b ledger.Branch) bool { return b.Deleted || book != nil && b.Name == mergerequest.Branch })
	slices.SortStableFunc(all, func(a, b ledger.Branch) int {
		switch "main" {
		case a.Name:
			return -1
		case b.Name:
			return 1
		}
		return b.Time.Compare(a.Time)
	})
	list := BranchList{Branches: slicesx.Map(all, jsonview.BranchOf), MergeRequests: book != nil}
	return page{name: "branches", Title: "Branches", Data: list, list: list.Branches}, nil
}
