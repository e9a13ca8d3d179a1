package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

// drawnKinds has the released kinds first. The usual ones come more than once.
var drawnKinds = []sqlvalue.Kind{sqlvalue.Integer, sqlvalue.Text,
	sqlvalue.Boolean, sqlvalue.Real, sqlvalue.Decimal, sqlvalue.Decimal, sqlvalue.Decimal, sqlvalue.Date, sqlvalue.Time, sqlvalue.Timestamp,
	sqlvalue.TimestampTZ, sqlvalue.Interval, sqlvalue.UUID, sqlvalue.JSON, sqlvalue.JSONB}

var drawnFunctions = strings.Fields(`+ + + + + + - - - - - - * * * / / / % abs sign round round trunc ceil ceiling floor mod div scale trim_scale extract extract
	date_part date_trunc age justify_days justify_hours justify_interval make_date make_time make_timestamp to_timestamp to_char timezone`)

// expressionDrawer draws SQL that is valid both in dialect 2 and in PostgreSQL.
type expressionDrawer struct {
	pgtest.Drawer
	columns map[sqlvalue.Kind][]string
	known   map[sqlvalue.Kind][]string // expressions that have a value in every row
}

// remember keeps an expression as an operand for later ones. PostgreSQL's functions take no bigint, and we have no negative zero.
func (d *expressionDrawer) remember(expression string, a pgtest.Answer) {
	unfit := func(v string) bool { return len(v) > 80 || v == "-0" }
	if expression == "" || len(expression) > 500 || a.Type == pgtype.Int8OID || slices.ContainsFunc(a.Values, unfit) ||
		!slices.ContainsFunc(a.Values, func(v string) bool { return v != "NULL" }) {
		return
	}
	d.known[a.Kind()] = append(d.known[a.Kind()], "("+expression+")")
}

func (d *expressionDrawer) typeName(t sqlvalue.Type) string {
	switch {
	case t.Kind == sqlvalue.Integer:
		return "INTEGER"
	case t.Limited && t.Kind == sqlvalue.Decimal:
		return d.Pick(t.String(), fmt.Sprintf("numeric(%d, %d)", t.Size, t.Scale))
	case t.Limited:
		return t.String()
	}
	return pgtest.TypeName(t.Kind)
}

// valid returns a text that a column of the type takes.
func (d *expressionDrawer) valid(t sqlvalue.Type) string {
	for {
		text := d.Input(t.Kind)
		if cell, err := sqlvalue.Assign(text, sqlvalue.Text, t); err == nil && (cell != 0.0 || text[0] != '-') {
			return text
		}
	}
}

func (d *expressionDrawer) constant(k sqlvalue.Kind, text string) string {
	name := pgtest.TypeName(k)
	switch k {
	case sqlvalue.Integer:
		return "(" + text + ")"
	case sqlvalue.Text:
		return "CAST(" + pgtest.Quote(text) + " AS TEXT)"
	case sqlvalue.Real:
		return d.Pick("float8 "+pgtest.Quote(text), pgtest.Quote(text)+"::"+name) // CAST is SQLite's here
	}
	return d.Pick(name+" "+pgtest.Quote(text), pgtest.Quote(text)+"::"+name, "CAST("+pgtest.Quote(text)+" AS "+name+")")
}

// operand returns an expression of the kind that does not fail.
func (d *expressionDrawer) operand(k sqlvalue.Kind) string {
	switch n := d.IntN(10); {
	case n < 4 && len(d.known[k]) > 0:
		return d.Pick(d.known[k]...)
	case n < 7:
		return d.Pick(d.columns[k]...)
	}
	return d.constant(k, d.valid(sqlvalue.Type{Kind: k}))
}

// narrower returns an operand of the kind, or of one that converts to it implicitly. PostgreSQL refuses a TIME beside an INTERVAL
// in CASE and the like, so those meet only in a cast.
func (d *expressionDrawer) narrower(k sqlvalue.Kind) string {
	for range 3 {
		if from := drawnKinds[d.IntN(len(drawnKinds))]; sqlvalue.Converts(from, k) == sqlvalue.Implicit && k != sqlvalue.Interval {
			return d.operand(from)
		}
	}
	if (k == sqlvalue.Decimal || k == sqlvalue.Real) && d.IntN(4) == 0 {
		return fmt.Sprintf("(%s%d.%02d)", d.Pick("", "-"), d.IntN(200), 1+d.IntN(99))
	}
	return d.operand(k)
}

