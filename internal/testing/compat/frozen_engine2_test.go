package compat_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// TestLedgersOfEngine2 opens, verifies, reads and writes the frozen ledgers of engine 2, a century later.
func TestLedgersOfEngine2(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	on(t, written.AddDate(100, 0, 0), func(t *testing.T) {
		s := unzip(t, stored("ledgers-engine2.zip"))
		s.makePrivate()
		ofFirm := " --ledger " + string(s.read("firm.id"))
		for _, name := range []string{"row", "absent", "consistency"} {
			s.ok("proof verify " + name + ".proof" + ofFirm)
		}
		s.ok("dd verify firm.directory" + ofFirm)
		s.ok("clone firm.bundle copy" + ofFirm)
		s.ok("clone bucket restored" + ofFirm)
		const invoices = "query SELECT~customer,total,due,paid,grace,vat~FROM~books.invoice~ORDER~BY~1 --format csv"
		for _, dir := range []string{"-C firm ", "-C copy ", "-C restored "} {
			s.ok(dir+"log --json", string(s.read("firm.head")), "First invoice", "Add the tax")
			s.ok(dir+invoices, "farm,0.10,2027-01-31,false,14 days,19.0\nmill,12.50,2027-01-31,true,14 days,19.0\n")
			s.ok(dir+"query SELECT~obsolete~FROM~books.invoice --at first --format csv", "\nold\n")
			s.ok(dir+"query SELECT~*~FROM~app.note --format csv", "1,plain\n2,2.5\n")
			s.ok(dir+"cat /paper.txt", "We pay 100.\n")
		}
		s.ok("-C restored "+invoices, "quay,3.00,")
		s.ok("-C firm token list", "kiosk")
		s.ok("-C firm branch restore --all") // the folders have moved
		s.ok("-C firm reflog --all", "spare")
		s.changeFile("firm/notes.db", "INSERT INTO note VALUES (3, 'late')")
		s.ok("-C firm commit -m Late")
		s.ok("-C firm query SELECT~*~FROM~app.note --format csv", "2,2.5\n3,late\n")
		s.ok("-C firm call books.bill customer=yard total=1")
		s.ok("-C firm sql UPDATE~pay.salary~SET~amount=amount+1")
		s.ok("-C firm verify --full" + ofFirm)
		if got := s.textsFor("ben", "firm", "SELECT amount || ' ' || coalesce(note, 'hidden') FROM pay.salary"); got != "4201 hidden" {
			t.Errorf("ben reads %q", got)
		}

		if status, out := s.run("-C shop verify --check ../report.html"); status != 0 && !strings.Contains(out, "AG0746") { // a later layout cannot tell
			t.Errorf("the report is rejected:\n%s", out)
		}
		s.ok("-C shop verify --witness-id "+string(s.read("notary.id")), "says ledger")
		s.ok("-C shop branch restore --all")
		s.ok("-C shop call shop.sell sku=tea n=3")
		s.ok("bundle verify shop.archive")
		s.ok("-C shop verify --full")
		s.ok("-C shop "+items, "tea,400,4,")

		s.write("club/.aergo/machine", s.read("keys/ann"))
		s.ok("-C club token list", "till", "works on each validator")
		s.ok("-C club verify --full")
		s.ok("bundle verify migrated.bundle")
		s.checkHost()
	})
}

// changeFile runs statements on an SQLite file.
func (s shell) changeFile(name, sql string) {
	db := must(sqlite.Open(s.path(name), sqlite.Options{}))
	check(db.Exec(sql))
	check(db.Close())
}

// textsFor runs a query of one column with the rights of a key.
func (s shell) textsFor(key, dir, sql string) string {
	r := must(repo.Open(s.path(dir), repo.Options{}))
	defer func() { check(r.Close()) }()
	rows := must(r.As(keys.Account(ledgertest.Key(key))).Query(s.Context(), "main", sql))
	var texts []string
	for rows.Next() {
		texts = append(texts, rows.Values()[0].(string))
	}
	check(rows.Err())
	check(rows.Close())
	return strings.Join(texts, "\n")
}
