package waiting_test

import (
	"crypto/ed25519"
	"crypto/rand"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/waiting"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Each step in these tests has one letter as its name, which is the first byte of its id.

func idOf(name rune) objectstore.Hash { return objectstore.Hash{byte(name)} }

func namesOf(steps []request.Step) string {
	var names []byte
	for _, step := range steps {
		names = append(names, step.ID[0])
	}
	return string(names)
}

// work signs the steps of one author. They were made in the order of the alphabet.
type work struct {
	t     *testing.T
	needs map[rune]string
}

func (w work) step(name rune) request.Step {
	w.t.Helper()
	key := ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize))
	q := sqlcontract.Request{
		Kind: sqlcontract.KindCall, Ledger: idOf('L'), Contract: "shop", Action: "edit", Account: keys.Account(key),
		Salt: idOf(name), Created: time.UnixMilli(int64(name)),
	}
	for _, needed := range w.needs[name] {
		q.Needs = append(q.Needs, w.header(needed).Once())
	}
	signed, err := sqlcontract.New(q, key, rand.Reader)
	if err != nil {
		w.t.Fatal(err)
	}
	return request.Step{ID: idOf(name), Transactions: []sqlcontract.Transaction{signed}}
}

func (w work) header(name rune) sqlcontract.Header {
	w.t.Helper()
	h, err := sqlcontract.DecodeHeader(w.step(name).Transactions[0].Data)
	if err != nil {
		w.t.Fatal(err)
	}
	return h
}

func (w work) steps(names string) (steps []request.Step) {
	for _, name := range names {
		steps = append(steps, w.step(name))
	}
	return steps
}

func TestAPlanIncludesTheArrivedStepsThatWaitingOnesNeed(t *testing.T) {
	for _, c := range []struct {
		story, landed, waiting string
		needs                  map[rune]string
		want                   string
	}{
		{"independent steps", "ab", "c", nil, ""},
		{"a child needs its parent", "ab", "c", map[rune]string{'c': "a"}, "a"},
		{"the parent needs an earlier step", "abc", "d", map[rune]string{'d': "c", 'c': "a"}, "ac"},
		{"only an arrived step has a need", "ab", "c", map[rune]string{'b': "a"}, ""},
		{"the needed step still waits", "a", "bc", map[rune]string{'c': "b"}, ""},
	} {
		w := work{t, c.needs}
		needed, err := waiting.NeededSteps(w.steps(c.landed), w.steps(c.waiting))
		if err != nil || namesOf(needed) != c.want {
			t.Errorf("%s: got %q, %v; want %q", c.story, namesOf(needed), err, c.want)
		}
	}
}

func TestArrivedAndWaitingStepsReturnToTheOrderOfTheirAuthor(t *testing.T) {
	for _, c := range []struct{ landed, waiting, want string }{
		{"", "ba", "ba"},
		{"ac", "b", "abc"},
		{"c", "abd", "abcd"},
	} {
		w := work{t: t}
		var landed []waiting.DatedStep
		for _, name := range c.landed {
			landed = append(landed, waiting.DatedStep{w.step(name), w.header(name).Created})
		}
		all, err := waiting.InOrderOfCreation(landed, w.steps(c.waiting))
		if err != nil || namesOf(all) != c.want {
			t.Errorf("%q and %q: got %q, %v; want %q", c.landed, c.waiting, namesOf(all), err, c.want)
		}
	}
}

func TestRequestsOutsideAPlanKeepTheirPlaces(t *testing.T) {
	for _, c := range []struct{ steps, requests, want string }{
		{"ba", "ab", "ba"},
		{"ca", "abc", "cba"},
		{"xca", "abc", "cba"},
		{"", "abc", "abc"},
	} {
		var list []request.Status
		for _, name := range c.requests {
			list = append(list, request.Status{ID: idOf(name)})
		}
		waiting.SortLike(work{t: t}.steps(c.steps), list)

		var got []byte
		for _, st := range list {
			got = append(got, st.ID[0])
		}
		if string(got) != c.want {
			t.Errorf("%q in the order of %q: got %q, want %q", c.requests, c.steps, got, c.want)
		}
	}
}

func TestFailingWorkCountsAsPlannedOnlyWhileItsReplacementWaits(t *testing.T) {
	judged := waiting.JudgedWork{Planned: []objectstore.Hash{idOf('a')}, Excluded: []objectstore.Hash{idOf('x')}}
	w := work{t: t}
	if got := judged.MadeOnHead(w.steps("axb")); !slices.Equal(got, []objectstore.Hash{idOf('a'), idOf('x')}) {
		t.Errorf("while the replacement waits: got %v", got)
	}
	if got := judged.MadeOnHead(w.steps("xb")); got != nil {
		t.Errorf("after it has gone: got %v", got)
	}
}

// editsOf reads edits such as "a:row=new". An edit without a value deletes its row.
func editsOf(text string) (rows []waiting.EditedRow) {
	for _, edit := range strings.Fields(text) {
		key, value, _ := strings.Cut(edit[2:], "=")
		rows = append(rows, waiting.EditedRow{EditedKey: waiting.EditedKey{idOf(rune(edit[0])), key}, New: []byte(value)})
	}
	return rows
}

// Step a is earlier work, which an open conflict may have hidden from the author of step b.
func TestALaterStepDiffersIfHiddenWorkChangesWhichRowsItMeets(t *testing.T) {
	for _, c := range []struct {
		story, meant, made string
		differs            bool
	}{
		{"both steps change their own rows", "b:2=x", "a:1=x b:2=x", false},
		{"it deletes a row that its author has not deleted", "b:2", "a:1=x b:1 b:2", true},
		{"it misses a row that the hidden step has changed", "b:1=y", "a:1=x", true},
		{"the hidden step has made the same change", "b:1=x", "a:1=x", false},
		{"its author has seen the earlier step", "a:1=x b:1=y", "a:1=x", false},
	} {
		got := waiting.StepsWithOtherRows(editsOf(c.meant), editsOf(c.made), work{t: t}.steps("b"))
		want := map[objectstore.Hash]bool{}
		if c.differs {
			want[idOf('b')] = true
		}
		if !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", c.story, got, want)
		}
	}
}
