package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/ledger"
)

// ReviewSetting says whether a shared branch requires review.
type ReviewSetting struct {
	Branch    string `json:"branch"`
	Required  bool   `json:"require_review"`
	Approvals int    `json:"approvals"` // that a merge needs

	MayChange bool `json:"-" csv:"-"`
}

// settingsPage shows the settings of the shared branches.
func settingsPage(v *visit) (page, error) {
	branches, err := v.RecentBranches()
	if err != nil {
		return page{}, err
	}

	list := []ReviewSetting{}
	for _, b := range slices.DeleteFunc(branches, func(b ledger.Branch) bool { return !b.Registered }) {
		refusal := edit.CheckProtects(v.Ledger, v.Account, b)
		if err := unlessRefusal(refusal); err != nil {
			return page{}, err
		}
		setting := ReviewSetting{Branch: b.Name, Required: b.RequiresReview, MayChange: refusal == nil}
		if b.Protection != nil {
			setting.Approvals = b.Protection.Approvals
		}
		list = append(list, setting)
	}
	return page{name: "settings", Title: "Settings", Data: list, list: list}, nil
}

// HasMergeRequests reports whether the visitor can read merge requests.
func (v *visit) HasMergeRequests() (bool, error) {
	book, err := v.book()
	return book != nil, unlessRefusal(err)
}

// NeedsBranch reports whether the visitor wants to edit rows or import a file on a branch that requires review, and can do so on a new one.
func (v *visit) NeedsBranch() (bool, error) {
	wantsToWrite := v.Path == "/import" || v.pageKind() == "tables" && v.Asked("edit") != ""
	if !wantsToWrite || v.Restricted() {
		return false, nil
	}
	isWritable, err := v.Writable()
	if err != nil || !isWritable {
		return false, err
	}
	b, err := v.Branch(v.ViewedBranch())
	return b.RequiresReview, err
}

// AwaitsReview reports whether the visitor sees the data of an own branch, whose changes reach main only by a review.
func (v *visit) AwaitsReview() (bool, error) {
	showsData := slices.Contains([]string{"", "tables", "rows", "import"}, v.pageKind())
	if !showsData || v.Restricted() || v.ViewedBranch() == "" {
		return false, nil
	}
	own, err := v.Branch(v.ViewedBranch())
	if err != nil || own.Registered || own.Scratch || own.Creator != v.Account {
		return false, err
	}
	main, err := v.Branch(string(branch.Main))
	return main.RequiresReview, unlessRefusal(err) // the visitor may not read main
}
