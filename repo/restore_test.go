package repo_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (s *story) restoreRows(rev string, only ...string) repo.RestoreResult {
	s.Helper()
	res, err := s.RestoreRows(ctx, s.key, rev, repo.RestoreOptions{Only: only})
	if err != nil || len(res.Conflicts) > 0 {
		s.Fatalf("restore %s: %v %v", rev, res.Conflicts, err)
	}
	return res
}

func (s *story) refusesRestore(code, rev string, o repo.RestoreOptions) {
	s.Helper()
	before := s.heads()
	if _, err := s.RestoreRows(ctx, s.key, rev, o); !fault.Is(err, code) || s.heads() != before {
		s.Errorf("restore %s %v: %v, want %s and no block", rev, o.Only, err, code)
	}
}

func (s *story) isAsAt(rev, sql string) {
	s.Helper()
	if got, want := s.query("", sql), s.query(rev, sql); got != want {
		s.Errorf("%s gives\n%s, and at %s\n%s", sql, got, rev, want)
	}
}

func TestRestoreRows(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const people = "DIALECT 1;\nCREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT);\n"
	const visits = "CREATE TABLE visit (id INTEGER PRIMARY KEY) APPEND ONLY;\n"
	for name, play := range map[string]func(*story){
		"a sale is refunded once": func(s *story) {
			s.deploy("", "shop", stall)
			s.call("", "shop", "add", args{"sku": "tea", "price": 4, "stock": 10})
			s.call("", "shop", "sell", args{"sku": "tea", "n": 3})
			s.restoreRows("#2")
			s.isAsAt("#2", "SELECT * FROM shop.item")
			if _, err := s.Revert(ctx, s.key, "#3", repo.RevertOptions{}); !fault.Is(err, fault.NothingToPick) {
				s.Errorf("the revert of a sale that a restore has undone: %v", err)
			}
			s.restoreRows("#3")
			s.revert("#3", repo.RevertOptions{})
			s.isAsAt("#2", "SELECT * FROM shop.item")
		},
		"a call after the preview is not lost": func(s *story) {
			s.deploy("", "shop", stall)
			s.call("", "shop", "kind", args{"name": "drink"})
			seen := sure(s.RestoreRows(ctx, s.key, "#1", repo.RestoreOptions{DryRun: true}))
			s.call("", "shop", "add", args{"sku": "tea", "price": 4, "kind": "drink"})
			s.refusesRestore(fault.BranchChanged, "#1", repo.RestoreOptions{Effect: seen.Effect})
			if res := sure(s.RestoreRows(ctx, s.key, "#1", repo.RestoreOptions{Only: []string{"shop.kind"}})); len(res.Conflicts) != 1 || !res.Block.IsZero() {
				s.Errorf("a restore has taken the parent of a row: %v", res.Conflicts)
			}
		},
		"guarantees hold": func(s *story) {
			s.deploy("", "people", people+visits)
			s.deploy("", "shop", stall+"OWNER MAY NOT (WRITE);")
			s.typed("", "INSERT INTO people.person VALUES (1, 'Ann')")
			s.typed("", "INSERT INTO people.visit VALUES (1)")
			s.call("", "shop", "kind", args{"name": "drink"})
			s.refusesRestore(fault.AppendOnlyViolation, "#2", repo.RestoreOptions{})
			s.refusesRestore(fault.PermissionDenied, "#2", repo.RestoreOptions{Only: []string{"shop"}})
			s.restoreRows("#2", "people.person")
			s.isAsAt("#2", "SELECT * FROM people.person")
		},
		"a dropped table comes back without its erased row": func(s *story) {
			s.deploy("", "people", people+visits)
			s.typed("", "INSERT INTO people.person VALUES (1, 'Ann'), (2, 'Ben')")
			sure(s.Alter(ctx, s.key, "", "DROP TABLE people.person"))
			s.verify()
			s.eraseRow(1)
			res := s.restoreRows("#2")
			if got := s.query("", "SELECT name FROM people.person"); got != "Ben\n" || !strings.Contains(fmt.Sprint(res.Notes), "Erased") {
				s.Errorf("restored %q, with the notes %q", got, res.Notes)
			}
		},
		"a migrated table must be named": func(s *story) {
			s.deploy("", "people", people)
			s.typed("", "INSERT INTO people.person VALUES (1, 'Ann')")
			s.deploy("", "people", people+"MIGRATION FROM 1 AS BEGIN UPDATE person SET name = ''; END;")
			s.refusesRestore(fault.RevertSchemaChanged, "#2", repo.RestoreOptions{})
			s.restoreRows("#2", "people.person")
			s.isAsAt("#2", "SELECT * FROM people.person")
			s.deploy("", "people", strings.Replace(people, "TEXT", "BLOB", 1)+"MIGRATION FROM 2 AS BEGIN INSERT INTO person SELECT id, NULL FROM old.person; END;")
			s.refusesRestore(fault.RevertSchemaChanged, "#2", repo.RestoreOptions{Only: []string{"people.person"}})
			s.verify()
		},
		"a number belongs to the branch that is restored": func(s *story) {
			s.deploy("", "shop", stall)
			s.branch("side")
			s.call("", "shop", "kind", args{"name": "drink"})
			first := s.call("side", "shop", "kind", args{"name": "food"})
			s.call("side", "shop", "kind", args{"name": "toy"})
			s.refusesRestore(fault.NothingToPick, "side", repo.RestoreOptions{})
			if res := sure(s.RestoreRows(ctx, s.key, "#2", repo.RestoreOptions{Into: "side"})); res.To.ID != first.Block {
				s.Errorf("restored block %s", res.To.ID)
			}
			s.merge("side", "main", repo.MergeOptions{})
			if got := s.query("", "SELECT name FROM shop.kind"); got != "drink\nfood\n" {
				s.Errorf("after the merge of a restore: %q", got)
			}
			s.verify()
		},
	} {
		t.Run(name, func(t *testing.T) { play(begin(t, fixed(1))) })
	}
}

