package repo_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const weekTables = `
CREATE TABLE person (id INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, credit INTEGER NOT NULL CHECK (credit >= 0), most INTEGER NOT NULL);
CREATE TABLE purchase (id INTEGER PRIMARY KEY, person INTEGER NOT NULL REFERENCES person (id) ON DELETE CASCADE, state TEXT NOT NULL);
`

// weekActions are the statements of the actions. Each has the parameters :id and :v.
var weekActions = [][2]string{
	{"join", "INSERT INTO person VALUES (:id, :v, 20, 0)"},
	{"leave", "DELETE FROM person WHERE id = :id + :v"},
	{"limit", "UPDATE person SET most = :v WHERE id = :id"},
	{"spend", "UPDATE person SET credit = credit - :v WHERE id = :id"},
	{"order", "INSERT INTO purchase VALUES (:id, :v, 'draft')"},
	{"confirm", "UPDATE purchase SET state = 'confirmed' WHERE id = :id + :v"},
	{"tidy", "DELETE FROM purchase WHERE state = 'draft' AND id >= :id + :v"},
}

func weekContract() string {
	source := "DIALECT 1;" + weekTables + "MERGE RULE ON person (credit) BY DELTA;\n"
	for _, a := range weekActions {
		source += fmt.Sprintf("CREATE ACTION do_%s(:id INTEGER, :v %s) PUBLIC AS BEGIN %s; END;\n", a[0], map[bool]string{true: "TEXT", false: "INTEGER"}[a[0] == "join"], a[1])
	}
	return source
}

type weekCall struct {
	action string
	id     int64
	v      any
}

func (c weekCall) sql() string {
	i := slices.IndexFunc(weekActions, func(a [2]string) bool { return a[0] == c.action })
	return strings.NewReplacer(":id", fmt.Sprint(c.id), ":v", strings.ReplaceAll(fmt.Sprintf("%#v", c.v), `"`, "'")).Replace(weekActions[i][1])
}

// weekRows lists all rows as statements that insert them.
const weekRows = `SELECT 'INSERT INTO person VALUES (' || id || ', ''' || name || ''', ' || coalesce(credit, 'NULL') || ', ' || coalesce(most, 'NULL') || ');' FROM person
	UNION ALL SELECT 'INSERT INTO purchase VALUES (' || id || ', ' || person || ', ''' || state || ''');' FROM purchase`

// weekJudge is plain SQLite with the week's tables.
type weekJudge struct {
	*sqlite.Conn
	calls map[objectstore.Hash]string // the statement of each transaction
}

func newWeekJudge(t *testing.T) *weekJudge {
	conn, err := sqlite.Open(":memory:", sqlite.Options{NoPreupdate: true})
	if err == nil {
		t.Cleanup(func() { _ = conn.Close() })
		err = conn.SetForeignKeys(true)
	}
	if err == nil {
		err = conn.Exec(weekTables)
	}
	if err != nil {
		t.Fatal(err)
	}
	return &weekJudge{conn, map[objectstore.Hash]string{}}
}

// load fills SQLite with rows. So it also judges their constraints.
func (w *week) load(rows string) {
	w.Helper()
	w.must(w.judge.Exec("DELETE FROM person;" + rows))
}

func (w *week) judged() (rows string) {
	st, _, err := w.judge.Prepare(weekRows)
	w.must(err)
	defer st.Finalize()
	for {
		more, err := st.Step()
		if w.must(err); !more {
			return rows
		}
		rows += st.Column(0).(string) + "\n"
	}
}

// replicaBlock is a block as one replica has it.
type replicaBlock struct {
	replica *story
	block   objectstore.Hash
}

func (w *week) rows(s *story, rev string) string {
	block, err := s.Ledger().Resolve(rev)
	w.must(err)
	rows, ok := w.read[replicaBlock{s, block}]
	if !ok {
		if rows = s.query(rev, weekRows); w.read != nil {
			w.read[replicaBlock{s, block}] = rows
		}
	}
	return rows
}

