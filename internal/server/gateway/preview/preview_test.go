package preview

import (
	"context"
	"crypto"
	"fmt"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const shop = `DIALECT 1;
CREATE TABLE item (sku TEXT PRIMARY KEY);
CREATE ACTION add(:sku TEXT) PUBLIC AS BEGIN INSERT INTO item VALUES (:sku); END;`

// A pull request is tested on a preview, pushed again, forgotten, and its preview goes. Another one is kept under a new
// name.
func TestLifeOfAPreview(t *testing.T) {
	now := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	owner, ci := ledgertest.Key("alice"), ledgertest.Key("ci")
	r, err := repo.InMemory(owner, repo.Options{Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = r.Close() }()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, account := context.Background(), keys.Account(ci)
	add := func(key crypto.Signer, branch, sku string) error {
		_, err := r.Call(ctx, key, repo.Call{Branch: branch, Contract: "shop", Action: "add", Args: map[string]any{"sku": sku}})
		return err
	}
	_, err = r.Deploy(ctx, owner, "", "shop", shop)
	must(err)
	must(add(owner, "", "tea"))

	if _, err := Make(r, owner, ci, "pr-41"); !fault.Is(err, "AG0501") {
		t.Errorf("a stranger makes a preview: %v", err)
	}
	must(r.Change(ctx, owner, dd.Grant{Role: dd.Writer, Pattern: Folder + "*", Account: account}))
	for range 2 { // each push begins with the rows of main
		b, err := Make(r, owner, ci, "pr-41")
		must(err)
		if !b.Scratch || b.Name != "preview/pr-41" {
			t.Errorf("%+v", b)
		}
		must(add(owner, b.Name, "rum"))
	}
	_, err = r.CreateBranch("preview/real", "main", owner, false)
	must(err)
	if _, err := Make(r, owner, ci, "real"); !fault.Is(err, "AG0702") {
		t.Errorf("a preview replaces a branch that can be merged: %v", err)
	}
	_, err = Make(r, owner, ci, "pr-42")
	must(err)
	must(r.RenameBranch("preview/pr-42", "kept"))

	now = now.Add(Life - time.Second)
	_, err = Make(r, owner, ci, "pr-43")
	must(err)
	must(Sweep(r))
	if _, err := r.Ledger().Record("preview/pr-41"); err != nil {
		t.Errorf("too early: %v", err)
	}
	now = now.Add(time.Second)
	must(Sweep(r))
	for name, stays := range map[string]bool{"main": true, "kept": true, "preview/real": true, "preview/pr-43": true, "preview/pr-41": false} {
		if _, err := r.Ledger().Record(name); (err == nil) != stays {
			t.Errorf("%s after a week: %v", name, err)
		}
	}
	must(Delete(r, account, "pr-43"))

	machine := ledgertest.Key("machine") // it has no right to write
	b, err := Make(r, machine, ci, "pr-44")
	must(err)
	if b.Creator != account || !ci.Equal(Producer(r, machine, ci, b.Name)) || !machine.Equal(Producer(r, machine, ci, "main")) {
		t.Errorf("who makes the blocks? %+v", b)
	}
	must(add(ci, b.Name, "rum"))
	if err := Delete(r, objectstore.Account("ag1nobody"), "pr-43"); !fault.Is(err, "AG0501") {
		t.Errorf("a stranger learns that there is no preview: %v", err)
	}

	// The owner's copies get all previews, and take only so many branches.
	for i := range 499 {
		_, err = r.CreateBranch(fmt.Sprint(Folder, "flood-", i), "main", owner, true)
		must(err)
	}
	if _, err := Make(r, owner, ci, "one-more"); !fault.Is(err, "AG0105") {
		t.Errorf("a stolen token makes previews without end: %v", err)
	}
	_, err = Make(r, owner, ci, "pr-44") // one that is there can be made anew
	must(err)
}