// The constraints hold after each part of a large restore. If they cannot, it is one transaction, or changes nothing.
func TestRestoreInParts(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const source = `DIALECT 1;
CREATE TABLE page (id INTEGER PRIMARY KEY, volume INTEGER REFERENCES volume, next INTEGER REFERENCES page, body BLOB);
CREATE TABLE volume (id INTEGER PRIMARY KEY);
CREATE ACTION fill(:n INTEGER, :next INTEGER DEFAULT NULL) PUBLIC AS BEGIN
  INSERT INTO volume VALUES (1);
  INSERT INTO page WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < :n) SELECT i, 1, iif(i = 100, :next, NULL), zeroblob(60000) FROM c;
END;
CREATE ACTION clear() PUBLIC AS BEGIN DELETE FROM page; DELETE FROM volume; END;`
	const pages = "SELECT count(*), sum(next) FROM book.page"
	cleared := func(filled args) *story {
		s := begin(t, repo.Options{})
		s.deploy("", "book", source)
		sure(s.Call(ctx, s.key, repo.Call{Contract: "book", Action: "fill", Args: filled, GasLimit: sqlcontract.MaxGas}))
		s.call("", "book", "clear", nil)
		return s
	}
	s := cleared(args{"n": 150})
	for _, rev := range []string{"#2", "#1"} {
		if !s.restoreRows(rev).InParts {
			t.Errorf("the restore to %s was not made in parts", rev)
		}
		s.isAsAt(rev, pages)
	}
	s.verify()

	s = cleared(args{"n": 150, "next": 150})
	s.restoreRows("#2")
	s.isAsAt("#2", pages)

	s = cleared(args{"n": 300, "next": 300})
	s.refusesRestore(fault.RevertTooLarge, "#2", repo.RestoreOptions{})
	s.isAsAt("#3", pages)
}
