package sqlcontract

import (
	"errors"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/rowset"
)

// SQLite rolls its whole transaction back when it is interrupted, and an inherited one has the rows of several blocks.
func TestAWorkspaceSurvivesTheLossOfAnInheritedTransaction(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	w := newWorld(t, t.TempDir())
	w.block(w.deployTx("alice", "shop", "DIALECT 1; CREATE TABLE till (id INTEGER PRIMARY KEY, n INTEGER);", nil))
	space, err := OpenWorkspace(Options{Engine: w.engine, Dir: t.TempDir()})
	must(err)
	defer space.Close()
	increments := func(id, want int) {
		t.Helper()
		typed, _, err := space.Typed("UPDATE till SET n = n + 1 WHERE id = ? RETURNING n", id)
		must(err)
		e, err := space.Run(t.Context(), Input{Request: w.request("alice", typed.Contract, typed.Text, typed.Args)})
		if must(err); fmt.Sprint(e.Answer.Rows) != fmt.Sprint([][]int{{want}}) {
			t.Fatalf("till %d has %v %s, want %d", id, e.Answer.Rows, e.Receipt.Code, want)
		}
	}
	for id := range 3 {
		w.block(w.typedTx("alice", "INSERT INTO till VALUES (?, 10)", id))
		must(space.MoveTo(Block{Parent: w.tree.Root()}, rowset.Log{}, nil))
		increments(0, 11)
	}
	db := space.session.inherited
	if db == nil {
		t.Fatal("SQLite has begun another transaction")
	}
	must(errors.Join(db.conn.Exec("ROLLBACK"), space.session.settle(db, false)))
	increments(0, 12)
	increments(2, 11)
}
