package sqlcontract

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/rowset"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

const reuseSchema = `DIALECT 2;
CREATE TABLE till (id INTEGER PRIMARY KEY, n INTEGER NOT NULL CHECK (n < 60), note TEXT, seen TIMESTAMPTZ, dropped TEXT);
CREATE TABLE sale (id INTEGER PRIMARY KEY, till INTEGER REFERENCES till ON DELETE CASCADE, amount DECIMAL(8,2));
CREATE TABLE seat (id INTEGER PRIMARY KEY, place INTEGER UNIQUE);
CREATE TABLE memo (id INTEGER PRIMARY KEY, till INTEGER REFERENCES till DEFERRABLE INITIALLY DEFERRED);
CREATE TABLE visit (id INTEGER PRIMARY KEY, till INTEGER);
CREATE TABLE ticket (id UUID PRIMARY KEY DEFAULT (gen_random_uuid()), n INTEGER);
CREATE INDEX sale_till ON sale (till);
CREATE TRIGGER counted AFTER INSERT ON visit BEGIN UPDATE till SET n = n + 1 WHERE id = new.till; END;`

// A reuseTrial runs transactions in a workspace, and then in two blocks, of which one may reuse the executions.
type reuseTrial struct {
	*world
	space *Workspace

	statements []Typed
	executions []*Execution
}

func newReuseTrial(t *testing.T) *reuseTrial {
	w := newWorld(t, t.TempDir())
	w.rules = 2
	w.deploy("alice", "crm", reuseSchema)
	w.write("INSERT INTO till (id, n, dropped) VALUES (1, 0, 'a'), (2, 0, 'b'), (3, 0, 'c')")
	w.write("INSERT INTO sale VALUES (1, 1, 2.50), (2, 2, 4)")
	w.alter("ALTER TABLE crm.till DROP COLUMN dropped")

	space, err := OpenWorkspace(Options{Engine: w.engine, Dir: t.TempDir()})
	w.check(err)
	t.Cleanup(func() { w.check(space.Close()) })
	return &reuseTrial{world: w, space: space}
}

// prepare runs statements in the workspace, and returns the call of those that succeed. some is false if none does.
func (x *reuseTrial) prepare(statements ...string) (tx VerifiedTransaction, some bool) {
	x.t.Helper()
	x.check(x.space.MoveTo(Block{Parent: x.tree.Root(), Engine: 2}, rowset.Log{}, nil))
	x.statements, x.executions = nil, nil

	var last Effect
	for _, sql := range statements {
		typed, _, err := x.space.Typed(sql)
		x.check(err)
		step := Input{Request: x.request("alice", "crm", typed.Text, typed.Args), After: last.Answer.Hash, Draws: last.Draws}
		step.KeepsExecution, step.OneRow = true, typed.OneRow
		e, err := x.space.Run(x.t.Context(), step)
		x.check(err)
		if e.Receipt.Status != StatusOK {
			continue
		}

		last, x.statements = e, append(x.statements, typed)
		if typed.Writes {
			x.executions = append(x.executions, e.Execution)
		}
	}
	if len(x.executions) == 0 {
		return tx, false
	}

	all := JoinTyped(x.statements)
	q := x.request("alice", "crm", all.Text, all.Args)
	q.Preconditions = []Precondition{{Kind: AnswerIs, Hash: last.Answer.Hash[:]}}
	return x.sign("alice", q), true
}

// outcome runs a call after some others in a block that it rolls back. It returns all that the block and its SQLite file then have.
func (x *reuseTrial) outcome(before []VerifiedTransaction, tx VerifiedTransaction, executions []*Execution) string {
	s := x.begin(x.tree)
	defer func() { x.check(s.Rollback()) }()
	for _, other := range before {
		_, err := s.Run(other)
		x.check(err)
	}

	receipt, err := s.RunReusing(tx, executions, nil)
	if !NotAdmitted(err) {
		x.check(err)
	}
	matched, _ := receipt.RowsAffected()
	content := x.contentOf(s.touched["crm"])
	sealed, sealErr := s.Seal()
	x.check(sealErr)
	return fmt.Sprintln(err, receipt.Code, receipt.Gas, matched, sealed.State, sealed.Receipts, sealed.Changes, content)
}

// reusesLast compares the block that may reuse the executions with one that runs the statements. It reports whether the last one was reused.
func (x *reuseTrial) reusesLast(before []VerifiedTransaction, tx VerifiedTransaction) bool {
	x.t.Helper()
	executed := x.outcome(before, tx, nil)
	if reused := x.outcome(before, tx, x.executions); reused != executed {
		x.t.Fatalf("%s %v\nreused:   %s\nexecuted: %s", tx.header.Action, tx.args, reused, executed)
	}

	last := x.executions[len(x.executions)-1]
	if last == nil {
		return false
	}
	last.used.gas += gasUnit // only a block that reuses it charges this
	defer func() { last.used.gas -= gasUnit }()
	return x.outcome(before, tx, x.executions) != executed
}

