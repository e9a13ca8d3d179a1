package webui

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/server/host/horde"
)

// A tab is a group of pages. Each page is named by the first element of its path.
type tab struct {
	label   string
	pages   []tabPage // the tab leads to the first one that the visitor can open
	details []string  // the pages to which those lead
}

type tabPage struct{ kind, label string }

var tabs = []tab{
	{"Data", []tabPage{{"", "Overview"}, {"tables", "Tables"}, {"files", "Files"}, {"contracts", "Contracts"}}, []string{"rows", "import", "search"}},
	{"History", []tabPage{{"history", "Changes"}, {"activity", "Activity"}}, []string{"blocks", "transactions", "revert"}},
	{"Branches", []tabPage{{"branches", "Branches"}}, []string{"compare"}},
	{"Requests", []tabPage{{"merge-requests", "Requests"}}, []string{"requests"}},
	{"SQL", []tabPage{{"sql", "SQL"}}, nil},
	{"Settings", []tabPage{{"settings", "Review"}, {"people", "People"}, {"trust", "Trust"}, {"nodes", "Nodes"}}, nil},
}

func (t tab) has(kind string) bool {
	return slices.Contains(t.details, kind) || slices.ContainsFunc(t.pages, func(p tabPage) bool { return p.kind == kind })
}

// navigationLink is a tab, or one of its pages.
type navigationLink struct {
	Label, Address string
	Current        bool
}

// Tabs returns the tabs of which the visitor can open a page.
func (v *visit) Tabs() (links []navigationLink) {
	for _, t := range tabs {
		if i := slices.IndexFunc(t.pages, v.offers); i >= 0 {
			links = append(links, navigationLink{t.label, v.To(t.pages[i].kind), t.has(v.pageKind())})
		}
	}
	return links
}

// TabPages returns the pages of a tab that has several, if the visitor is on one of them. Pages of details use the room for their data.
func (v *visit) TabPages() (links []navigationLink) {
	isCurrent := func(p tabPage) bool { return v.Path == "/"+p.kind }
	i := slices.IndexFunc(tabs, func(t tab) bool { return slices.ContainsFunc(t.pages, isCurrent) })
	if i < 0 {
		return nil
	}

	for _, p := range tabs[i].pages {
		if v.offers(p) {
			links = append(links, navigationLink{p.label, v.To(p.kind), isCurrent(p)})
		}
	}
	if len(links) < 2 {
		return nil
	}
	return links
}

// offers reports whether the ledger has a page, and the visitor may open it.
func (v *visit) offers(p tabPage) bool {
	switch p.kind {
	case "":
		return true
	case "nodes":
		if _, _, err := v.Contract("main", horde.Contract); err != nil {
			return false
		}
	}
	return v.mayOpen("GET /" + p.kind)
}
