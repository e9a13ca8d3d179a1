package sqlcontract

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/progress"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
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

// runIn runs a statement in a workspace.
func (w *world) runIn(ctx context.Context, space *Workspace, sql string) Effect {
	w.t.Helper()
	typed, _, err := space.Typed(sql)
	w.check(err)
	e, err := space.Run(ctx, Input{Request: w.request("alice", typed.Contract, typed.Text, typed.Args)})
	w.check(err)
	return e
}

func TestAWorkspaceHandsOverWithTriggersAndForeignKeys(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.rules = 2
	w.deploy("alice", "shop", `DIALECT 2;
CREATE TABLE till (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE sale (id INTEGER PRIMARY KEY, till INTEGER REFERENCES till ON DELETE CASCADE);
CREATE TABLE memo (id INTEGER PRIMARY KEY, till INTEGER REFERENCES till DEFERRABLE INITIALLY DEFERRED);
CREATE TRIGGER counted AFTER INSERT ON sale BEGIN UPDATE till SET n = n + 1 WHERE id = new.till; END;`)
	w.write("INSERT INTO till VALUES (1, 0)")
	space, err := OpenWorkspace(Options{Engine: w.engine, Dir: t.TempDir()})
	w.check(err)
	defer space.Close()
	nextTransaction := func() { w.check(space.MoveTo(Block{Parent: w.tree.Root(), Engine: 2}, rowset.Log{}, nil)) }

	for id := 1; id <= 3; id++ {
		w.write(fmt.Sprintf("INSERT INTO sale VALUES (%d, 1)", id))
		nextTransaction()
		if id > 1 && space.session == nil {
			t.Fatal("SQLite has ended its transaction")
		}
		if e := w.runIn(t.Context(), space, "INSERT INTO sale VALUES (100, 9)"); e.Receipt.Code != fault.ForeignKeyViolation {
			t.Errorf("a sale without a till: %q", e.Receipt.Code)
		}
		w.runIn(t.Context(), space, "INSERT INTO sale VALUES (100, 1)")
		e := w.runIn(t.Context(), space, "UPDATE till SET n = n RETURNING n, (SELECT count(*) FROM sale)")
		if got, want := fmt.Sprint(e.Answer.Rows), fmt.Sprint([][]int{{id + 1, id + 1}}); got != want {
			t.Fatalf("the counter and the sales are %s, want %s", got, want)
		}
	}

	if e := w.runIn(t.Context(), space, "INSERT INTO memo VALUES (1, 9)"); !e.Deferred {
		t.Error("a memo without a till violates nothing")
	}
	nextTransaction()
	if e := w.runIn(t.Context(), space, "INSERT INTO memo VALUES (1, 1)"); e.Deferred {
		t.Error("a transaction has inherited a violation")
	}
}

func TestALargeStatementIsSpilledAndComputesNoState(t *testing.T) {
	w := newWorld(t, t.TempDir())
	w.rules = 2
	w.deploy("alice", "shop", `DIALECT 2;
CREATE TABLE page (id INTEGER PRIMARY KEY, body TEXT);
CREATE TABLE tally (id INTEGER PRIMARY KEY, n INTEGER);
CREATE TRIGGER counted AFTER INSERT ON page BEGIN UPDATE tally SET n = n + 1; END;`)
	w.write("INSERT INTO tally VALUES (1, 0)")
	space, err := OpenWorkspace(Options{Engine: w.engine, Dir: t.TempDir()})
	w.check(err)
	defer space.Close()
	w.check(space.MoveTo(Block{Parent: w.tree.Root(), Engine: 2}, rowset.Log{}, nil))

	const pages = 3000
	reported := 0
	ctx := progress.With(t.Context(), func(done int) { reported = done })
	e := w.runIn(ctx, space, fmt.Sprintf(`WITH RECURSIVE c(i) AS (SELECT %d UNION ALL SELECT i - 1 FROM c WHERE i > 1)
		INSERT INTO page SELECT i, '%s' FROM c`, pages, strings.Repeat("x", 7000)))
	if e.Receipt.Status != StatusOK || e.Receipt.Changed != pages+1 || e.NoRows == "" || reported == 0 {
		t.Fatalf("receipt %+v, NoRows %q, progress %d", e.Receipt, e.NoRows, reported)
	}
	if spilled := space.session.capture.most > wideChanges; !spilled || space.tree.state.Root() != w.tree.Root() {
		t.Errorf("spilled: %t; or the workspace has computed a state", spilled)
	}

	var logged []rowset.Change
	changes, _ := e.Log.ReadSince(rowset.Log{})
	for c, err := range changes {
		w.check(err)
		logged = append(logged, c)
	}
	inOrder := slices.IsSortedFunc(logged, func(a, b rowset.Change) int { return bytes.Compare(a.Key, b.Key) })
	if len(logged) != pages+1 || !inOrder {
		t.Errorf("the log has %d changes; in key order: %t", len(logged), inOrder)
	}

	next := w.runIn(t.Context(), space, "DELETE FROM page WHERE id = (SELECT n FROM tally) RETURNING id")
	if got := fmt.Sprint(next.Answer.Rows); got != fmt.Sprint([][]int{{pages}}) {
		t.Errorf("the next statement deletes %s", got)
	}
	w.check(space.flush())
	prefix := statetable.TablePrefix("shop", "page")
	if rows, err := space.tree.state.CountRange(prefix, wire.KeyPrefixEnd(prefix)); err != nil || rows != pages-1 {
		t.Errorf("the state has %d pages: %v", rows, err)
	}
}
