package aergo_test

import (
	"fmt"
	"iter"
	"slices"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

func listOf[T any](items iter.Seq2[T, error]) (list []T) {
	for item, err := range items {
		check(err)
		list = append(list, item)
	}
	return list
}

func wantText(t *testing.T, got any, want string) {
	t.Helper()
	if text := fmt.Sprint(got); text != want {
		t.Errorf("got %s, want %s", text, want)
	}
}

const notesSchema = "CREATE TABLE note (name TEXT PRIMARY KEY, body TEXT); INSERT INTO note VALUES ('tea', 'green')"

func writeApp(db *aergo.DB, statements string) { must(db.Database("app").Exec(statements)) }

func wantBodies(t *testing.T, db *aergo.DB, want string) {
	t.Helper()
	wantValue(t, db.Database("app"), want, "SELECT group_concat(name || ':' || body, ' ' ORDER BY name) FROM note")
}

func TestABranchsDiffHasOnlyItsOwnWork(t *testing.T) {
	db := open(t, "", aergo.Options{})
	writeApp(db, notesSchema)
	base := headOf(db)
	agent := must(db.Branch(ctx, "agent"))
	writeApp(agent, "CREATE INDEX by_body ON note (body); INSERT INTO note VALUES ('rice', 'brown')")
	writeApp(db, "INSERT INTO note VALUES ('soup', 'hot'); CREATE TABLE tag (name)")

	diff := must(db.DiffBranch(ctx, "agent"))
	writeApp(agent, "UPDATE note SET body = 'black' WHERE name = 'tea'") // the reviewer gets the rows that belong to the schema
	wantText(t, diff.Base, base)
	wantText(t, diff.Schema, "[app: + index by_body]")
	wantText(t, listOf(diff.Rows), "[{app.note map[name:rice] map[] map[body:brown name:rice rowid:2]}]")

	must(db.Merge(ctx, "agent", nil))
	writeApp(agent, "ALTER TABLE note ADD stars INTEGER")
	diff = must(db.DiffBranch(ctx, "agent"))
	wantText(t, diff.Schema, "[app: + column note.stars]")
	wantText(t, listOf(diff.Rows), "[]")
	wantError(t, errorOf(db.DiffBranch(ctx, "nobody")), aergo.ErrNotFound)
}

func TestTheLogNamesWritesAndSigners(t *testing.T) {
	office := newOffice(t)
	van := office.van(nil)
	start := headOf(office.DB)
	exec(van, "CALL shop.sell('tea', 1)")
	must(van.Sync(ctx))
	exec(van, "CALL shop.sell('rice', 2)")

	log := listOf(van.Log(ctx, start+".."))
	if len(log) != 2 || !log[0].Waiting || log[1].Waiting || !slices.Equal(log[0].Parents, []string{log[1].ID}) {
		t.Fatalf("the log is %+v", log)
	}
	wantText(t, log[0].Writes, "[shop.sell(sku=rice, n=2)]")
	wantText(t, log[1].Signers, fmt.Sprintf("[%s]", keys.Account(van.Key())))
	wantText(t, len(listOf(van.Diff(ctx, log[0].Parents[0], "HEAD"))), "1")

	spring := must(office.Branch(ctx, "spring"))
	for range 12 {
		exec(spring, "CALL shop.sell('rice', 0)")
	}
	exec(office.DB, "CALL shop.sell('tea', 1)")
	wantText(t, len(listOf(spring.Log(ctx, "main..HEAD"))), "12")
	must(office.Merge(ctx, "spring", nil))
	merge := listOf(office.Log(ctx, ""))[0]
	wantText(t, []int{len(merge.Parents), len(merge.Writes)}, "[2 12]")
}

func TestARevertThatAConflictStopsIsAnError(t *testing.T) {
	db := open(t, "", aergo.Options{})
	writeApp(db, notesSchema)
	writeApp(db, "BEGIN; UPDATE note SET body = 'black'; INSERT INTO note VALUES ('rice', 'brown'); COMMIT")
	mistake := headOf(db)
	writeApp(db, "UPDATE note SET body = 'white' WHERE name = 'tea'")

	conflicts, err := db.Revert(ctx, mistake)
	wantError(t, err, aergo.ErrConflict)
	wantText(t, conflicts, "[app.note (name='tea'): our body is 'white', and theirs is 'green']")
	wantBodies(t, db, "rice:brown tea:white")

	must(db.Revert(ctx, "HEAD"))
	must(db.Revert(ctx, mistake))
	wantBodies(t, db, "tea:green")
	must(db.Revert(ctx, "HEAD~2.."))
	wantBodies(t, db, "rice:brown tea:white")
}

func TestARevertStopsAtAConstraint(t *testing.T) {
	db := open(t, "", aergo.Options{})
	exec(db, "CREATE TABLE club.member (id INTEGER PRIMARY KEY, mail TEXT UNIQUE); INSERT INTO club.member VALUES (1, 'a@example.com')")
	exec(db, "DELETE FROM club.member")
	exec(db, "INSERT INTO club.member VALUES (2, 'a@example.com')")

	conflicts, err := db.Revert(ctx, "main~1")
	wantError(t, err, aergo.ErrConflict)
	if len(conflicts) != 1 || conflicts[0].Reason == "" {
		t.Errorf("the conflicts are %v", conflicts)
	}
}

func TestADeviceRevertsOffline(t *testing.T) {
	office := newOffice(t)
	writeApp(office.DB, notesSchema)
	device := open(t, "", office.options(office.hire(aergo.Editor)))
	writeApp(device, "INSERT INTO note VALUES ('rice', 'brown')")
	must(device.Sync(ctx))

	office.isDown.Store(true)
	writeApp(device, "UPDATE note SET body = 'black' WHERE name = 'tea'")
	writeApp(device, "INSERT INTO note VALUES ('soup', 'hot')")
	log := listOf(device.Log(ctx, ""))
	must(device.Revert(ctx, log[1].ID)) // it still waits
	must(device.Revert(ctx, log[2].ID))
	wantBodies(t, device, "soup:hot tea:green")

	writeApp(office.DB, "INSERT INTO note VALUES ('milk', 'cold')")
	office.isDown.Store(false)
	must(device.Sync(ctx))
	wantBodies(t, office.DB, "milk:cold soup:hot tea:green")
	office.wantSame(device)
}
