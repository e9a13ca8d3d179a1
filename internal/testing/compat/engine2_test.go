package compat_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestUpgradeToEngine2 upgrades the ledger of the first release, while a request and two branches wait.
func TestUpgradeToEngine2(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unpack(t)
	s.ok("-C shop call shop.sell sku=tea n=1 --branch east -c")
	s.ok("-C shop call shop.set_price sku=mint price=333 --branch west -c")
	s.ok("-C shop request call shop.sell sku=mint n=1 -o ../early.request")
	s.ok("clone shop copy")
	s.ok("init private --origin shop")
	s.write("long.sql", []byte("DIALECT 1;\nCREATE TABLE page (id INTEGER PRIMARY KEY, body TEXT);\n"))
	s.ok("-C shop deploy ../long.sql --yes")
	long := "-C shop sql INSERT~INTO~long.page~VALUES(1,'" + strings.Repeat("x", 2<<20) + "')"
	s.refuses(long, "aergo dd engine 2")
	before := s.field("-C shop show main", "block")

	s.ok("-C shop dd engine 2")
	if after := s.field("-C shop show main", "block"); after != before || string(s.read("shop/.aergo/format")) != "2\n" {
		t.Errorf("the head has moved from %s to %s, or the folder is not marked", before, after)
	}
	s.ok(long)
	s.ok("-C shop submit ../early.request")
	s.ok("-C shop call shop.sell sku=tea n=1 --branch east")
	s.ok("-C shop merge east")
	s.ok("-C shop merge west --consistent")
	s.ok("-C shop "+items, "mint,333,42,9\ntea,475,3,50\n")
	s.ok("-C shop verify --full")
	s.ok("-C shop proof verify ../row.proof")
	s.ok("-C shop proof tx " + s.field("-C shop log "+before+" -n 1", "transaction") + " -o ../old.proof")
	s.ok("proof verify old.proof --ledger " + string(s.read("shop.id")))
	s.ok("-C copy pull --verify full")
	s.ok("-C copy query SELECT~length(body)~FROM~long.page --format csv", "2097152")

	s.refuses("init behind --origin shop --engine 1", "cannot continue it with engine 1")
	s.ok("-C private call shop.sell sku=mint n=1")
	s.ok("-C private pull")
	s.ok("-C private dd show", "engine 2")
	s.ok("-C private verify --full")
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