// peer returns an operand to meet one of the kind. It may have no type of its own.
func (d *expressionDrawer) peer(k sqlvalue.Kind) string {
	switch d.IntN(16) {
	case 0:
		return "NULL"
	case 1, 2, 3:
		return pgtest.Quote(d.valid(sqlvalue.Type{Kind: k}))
	}
	return d.narrower(k)
}

// newKind returns a kind that is not released. If ordered is true, its values can be compared.
func (d *expressionDrawer) newKind(ordered bool) sqlvalue.Kind {
	for {
		if k := drawnKinds[2+d.IntN(len(drawnKinds)-2)]; !ordered || k != sqlvalue.JSON {
			return k
		}
	}
}

// expression returns an expression, and the name of its outermost part.
func (d *expressionDrawer) expression() (construct, sql string) {
	switch n := d.IntN(20); {
	case n < 8:
		return d.call()
	case n < 9:
		return d.syntax()
	case n < 13:
		return d.cast()
	case n < 14: // text input, which may be invalid
		k := d.newKind(false)
		return "input of " + k.String(), d.constant(k, pgtest.Drawer{Rand: d.Rand, Extreme: true}.Input(k))
	}
	k := d.newKind(true)
	x, y, z, condition := d.operand(k), d.peer(k), d.peer(k), d.operand(sqlvalue.Boolean)
	same := d.operand(k)
	if d.IntN(3) == 0 { // equal values would be rare otherwise
		y = x
	}
	if k == sqlvalue.Decimal && d.IntN(3) == 0 {
		y = "(" + x + " * 1.0)"
	}
	comparison, not := d.Pick(" = ", " <> ", " < ", " <= ", " > ", " >= ", " IS DISTINCT FROM ", " IS NOT DISTINCT FROM "), d.Pick(" ", " NOT ")
	forms := [][2]string{
		{"comparison", x + comparison + y},
		{"comparison", y + comparison + x},
		{"row comparison", "(" + x + ", id) " + d.Pick("<", ">=", "=") + " (" + y + ", 3)"},
		{"BETWEEN", x + not + "BETWEEN " + y + " AND " + z},
		{"IN", x + not + "IN (" + z + ", " + y + ")"},
		{"IN a query", x + not + "IN (SELECT " + same + " FROM judge.t)"},
		{"IS NULL", x + " IS" + not + "NULL"},
		{"logic", d.Pick("", "NOT ") + condition + d.Pick(" AND ", " OR ") + d.operand(sqlvalue.Boolean)},
		{"IS TRUE", condition + " IS" + not + d.Pick("TRUE", "FALSE")},
		{"CASE", "CASE WHEN " + condition + " THEN " + y + d.Pick(" ELSE ", " WHEN id < 4 THEN ") + x + " END"},
		{"CASE with a subject", "CASE " + x + " WHEN " + y + " THEN " + same + " ELSE " + z + " END"},
		{"coalesce", "coalesce(" + d.Pick(x+", "+y, y+", "+x+", "+z) + ")"},
		{"nullif", "nullif(" + x + ", " + d.Pick(x, same) + ")"},
		{"||", x + " || " + d.operand(sqlvalue.Text)},
		{"subquery", "(SELECT " + x + " FROM judge.t WHERE id = 2)"},
		{"aggregate", "(SELECT " + d.aggregate() + " FROM judge.t)"},
	}
	form := forms[d.IntN(len(forms))]
	if form[0] == "||" && k == sqlvalue.JSONB { // PostgreSQL may read this as a join of two documents
		return d.expression()
	}
	return form[0], form[1]
}

