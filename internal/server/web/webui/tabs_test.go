package webui

import (
	"context"
	"regexp"
	"strings"
	"testing"
)

func TestEachPageHasATab(t *testing.T) {
	for _, route := range Routes() {
		kind := strings.Split(route, "/")[1]
		if strings.HasPrefix(kind, "{") {
			continue
		}
		holders := 0
		for _, tab := range tabs {
			if tab.has(kind) {
				holders++
			}
		}
		if holders != 1 && kind != "check" { // that page has no header
			t.Errorf("%s is in %d tabs", route, holders)
		}
	}
}

func TestTabsMarkThePage(t *testing.T) {
	s := shopWithBranch(t)
	current := regexp.MustCompile(`<a href="[^"]*" aria-current="\w+">([A-Z]\w+)</a>`)
	for path, want := range map[string]string{
		"/shop/":                       "Data Overview",
		"/shop/files":                  "Data Files",
		"/shop/contracts/shop":         "Data",
		"/shop/activity":               "History Activity",
		"/shop/compare/main...eu/west": "Branches",
		"/shop/requests":               "Requests",
		"/shop/settings":               "Settings Review",
		"/shop/trust":                  "Settings Trust",
	} {
		_, text := s.get("alice", path)
		var marked []string
		for _, match := range current.FindAllStringSubmatch(text, -1) {
			marked = append(marked, match[1])
		}
		if got := strings.Join(marked, " "); got != want {
			t.Errorf("%s marks %q, want %q", path, got, want)
		}
	}
}

func TestTablesKeepTheirContractIfTheyNeedIt(t *testing.T) {
	s := open(t)
	if _, err := s.Deploy(context.Background(), keyOf("alice"), "", "depot", "DIALECT 1; CREATE TABLE item (id INTEGER PRIMARY KEY);"); err != nil {
		t.Fatal(err)
	}
	s.pageHas("alice", "/shop/tables", ">shop.item<", ">depot.item<", ">sale<")
}
