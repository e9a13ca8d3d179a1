package pgwire_test

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// typedTables are the tables of a plain database. The column id has another type in each table.
var typedTables = []string{
	"CREATE TABLE stock (sku text PRIMARY KEY, qty bigint, cents bigint, photo blob, doc text)",
	"CREATE TABLE move (id bigint PRIMARY KEY, sku text, n bigint)",
	"CREATE TABLE visit (id text PRIMARY KEY, n text)",
	"CREATE VIEW worth AS SELECT sku, qty * cents AS total, qty > 100 AS plenty FROM stock",
	`INSERT INTO stock VALUES ('tea', 500, 400, NULL, '{"n":42}'), ('rice', 80, 90, NULL, '{"n":7}'), ('salt', NULL, 15, NULL, NULL)`,
	"INSERT INTO move VALUES (1, 'tea', 3), (2, 'tea', 4), (3, 'rice', 10)",
	"INSERT INTO visit VALUES ('07', '9'), ('7', '10')",
}

// typedCase is an entry of testdata/types.txt, which explains the fields.
type typedCase struct {
	sql            string
	values         [][]byte
	declared       []uint32
	want, postgres string
}

func typedCases(t *testing.T) (list []typedCase) {
	text, err := os.ReadFile("testdata/types.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(text)) {
		mark, rest, _ := strings.Cut(strings.TrimSpace(line), " ")
		switch last := len(list) - 1; mark {
		case "", "#":
		case "$":
			for value := range strings.SplitSeq(rest, " | ") {
				value, name, _ := strings.Cut(value, "::")
				oid := uint32(0)
				if typ, ok := pgtype.NewMap().TypeForName(name); ok {
					oid = typ.OID
				}
				list[last].declared, list[last].values = append(list[last].declared, oid), append(list[last].values, []byte(value))
			}
		case "=":
			list[last].want = rest
		case "pg":
			list[last].postgres = rest
		default:
			list = append(list, typedCase{sql: strings.TrimSpace(line)})
		}
	}
	if len(list) == 0 {
		t.Fatal("the table is empty")
	}
	return list
}

func typeNames(c *pgx.Conn, oids []uint32) string {
	return strings.Join(slicesx.Map(oids, func(oid uint32) string {
		typ, _ := c.TypeMap().TypeForOID(oid)
		return typ.Name
	}), " ")
}

// shown writes the types and rows of a result as a driver decodes them.
func shown(c *pgx.Conn, fields []pgconn.FieldDescription, rows [][][]byte, format int16) string {
	var lines []string
	for _, row := range rows {
		var cells []string
		for i, cell := range row {
			typ, _ := c.TypeMap().TypeForOID(fields[i].DataTypeOID)
			v, err := typ.Codec.DecodeValue(c.TypeMap(), typ.OID, format, cell)
			if n, ok := v.(pgtype.Numeric); ok {
				f, _ := n.Float64Value()
				v = f.Float64
			}
			if err != nil {
				v = err
			}
			cells = append(cells, fmt.Sprint(v))
		}
		lines = append(lines, strings.Join(cells, " "))
	}
	return strings.TrimSpace(typeNames(c, slicesx.Map(fields, func(f pgconn.FieldDescription) uint32 { return f.DataTypeOID })) + ": " + strings.Join(lines, ", "))
}

// run prepares the statement, and runs it with results in text and in binary format. A statement without parameters also
// runs in the simple protocol. All must agree with the description. Each run is rolled back.
func (x typedCase) run(t *testing.T, c *pgx.Conn) string {
	wire := c.PgConn()
	rolledBack := func(run func() string) string {
		last(c, "BEGIN")
		defer last(c, "ROLLBACK")
		return run()
	}
	var answers []string
	for _, format := range []int16{0, 1} {
		answers = append(answers, rolledBack(func() string {
			st, err := wire.Prepare(ctx, "", x.sql, x.declared)
			if err != nil {
				return state(err)
			}
			res := wire.ExecPrepared(ctx, "", x.values, nil, []int16{format}).Read()
			if res.Err != nil {
				return state(res.Err)
			}
			if described, sent := shown(c, st.Fields, nil, format), shown(c, res.FieldDescriptions, nil, format); res.Rows != nil && described != sent {
				t.Errorf("%s: described as %s, but sent as %s", x.sql, described, sent)
			}
			return "(" + typeNames(c, st.ParamOIDs) + ") " + shown(c, st.Fields, res.Rows, format)
		}))
	}
	if !strings.Contains(x.sql, "$") {
		answers = append(answers, rolledBack(func() string {
			results := wire.Exec(ctx, x.sql)
			got := ""
			for results.NextResult() {
				fields := slices.Clone(results.ResultReader().FieldDescriptions())
				got = "() " + shown(c, fields, results.ResultReader().Read().Rows, 0)
			}
			if err := results.Close(); err != nil {
				return state(err)
			}
			return got
		}))
	}
	if len(slices.Compact(slices.Clone(answers))) > 1 {
		t.Errorf("%s: the formats and protocols disagree: %q", x.sql, answers)
	}
	return answers[0]
}

