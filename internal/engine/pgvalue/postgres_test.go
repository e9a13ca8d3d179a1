package pgvalue_test

import (
	"cmp"
	"encoding/hex"
	"flag"
	"fmt"
	"maps"
	"os"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

var update = flag.Bool("update", false, "write the generated files again")

func checkFile(t *testing.T, name string, lines []string) {
	want := strings.Join(lines, "\n") + "\n"
	if *update {
		if err := os.WriteFile(name, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	if got, err := os.ReadFile(name); err != nil || string(got) != want {
		t.Errorf("%s differs; run the test with -update, and read the change (%v)", name, err)
	}
}

func TestSameAsPostgreSQL(t *testing.T) {
	j := newJudge(t)
	j.generatedFile("signatures")
	if allJudges() && j.ask(`SELECT U&'\+011F04' COLLATE "C.utf8" ~ '\w'`, 0) == "f" { // a letter since Unicode 15
		j.generatedFile("characters")
	}
	for _, from := range j.types {
		rounds := 3 * j.rounds
		if from.Category == pgvalue.Moments || from == pgvalue.Interval || from.Elem == pgvalue.Text { // they have the most forms
			rounds *= j.rounds / 4
		}
		for range rounds {
			j.inputAndOutput(j.sized(from))
		}
		for _, to := range j.types {
			j.casts(from, to)
		}
	}
	for _, f := range append(pgvalue.Implemented(), pgvalue.Constructs()...) {
		if strings.Contains(f.SQL, "now()") || slices.Contains([]string{"random", "gen_random_uuid", "clock_timestamp", "ROW", "ORDER"}, f.Name) {
			continue
		}
		rounds := j.rounds
		if slices.Contains([]string{"regexp_matches", "regexp_replace", "to_char", "similar_to_escape", "~~", "^"}, f.Name) { // they have the most cases
			rounds *= j.rounds / 4
		}
		for range rounds {
			j.function(f)
		}
		if name := nameOf(f); allJudges() && j.refusals[name] > 4*j.same[name] {
			t.Errorf("%s is nearly always refused", name)
		}
	}
	for range 20 * j.rounds {
		j.order(j.sized(pick(j.drawer, j.types...)))
	}
	total := func(counts map[string]int) int {
		return slicesx.Sum(slices.Collect(maps.Values(counts)), func(n int) int { return n })
	}
	t.Logf("%d overloads: %d results are the same, %d refused, %d the neighbouring double", len(pgvalue.Implemented()), total(j.same), total(j.refusals), total(j.neighbours))
}

func (j *judge) generatedFile(name string) {
	sql, err := os.ReadFile("testdata/" + name + ".sql")
	if err != nil {
		j.Fatal(err)
	}
	checkFile(j.T, name+".txt", strings.Split(j.ask(string(sql), 0), "¦"))
}

func (j *judge) inputAndOutput(t pgvalue.Sized) {
	text, zone := pick(j.drawer, j.input, j.input, j.odd)(t.Type), ""
	if cmp.Or(t.Elem, t.Type) == pgvalue.TimestampTZ {
		zone = j.one("UTC¦America/New_York¦Asia/Kolkata¦<+03>-03")
		j.ask("SET timezone = "+pgtest.Quote(zone), 0)
		defer j.ask("RESET timezone", 0)
	}
	sql := fmt.Sprintf("SELECT format_type(%d, %d)", t.OID, t.Modifier())
	j.compare("format_type", sql, t.String(), j.ask(sql, 0))

	sql = "SELECT " + pgtest.Quote(text) + "::" + t.String()
	cell, err := t.Input(text, zone)
	if pgvalue.StateOf(err) == "22001" { // the cast cuts what an assignment refuses
		return
	}
	got, want := show(t, zone, err, cell), j.ask(sql, 0)
	if j.compare("input of "+t.Name, sql, got, want); err != nil || got != want {
		return
	}
	theirs := j.ask(sql, 1)
	ours, err := t.Send(cell)
	j.compare("Send of "+t.Name, sql, string(ours)+show(t, "", err), theirs)
	cell, err = t.Receive([]byte(theirs))
	j.compare("Receive of "+t.Name, sql, show(t, zone, err, cell), want)
}

func (j *judge) casts(source, target *pgvalue.Type) {
	if pgvalue.Converts(source, target) == sqlvalue.Never {
		sql := "SELECT NULL::" + source.SQL + "::" + target.SQL
		j.compare("no cast from "+source.Name, sql, "ERROR 42846", j.ask(sql, 0))
		return
	}
	for range j.rounds / 4 {
		from, to := j.sized(source), j.sized(target)
		o := j.operand(from, func() string { return j.input(pick(j.drawer, source, target)) })
		j.scalar(pgvalue.Cast(from, to, true), []pgvalue.Sized{from}, []operand{o}, to, o.theirs+"::"+to.String())
	}
}

func nameOf(f *pgvalue.Func) string {
	return f.Name + "(" + pgvalue.Signature(slicesx.Map(f.Params, (*pgvalue.Type).Plain)) + ")"
}

// fill puts arguments into the SQL of a function.
func fill(f *pgvalue.Func, types []pgvalue.Sized, args []string) string {
	pairs := []string{"$T", pgtest.Quote(pgvalue.Signature(types)), "$*", strings.Join(args, ", ")}
	for i, arg := range args {
		pairs = append(pairs, fmt.Sprint("$", i+1), arg)
	}
	return strings.NewReplacer(pairs...).Replace(f.SQL)
}

// instantiate chooses the types of a call.
func (j *judge) instantiate(f *pgvalue.Func) (types []pgvalue.Sized, result pgvalue.Sized) {
	element := pgvalue.JSON
	for element.Array == nil || slices.Contains([]*pgvalue.Type{pgvalue.JSON, pgvalue.Bpchar, pgvalue.Char}, element) {
		element = pick(j.drawer, j.types...)
	}
	actual := func(t *pgvalue.Type) pgvalue.Sized {
		switch {
		case t == pgvalue.Any:
			return j.sized(pick(j.drawer, pgvalue.Text, pick(j.drawer, j.types...)))
		case t == pgvalue.AnyArray:
			return element.Array.Plain()
		case t.IsPolymorphic():
			return element.Plain()
		case t == pgvalue.Bpchar:
			return pgvalue.Sized{Type: t, Limited: true, Size: 4}
		}
		return t.Plain()
	}
	for types = slicesx.Map(f.Params, actual); f.Variadic && len(types) < 6 && j.IntN(3) > 0; {
		types = append(types, actual(f.Param(len(types))))
	}
	return types, actual(f.Result)
}

func (j *judge) function(f *pgvalue.Func) {
	types, result := j.instantiate(f)
	draw := func() (row []operand) {
		for i, t := range types {
			row = append(row, j.operand(t, func() string { return j.argument(f, i, t.Type) }))
		}
		return row
	}
	if f.Form != pgvalue.Scalar && f.Form != pgvalue.Set {
		j.aggregate(f, types, draw, result)
		return
	}
	row := draw()
	j.scalar(f, types, row, result, f.Syntax(slicesx.Map(row, func(o operand) string { return o.theirs })))
}

// scalar judges Call, SQL, and what Original makes of the SQL.
func (j *judge) scalar(f *pgvalue.Func, types []pgvalue.Sized, row []operand, result pgvalue.Sized, theirs string) {
	if f.Form == pgvalue.Set {
		theirs = "* FROM " + theirs
	}
	want := j.ask("SELECT "+theirs, 0)
	if f.Call != nil {
		cell, err := f.Call(types, slicesx.Map(row, func(o operand) any { return o.cell }))
		j.compare(nameOf(f), theirs, show(result, "", err, cellsOf(f, result, cell)...), want)
	}
	if f.SQL == "" {
		return
	}
	j.statement(f, result, fill(f, types, slicesx.Map(row, func(o operand) string { return o.ours })), "", want)
	if f.Form == pgvalue.Scalar && strings.Contains(f.SQL, "pg_") && !strings.HasPrefix(want, "ERROR") && j.IntN(4) == 0 {
		original := *f
		original.SQL = pgvalue.Original(fill(f, types, []string{"$1", "$2", "$3", "$4", "$5", "$6", "$7"}[:len(row)]))
		sql := "SELECT " + fill(&original, types, slicesx.Map(row, func(o operand) string { return o.theirs }))
		j.compare("Original of "+nameOf(f), sql, j.ask(sql, 0), want)
	}
}

// cellsOf returns the cells in the result of a Set, or any other result alone.
func cellsOf(f *pgvalue.Func, t pgvalue.Sized, result any) (cells []any) {
	if f.Form != pgvalue.Set {
		return []any{result}
	}
	rows, _ := sqlvalue.ParseJSON(fmt.Sprint(result)) // NULL has no rows
	for _, row := range rows.Values() {
		for _, n := range row.Values() {
			var cell any = n.Text()
			if n.Type() == "null" {
				cell = nil
			} else if t.Type == pgvalue.Bytea {
				cell, _ = hex.DecodeString(n.Text())
			}
			cells = append(cells, cell)
		}
	}
	return cells
}

func (j *judge) statement(f *pgvalue.Func, result pgvalue.Sized, sql, from, want string) {
	if f.Result.IsPolymorphic() && f.Form != pgvalue.Set {
		sql = "(" + sql + ")::" + result.Kind.String()
	}
	values, kind, err := j.query("SELECT "+sql+from, j.IntN(2) == 0)
	if err == nil && f.Form == pgvalue.Set {
		values = cellsOf(f, result, values[0])
	} else if err == nil && kind != result.Kind {
		j.compare("kind of "+nameOf(f), sql, kind.String(), result.Kind.String())
	}
	j.compare(nameOf(f), sql+from, show(result, "", err, values...), want)
}

var aggregateArguments = regexp.MustCompile(`\$\(((?:[^()]|\([^()]*\))*)\)`)

// aggregate judges an aggregate or a window function over a few rows, or none.
func (j *judge) aggregate(f *pgvalue.Func, types []pgvalue.Sized, draw func() []operand, result pgvalue.Sized) {
	var ourRows, theirRows, ours, theirs []string
	var seen []any
	for n := range 1 + j.IntN(5) {
		a, b := strconv.Itoa(n), strconv.Itoa(n)
		for _, o := range draw() {
			isOtherForm := func(v any) bool {
				return result.Kind.Compare(v, o.cell) == 0 && sqlvalue.CellText(v) != sqlvalue.CellText(o.cell)
			}
			if seen = append(seen, o.cell); slices.ContainsFunc(seen, isOtherForm) { // which of 1 and 1.0 is the least depends on the plan
				return
			}
			a, b = a+", "+o.ours, b+", "+o.theirs
		}
		ourRows, theirRows = append(ourRows, a), append(theirRows, b)
	}
	where := j.one("¦¦¦ WHERE column1 > 1")
	from := func(rows []string) string { return " FROM (VALUES (" + strings.Join(rows, "), (") + ")) t" + where }
	over, order := "", ""
	if f.Form == pgvalue.Window || f.Form != pgvalue.OrderedSet && j.IntN(3) == 0 {
		over = " OVER (ORDER BY column1 ROWS 2 PRECEDING)"
	}
	for i, o := range draw() {
		if direct := f.Form == pgvalue.OrderedSet && !f.Collects(i) || f.Form == pgvalue.Window && f.Params[i] == pgvalue.Int4; !direct {
			o.ours, o.theirs = fmt.Sprint("column", i+2), fmt.Sprint("column", i+2)
		}
		if f.Form == pgvalue.OrderedSet && types[i].HasOwnOrder() {
			order = " ORDER BY pg_order('" + pgvalue.Signature(types[i:]) + "', " + o.ours + ")"
		} else if f.Form == pgvalue.OrderedSet {
			order = " ORDER BY " + o.ours
		}
		if f.Collects(i) {
			o.ours = "pg_collect(" + o.ours + order + ")" + over
		}
		ours, theirs = append(ours, o.ours), append(theirs, o.theirs)
	}
	call := strings.Replace(f.Syntax(theirs), "count()", "count(*)", 1) + over
	if last := len(theirs) - 1; f.Form == pgvalue.OrderedSet {
		call = f.Syntax(theirs[:last]) + " WITHIN GROUP (ORDER BY " + theirs[last] + ")"
	}
	windowed := *f
	windowed.SQL = aggregateArguments.ReplaceAllString(f.SQL, "($1)"+over)
	j.statement(f, result, fill(&windowed, types, ours), from(ourRows), j.ask("SELECT "+call+from(theirRows), 0))
}

func (j *judge) order(t pgvalue.Sized) {
	unordered := t.Elem != nil && (t.Elem.Array != t.Type || t.Elem == pgvalue.JSON || t.Elem == pgvalue.Char)
	if !t.HasOwnOrder() || unordered {
		return
	}
	draw := func() string { return j.input(t.Type) }
	a, b := j.operand(t, draw), j.operand(t, draw)
	sql := fmt.Sprintf("SELECT pg_order('%s', %s) < pg_order('%[1]s', %[3]s)", pgvalue.Signature([]pgvalue.Sized{t}), a.ours, b.ours)
	values, _, err := j.query(sql, false)
	j.compare("order of "+t.Name, sql, show(pgvalue.Bool.Plain(), "", err, values...), j.ask("SELECT "+a.theirs+" < "+b.theirs, 0))
}
