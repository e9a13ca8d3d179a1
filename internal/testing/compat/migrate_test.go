package compat_test

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/migrate"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// migrator is the present key of the owner in story0.
var migrator = ledgertest.Key("owner-new")

// afterStory0 runs a test in a copy of story0, some days after it was written.
func afterStory0(t *testing.T, days int, test func(shell, answers)) {
	afterArchive(t, story0, days, test)
}

func afterArchive(t *testing.T, archive string, days int, test func(shell, answers)) {
	tier.Slow(t)
	t.Parallel()
	s := unzip(t, stored(archive)).withKeysOfStory0()
	var old answers
	check(json.Unmarshal(s.read("answers.json"), &old))
	on(t, old.Written.AddDate(0, 0, days), func(t *testing.T) { test(shell{T: t, dir: s.dir}, old) })
}

// fails runs a line that must fail and print want.
func (s shell) fails(line, want string) {
	s.Helper()
	if status, out := s.run(line); status == 0 || !strings.Contains(out, want) {
		s.Errorf("aergo %s: want %q, got status %d\n%s", line, want, status, out)
	}
}

func (s shell) hasNoNewLedger() {
	s.Helper()
	if left := must(filepath.Glob(s.path("*new*"))); len(left) > 0 {
		s.Fatalf("the failed migration has left %v", left)
	}
}

func TestMigrationKeepsTheRowsOfEveryBlock(t *testing.T) {
	afterStory0(t, 1000, func(s shell, old answers) {
		s.fails("-C old status", "aergo migrate OLD NEW")
		before := s.files("old")
		var did migrate.Report
		check(json.Unmarshal([]byte(s.ok("migrate old new --json")), &did))
		if !maps.Equal(before, s.files("old")) {
			s.Error("the old folder has changed")
		}
		for name, data := range s.files("old/.aergo/db") {
			if string(s.read("new/.aergo/format0/.aergo/db/"+filepath.Base(name))) != data {
				s.Errorf("the new folder lacks %s", name)
			}
		}
		revisions := map[string]bool{}
		for line, want := range old.Output { // they name blocks by their old ids
			if got := s.ok("-C new " + line); got != want {
				s.Errorf("%s:\n%s\nthe old program:\n%s", line, got, want)
			}
			revisions[line[strings.LastIndex(line, " "):]] = true
		}
		if s.Logf("%d queries of %+v", len(old.Output), did); len(revisions) != did.Blocks+did.Branches+did.Tags {
			s.Errorf("%d revisions were compared", len(revisions))
		}
		s.ok("-C new verify --full", "imported from format 0")
		s.ok("-C new log", "imported: shop.sell", "eve")
		s.ok("-C new git export ../git")
		s.ok("git verify git --ledger " + s.field("-C new status", "ledger"))
		s.fails("-C new undo --into try", "imported")
		s.write("shop.sql", must(os.ReadFile("testdata/story0/shop.sql")))
		s.ok("-C new whatif --contract ../shop.sql --since v1", "The rows would be the same")
		s.ok("-C new events", "paid")
		s.ok("-C new show "+s.field("-C new log -n 1", "transaction"), "imported")
		s.fails("-C new merge prices --consistent --dry-run", "deploy notes would be excluded: it has expired [AG0431]") // as it would have in the old ledger
		s.ok("-C new merge late --consistent --disclose")
		s.ok("-C new branch -D try") // a scratch branch, which no clone gets
		s.ok("-C new gc")
		s.ok("clone new copy --verify full --key owner-new")
		s.ok("-C copy verify --full")
		if got, want := values(s.ok("-C copy branch --json"), "head"), values(s.ok("-C new branch --json"), "head"); !slices.Equal(got, want) {
			s.Errorf("the clone has the heads %v, not %v", got, want)
		}
	})
}

func TestMigratedLedgerKeepsItsRights(t *testing.T) {
	afterStory0(t, 1, func(s shell, _ answers) {
		s.ok("migrate old new")
		s.ok("-C new call bank.pay n=1 -b eu --key bob-new")
		s.ok("-C new call shop.set_price sku=tea price=8 -b prices --key ann")
		for line, want := range map[string]string{
			"call bank.pay n=1 -b eu --key bob":                    "AG0506",
			"call shop.sell sku=tea n=1 --key default":             "AG0506",
			"call shop.sell sku=tea n=1 -b e -c --key eve":         "AG0509",
			"call shop.sell sku=tea n=1 -b b -c --key ben":         "AG0501",
			"call shop.sell sku=tea n=1 -b prices":                 "AG0502",
			"call bank.pay n=1":                                    "AG0402", // the ledger's owner does not own the contract
			"call bank.pay n=999 -b eu --key bob-new":              "money",
			"merge teller --into release --disclose --key bob-new": "approval",
		} {
			s.fails("-C new "+line, want)
		}
		s.inside("new", func(l *ledger.Ledger) {
			state := must(l.DD().Head())
			main, _, _ := state.BranchNamed("main")
			if state.Threshold() != 2 || state.Public() || state.Owner() != keys.Account(owner) || len(must(state.Peers())) != 1 || main.Anchor == nil {
				s.Error("a setting of the directory is lost")
			}
		})
		s.ok("-C new grant reader --to board --key ann") // the directory's producer
		s.ok("clone new reader --key ben")
		s.ok("-C reader verify --full")
		s.ok("-C new proof row shop.item tea --at v1 -o ../row.proof")
		s.ok("-C new proof verify ../row.proof")
		s.ok("-C new proof tx " + s.field("-C new log v1 -n 1", "transaction") + " -o ../tx.proof")
		s.ok("-C new proof verify ../tx.proof", "not its account")
		s.ok("-C new verify --full")
	})
}