func TestABlockReusesAStatementUnlessItMayNowDoSomethingElse(t *testing.T) {
	const bump, total = "UPDATE till SET n = n + 1 WHERE id = 1", "UPDATE till SET n = (SELECT sum(n) FROM till) + 1 WHERE id = 1"
	for _, c := range []struct {
		statements, meanwhile string
		isReused              bool
	}{
		{bump, "", true},
		{bump + "; SELECT n FROM till; " + total + " RETURNING n", "", true},
		{"DELETE FROM till WHERE id < 3", "", true},
		{"INSERT INTO visit VALUES (1, 2)", "", true},
		{"UPDATE till SET seen = now()", "", true},
		{bump, "UPDATE till SET n = 5 WHERE id = 2", true},
		{"UPDATE sale SET amount = amount * 2 WHERE id = 1", "DELETE FROM till WHERE id = 3", true},

		{bump, "UPDATE till SET n = 5 WHERE id = 1", false},
		{total, "UPDATE till SET n = 5 WHERE id = 2", false},
		{"UPDATE sale SET till = 3 WHERE id = 1", "DELETE FROM till WHERE id = 3", false},
		{"UPDATE till SET n = 1 WHERE id = 4", "INSERT INTO till (id, n) VALUES (4, 0)", false},
		{"INSERT INTO seat VALUES (1, 1)", "INSERT INTO seat VALUES (2, 1)", false},
		{"INSERT INTO memo VALUES (1, 9); INSERT INTO till (id, n) VALUES (9, 0)", "", false},
		{"INSERT INTO ticket (n) VALUES (1); " + bump, "", false},
		{"UPDATE till SET note = '" + strings.Repeat("x", 2000) + "' WHERE id = 2; " + bump, "", false},
	} {
		for _, sharesBlock := range []bool{false, true} {
			x := newReuseTrial(t)
			tx, _ := x.prepare(strings.Split(c.statements, "; ")...)
			var before []VerifiedTransaction
			if c.meanwhile != "" && sharesBlock {
				before = append(before, x.typedTx("alice", c.meanwhile))
			} else if c.meanwhile != "" {
				x.write(c.meanwhile)
			}

			if got := x.reusesLast(before, tx); got != c.isReused {
				t.Errorf("%.80s, after %q: reused is %v", c.statements, c.meanwhile, got)
			}
		}
	}
}

// randomWrite returns a statement for reuseSchema.
func randomWrite(random *rand.Rand) string {
	forms := []string{
		"UPDATE till SET n = n + :a WHERE id = :b",
		"UPDATE till SET n = n WHERE id = :a RETURNING n, note",
		"UPDATE till SET n = 0, seen = now() WHERE n > :a",
		"UPDATE till SET n = (SELECT count(*) FROM sale) WHERE id = :a",
		"UPDATE till SET id = :a WHERE id = :b",
		"UPDATE till SET note = '" + strings.Repeat("y", random.IntN(1200)) + "' WHERE id = :a",
		"INSERT INTO till (id, n) VALUES (:a, 1), (:b + 6, 2) ON CONFLICT (id) DO UPDATE SET n = excluded.n",
		"DELETE FROM till WHERE id = :a",
		"INSERT INTO sale SELECT id + :a, id, n * 1.5 FROM till WHERE id <= :b ON CONFLICT (id) DO NOTHING",
		"UPDATE sale SET amount = amount + 0.25 WHERE id = :a",
		"UPDATE sale SET till = :a WHERE id = :b",
		"INSERT OR REPLACE INTO seat VALUES (:a, :b)",
		"UPDATE seat SET place = :a WHERE id = :b",
		"INSERT OR REPLACE INTO memo VALUES (:a, :b)",
		"DELETE FROM memo",
		"INSERT INTO visit VALUES (:a + 10 * :b, :b)",
		"DELETE FROM visit",
		"SELECT count(*) FROM till WHERE id < :a",
	}
	number := func() string { return fmt.Sprint(1 + random.IntN(5)) }
	return strings.NewReplacer(":a", number(), ":b", number()).Replace(forms[random.IntN(len(forms))])
}

func TestReusedStatementsMakeTheSameBlocks(t *testing.T) {
	x, random := newReuseTrial(t), rand.New(rand.NewPCG(seed.New(t), 0))
	otherWrite := func() VerifiedTransaction {
		return x.typedTx("alice", "UPDATE till SET n = n WHERE id = 0; "+randomWrite(random))
	}

	const rounds = 400
	reused := 0
	for range rounds {
		statements := make([]string, 1+random.IntN(4))
		for i := range statements {
			statements[i] = randomWrite(random)
		}
		tx, some := x.prepare(statements...)
		if !some {
			continue
		}

		var before []VerifiedTransaction
		switch random.IntN(4) {
		case 0:
			x.block(otherWrite())
		case 1:
			before = append(before, otherWrite())
		}
		if x.reusesLast(before, tx) {
			reused++
		}

		s := x.begin(x.tree)
		if _, err := s.RunReusing(tx, x.executions, nil); !NotAdmitted(err) {
			x.check(err)
		}
		x.commit(s)
	}

	x.checkTree("crm")
	if reused < rounds/5 {
		t.Errorf("only %d of %d transactions were reused", reused, rounds)
	}
}
