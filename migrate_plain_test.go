package aergo_test

import (
	"fmt"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

const gooseTable = `CREATE TABLE goose_db_version (
	id INTEGER PRIMARY KEY AUTOINCREMENT, version_id INTEGER NOT NULL, is_applied INTEGER NOT NULL, tstamp TIMESTAMP);
	INSERT INTO goose_db_version VALUES (1, 1, 1, 'Monday');`

// applyAsGoose runs a migration with the row that goose writes for it. The tests choose its key, which is usually generated.
func applyAsGoose(db *aergo.DB, key, version int, statements string) {
	row := fmt.Sprintf("INSERT INTO goose_db_version VALUES (%d, %d, 1, '%s')", key, version, db.BranchName())
	writeApp(db, "BEGIN;"+statements+";"+row+"; COMMIT")
}

func TestAMigrationOfBothBranchesIsListedOnce(t *testing.T) {
	for _, c := range []struct {
		name         string
		ours, theirs int // the keys of version 2
		migration    string
	}{
		{"one key", 2, 2, "ALTER TABLE note ADD stars"},
		{"their key is higher", 100, 200, "ALTER TABLE note ADD stars"},
		{"their key is lower", 200, 100, "ALTER TABLE note ADD stars"},
		{"no change of the schema", 200, 100, "UPDATE note SET body = upper(body)"},
	} {
		t.Run(c.name, func(t *testing.T) {
			db := open(t, "", aergo.Options{})
			writeApp(db, gooseTable+notesSchema)
			next := must(db.Branch(ctx, "next"))
			applyAsGoose(db, c.ours, 2, c.migration)
			applyAsGoose(next, c.theirs, 2, c.migration)
			applyAsGoose(next, c.theirs+1, 3, "CREATE INDEX by_body ON note (body)")

			must(db.Merge(ctx, "next", nil))
			must(next.Merge(ctx, "main", nil))
			for _, side := range []*aergo.DB{db, next} {
				wantValue(t, side.Database("app"), "1Monday 2main 3next",
					"SELECT group_concat(version_id || tstamp, ' ' ORDER BY id) FROM goose_db_version")
			}
		})
	}
}

// golang-migrate replaces its only row before and after each migration.
func TestADeviceAndTheOfficeRunGolangMigrate(t *testing.T) {
	setVersion := func(db *aergo.DB, version int, isDirty bool) {
		writeApp(db, fmt.Sprintf("BEGIN; DELETE FROM schema_migrations; INSERT INTO schema_migrations VALUES (%d, %t); COMMIT", version, isDirty))
	}
	office := newTeamOffice(t)
	writeApp(office.DB, notesSchema)
	writeApp(office.DB, "CREATE TABLE schema_migrations (version uint64, dirty bool); CREATE UNIQUE INDEX version_unique ON schema_migrations (version)")
	setVersion(office.DB, 1, false)
	device := open(t, "", office.options(office.hire(aergo.Admin)))

	for name, site := range map[string]*aergo.DB{"rice": device, "soup": office.DB} {
		setVersion(site, 2, true)
		check(addStars(site))
		setVersion(site, 2, false)
		writeApp(site, "INSERT INTO note VALUES ('"+name+"', 'hot', 3)")
	}
	must(device.Sync(ctx))
	wantBodies(t, office.DB, "rice:hot soup:hot tea:green")
	wantValue(t, device.Database("app"), "2:0", "SELECT group_concat(version || ':' || dirty) FROM schema_migrations")
}
