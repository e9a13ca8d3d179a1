package aergo_test

import (
	"context"
	"database/sql"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

func TestShortLivedUsersOfOneFolderTakeTurns(t *testing.T) {
	dir, keyFile := t.TempDir(), filepath.Join(t.TempDir(), "key")
	schema := files("visits.sql", "DIALECT 2; CREATE TABLE visit (id INTEGER PRIMARY KEY);")
	var users sync.WaitGroup
	for id := range 6 {
		users.Go(func() {
			db := must(aergo.Open(ctx, dir, aergo.Options{Key: must(keys.LoadOrCreate(keyFile))}))
			check(db.Migrate(ctx, schema))
			exec(db, "INSERT INTO visits.visit VALUES (?)", id)
			check(db.Close())
		})
	}
	users.Wait()

	reader := open(t, dir, aergo.Options{})
	wantValue(t, reader.SQL(), "6", "SELECT count(*) FROM visits.visit")
	wantError(t, reader.Migrate(ctx, schema), aergo.ErrInvalid)

	short, cancel := context.WithTimeout(ctx, 100*time.Millisecond)
	defer cancel()
	_, err := aergo.Open(short, dir, aergo.Options{})
	wantError(t, err, aergo.ErrLocked)
	wantError(t, err, context.DeadlineExceeded)
}

func TestOpenTakesExactlyItsFolderAndLedger(t *testing.T) {
	o := newOffice(t)
	dir, options := t.TempDir(), o.options(o.hire(aergo.Writer))
	check(open(t, dir, options).Close())

	below := filepath.Join(dir, "below")
	check(os.Mkdir(below, 0o700))
	wantError(t, errorOf(aergo.Open(ctx, below, aergo.Options{})), aergo.ErrNotFound)
	wantError(t, errorOf(aergo.Open(ctx, dir, aergo.Options{Branch: "nothing"})), aergo.ErrNotFound)
	wantError(t, errorOf(aergo.Open(ctx, dir, aergo.Options{Remote: "office"})), aergo.ErrInvalid)
	wantError(t, errorOf(aergo.Open(ctx, dir, aergo.Options{Remote: o.address + "#" + newShop(t).ID()})), aergo.ErrVerification)
	wantError(t, errorOf(o.Sync(ctx)), aergo.ErrNotFound)

	van := open(t, dir, aergo.Options{Key: options.Key})
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	o.wantSame(van)
}

func TestMigrate(t *testing.T) {
	db := newShop(t)
	wider := strings.Replace(shopSource, "best_before DATE", "best_before DATE,\n  note TEXT", 1)
	const till = "DIALECT 2;\nUSE shop AS shop;\nCREATE ACTION one() PUBLIC AS BEGIN CALL shop.sell('tea', 1); END;"
	head := headOf(db)

	check(db.Migrate(ctx, files("sql/shop.sql", strings.ReplaceAll(shopSource, "\n", "\r\n"))))
	wantError(t, db.Migrate(ctx, files("shop.txt", shopSource)), aergo.ErrInvalid)
	wantError(t, db.Migrate(ctx, files("a/shop.sql", shopSource, "b/shop.sql", wider)), aergo.ErrInvalid)
	wantError(t, db.Migrate(ctx, files("shop.sql", wider, "till.sql", "DIALECT 2; CREATE")), aergo.ErrContract)
	wantError(t, db.Migrate(ctx, files("shop.sql", strings.Replace(shopSource, ",\n  best_before DATE", "", 1))), aergo.ErrContract)
	tooStrict := strings.Replace(shopSource, ">= 0", "> 10", 1)
	wantError(t, db.Migrate(ctx, files("a.sql", "DIALECT 2; CREATE TABLE t (id INTEGER PRIMARY KEY);", "shop.sql", tooStrict)), aergo.ErrRefused)
	if headOf(db) != head {
		t.Error("a migration without an effect has made a block")
	}

	check(db.Migrate(ctx, files("shop.sql", wider, "checkout.sql", till)))
	exec(db, "CALL checkout.one()")
	wantTea(t, db, "stock || coalesce(note, '')", "9")
	wantError(t, db.Migrate(ctx, files("shop.sql", shopSource)), aergo.ErrConflict)

	empty := open(t, "", aergo.Options{})
	check(empty.Migrate(ctx, files("shop.sql", wider, "checkout.sql", till)))
}

func TestUpdateLosesNothingUnderContention(t *testing.T) {
	db := newShop(t)
	var clerks sync.WaitGroup
	for range 8 {
		clerks.Go(func() {
			check(db.Update(ctx, func(tx *sql.Tx) error {
				var stock int
				if err := tx.QueryRow("SELECT stock FROM shop.item WHERE sku = 'tea'").Scan(&stock); err != nil {
					return err
				}
				return errorOf(tx.Exec("UPDATE shop.item SET stock = ? WHERE sku = 'tea'", stock+1))
			}))
		})
	}
	clerks.Wait()

	err := db.Update(ctx, func(tx *sql.Tx) error {
		must(tx.Exec("DELETE FROM shop.item WHERE sku = 'tea'"))
		return errorOf(tx.Exec("INSERT INTO shop.item VALUES ('rice', 1, 1, NULL)"))
	})
	wantError(t, err, aergo.ErrDuplicate)
	check(db.SQL().Close())
	wantTea(t, db, "stock", "18")
}

func TestUpdateLosesNothingWithRowLocks(t *testing.T) {
	t.Setenv("AERGO_LOCKING", "rows")
	TestUpdateLosesNothingUnderContention(t)
}

func TestUnknownLocking(t *testing.T) {
	_, err := aergo.Open(ctx, "", aergo.Options{Locking: "tables"})
	if !strings.Contains(fmt.Sprint(err), "locking is rows or contracts") {
		t.Errorf("got %v", err)
	}
}

func TestChangesResumeAndWait(t *testing.T) {
	db := newShop(t)
	var last string
	for block, err := range db.Changes(ctx, "") {
		check(err)
		if last = block.ID; len(block.Changes) == 2 {
			break
		}
	}

	go exec(db, "CALL shop.sell('tea', 3)")
	for block, err := range db.Changes(ctx, last) {
		check(err)
		got := fmt.Sprintln(block.Changes[0].New["stock"], block.Events[0].Name, block.Events[0].Values)
		if got != "7 shop.sold map[n:3 sku:tea]\n" || block.Events[0].Signer != string(keys.Account(db.Key())) {
			t.Errorf("got %+v", block)
		}
		break
	}
}

func TestProofs(t *testing.T) {
	o := newOffice(t)
	for _, db := range []*aergo.DB{o.DB, o.van(nil)} {
		data := must(db.Prove(ctx, "shop.item", "tea"))
		if proven := must(aergo.VerifyProof(data, o.ID())); proven.Table != "shop.item" || proven.Row["stock"] != int64(10) {
			t.Errorf("proven: %+v", proven)
		}
		wantError(t, errorOf(aergo.VerifyProof(data, newShop(t).ID())), aergo.ErrVerification)
	}
	if absent := must(aergo.VerifyProof(must(o.Prove(ctx, "shop.item", "oil")), o.ID())); absent.Row != nil {
		t.Errorf("proven: %+v", absent)
	}
}

func TestTheTimeFormatOfModernc(t *testing.T) {
	db := open(t, "", aergo.Options{TimeFormat: "modernc"})
	writeApp(db, "CREATE TABLE event (at DATETIME)")
	must(db.Database("app").Exec("INSERT INTO event VALUES (?)", time.Date(2027, 1, 3, 10, 0, 0, 0, time.UTC)))
	wantValue(t, db.Database("app"), "2027-01-03 10:00:00 +0000 UTC", "SELECT at || '' FROM event")
	exec(db, "CREATE TABLE shop.item (sku TEXT PRIMARY KEY)") // contracts have no time format

	wantError(t, errorOf(aergo.Open(ctx, "", aergo.Options{TimeFormat: "iso"})), aergo.ErrInvalid)
}