func (d *expressionDrawer) call() (construct, sql string) {
	overloads := sqlvalue.Overloads(d.Pick(drawnFunctions...))
	o := overloads[d.IntN(len(overloads))]
	args, exact := make([]string, len(o.Params)), d.IntN(len(o.Params))
	for i, k := range o.Params {
		switch {
		case k == sqlvalue.Text:
			args[i] = pgtest.Quote(d.Argument(o.Name, o.Params[0], true))
		case k == sqlvalue.Interval && o.Name == "timezone":
			args[i] = d.constant(k, d.Pick("5:30", "-8 hours"))
		case k == sqlvalue.Integer && o.Params[0] == sqlvalue.Decimal:
			args[i] = fmt.Sprint(d.IntN(20) - 6)
		case strings.HasPrefix(o.Name, "make_") && k == sqlvalue.Integer && d.IntN(4) > 0:
			args[i] = fmt.Sprint(1 + d.IntN(12))
		case i == exact || o.Params[exact] < sqlvalue.Real || o.Params[len(o.Params)-1] == sqlvalue.Integer || len(o.Name) == 1 && o.Params[0] != o.Params[len(o.Params)-1] && k != sqlvalue.Real:
			args[i] = d.operand(k) // one operand has the very kind, so that the operator is not that of released types
		default:
			args[i] = d.narrower(k)
		}
	}
	switch {
	case o.Name == "extract":
		return o.SQL, "EXTRACT(" + strings.Trim(args[0], "'") + " FROM " + args[1] + ")"
	case o.Name == "timezone" && d.IntN(4) > 0:
		return o.SQL, args[1] + " AT TIME ZONE " + args[0]
	case len(o.Name) > 1:
		return o.SQL, o.Name + "(" + strings.Join(args, ", ") + ")"
	case len(args) == 1:
		return o.SQL, o.Name + " " + args[0]
	}
	return o.SQL, args[0] + " " + o.Name + " " + args[1]
}

// syntax returns operators without parentheses, literals without a type, or a path into a JSONB.
func (d *expressionDrawer) syntax() (construct, sql string) {
	number := func() string { return d.operand(sqlvalue.Decimal) }
	literal := func(k sqlvalue.Kind) string { return pgtest.Quote(d.valid(sqlvalue.Type{Kind: k})) }
	moment, document, step := d.operand(sqlvalue.Timestamp), d.operand(sqlvalue.JSONB), d.Pick("'a'", "'b'", "'aa'", "1")
	forms := [][2]string{
		{"precedence", number() + d.Pick(" + ", " - ", " * ") + d.narrower(sqlvalue.Decimal) + d.Pick(" + ", " - ") + number() + " * -" + number() + "::numeric"},
		{"precedence of a condition", "NOT " + number() + " * 1.5 < " + number() + " + 1 OR " + number() + " BETWEEN -0.5 AND " + number() + " / 3"},
		{"fraction", number() + " * (1 + 0.19) - 1 / 3.0"},
		{"literal number", number() + d.Pick(" + ", " * ", " / ") + literal(sqlvalue.Decimal)},
		{"literal interval", moment + " + " + literal(sqlvalue.Interval)},
		{"literal timestamp", moment + " - " + literal(sqlvalue.Timestamp)},
		{"interval with a unit", moment + d.Pick(" + ", " - ") + fmt.Sprintf("INTERVAL '%d' ", d.IntN(40)) + d.Pick("YEAR", "MONTH", "DAY", "HOUR", "MINUTE", "SECOND")},
		{"->", document + " -> " + step},
		{"->>", "(" + document + " ->> " + step + ")::text"},
	}
	form := forms[d.IntN(len(forms))]
	return form[0], form[1]
}

func (d *expressionDrawer) cast() (construct, sql string) {
	for {
		from, to := drawnKinds[d.IntN(len(drawnKinds))], drawnKinds[d.IntN(len(drawnKinds))]
		if sqlvalue.Converts(from, to) == sqlvalue.Never || max(from, to) <= sqlvalue.Text {
			continue
		}
		x, name := d.operand(from), d.typeName(d.Type(to))
		if from == sqlvalue.Text { // mostly the text of a value
			x = d.Pick(d.Pick(d.columns[from]...), "CAST("+d.operand(to)+" AS TEXT)", "("+d.operand(to)+")::text")
		}
		if to == sqlvalue.Integer && from != sqlvalue.Boolean {
			name = "BIGINT"
		}
		if sql = "(" + x + ")::" + name; d.IntN(2) == 0 && (to != sqlvalue.Real || from > sqlvalue.Text) {
			sql = "CAST(" + x + " AS " + name + ")"
		}
		return fmt.Sprint("cast of ", from, " to ", to), sql
	}
}