// TestTypes checks the types of parameters and results, and the rows, of all statements in the table.
func TestTypes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	_, c := openPlain(t, typedTables...)
	for _, x := range typedCases(t) {
		if got := x.run(t, c); got != x.want {
			t.Errorf("%s\n got %s\nwant %s", x.sql, got, x.want)
		}
	}
}

// TestTypesOfPostgreSQL checks the same table against a real PostgreSQL. A ledger has int8 for its int4, and int8 or float8 for
// its numeric.
func TestTypesOfPostgreSQL(t *testing.T) {
	t.Parallel()
	c, _ := realPostgreSQL(t)
	if _, err := c.Exec(ctx, "CREATE SCHEMA shop; SET search_path = shop; CREATE TABLE one AS SELECT 1 AS only_row;"+strings.NewReplacer("doc text", "doc json", "blob", "bytea").Replace(strings.Join(typedTables, ";"))); err != nil {
		t.Fatal(err)
	}
	wider := strings.NewReplacer("int4", "int[48]", "numeric", "(numeric|int8|float8)")
	for _, x := range typedCases(t) {
		if x.postgres == "-" {
			continue
		}
		got, want := x.run(t, c), cmp.Or(x.postgres, x.want)
		if !regexp.MustCompile("^" + wider.Replace(regexp.QuoteMeta(got)) + "$").MatchString(want) {
			t.Errorf("%s\n got %s\nwant %s", x.sql, got, want)
		}
	}
}

// TestAdviceAboutTypes follows the hint of each error about types.
func TestAdviceAboutTypes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m, c := openPlain(t, typedTables...)
	const n = "SELECT sku FROM stock WHERE json_extract(doc, '$.n') < "
	for _, x := range []struct {
		sql            string
		declared       uint32
		says           string
		fixed          string
		fixedDeclared  uint32
		value, results string
	}{
		{n + "$1", 0, "parameter $1 Cast it: $1::bigint", n + "$1::bigint", 0, "10", "rice"},
		{n + "'10'", 0, "Cast the other side: CAST(… AS bigint)", "SELECT sku FROM stock WHERE CAST(json_extract(doc, '$.n') AS bigint) < '10'", 0, "", "rice"},
		{"SELECT sku FROM stock WHERE qty < $1", pgtype.VarcharOID, "CAST($1 AS bigint)", "SELECT sku FROM stock WHERE qty < CAST($1 AS bigint)", pgtype.VarcharOID, "100", "rice"},
		{"SELECT sku FROM stock, visit WHERE cents < n || '0'", 0, "CAST(… AS bigint)", "SELECT sku FROM stock, visit WHERE id = '07' AND cents < CAST(n || '0' AS bigint)", 0, "", "salt"},
		{"SELECT id FROM visit WHERE '7' BETWEEN 1 AND id", 0, "each comparison by itself", "SELECT id FROM visit WHERE '7' >= 1 AND '7' <= id", 0, "", "7"},
		{"SELECT sku FROM stock WHERE coalesce(qty, '') > 100", 0, "Cast the expression", "SELECT sku FROM stock WHERE CAST(coalesce(qty, '') AS bigint) > 100", 0, "", "tea"},
		{"SELECT 1 FROM one WHERE 1 IN (SELECT 0" + strings.Repeat(" + 0", 3000) + ")", 0, "Split it.", "SELECT 1 FROM one WHERE 0 IN (0" + strings.Repeat(strings.Repeat(" + 0", 500)+", 0", 6) + ")", 0, "", "1"},
		{"SELECT 9223372036854775807 + 1 FROM one", 0, "CAST(… AS text)", "SELECT CAST(9223372036854775807 + 1 AS text) LIKE '9.22%' FROM one", 0, "", "t"},
		{"SELECT $1 FROM one", pgtype.PointOID, "Declare it as bigint, text", "SELECT $1 FROM one", pgtype.TextOID, "1 day", "1 day"},
	} {
		run := func(sql string, declared uint32) *pgconn.Result {
			if !strings.Contains(sql, "$1") {
				return c.PgConn().ExecParams(ctx, sql, nil, nil, nil, nil).Read()
			}
			return c.PgConn().ExecParams(ctx, sql, [][]byte{[]byte(x.value)}, []uint32{declared}, nil, nil).Read()
		}
		err := run(x.sql, x.declared).Err
		if e, ok := errors.AsType[*pgconn.PgError](err); !ok || !strings.Contains(e.Message+" "+e.Hint, x.says) {
			t.Errorf("%s: %#v does not say %s", x.sql, err, x.says)
		}
		if res := run(x.fixed, x.fixedDeclared); res.Err != nil || len(res.Rows) != 1 || string(res.Rows[0][0]) != x.results {
			t.Errorf("%s: %q, %v", x.fixed, res.Rows, res.Err)
		}
	}
	const uuid = "123e4567-e89b-12d3-a456-426614174000"
	res := c.PgConn().ExecParams(ctx, "SELECT $1 FROM one", [][]byte{make([]byte, 16)}, []uint32{pgtype.DateOID}, []int16{1}, nil).Read()
	if e, ok := errors.AsType[*pgconn.PgError](res.Err); !ok || e.Hint != "Send it in text format." {
		t.Error(res.Err)
	}
	res = c.PgConn().ExecParams(ctx, "SELECT $1 FROM one", [][]byte{[]byte(uuid)}, []uint32{pgtype.UUIDOID}, nil, nil).Read()
	m.is(fmt.Sprintf("%s %v", res.Rows, res.Err), "[["+uuid+"]] <nil>")
}

