package webui

import (
	"cmp"
	"maps"
	"slices"
	"strings"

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
	l, err := v.log(v.r.PathValue("branch"), v.r.FormValue("from"), v.lines(logLines))
	return page{name: "history", Title: "History", Data: l, list: l.Blocks}, cmp.Or(err, v.checkComplete(len(l.Blocks) == csvLines && l.Next != ""))
}

// log reads up to lines blocks of a branch, or else of the chosen revision, or else of all branches. from has the ids of the blocks where it begins.
func (v *visit) log(branch, from string, lines int) (l Log, err error) {
	l = Log{Branch: branch, Blocks: []jsonview.Entry{}}
	open := map[string]bool{} // blocks that follow
	switch {
	case from != "":
		for _, id := range strings.Fields(from) {
			open[id] = true
		}
	case branch != "":
		b, err := v.Branch(branch)
		if err != nil {
			return l, err
		}
		open[b.Head.String()] = true
	case v.At() != "":
		id, err := v.Resolve(v.At())
		if err != nil {
			return l, err
		}
		open[id.String()] = true
	default:
		all, err := v.Branches()
		if err != nil {
			return l, err
		}
		for _, b := range all {
			open[b.Head.String()] = !b.Deleted
		}
	}
	next := func() string {
		return strings.Join(slices.DeleteFunc(slices.Sorted(maps.Keys(open)), func(id string) bool { return !open[id] }), " ")
	}
	shown := map[string]bool{}
	err = v.Log(v, next(), false, lines, func(e ledger.Entry) error {
		b := jsonview.EntryOf(e)
		l.Blocks, shown[b.Block] = append(l.Blocks, b), true
		for _, p := range b.Parents {
			open[p] = true
		}
		return nil
	})
	for id := range shown {
		delete(open, id)
	}
	l.Next = next()
	return l, err
}

// briefCall returns a call for a line of the log. Arguments that would fill the line, such as imported rows, are left out.
func briefCall(call string) string {
	fits := func(args string) bool { return len(args) <= 70 && !strings.Contains(args, "=[[") }
	name, args, _ := strings.Cut(call, "(")
	if strings.Contains(name, " ") || fits(args) {
		return call
	}
	if first, _, _ := strings.Cut(args, ", "); fits(first) {
		return name + "(" + first + ", …)"
	}
	return name + "(…)"
}
