package compat_test

import (
	"fmt"
	"os"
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

// TestTheFirstReleaseMeetsAnEncryptedBucket uses a ledger of engine 1, to which release 1.0 would otherwise append plaintext.
func TestTheFirstReleaseMeetsAnEncryptedBucket(t *testing.T) {
	_, program := built(t, "AERGO_FIRST_RELEASE", "released")
	s := unpack(t)
	s.ok("-C shop store attach ../encrypted --encrypt")
	s.with(program).tooOld("clone encrypted copy")
	s.with(program).tooOld("-C shop call shop.sell sku=tea n=1")
}

// TestTheFirstReleaseMeetsEngine2 shows the program of release 1.0 a new and an upgraded ledger in every form.
func TestTheFirstReleaseMeetsEngine2(t *testing.T) {
	_, program := built(t, "AERGO_FIRST_RELEASE", "released")
	s := unpack(t)
	old := s.with(program)
	old.ok("clone shop early")
	old.ok("-C early call shop.sell sku=tea n=1 --branch work -c")
	s.ok("-C shop dd engine 2")
	s.ok("init fresh")
	s.write("shop.sql", must(os.ReadFile("testdata/shop.sql")))
	s.ok("-C fresh deploy ../shop.sql --yes")
	for _, name := range []string{"shop", "fresh"} {
		s.ok("-C " + name + " call shop.add_item sku=rum price=900 stock=9")
		s.ok("-C " + name + " bundle create ../" + name + "2.bundle")
		s.ok("-C " + name + " proof row shop.item rum -o ../" + name + ".proof")
		s.ok("clone " + name + "2.bundle stored-" + name)
		s.ok("-C stored-" + name + " store attach ../bucket-" + name)
		for i, line := range []string{
			"-C " + name + " status", "clone " + name + " copy", "init private --origin " + name, "clone " + name + "2.bundle copy", "bundle verify " + name + "2.bundle",
			"proof verify " + name + ".proof",
		} {
			old.tooOld(strings.Replace(line, " copy", fmt.Sprint(" copy-", name, i), 1)) // a failed clone keeps its folder
		}
		if restore := "clone bucket-" + name + " restored-" + name; name == "shop" {
			old.tooOld(restore) // the directory block of the upgrade has an index
		} else {
			old.ok(restore) // it copies the store without reading the blocks of its branches
			old.tooOld("-C restored-" + name + " status")
		}
		check(os.Remove(s.path("stored-" + name + "/.aergo/format"))) // as if the process had died before it marked the folder
		for _, line := range []string{"status", "verify --full", "log", items, "call shop.sell sku=rum n=1"} {
			old.tooOld("-C stored-" + name + " " + line)
		}
		server := s.daemon("-C " + name + " serve")
		old.tooOld("clone " + server.url + "/" + name + " fetched-" + name)
		if name == "shop" {
			old.tooOld("-C early fetch " + server.url + "/shop")
		}
		server.stop()
	}
	s.ok("-C shop request call shop.sell n=1 sku=" + strings.Repeat("x", 2<<20) + " -o ../long.request")
	if _, out := old.run("-C early submit ../long.request"); !asksForUpgrade(out) {
		t.Errorf("a request of version 2:\n%s", out)
	}
	server := old.daemon("-C early serve")
	s.tooOld("-C shop push " + server.url + "/early main")
}