// aggregate returns the call of an aggregate. min and max get one form of each value, since either of two equal ones is right.
func (d *expressionDrawer) aggregate() string {
	switch d.IntN(5) {
	case 0:
		return d.Pick("bool_and(", "bool_or(", "every(") + d.operand(sqlvalue.Boolean) + ")"
	case 1:
		return d.Pick("sum(", "avg(") + d.operand(sqlvalue.Interval) + ")"
	case 2:
		return d.Pick("min(", "max(") + d.Pick("trim_scale("+d.operand(sqlvalue.Decimal)+")", "justify_interval("+d.operand(sqlvalue.Interval)+")",
			d.operand(sqlvalue.Date), d.operand(sqlvalue.Time), d.operand(sqlvalue.TimestampTZ), d.operand(sqlvalue.Real)) + ")"
	}
	return d.Pick("sum(", "avg(") + d.operand(sqlvalue.Decimal) + ")" + d.Pick("", "", " FILTER (WHERE "+d.operand(sqlvalue.Boolean)+")")
}

// query returns a query that sorts, groups or filters by an expression. SQLite puts NULL first by default, so its place is named.
func (d *expressionDrawer) query() (construct, sql string) {
	k := d.newKind(true)
	x, direction := d.operand(k), d.Pick("", " DESC")+d.Pick(" NULLS FIRST", " NULLS LAST")
	inner := "SELECT *, " + x + " AS x FROM judge.t"
	forms := [][2]string{
		{"ORDER BY", "SELECT id FROM judge.t ORDER BY " + x + direction + ", id"},
		{"ORDER BY a name", "SELECT " + x + " AS x FROM judge.t ORDER BY " + d.Pick("x", "1") + direction + ", id"},
		{"ORDER BY in a subquery", "SELECT x FROM (" + inner + ") AS s ORDER BY x" + direction + ", id"},
		{"WHERE", "WITH s AS (" + inner + ") SELECT id FROM s WHERE x " + d.Pick("=", "<", ">=") + " " + d.peer(k) + " ORDER BY id"},
		{"JOIN", "WITH s AS (" + inner + ") SELECT count(*) FROM s AS a JOIN s AS b ON a.x " + d.Pick("=", "<") + " b.x"},
		{"GROUP BY", "SELECT min(id) FROM (" + inner + ") AS s GROUP BY x ORDER BY x" + direction},
		{"DISTINCT", "SELECT count(DISTINCT " + x + ") FROM judge.t"},
		{"UNION", "SELECT count(*) FROM (SELECT " + x + " FROM judge.t " + d.Pick("UNION", "EXCEPT", "INTERSECT") + " SELECT " + d.narrower(k) + " FROM judge.t) AS s"},
		{"UNION ALL", "SELECT " + d.narrower(k) + " AS x, id FROM judge.t UNION ALL SELECT " + x + ", -id FROM judge.t ORDER BY x" + direction + ", id"},
		{"rank", "SELECT rank() OVER (ORDER BY " + x + direction + ") FROM judge.t ORDER BY id"},
		{"lag", "SELECT lag(" + x + ") OVER (ORDER BY id) FROM judge.t ORDER BY id"},
		{"window", "SELECT " + d.aggregate() + " OVER (ORDER BY id" + d.Pick("", " ROWS 1 PRECEDING") + ") FROM judge.t ORDER BY id"},
		{"aggregate by group", "SELECT " + d.aggregate() + " FROM judge.t GROUP BY id % 2 ORDER BY id % 2"},
	}
	form := forms[d.IntN(len(forms))]
	return form[0], form[1]
}
