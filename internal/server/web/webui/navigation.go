package webui

import (
	"cmp"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
)

// The picker's form sends a day and a time of day. Without scripts, a form cannot join them with the branch, so the server redirects.
const (
	dayParameter   = "as-of"
	clockParameter = "as-of-time"
)

// pickedTime joins the fields of the picker's form. A time without a day is one of today, and names that day so that its address lasts.
func (v *visit) pickedTime() string {
	day, clock := v.Asked(dayParameter), v.Asked(clockParameter)
	if clock == "" {
		return day
	}
	return cmp.Or(day, v.Ledger.Now().Local().Format(time.DateOnly)) + "T" + clock
}

// pageKind returns the first element of the page's path.
func (v *visit) pageKind() string {
	kind, _, _ := strings.Cut(strings.TrimPrefix(v.Path, "/"), "/")
	return kind
}

// ShowsRevision reports whether the page depends on the chosen branch and time.
func (v *visit) ShowsRevision() bool {
	return slices.Contains([]string{"", "tables", "rows", "import", "sql", "files", "history", "contracts", "activity", "search"}, v.pageKind())
}

// revision is the parameter "at" in the two parts that the picker changes.
type revision struct {
	Name string // of a branch, tag or block
	Time string // empty: now
}

// Day returns Time without its time of day.
func (r revision) Day() string {
	day, _, _ := strings.Cut(r.Time, "T")
	return day
}

// Clock returns the time of day, or "" for the end of the day.
func (r revision) Clock() string {
	_, clock, _ := strings.Cut(r.Time, "T")
	return clock
}

// Revision returns what the visitor has chosen to see.
func (v *visit) Revision() revision {
	name, moment, _ := strings.Cut(cmp.Or(v.r.PathValue("branch"), v.At()), "@")
	if _, err := time.Parse(time.DateOnly, name); err == nil && moment == "" {
		_, noBranch := v.Branch(name)
		_, noTag := v.Tag(name)
		if noBranch != nil && noTag != nil { // a name wins over a day, as in Resolve
			name, moment = "", name
		}
	}
	return revision{cmp.Or(name, string(v.CurrentName())), moment}
}

// ViewedBranch returns the branch whose newest block the visitor sees, or "" for any other revision.
func (v *visit) ViewedBranch() string {
	b, err := v.Branch(v.At())
	if err != nil || b.Deleted {
		return ""
	}
	return b.Name
}

// pickerTarget returns the page that another branch or day leads to: this one with its filters, or else the front page.
func (v *visit) pickerTarget() (path string, q url.Values) {
	switch {
	case !v.ShowsRevision():
		return v.Place + "/", url.Values{}
	case v.pageKind() == "history":
		return v.Place + "/history", url.Values{}
	}
	q = v.r.URL.Query()
	for _, name := range []string{"at", dayParameter, clockParameter, "page", "code"} {
		q.Del(name)
	}
	return v.Place + v.Path, q
}

// Pick returns the address of the page for a branch at a time. An empty time is now.
func (v *visit) Pick(branch, moment string) string {
	path, q := v.pickerTarget()
	switch {
	case moment != "":
		return address(path, q, branch+"@"+moment)
	case branch == string(v.CurrentName()):
		return address(path, q, "")
	}
	return address(path, q, branch)
}

// picker is the menu of branches and days.
type picker struct {
	revision
	Branches    []pickerLink
	AllBranches string     // address of the whole list, if Branches is only its beginning
	Action      string     // of the form for a day
	Parameters  url.Values // that the form keeps
}

type pickerLink struct{ Name, Address string }

// Picker offers the branches that the visitor may read.
func (v *visit) Picker() (picker, error) {
	p := picker{revision: v.Revision()}
	p.Action, p.Parameters = v.pickerTarget()
	p.Parameters.Set("at", p.Name)
	branches, err := v.RecentBranches()
	if len(branches) > pickerLines && v.mayOpen("GET /branches") {
		branches, p.AllBranches = branches[:pickerLines], v.To("branches")
	}
	for _, b := range branches {
		p.Branches = append(p.Branches, pickerLink{b.Name, v.Pick(b.Name, p.Time)})
	}
	return p, err
}

func isWorkingBranch(b ledger.Branch) bool { return !b.Deleted && b.Name != mergerequest.Branch }

// RecentBranches lists the branches on which people work: the default one, and then the most recently changed.
func (v *visit) RecentBranches() ([]ledger.Branch, error) {
	all, err := v.Branches()
	all = slices.DeleteFunc(all, func(b ledger.Branch) bool { return !isWorkingBranch(b) })
	slices.SortStableFunc(all, func(a, b ledger.Branch) int {
		switch {
		case a.Current == b.Current:
			return b.Time.Compare(a.Time)
		case a.Current:
			return -1
		}
		return 1
	})
	return all, err
}
