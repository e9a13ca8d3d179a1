package sqlcontract

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

// TestSameAsPostgreSQL sends the same random queries to a ledger and to PostgreSQL 15, and wants the same values, or
// the same kind of error. AERGO_EXPRESSIONS sets their number; see make expressions.
//
// Each expression is one operator, function, cast or condition over constants, columns, and earlier expressions that had a value in
// every row. So at most its outermost part fails, and the order of evaluation, which SQL leaves open, does not matter.
//
// Left out are expressions over released types alone, which keep SQLite's results, and the differences in docs/reference/types.md.
// Where one of these shows in a result, the test wants our refusal and counts it apart.
func TestSameAsPostgreSQL(t *testing.T) {
	count, err := strconv.Atoi(os.Getenv("AERGO_EXPRESSIONS"))
	if err != nil {
		count = 1000
	}
	j := &expressionJudge{t: t, server: pgtest.Start(t), counts: map[string]int{}, wrong: map[string]int{}}
	j.Rand = rand.New(rand.NewPCG(seed.New(t), 0))
	for i := range count {
		if i%5000 == 0 {
			j.newTable()
		}
		j.try()
	}
	t.Logf("%d expressions: %v", count, j.counts)
	if len(j.wrong) > 0 {
		t.Errorf("wrong answers: %v", j.wrong)
	}
	if j.counts["same value"] < count*2/3 {
		t.Error("too few expressions have a value")
	}
}

type expressionJudge struct {
	expressionDrawer
	t      *testing.T
	server *pgtest.Server
	w      *world
	counts map[string]int // by outcome
	wrong  map[string]int // by construct
}

// newTable gives both sides a table with new rows, and forgets the expressions over the old one.
func (j *expressionJudge) newTable() {
	j.known = map[sqlvalue.Kind][]string{}
	j.columns = map[sqlvalue.Kind][]string{}
	definitions, rows := []string{"id INTEGER PRIMARY KEY"}, []string{"1", "2", "3", "4", "5"}
	for i, k := range slices.Concat(drawnKinds, drawnKinds) {
		name, typ := fmt.Sprint("c", i), j.Type(k)
		definitions, j.columns[k] = append(definitions, name+" "+j.typeName(typ)), append(j.columns[k], name)
		for r := range rows {
			value := pgtest.Quote(j.valid(typ))
			if j.IntN(8) == 0 {
				value = "NULL"
			}
			rows[r] += ", " + value
		}
	}
	table := "t (" + strings.Join(definitions, ", ") + ")"
	insert := "t VALUES (" + strings.Join(rows, "), (") + ")"
	for _, sql := range []string{"DROP SCHEMA IF EXISTS judge CASCADE", "CREATE SCHEMA judge", "CREATE TABLE judge." + table, "INSERT INTO judge." + insert} {
		if a := j.server.Ask(sql); a.State != "" {
			j.t.Fatalf("%s: %s", sql, a.Error)
		}
	}
	j.w = newWorld(j.t, j.t.TempDir())
	j.w.rules = 2
	j.w.deploy("owner", "judge", fmt.Sprintf(`DIALECT 2; CREATE TABLE %s; CREATE INDEX amounts ON t (%s); CREATE INDEX spans ON t (%s);
		CREATE ACTION fill() PUBLIC AS BEGIN INSERT INTO %s; END;`, table, j.columns[sqlvalue.Decimal][0], j.columns[sqlvalue.Interval][0], insert))
	j.w.good(j.w.tx("owner", "judge.fill", nil))
}

// ask returns the first column of our answer as PostgreSQL would write it. It fails unless the column is of the wanted kind.
func (j *expressionJudge) ask(sql string, want sqlvalue.Kind) (texts []string, err error) {
	rows, err := j.w.tree.Query(j.t.Context(), sql)
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	k := sqlvalue.Of(rows.Types()[0]).Kind
	if k != want && want != sqlvalue.Any && (k != sqlvalue.Any || want > sqlvalue.Real) { // the kinds that SQLite has need not be announced
		return nil, fmt.Errorf("the column is announced as %s", k)
	}
	for rows.Next() {
		cell := rows.Values()[0]
		if _, isInteger := cell.(int64); isInteger && want == sqlvalue.Boolean && k == sqlvalue.Any {
			cell = want.Result(cell) // a condition gives 0 or 1, as in released SQL
		} else if _, ok := (sqlvalue.Type{Kind: want}).Cell(cell); !ok && want != sqlvalue.Decimal || want.Result(cell) != cell {
			return nil, fmt.Errorf("%#v is no cell of the kind %s", cell, want)
		}
		text, err := sqlvalue.Cast(cell, sqlvalue.Any, sqlvalue.Type{Kind: sqlvalue.Text})
		if err != nil {
			return nil, err
		}
		if text == nil {
			text = "NULL"
		}
		texts = append(texts, text.(string))
	}
	return texts, rows.Err()
}

func (j *expressionJudge) try() {
	construct, expression := j.expression()
	sql := "SELECT " + expression + " FROM judge.t ORDER BY id"
	if j.IntN(6) == 0 {
		construct, sql = j.query()
		expression = ""
	}
	want := j.server.Ask(sql)
	got, err := j.ask(sql, want.Kind())
	refusal, _ := errors.AsType[*sqlvalue.Error](err)
	switch {
	case err == nil && want.State == "" && slices.Equal(got, want.Texts()):
		j.counts["same value"]++
		j.remember(expression, want)
	case refusal != nil && refusal.Cause == want.Cause():
		j.counts["same error"]++
	case refusal != nil && refusal.Cause == sqlvalue.OutOfRange && want.Beyond():
		j.counts["refused for a year outside 1 to 9999"]++
	case refusal != nil && strings.HasPrefix(refusal.What, "to_char takes no"):
		j.counts["refused for to_char of a negative interval"]++
	default:
		if j.wrong[construct]++; j.wrong[construct] <= 2 {
			j.t.Errorf("%s\n got %q %v\nwant %s %q %s %s", sql, got, err, want.Kind(), want.Values, want.State, want.Error)
		}
	}
}
