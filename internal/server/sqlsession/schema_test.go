package sqlsession_test

import (
	"fmt"
	"strings"
	"sync"
	"testing"
)

func TestSchemaChangesInATransaction(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	must(t, db, "CREATE TABLE crm.note (id INTEGER PRIMARY KEY); INSERT INTO note VALUES (1)")
	must(t, db, "BEGIN; ALTER TABLE note ADD a INT DEFAULT 7; SAVEPOINT s; DROP TABLE note; ROLLBACK TO s; ALTER TABLE note RENAME a TO b; COMMIT")
	gives(t, db, "7", "SELECT b FROM note")

	refused(t, db, "AG0442", "BEGIN; ALTER TABLE note RENAME b TO c; ALTER TABLE note ADD CHECK (c > 7); COMMIT")
	gives(t, db, "7", "SELECT b FROM note")
}

func TestAScriptWritesSeveralContracts(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	must(t, db, "CREATE TABLE crm.note (id INTEGER PRIMARY KEY); CREATE TABLE other.tag (id INTEGER PRIMARY KEY)")
	must(t, db, "BEGIN; INSERT INTO note VALUES (1); SELECT count(*) FROM log(); INSERT INTO tag VALUES (2); COMMIT")
	refused(t, db, "AG0412", "DELETE FROM note; INSERT INTO tag VALUES (2)")
	gives(t, db, "1,2", "SELECT * FROM note, tag")
	must(t, db, strings.Repeat("UPDATE note SET id = id + 1;", 1100))
	gives(t, db, "1101", "SELECT * FROM note")
}

func TestConcurrentSchemaChangesAllStay(t *testing.T) {
	t.Parallel()
	db := open(t).db()
	var clients sync.WaitGroup
	for i := range 4 {
		clients.Go(func() {
			if _, err := db.Exec(fmt.Sprintf("CREATE TABLE crm.t%d (id INTEGER PRIMARY KEY)", i)); err != nil {
				t.Error(err)
			}
		})
	}
	clients.Wait()
	gives(t, db, "0", "SELECT count(*) FROM crm.t0, crm.t1, crm.t2, crm.t3")
}
