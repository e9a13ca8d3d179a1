package orm

import (
	"os"
	"testing"

	"github.com/pressly/goose/v3"
)

func TestGooseUpAndDown(t *testing.T) {
	l, ctx := newLedger(t), t.Context()
	migrations, err := goose.NewProvider(goose.DialectSQLite3, l.db, os.DirFS("migrations"))
	l.ok(err)
	up := func() error { _, err := migrations.Up(ctx); return err }
	down := func() error { _, err := migrations.Down(ctx); return err }

	l.signs(4, up) // goose's own table, the grant that gives it to the team, and each migration
	l.signs(0, up)
	_, err = l.db.Exec("INSERT INTO note (body, stars) VALUES ('black tea', 4.5)")
	l.ok(err)
	l.signs(1, down)
	l.has("main", "SELECT group_concat(name) FROM pragma_table_info('note')", "id,body,created")
	l.signs(1, down)
	l.has("main", "SELECT max(version_id) FROM goose_db_version", "0")
	l.has("main~2", "SELECT count(*) FROM search('tea')", "2")

	// A migration that fails halfway leaves nothing.
	_, err = l.db.Exec("CREATE TABLE search (taken)")
	if l.ok(err); up() == nil {
		t.Error("a table was created twice")
	}
	l.has("main", "SELECT group_concat(name) FROM pragma_table_info('note')", "id,body,created")
}