func TestMigratedBranchesMerge(t *testing.T) {
	afterStory0(t, 1, func(s shell, _ answers) {
		for _, kind := range []string{"automatic", "consistent"} {
			s.ok("migrate old " + kind)
			in := "-C " + kind + " "
			const entries = "query SELECT~id,who~FROM~bank.entry --format csv"
			s.ok(in + "merge teller --disclose --" + kind)
			s.ok(in+entries, s.ok(in+entries+" --at teller")) // with the old @txid and @caller
			if s.run(in + "merge prices --disclose --" + kind); kind == "consistent" {
				s.ok(in + "resolve --ours") // both branches have paid into the till
			}
			s.ok(in+"query SELECT~*~FROM~notes.note --format csv", "1,450,EUR\n2,99,EUR\n")
			s.ok(in+"query SELECT~stock~FROM~shop.item~WHERE~sku='tea' --format csv", "\n90\n") // each sale counts once
			s.ok(in+"merge stale --dry-run", "AG0506")
			s.ok(in + "cherry-pick late --disclose")
			s.ok(in+"show --trace "+s.field(in+"log late -n 1", "transaction"), "INSERT")
			s.ok(in + "revert main")
			s.fails(in+"rebase main --into eu --yes --drop-calls --key bob-new", "1 change was excluded:\n  imported: shop.sell(sku=cake, n=40)") // main has too little cake left
			s.ok(in + "verify --full")
			s.ok("clone " + kind + " copy-" + kind + " --verify full --key owner-new")
		}
	})
}

func TestMigrationRefusals(t *testing.T) {
	afterStory0(t, 1, func(s shell, _ answers) {
		s.ok("init today")
		for line, want := range map[string]string{
			"old new --key ann": "only the ledger's owner", "old new --key default": "only the ledger's owner",
			"today new": "needs no migration", "keys new": "no ledger", "old today": "not empty", "old old/new": "must stay unchanged",
		} {
			s.fails("migrate "+line, want)
			s.hasNoNewLedger()
		}
		// A kill at the last moment leaves the most behind.
		killed := errors.New("killed")
		_, err := migrate.Run(context.Background(), s.path("old"), s.path("new"), migrator, func(dir string) error {
			s.fails("-C new status", "new")
			s.fails("migrate old new", "other migration")
			check(os.CopyFS(s.path("left"), os.DirFS(filepath.Dir(dir))))
			return killed
		})
		if s.hasNoNewLedger(); !errors.Is(err, killed) {
			s.Fatal(err)
		}
		check(os.Rename(s.path("left"), s.path(".new.migrating")))
		check(os.Mkdir(s.path("new"), 0o700))
		s.ok("migrate old new")
		s.ok("-C new call shop.sell sku=tea n=1")
	})
}

type quiet struct{ pebble.Logger }

func (quiet) Infof(string, ...any) {}

// TestMigrationNamesDamage damages each data file, and then one object and one seal of each kind, behind the checksums of the store.
func TestMigrationNamesDamage(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	s := unzip(t, stored(story0)).withKeysOfStory0()
	edit := func(fn func(*pebble.DB)) {
		db := must(pebble.Open(s.path("old/.aergo/db"), &pebble.Options{Logger: quiet{pebble.DefaultLogger}}))
		fn(db)
		check(db.Close())
	}
	for name, good := range s.files("old/.aergo/db") {
		if ext := filepath.Ext(name); ext == ".blob" || ext == ".sst" {
			for _, bad := range []string{good[:len(good)/2], strings.Repeat("?", len(good)/2) + good[len(good)/2:]} {
				check(os.WriteFile(name, []byte(bad), 0o600))
				s.fails("migrate old new", fault.Damaged)
				s.hasNoNewLedger()
			}
			check(os.WriteFile(name, []byte(good), 0o600))
		}
	}
	samples, kinds := map[string][2][]byte{}, map[string]objectstore.Kind{}
	edit(func(db *pebble.DB) {
		it := must(db.NewIter(nil))
		for ok := it.First(); ok; ok = it.Next() {
			space, id := it.Key()[0], string(it.Key()[1:])
			if space == 'o' {
				kinds[id] = objectstore.Kind(it.Value()[0])
			}
			if kind := kinds[id]; space == 'o' || kind == objectstore.KindBlock || kind == objectstore.KindDirectoryBlock {
				samples[fmt.Sprintf("%c %v", space, kind)] = [2][]byte{bytes.Clone(it.Key()), bytes.Clone(it.Value())}
			}
		}
		check(it.Close())
	})
	if len(samples) < 12 {
		t.Fatalf("only %d kinds", len(samples))
	}
	for name, sample := range samples {
		key, good := sample[0], sample[1]
		for _, at := range []int{0, len(good) / 2, len(good) * 3 / 4, len(good) - 1} {
			bad := bytes.Clone(good)
			bad[at] ^= 1
			edit(func(db *pebble.DB) { check(db.Set(key, bad, nil)) })
			if _, out := s.run("migrate old new"); !strings.Contains(out, fault.Damaged) {
				t.Errorf("%s, byte %d:\n%s", name, at, out)
			}
			s.hasNoNewLedger()
		}
		edit(func(db *pebble.DB) { check(db.Set(key, good, nil)) })
	}
}

