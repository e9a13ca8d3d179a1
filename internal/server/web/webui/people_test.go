package webui

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/keys"
)

func TestPeopleInPages(t *testing.T) {
	e := explored{open(t)}
	for i := range peopleLines + 1 {
		name := fmt.Sprintf("clerk-%03d", i)
		descriptor, _, err := keys.Descriptor(keys.PublicLine(keyOf(name), ""))
		if err != nil {
			t.Fatal(err)
		}
		e.change(dd.AddIdentity{Name: name, Descriptor: descriptor})
	}
	clerk, unnamed := keys.Account(keyOf("clerk-100")), keys.Account(keyOf("bob"))
	e.change(dd.Grant{Role: dd.Writer, Pattern: "eu/*", Account: clerk})
	e.change(dd.Grant{Role: dd.Reader, Pattern: "us/*", Account: unnamed})

	first := e.sees("/shop/people", "clerk-000")
	if strings.Contains(first, ">clerk-100<") {
		t.Error("the first page lists everybody")
	}
	second := e.follow(first, "More people", "eu/", "us/")
	e.follow(second, "clerk-100", "writer")
	e.sees("/shop/people/"+string(clerk), "clerk-100", "writer")
	e.sees("/shop/people/"+string(unnamed), "reader")
	for path, want := range map[string]int{
		"/shop/search?q=clerk-100": http.StatusSeeOther, "/shop/people/clerk-101": http.StatusNotFound, "/shop/people?from=%ff": http.StatusBadRequest,
	} {
		if status, _ := e.get("alice", path); status != want {
			t.Errorf("%s: status %d, want %d", path, status, want)
		}
	}

	// Pages of one person end at every place, also among the accounts without a name.
	var everybody []Person
	_, text := e.get("alice", "/shop/people.json")
	if err := json.Unmarshal([]byte(text), &everybody); err != nil || len(everybody) != peopleLines+3 {
		t.Fatalf("the JSON has %d people (%v)", len(everybody), err)
	}
	state, err := e.Ledger().DD().Head()
	if err != nil {
		t.Fatal(err)
	}
	var list peopleList
	for range len(everybody) {
		if list, err = listPeople(state, list.Next, 1); err != nil {
			t.Fatal(err)
		}
		everybody = slices.DeleteFunc(everybody, func(p Person) bool { return p.Account == list.People[0].Account })
	}
	if len(everybody) > 0 || list.Next != "" {
		t.Errorf("the pages lack %v, and go on at %q", everybody, list.Next)
	}
}