func (w *week) same(what, got, want string) {
	w.Helper()
	if got != want {
		w.Fatalf("%s: got\n%swant\n%s", what, got, want)
	}
}

// call makes a call on a branch, and the same statement in SQLite.
func (w *week) call(s *story, branch string, c weekCall) {
	w.note("%s: %s", branch, c.sql())
	w.load(w.rows(s, branch))
	res, err := s.Call(ctx, s.key, repo.Call{Branch: branch, Contract: "app", Action: "do_" + c.action, Args: args{"id": c.id, "v": c.v}})
	if refused := w.judge.Exec(c.sql()); res.Block.IsZero() || (refused == nil) != (res.Receipt.Code == "") {
		w.Fatalf("the ledger says %v, and SQLite %v", err, refused)
	}
	w.judge.calls[res.Transaction] = c.sql()
	w.same("the rows after a call", w.rows(s, branch), w.judged())
}

// checkReplay lets SQLite run the calls of a merge, a pick or a rebase. Of a merge by cell it judges only the constraints.
func (w *week) checkReplay(s *story, m repo.MergeResult, after string) {
	before := w.rows(s, m.Target.String())
	reverts := slices.ContainsFunc(m.Verdicts, func(v ledger.Verdict) bool { return v.Included && w.judge.calls[v.Transaction] == "" })
	if m.Kind != "automatic" && m.Kind != "picked" || reverts || strings.Contains(before, "(erased)") {
		w.load(after)
		return
	}
	w.load(before)
	for _, v := range m.Verdicts {
		// A rebase also lists the calls that main, or a branch that it merged, has excluded earlier. Erased calls and patches do not run.
		earlier, _, err := s.Ledger().Judged(v.Transaction, m.Target)
		w.must(err)
		_, listed, err := s.Ledger().Judged(v.Transaction, cmp.Or(m.Block, m.Target))
		if w.must(err); !v.Included && (earlier.Code != "" || !listed || w.judge.calls[v.Transaction] == "" || !slices.Contains([]string{"AG0411", "AG0412", "AG0414"}, v.Code)) {
			continue
		}
		was := w.judged()
		if err := w.judge.Exec(w.judge.calls[v.Transaction]); (err == nil) != v.Included {
			w.Fatalf("%s: the verdict is %+v, and SQLite says %v", v.Text, v, err)
		}
		if v.Included && w.judged() == was && w.changedOnSource(s, v) && !lostEffect(v) {
			w.Fatalf("%s changes nothing here, and the verdict does not say so", v.Text)
		}
	}
	w.same("the rows after a replay", after, w.judged())
}

// changedOnSource tells whether a call has changed a row of the contract in its source block, and no such row was erased since.
func (w *week) changedOnSource(s *story, v ledger.Verdict) bool {
	b, err := s.Ledger().Block(v.From.String())
	w.must(err)
	rows, err := s.ChangesAt(v.From, slices.IndexFunc(b.Calls, func(c ledger.CallSummary) bool { return c.Transaction == v.Transaction }))
	w.must(err)
	return len(rows) > 0 && !slices.ContainsFunc(rows, func(r ledger.RowDiff) bool {
		return max(len(r.Old), len(r.New)) < len(r.Columns) || r.Old != nil && len(r.Old) < len(r.Columns)
	})
}