// TestNothingIsImportedAfterTheMigration lets the owner try to get round the rights, in a migrated ledger and in an ordinary one.
func TestNothingIsImportedAfterTheMigration(t *testing.T) {
	afterStory0(t, 1, func(s shell, _ answers) {
		s.ok("migrate old new")
		s.ok("init plain --key owner-new")
		descriptor := must(sign.KeyDescriptor(must(sign.KeyOf(migrator))))
		var model ledger.Body
		forge := func(l *ledger.Ledger, on []byte) (sqlcontract.VerifiedTransaction, error) {
			h, tx := model.Header, model.Raw
			h.Ledger, h.Branch, h.Salt, h.Account = l.ID(), on, objectstore.Hash{1}, keys.Account(ledgertest.Key("ann"))
			tx.Data = must(wire.Marshal(h))
			tx.Seal = must(sign.SealBytes(descriptor, must(sign.Sign(migrator, sign.PurposeTransaction, l.ID(), tx.ID()))))
			return l.Verifier().Verify(tx)
		}
		refused := func(err error, want string) {
			if s.Helper(); err == nil || !strings.Contains(err.Error(), want) {
				s.Errorf("want %q, got %v", want, err)
			}
		}
		imports := func(l *ledger.Ledger) error {
			_, err := dd.Propose(must(l.DD().Head()), dd.Import{Blocks: [][2]objectstore.Hash{{{1}, {2}}}}, time.Now().UnixMilli(), objectstore.Hash{1}, nil, migrator)
			return err
		}
		s.inside("new", func(l *ledger.Ledger) {
			refused(imports(l), "only during the migration")
			head, id := must(l.History().Read(must(l.Resolve("main")))), l.ID()
			txs, _, err := l.Bodies(head)
			check(err)
			model = txs[0]
			for _, on := range [][]byte{head.Branch[:], []byte(sqlcontract.AnyBranch)} {
				_, err := forge(l, on)
				refused(err, "no branch")
			}
			tx := must(forge(l, id[:]))
			sealed := must(l.Engine().Rebuild(head.State, head.Time, []sqlcontract.Transaction{tx.Raw()}, []sqlcontract.Receipt{{Transaction: tx.ID(), Status: sqlcontract.StatusOK}}, nil))
			for want, directory := range map[string]objectstore.Hash{"did not import it": head.Directory, "signed for another branch": must(l.DD().Head()).Block().ID} {
				h := head.Header
				h.Parents, h.Number, h.Generation, h.Directory = []objectstore.Hash{head.ID}, h.Number+1, h.Generation+1, directory
				h.State, h.Transactions.Root, h.Receipts.Root, h.Changes = sealed.State, sealed.Transactions, sealed.Receipts, branch.EmptyList()
				if directory != head.Directory {
					h.Extensions = nil
				}
				check(new(branch.Lineage).Commit(&h, l.History(), head.Header))
				b := must(branch.NewBlock(h))
				check(l.Store().Update(func(batch objectstore.Batch) error {
					return errors.Join(sealed.WriteLists(batch), l.History().Put(batch, b, must(branch.SignBlock(b, descriptor.Bytes(), migrator))))
				}))
				arrival := must(audit.Arriving(context.Background(), l, 0))
				_, err := arrival.Block(b.ID)
				arrival.Close()
				refused(err, want)
			}
			// Without the rotation, the key cannot begin a ledger in the owner's name.
			g := must(l.DD().Genesis())
			check(g.SetMigration(dd.Migration{Ledger: id, Directory: id}))
			batch := l.Store().NewBatch()
			defer batch.Close()
			_, err = dd.Create(batch, g, migrator)
			refused(err, "sign directory block 0")
		})
		s.inside("plain", func(l *ledger.Ledger) {
			refused(imports(l), "only during the migration")
			id := l.ID()
			_, err := forge(l, id[:])
			refused(err, "not signed by its account")
		})
	})
}
