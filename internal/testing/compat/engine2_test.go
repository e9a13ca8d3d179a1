package compat_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestUpgradeToEngine2 activates only the next engine in the ledger of the first release.
func TestUpgradeToEngine2(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpack(t)
	s.ok("clone shop copy")
	before := s.field("-C shop show main", "block")

	s.ok("-C shop dd engine 2")
	if after := s.field("-C shop show main", "block"); after != before || string(s.read("shop/.aergo/format")) != "2\n" {
		t.Errorf("the head has moved from %s to %s, or the folder is not marked", before, after)
	}
	s.write("long.sql", []byte("DIALECT 1;\nCREATE TABLE page (id INTEGER PRIMARY KEY, body TEXT);\n"))
	s.ok("-C shop deploy ../long.sql --yes")
	s.ok("-C shop sql INSERT~INTO~long.page~VALUES(1,'" + strings.Repeat("x", 2<<20) + "')")
	s.ok("-C shop "+items, stock)
	s.ok("-C shop verify --full")
	s.ok("-C shop proof verify ../row.proof")
	s.ok("-C shop proof tx " + s.field("-C shop log "+before+" -n 1", "transaction") + " -o ../old.proof")
	s.ok("proof verify old.proof --ledger " + string(s.read("shop.id")))
	s.ok("-C copy pull --verify full")
	s.ok("-C copy query SELECT~length(body)~FROM~long.page --format csv", "2097152")
}

// TestTooMuchWork follows a call that needs little work on its branch, and too much on main.
func TestTooMuchWork(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := newShell(t)
	s.write("mill.sql", []byte(`DIALECT 1;
CREATE TABLE sack (id INTEGER PRIMARY KEY, kilos INTEGER NOT NULL);
CREATE ACTION fill() PUBLIC AS BEGIN
  INSERT INTO sack WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i, 50 FROM n;
END;
CREATE ACTION weigh() PUBLIC AS BEGIN INSERT INTO sack SELECT 0, coalesce(sum(kilos), 0) FROM sack; END;`))
	s.ok("init")
	s.ok("deploy mill.sql --yes")
	s.ok("call mill.weigh --gas 500 --branch side -c")
	s.ok("call mill.fill")
	head := s.field("show main", "block")
	s.refuses("call mill.weigh --gas 500", "--gas N")
	s.refuses("merge side", "--consistent")
	s.refuses("cherry-pick side", "AG0944")
	if s.field("show main", "block") != head {
		t.Error("a block was made")
	}
	s.ok("call mill.weigh --gas 5000 --branch enough -c")
	s.ok("merge side --consistent")
	s.ok("verify --full")
}