// TestDeclaredValues sends values of declared types in text and in binary format.
func TestDeclaredValues(t *testing.T) {
	t.Parallel()
	_, c := openPlain(t)
	numeric := func(text string) (n pgtype.Numeric) {
		if err := n.Scan(text); err != nil {
			t.Fatal(err)
		}
		return n
	}
	for _, x := range []struct {
		typ   uint32
		value any
		want  string
	}{
		{pgtype.BoolOID, true, "1"}, {pgtype.Int2OID, -32768, "-32768"}, {pgtype.Int4OID, -7, "-7"}, {pgtype.OIDOID, uint32(4294967295), "4294967295"},
		{pgtype.Float4OID, float32(1.5), "1.5"}, {pgtype.Float8OID, -0.25, "-0.25"}, {pgtype.Float8OID, 3.0, "3"},
		{pgtype.NumericOID, numeric("0"), "0"}, {pgtype.NumericOID, numeric("-12345.678"), "-12345.678"}, {pgtype.NumericOID, numeric("0.001"), "0.001"},
		{pgtype.NumericOID, numeric("20000"), "20000"}, {pgtype.NumericOID, numeric("9007199254740993"), "9007199254740993"},
		{pgtype.NumericOID, numeric("0.12345678901234567890123"), "0.12345678901234567890123"}, {pgtype.TextOID, "a\x00b", "22021"},
	} {
		for _, format := range []int16{0, 1} {
			value, err := c.TypeMap().Encode(x.typ, format, x.value, nil)
			if err != nil {
				t.Fatal(err)
			}
			res := c.PgConn().ExecParams(ctx, "SELECT $1 || '' FROM one", [][]byte{value}, []uint32{x.typ}, []int16{format}, nil).Read()
			got := state(res.Err)
			if res.Err == nil {
				got = string(res.Rows[0][0])
			}
			if got != x.want {
				t.Errorf("%v as type %d in format %d: got %s, want %s", x.value, x.typ, format, got, x.want)
			}
		}
	}
}

// TestDriverTypes has pgx send and scan Go's own types, in each of its modes. Some of them send every value as a quoted literal.
func TestDriverTypes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	m, c := openPlain(t, typedTables...)
	for _, mode := range []pgx.QueryExecMode{pgx.QueryExecModeCacheStatement, pgx.QueryExecModeDescribeExec, pgx.QueryExecModeExec, pgx.QueryExecModeSimpleProtocol} {
		m.is(last(c, "INSERT INTO stock (sku) VALUES ('none')"), "INSERT 0 1")
		var most int
		var gross float64
		var moved bool
		err := c.QueryRow(ctx, "SELECT max(qty), max(cents) * 1.5, EXISTS (SELECT 1 FROM move WHERE id IN ($1, $2)) FROM stock WHERE cents BETWEEN $3 AND $4 AND $5", mode, 3, -9, 1, 100, true).Scan(&most, &gross, &moved)
		m.is(fmt.Sprint(most, gross, moved, err), "80 135 true <nil>")
		m.is(one(c, "DELETE FROM stock WHERE coalesce(qty, 0) < $1 AND sku <> $2 RETURNING sku", mode, 1, "salt"), "none")
		m.is(one(c, "UPDATE stock SET photo = $1 WHERE sku = 'tea' RETURNING photo", mode, []byte{0, byte(mode)}), fmt.Sprint([]byte{0, byte(mode)}))
		m.is(one(c, "CALL shop.sell(n => $2, sku => $1)", mode, "tea", 0), "10")
	}
}

// A text column would store the numeric 12.00 as 12.
func TestNumericIsNotStoredAsText(t *testing.T) {
	t.Parallel()
	_, c := openPlain(t, typedTables...)
	res := c.PgConn().ExecParams(ctx, "INSERT INTO stock (sku) VALUES ($1)", [][]byte{[]byte("12.00")}, []uint32{pgtype.NumericOID}, nil, nil).Read()
	if state(res.Err) != "42883" {
		t.Errorf("got %v", res.Err)
	}
}
