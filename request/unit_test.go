package request_test

import (
	"reflect"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// member returns alice's call of an action on a branch.
func member(t testing.TB, branch byte, action string) sqlcontract.Transaction {
	t.Helper()
	q := sqlcontract.Request{
		Kind: sqlcontract.KindCall, Branch: objectstore.Hash{branch}, Contract: "shop", Action: action, Account: account, Created: time.UnixMilli(1),
	}
	tx, err := sqlcontract.New(q, ledgertest.Key("alice"), nil)
	if err != nil {
		t.Fatal(err)
	}
	return tx
}

func unit(t testing.TB, actions ...string) request.Request {
	t.Helper()
	var members []sqlcontract.Transaction
	for _, action := range actions {
		members = append(members, member(t, 1, action))
	}
	r, err := request.OfUnit(members)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func reparse(t *testing.T, r request.Request) (request.Request, error) {
	t.Helper()
	data, err := r.Bytes()
	if err != nil {
		t.Fatal(err)
	}
	return request.Parse(data)
}

func TestOfUnit(t *testing.T) {
	a, b := member(t, 1, "a"), member(t, 1, "b")
	r, err := request.OfUnit([]sqlcontract.Transaction{a, b})
	if err != nil {
		t.Fatal(err)
	}
	r, err = reparse(t, r)
	if err != nil || r.Version != 2 || r.ID() != b.ID() || r.Account() != account || !reflect.DeepEqual(r.Members(), []sqlcontract.Transaction{a, b}) {
		t.Errorf("%+v, %v", r, err)
	}
	if single := unit(t, "a"); single.Kind != request.Transaction || single.Version != 1 {
		t.Errorf("one member gives %+v", single)
	}

	for what, members := range map[string][]sqlcontract.Transaction{
		"no member": nil, "a member twice": {a, a}, "two branches": {a, member(t, 2, "b")}, "an erased member": {a, b.Bare()},
	} {
		if _, err := request.OfUnit(members); err == nil {
			t.Errorf("a unit with %s was made", what)
		}
	}
	b.Arguments = make([]byte, sqlcontract.MaxTransactionSize)
	if _, err := request.OfUnit([]sqlcontract.Transaction{a, b}); !fault.Is(err, fault.UnitTooLarge) {
		t.Errorf("a unit above the limit: %v", err)
	}
}

// TestVersion2 checks that exactly the units and the merges with terms have version 2.
func TestVersion2(t *testing.T) {
	merge := request.New(request.Merge, []byte("data"))
	if r := merge.With(request.Terms{}); r.Version != 1 || r.Terms != nil {
		t.Errorf("without terms: %+v", r)
	}
	joined, err := reparse(t, merge.With(request.Terms{AllOrNothing: true}).And(merge.With(request.Terms{FastForward: true})).And(merge))
	if err != nil || joined.ID() != merge.ID() || *joined.Terms != (request.Terms{AllOrNothing: true, FastForward: true}) {
		t.Errorf("three copies together: %+v, %v", joined, err)
	}

	changed := func(r request.Request, change func(*request.Request)) request.Request { change(&r); return r }
	for what, r := range map[string]request.Request{
		"a unit of version 1":       changed(unit(t, "a", "b"), func(r *request.Request) { r.Version = 1 }),
		"a unit that is cut off":    changed(unit(t, "a", "b"), func(r *request.Request) { r.Data = r.Data[:len(r.Data)-1] }),
		"a unit with further bytes": changed(unit(t, "a", "b"), func(r *request.Request) { r.Data = append(r.Data, 0) }),
		"a unit with terms":         unit(t, "a", "b").With(request.Terms{AllOrNothing: true}),
		"terms in version 1":        changed(joined, func(r *request.Request) { r.Version = 1 }),
		"empty terms":               changed(joined, func(r *request.Request) { r.Terms = &request.Terms{} }),
		"a call of version 2":       changed(unit(t, "a"), func(r *request.Request) { r.Version = 2 }),
	} {
		if _, err := reparse(t, r); err == nil {
			t.Errorf("%s was read", what)
		}
	}
}