// checkPreview applies the rows of a preview in SQLite. It also checks that a replay lists each limit that it changes although both heads
// had the same.
func (w *week) checkPreview(s *story, p repo.MergeResult, before, theirs, after string) {
	if restarted(p) { // its rows are those of the branch's own calls, on the upstream
		return
	}
	w.load(before)
	w.must(w.judge.SetForeignKeys(false))
	for _, r := range p.Changes {
		w.must(w.judge.Exec(fmt.Sprintf("DELETE FROM %s WHERE id = %d", r.Table, r.Key[0])))
	}
	for _, r := range p.Changes {
		if r.New != nil {
			values := strings.NewReplacer(`"`, "'", "[]interface {}{", "", "}", "").Replace(fmt.Sprintf("%#v", r.New))
			w.must(w.judge.Exec(fmt.Sprintf("INSERT INTO %s VALUES (%s)", r.Table, values)))
		}
		if r.Table != "person" || len(r.Old) < 4 || len(r.New) < 4 || r.Old[3] == r.New[3] || r.Old[1] != r.New[1] || p.Kind != "automatic" {
			continue
		}
		both := strings.Contains(theirs, fmt.Sprintf("(%d, '%s', ", r.Old[0], r.Old[1])) && strings.Contains(theirs, fmt.Sprintf(", %d);", r.Old[3])) && r.Old[3] != int64(0)
		if both && !slices.ContainsFunc(p.Overwritten, func(o ledger.RowDiff) bool { return o.Table == "person" && o.Key[0] == r.Key[0] }) &&
			!slices.ContainsFunc(p.Verdicts, func(v ledger.Verdict) bool { return !v.Included || lostEffect(v) }) {
			w.Fatalf("both heads have the limit %d, and the preview does not list that it is overwritten", r.Old[3])
		}
	}
	w.must(w.judge.SetForeignKeys(true))
	w.same("the rows that the preview showed", w.judged(), after)
}

// checkCallsStay checks that each call which was in effect at the head was is so still, or is named by the result or by a choice. A
// call and its revert cancel out, so they may leave together, but neither may leave alone.
func (w *week) checkCallsStay(s *story, was objectstore.Hash, branch string, m repo.MergeResult) {
	before, after := s.Ledger().PastOf(was), s.Ledger().PastOf(s.head(branch).Head)
	for id, sql := range w.judge.calls {
		if w.disputed[id] {
			continue
		}
		had, err := before.Counts(id)
		if w.must(err); !had {
			continue
		}
		has, err := after.Counts(id)
		w.must(err)
		named := slices.ContainsFunc(slices.Concat(m.Verdicts, m.TakenBack), func(v ledger.Verdict) bool { return v.Transaction == id })
		if revert, isReverted := w.revertOf[id]; isReverted {
			hadRevert, err := before.Counts(revert)
			w.must(err)
			hasRevert, err := after.Counts(revert)
			w.must(err)
			if hadRevert && has != hasRevert && !named {
				w.Fatalf("only one of %s and its revert is still in effect: %s", id.Short(), sql)
			}
			if hadRevert {
				continue
			}
		}
		if !has && !named {
			w.Fatalf("%s was undone silently: %s", id.Short(), sql)
		}
	}
}

// checkIdleTarget checks that a target without work of its own has the rows of its source after a merge. Such a target has the rows and the
// calls of the only merge base. If the source has merged that base instead of continuing from it, its calls run in another order.
func (w *week) checkIdleTarget(s *story, target, source objectstore.Hash, after string) {
	bases, err := s.Ledger().History().MergeBases(target, source)
	w.must(err)
	if wasErased := w.read == nil; len(bases) != 1 || wasErased {
		return
	}
	continuesBase, err := s.Ledger().History().OnLine(bases[0], source)
	w.must(err)
	if !continuesBase || w.rows(s, bases[0].String()) != w.rows(s, target.String()) {
		return
	}

	inBase, inTarget := s.Ledger().PastOf(bases[0]), s.Ledger().PastOf(target)
	for id := range w.judge.calls {
		wasInBase, err := inBase.Counts(id)
		w.must(err)
		isInTarget, err := inTarget.Counts(id)
		w.must(err)
		if wasInBase != isInTarget {
			return
		}
	}
	w.same("the rows of a target without work of its own", after, w.rows(s, source.String()))
}
