package rules_test

import (
	"crypto"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqldriver"
)

// observedKey runs a function in the middle of the first method that uses it.
type observedKey struct {
	crypto.Signer
	firstUse func()
	used     atomic.Bool
}

func (k *observedKey) Public() crypto.PublicKey {
	if !k.used.Swap(true) {
		k.firstUse()
	}
	return k.Signer.Public()
}

func (s *shop) switchingKey() crypto.Signer {
	return &observedKey{Signer: s.key, firstUse: func() { check(s.Switch("trial")) }}
}

// wantOn checks that a write which begins on a branch moves that one, and leaves trial alone.
func (s *shop) wantOn(branch, what string, write func() error) {
	s.t.Helper()
	check(s.Switch(branch))
	own, trial := s.head(branch), s.head("trial")
	err := write()
	movedOwn, movedTrial := s.head(branch) != own, s.head("trial") != trial
	if err != nil || !movedOwn || movedTrial {
		s.t.Errorf("%s: error %v, its branch has moved: %t, trial has moved: %t", what, err, movedOwn, movedTrial)
	}
}

func TestASwitchRedirectsNoMethod(t *testing.T) {
	// These take a key, but do not move the current branch.
	const others = `Archive AsUnit CallAhead CatchUp Change CreateBranch CreateOwnBranch Deliver Enroll MergeWaitingImports NewWriter Node OnSideBranch PrepareRevocation PrepareWork
		Push PushRequests PushWork ReconcileWith Redo Reject ReturnRefusals Run RunContributions SetPolicy SwitchAt TrackOrigin UpdateTeam`
	arguments := map[string][]any{
		"Alter":        {[]string{"CREATE TABLE shop.post (id INTEGER PRIMARY KEY)"}},
		"Call":         {},
		"CherryPick":   {"sale"},
		"Deploy":       {"", "other", fmt.Sprintf(source, 2)},
		"Exec":         {"", takeTen},
		"Merge":        {"sale"},
		"Rebase":       {"sale"},
		"RebaseWith":   {"sale"},
		"RequestMerge": {repo.Merge{Source: "sale"}},
		"RestoreRows":  {"main~1"},
		"Revert":       {"main"},
		"Settle":       {[]request.Choice{{Take: merge.Theirs}}},
		"Undo":         {1},
	}
	for i, m := range methodsOf(repo.Node{}) {
		if !takes[crypto.Signer](m) || m.isIn(others) || m.isIn(reading) || m.isIn(serving) {
			continue
		}
		s := newShop(t)
		must(s.CreateBranch("sale", "main", s.key, false))
		must(s.Exec(ctx, s.key, "sale", takeTen))
		must(s.Exec(ctx, s.key, "main", "UPDATE shop.stock SET n = 50"))
		if m.name == "Settle" {
			must(s.Merge(ctx, s.key, "sale", repo.MergeOptions{Consistent: true}))
		}
		must(s.CreateBranch("work", "main~1", s.key, false))

		write := func() error { return s.try(methodsOf(s.Node(nil))[i], append(arguments[m.name], s.switchingKey())...) }
		if m.isIn("Rebase RebaseWith") { // main cannot be rebased
			s.wantOn("work", m.name, write)
		} else {
			s.wantOn("main", m.name, write)
		}
	}
}

func TestASwitchRedirectsNoTransaction(t *testing.T) {
	s := newShop(t)
	s.wantOn("main", "Transaction", func() error {
		tx := s.selling()
		check(s.Switch("trial"))
		return errorOf(tx.Commit(ctx, s.Repository, s.key))
	})
	s.wantOn("main", "Writer", func() error {
		writer := must(s.NewWriter(s.switchingKey(), "", 0, nil))
		check(writer.Add(ctx, 1, sell))
		return writer.Close(ctx)
	})
	s.wantOn("main", "a script", func() error {
		db := s.db(sqldriver.Options{Key: s.switchingKey()})
		return errorOf(db.Exec("CREATE TABLE shop.a (id INTEGER PRIMARY KEY); " + takeTen))
	})

	for _, write := range []struct{ database, sql string }{
		{"", takeTen},
		{"", "CREATE TABLE shop.b (id INTEGER PRIMARY KEY)"},
		{"site", "CREATE TABLE post (id INTEGER PRIMARY KEY)"},
		{"", "INSERT INTO site.post VALUES (1)"},
	} {
		s.wantOn("main", write.sql, func() error {
			tx := must(s.db(sqldriver.Options{Database: write.database}).Begin())
			check(s.Switch("trial"))
			must(tx.Exec(write.sql))
			return tx.Commit()
		})
	}
}

func TestATransactionDoesNotFollowItsNameToAnotherBranch(t *testing.T) {
	s := newShop(t)
	check(s.Switch("trial"))
	tx := s.selling()
	check(s.RenameBranch("trial", "old"))
	must(s.CreateBranch("trial", "main", s.key, false))
	wantError(t, "Commit", errorOf(tx.Commit(ctx, s.Repository, s.key)), repo.ErrSerialization)
}

func TestAMissingFolderOpensNoOtherLedger(t *testing.T) {
	books := t.TempDir()
	check(must(repo.Init(books, must(keys.New(nil)), repo.Options{})).Close())
	north := filepath.Join(books, "tenants", "north")
	db := must(sql.Open(sqldriver.Name, north))
	defer db.Close()

	wantError(t, "Open", errorOf(repo.Open(north, repo.Options{})), repo.ErrNoLedger)
	wantError(t, "Detach", repo.Detach(north, true, repo.Options{}), repo.ErrNoLedger)
	wantError(t, "OpenFolder", errorOf(repo.OpenFolder(north, nil, repo.Options{})), repo.ErrNotFound)
	wantError(t, "the driver", db.Ping(), repo.ErrNoLedger)

	check(os.MkdirAll(north, 0o755))
	wantError(t, "a folder that exists", db.Ping(), nil)
}
