package webui

import (
	"maps"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
)

// Log is a part of the history, the newest blocks first.
type Log struct {
	Branch string           `json:"branch,omitempty"` // only what this branch has
	Blocks []jsonview.Entry `json:"blocks"`
	Next   string           `json:"next,omitempty"` // value of the parameter from for the older blocks
}

func historyPage(v *visit) (page, error) {
	branch, from := v.r.PathValue("branch"), v.Asked("from")
	if !v.wantsData() {
		changes, err := v.changeList(branch, from, logLines)
		return page{name: "history", Title: "History", Data: changes, list: changes.Lines}, err
	}

	l, err := v.log(branch, from, v.lines(logLines))
	if err != nil {
		return page{}, err
	}
	return page{name: "history", Title: "History", Data: l, list: l.Blocks}, v.checkComplete(len(l.Blocks) == csvLines && l.Next != "")
}

// logHeads returns the ids of the blocks at which a log begins: those in from, or else the head of a branch, or else the chosen
// revision, or else the heads of all branches that are not deleted.
func (v *visit) logHeads(branch, from string) (heads []string, err error) {
	switch {
	case from != "":
		return strings.Fields(from), nil
	case branch != "":
		b, err := v.Branch(branch)
		return []string{b.Head.String()}, err
	case v.At() != "":
		id, err := v.Resolve(v.At())
		return []string{id.String()}, err
	}

	all, err := v.Branches()
	for _, b := range all {
		if !b.Deleted {
			heads = append(heads, b.Head.String())
		}
	}
	return heads, err
}

// log reads up to lines blocks, from the logHeads on.
func (v *visit) log(branch, from string, lines int) (Log, error) {
	l := Log{Branch: branch, Blocks: []jsonview.Entry{}}
	heads, err := v.logHeads(branch, from)
	if err != nil {
		return l, err
	}

	open := slicesx.Set(heads) // blocks that follow
	next := func() string { return strings.Join(slices.Sorted(maps.Keys(open)), " ") }
	err = v.Log(v, next(), false, lines, func(e ledger.Entry) error {
		b := jsonview.EntryOf(e)
		l.Blocks = append(l.Blocks, b)
		delete(open, b.Block)
		for _, p := range b.Parents {
			open[p] = true
		}
		return nil
	})
	l.Next = next()
	return l, err
}
