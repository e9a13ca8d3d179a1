package aergo_test

import (
	"bytes"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

func backupOf(db *aergo.DB) []byte {
	var backup bytes.Buffer
	check(db.Backup(ctx, &backup))
	return backup.Bytes()
}

func TestABackupRestoresAllBranches(t *testing.T) {
	db := open(t, "", aergo.Options{Team: true})
	writeApp(db, notesSchema)
	writeApp(must(db.Branch(ctx, "draft")), "INSERT INTO note VALUES ('rice', 'brown')")
	backup := backupOf(db)

	dir := t.TempDir()
	check(aergo.Restore(ctx, dir, bytes.NewReader(backup)))
	wantError(t, aergo.Restore(ctx, dir, bytes.NewReader(backup)), aergo.ErrInvalid)

	restored := open(t, dir, aergo.Options{Key: db.Key(), Team: true})
	wantBodies(t, restored, "tea:green")
	wantHint(t, errorOf(restored.Database("app").Exec("DELETE FROM note")), "DB.Resume")

	check(restored.Resume(ctx))
	writeApp(restored, "INSERT INTO note VALUES ('soup', 'hot')")
	writeApp(must(restored.Branch(ctx, "draft")), "UPDATE note SET body = 'black' WHERE name = 'tea'")
	must(restored.Merge(ctx, "draft", nil))
	check(restored.Verify(ctx))
	writeApp(restored, "DELETE FROM note WHERE name = 'soup'") // the open handle survives a verification
	wantBodies(t, restored, "rice:brown tea:black")
}

func TestADamagedBackupIsRefused(t *testing.T) {
	db := newShop(t)
	backup := backupOf(db)
	forged := bytes.Clone(backup)
	forged[len(forged)*2/3] ^= 1

	for name, damaged := range map[string][]byte{"cut": backup[:len(backup)*2/3], "forged": forged, "empty": nil} {
		dir := t.TempDir()
		if aergo.Restore(ctx, dir, bytes.NewReader(damaged)) == nil {
			t.Errorf("the %s backup was restored", name)
		}
		if half, err := aergo.Open(ctx, dir, aergo.Options{}); err == nil {
			t.Errorf("the %s backup has left a ledger that opens", name)
			check(half.Close())
		}
		check(aergo.Restore(ctx, dir, bytes.NewReader(backup)))
	}
}

func TestTheBackupOfACloneLeavesNoWriteOut(t *testing.T) {
	office := newOffice(t)
	van := office.van(nil)
	exec(van, "CALL shop.sell('tea', 1)")

	var backup bytes.Buffer
	wantError(t, van.Backup(ctx, &backup), aergo.ErrConflict)
	wantError(t, van.Resume(ctx), aergo.ErrConflict)
	check(van.Verify(ctx))
	must(van.Sync(ctx))
	check(van.Backup(ctx, &backup))

	dir := t.TempDir()
	check(aergo.Restore(ctx, dir, bytes.NewReader(backup.Bytes())))
	restored := open(t, dir, office.options(van.Key()))
	exec(restored, "CALL shop.sell('tea', 2)")
	must(restored.Sync(ctx))
	wantTea(t, office.DB, "stock", "7")
}

func TestWritesGoOnBesideBackupAndVerify(t *testing.T) {
	db := open(t, t.TempDir(), aergo.Options{Key: newShop(t).Key()})
	writeApp(db, notesSchema)
	tx := must(db.Database("app").Begin())
	must(tx.Exec("INSERT INTO note VALUES ('rice', 'brown')"))

	check(db.Verify(ctx))
	backup := backupOf(db)
	check(tx.Commit())
	wantBodies(t, db, "rice:brown tea:green")

	dir := t.TempDir()
	check(aergo.Restore(ctx, dir, bytes.NewReader(backup)))
	wantBodies(t, open(t, dir, aergo.Options{}), "tea:green")
}
