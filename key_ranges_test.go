package aergo_test

import (
	"database/sql"
	"fmt"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

const listTables = `CREATE TABLE list (id INTEGER PRIMARY KEY AUTOINCREMENT, name);
	CREATE TABLE item (id INTEGER PRIMARY KEY AUTOINCREMENT, list REFERENCES list (id), name)`

// addList adds a list and an item with one name, and returns the key of the list.
func addList(todo *sql.DB, name string) int64 {
	key := must(must(todo.Exec("INSERT INTO list (name) VALUES (?)", name)).LastInsertId())
	must(todo.Exec("INSERT INTO item (list, name) VALUES (?, ?)", key, name))
	return key
}

func wantListsWithItems(t *testing.T, todo *sql.DB, count int) {
	t.Helper()
	wantValue(t, todo, fmt.Sprint(count), "SELECT count(*) FROM list JOIN item ON item.list = list.id AND item.name = list.name")
}

func TestATableThatTwoBranchesCreateGetsSeparateKeys(t *testing.T) {
	for _, earlier := range []string{"CREATE TABLE member (name)", "SELECT 'no database yet'"} {
		db := open(t, "", aergo.Options{})
		must(db.Database("todo").Exec(earlier))
		trial := must(db.Branch(ctx, "trial"))
		must(trial.Database("todo").Exec(listTables))
		must(db.Database("todo").Exec(listTables))

		addList(trial.Database("todo"), "trial")
		if key := addList(db.Database("todo"), "main"); key != 1 {
			t.Errorf("main begins with the key %d", key)
		}
		must(db.Merge(ctx, "trial", nil))
		wantListsWithItems(t, db.Database("todo"), 2)
	}
}

func TestAReopenedBranchContinuesItsKeys(t *testing.T) {
	dir, options := t.TempDir(), aergo.Options{Key: must(keys.New(nil))}
	db := open(t, dir, options)
	must(db.Database("todo").Exec(listTables))
	todo := must(db.Branch(ctx, "trial")).Database("todo")
	addList(todo, "kept")
	last := addList(todo, "deleted")
	must(todo.Exec("DELETE FROM item WHERE name = 'deleted'; DELETE FROM list WHERE name = 'deleted'"))
	check(db.Close())

	options.Branch = "trial"
	if key := addList(open(t, dir, options).Database("todo"), "new"); key != last+1 {
		t.Errorf("the key %d follows %d", key, last)
	}
}

func TestDevicesThatCountInOneRangeLoseNothing(t *testing.T) {
	o := newOffice(t)
	must(o.Database("todo").Exec(listTables))
	var devices []*aergo.DB
	for _, name := range []string{"first", "second"} {
		options := o.options(o.hire(aergo.Editor))
		options.Resolve = aergo.Conflict.KeepBoth
		device := open(t, "", options)
		devices = append(devices, device)

		must(device.Database("todo").Exec("INSERT INTO list VALUES (7000001, ?)", name))
		must(device.Database("todo").Exec("INSERT INTO item VALUES (7000001, 7000001, ?)", name))
		addList(device.Database("todo"), name+" again")
	}
	for _, device := range append(devices, devices[0]) {
		must(device.Sync(ctx))
	}
	wantListsWithItems(t, o.Database("todo"), 4)

	for _, device := range devices {
		wantListsWithItems(t, device.Database("todo"), 4)
		if key := addList(device.Database("todo"), "later"); key < 7_100_000 {
			t.Errorf("a device stays in the shared range, with the key %d", key)
		}
	}
}
