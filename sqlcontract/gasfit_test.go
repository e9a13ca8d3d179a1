package sqlcontract

import (
	"fmt"
	"os"
	"regexp"
	"runtime"
	"slices"
	"sort"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

// cpu is the processor time of this thread in microseconds: what else runs on
// the machine does not count. getrusage would leave out what a running thread has used since the
// last tick, and so most of a short run.
func cpu(t testing.TB) float64 {
	var now unix.Timespec
	if err := unix.ClockGettime(unix.CLOCK_THREAD_CPUTIME_ID, &now); err != nil {
		t.Fatal(err)
	}
	return float64(now.Nano()) / 1e3
}

// fitLengths are the lengths of the arguments that functions are tried with.
var fitLengths = []int{20, 1000, 8000, 60000}

// fitText makes a text of about n bytes of a kind that costs some function much.
func fitText(kind string, n int) string {
	list := func(open, shut, sep string, item func(i int) string) string {
		var b strings.Builder
		b.WriteString(open)
		for i := 0; ; i++ {
			x := item(i)
			if i > 0 && b.Len()+len(sep)+len(x)+len(shut) > n {
				return b.String() + shut
			}
			if i > 0 {
				b.WriteString(sep)
			}
			b.WriteString(x)
		}
	}
	switch kind {
	case "a": // equal letters
		return strings.Repeat("a", n)
	case "b": // half as many, with another one at the end
		return strings.Repeat("a", n/2) + "b"
	case "u": // letters of three bytes, all different
		return list("", "", "", func(i int) string { return string(rune(0x4e00 + i)) })
	case "d": // a number
		return strings.Repeat("0", n-1) + "1"
	case "e": // a number of many digits behind the point
		return "0." + strings.Repeat("9", n-2)
	case "l": // a LIKE pattern
		return strings.Repeat("a", min(n, 200)/2) + "b"
	case "j": // an array
		return list("[", "]", ",", func(int) string { return "1" })
	case "o": // an object, no key twice
		return list("{", "}", ",", func(i int) string { return fmt.Sprintf(`"%x":1`, i) })
	case "n": // arrays in arrays
		deep := min(n/2, 900)
		return strings.Repeat("[", deep) + strings.Repeat("]", deep)
	case "q": // what JSON must escape
		return strings.Repeat(`"`, n)
	}
	panic(kind)
}

// fitCalls are the calls that cost most of each function: a.x is a column with
// a text of the kind a.
var fitCalls = []struct{ function, call string }{
	{"abs", "abs(d.x)"}, {"coalesce", "coalesce(a.x, 1)"}, {"if", "if(a.x, 1, 2)"}, {"iif", "iif(d.x, 1, 2)"}, {"ifnull", "ifnull(a.x, 1)"},
	{"max", "max(a.x, a.x, a.x, a.x)"}, {"min", "min(a.x, a.x, a.x, a.x)"}, {"nullif", "nullif(a.x, b.x)"}, {"sign", "sign(d.x)"},
	{"typeof", "typeof(a.x)"}, {"octet_length", "octet_length(a.x)"}, {"unicode", "unicode(a.x)"},
	{"char", "char(97 + i % 2, 98, 99, 100, 101, 102, 103, 104)"}, {"length", "length(a.x)"}, {"lower", "lower(a.x)"}, {"upper", "upper(a.x)"},
	{"lower", strings.Repeat("lower(upper(", 20) + "a.x" + strings.Repeat("))", 20)},
	{"substr", "substr(a.x, i % 2, 59000)"}, {"substr", "substr(u.x, -1, 1)"}, {"substr", "substr(u.x, -1)"}, {"substring", "substring(a.x, 2)"}, {"substring", "substring(u.x, 1000, 1)"}, {"zeroblob", "zeroblob(octet_length(a.x))"},
	{"concat", "concat(b.x, i)"}, {"concat_ws", "concat_ws('', b.x, i)"}, {"||", "b.x || i"},
	{"hex", "hex(b.x)"}, {"file_size", "file_size(a.x)"}, {"file_type", "file_type(a.x)"}, {"sha256", "sha256(a.x)"}, {"unhex", "unhex(a.x)"}, {"unhex", "unhex(b.x, a.x)"}, {"unhex", "unhex(u.x, u.x)"},
	{"trim", "trim(a.x, b.x)"}, {"ltrim", "ltrim(a.x, b.x)"}, {"rtrim", "rtrim(u.x, u.x)"}, {"trim", "trim(a.x)"}, {"ltrim", "ltrim(a.x)"}, {"rtrim", "rtrim(a.x)"},
	{"instr", "instr(a.x, b.x)"}, {"instr", "instr(u.x, 'b')"}, {"replace", "replace(a.x, 'a', 'b')"}, {"replace", "replace(a.x, b.x, 'x')"},
	{"like", "a.x LIKE '%' || l.x || '%'"}, {"like", "u.x LIKE '%_a_%'"}, {"like", "a.x LIKE '" + strings.Repeat("%a", 120) + "b'"}, {"like", "a.x LIKE '%" + strings.Repeat("_", 120) + "b'"},
	{"like", "u.x LIKE '%" + strings.Repeat("_", 120) + "b' ESCAPE '!'"}, {"like", otherPatterns("LIKE '%", "", "'")}, {"glob", otherPatterns("GLOB '*", "[", "]'")},
	{"glob", "a.x GLOB '*" + strings.Repeat("[a-c]", 40) + "b'"}, {"glob", "u.x GLOB '*" + strings.Repeat("[^b-z]", 40) + "b'"}, {"glob", "a.x GLOB '*[^" + strings.Repeat("bcdefg", 30) + "]*b'"},
	{"json", "json(j.x)"}, {"json", "json(o.x)"}, {"json", "json(n.x)"}, {"json_array", "json_array(b.x, i)"}, {"json_array_length", "json_array_length(j.x)"}, {"json_array_length", "json_array_length(o.x, '$.zz')"},
	{"json_extract", "json_extract(j.x, '$[#-1]')"}, {"json_extract", "json_extract(o.x, '$.zz', '$.zy', '$.zx', '$.zw')"}, {"->", "o.x -> '$.zz'"}, {"->>", "j.x ->> '$[#-1]'"},
	{"json_insert", "json_insert(o.x, '$.zz', i)"}, {"json_object", "json_object(b.x, i)"}, {"json_quote", "json_quote(b.x || i)"},
	{"json_quote", "json_quote(substr(q.x, 1, octet_length(q.x) / 2 - 2))"}, {"json_remove", "json_remove(j.x, '$[#-1]')"}, {"json_remove", "json_remove(o.x, '$.0', '$.1', '$.2', '$.3', '$.4', '$.5')"}, {"json_replace", "json_replace(j.x, '$[#-1]', i % 10)"},
	{"json_set", "json_set(o.x, '$.zz', 1, '$.zy', 1)"}, {"json_set", "json_set(j.x, '$[#]', i)"}, {"json_set", "json_set(j.x, '$[0]', 100, '$[1]', 100, '$[2]', 100, '$[3]', 100)"}, {"json_type", "json_type(o.x, '$.zz')"}, {"json_type", "json_type(o.x)"}, {"json_valid", "json_valid(j.x)"}, {"json_valid", "json_valid(n.x)"}, {"json_valid", "json_valid(o.x, 6)"},
	{"json_each", "(SELECT count(value) FROM json_each(j.x))"}, {"json_each", "(SELECT count(json) FROM json_each(j.x))"}, {"json_tree", "(SELECT count(fullkey) FROM json_tree(n.x))"}, {"json_tree", "(SELECT count(value) FROM json_tree(n.x))"}, {"json_tree", "(SELECT count(path) FROM json_tree(o.x))"},
	{"+", "d.x + 0"}, {"+", "e.x + 0"}, {"+", "d.x * d.x"}, {"+", "d.x % 7"}, {"CAST", "CAST(d.x AS INTEGER)"}, {"CAST", "CAST(CAST(d.x AS INTEGER) AS TEXT)"}, {"CAST", "CAST(a.x AS BLOB)"}, {"=", "a.x = a.x"}, {"<", "(a.x < a.x) + (a.x > a.x)"}, {"NOT", "NOT d.x"}, {"IN", "a.x IN (a.x || 1, b.x, a.x)"}, {"BETWEEN", "d.x BETWEEN 1 AND 2"}, {"i", "i"}, {"|", "d.x | 1"}, {"CASE", "CASE a.x WHEN b.x THEN 1 WHEN a.x THEN 2 END"},
}

// otherPatterns matches a text of many different letters with one pattern after the other: each
// has to be compiled.
func otherPatterns(before, open, shut string) string {
	var sum []string
	for i := range 4 {
		letters := ""
		for k := range 80 {
			letters += string(rune(0x4e00 + 7*k + i))
		}
		sum = append(sum, "(u.x "+before+open+letters+shut+")")
	}
	return strings.Join(sum, " + ")
}

// fitAggregates are calls over all rows of a loop.
var fitAggregates = []struct{ function, call string }{
	{"count", "count(a.x)"}, {"sum", "sum(d.x)"}, {"max", "max(a.x)"}, {"min", "min(a.x)"},
	{"group_concat", "group_concat(substr(a.x, 1, 20), '')"}, {"string_agg", "string_agg(substr(a.x, 1, 20), '')"},
	{"json_group_array", "json_group_array(substr(a.x, 1, 20))"}, {"json_group_object", "json_group_object(i, substr(a.x, 1, 20))"},
	{"count", "count(DISTINCT a.x || i)"}, {"sum", "sum(d.x + 0) FILTER (WHERE d.x)"},
}

// fitWindows are calls over a window.
var fitWindows = []struct{ function, call string }{
	{"row_number", "row_number() OVER (ORDER BY x)"}, {"rank", "rank() OVER (ORDER BY x)"}, {"dense_rank", "dense_rank() OVER (PARTITION BY i % 2 ORDER BY x)"}, {"ntile", "ntile(7) OVER (ORDER BY x)"},
	{"lag", "lag(x, 3) OVER (ORDER BY i)"}, {"lead", "lead(x) OVER (ORDER BY i)"}, {"first_value", "first_value(x) OVER (ORDER BY i ROWS 5 PRECEDING)"}, {"last_value", "last_value(x) OVER (ORDER BY i)"}, {"nth_value", "nth_value(x, 2) OVER (ORDER BY i)"},
	{"sum", "sum(i) OVER (ORDER BY i ROWS BETWEEN 10 PRECEDING AND 10 FOLLOWING)"}, {"count", "count(*) OVER (ORDER BY x RANGE BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)"}, {"max", "max(x) OVER (ORDER BY i ROWS 20 PRECEDING)"}, {"max", "max(i) OVER (ORDER BY i ROWS BETWEEN 1 PRECEDING AND 100 FOLLOWING EXCLUDE TIES)"},
}

// fitRows is a loop without an end in practice, and without a recursion, which
// has a price of its own.
const fitRows = "(SELECT t.k AS i FROM t CROSS JOIN parent) AS r"

const fitLoop = "WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM r) "

// fitFrom is the FROM of a loop with the columns that an expression reads.
func fitFrom(call string) string {
	from, where := " FROM "+fitRows, ""
	var seen []string
	for _, m := range regexp.MustCompile(`\b([a-z])\.x`).FindAllStringSubmatch(call, -1) {
		if !slices.Contains(seen, m[1]) {
			seen = append(seen, m[1])
			from += " CROSS JOIN v AS " + m[1]
			where += " AND " + m[1] + ".kind = '" + m[1] + "' AND " + m[1] + ".k = :k"
		}
	}
	if where != "" {
		from += " WHERE " + where[5:]
	}
	return from
}

// A shape is an action with the arguments to try it with.
type shape struct {
	name string
	body string // of an action with :k INTEGER, :n INTEGER, :s TEXT
	args args
}

func fitShapes() (list []shape) {
	for i, c := range fitCalls {
		sum := strings.Repeat("+ (("+c.call+") IS NOT NULL) ", 4)[2:]
		if strings.HasPrefix(c.function, "json_each") || strings.HasPrefix(c.function, "json_tree") {
			sum = c.call
		}
		body := "LET :x = (SELECT sum(" + sum + ")" + fitFrom(c.call) + ");"
		name := c.call
		if len(name) > 60 {
			name = name[:60]
		}
		if !strings.Contains(c.call, ".x") {
			list = append(list, shape{name, body, args{"k": int64(0)}})
			continue
		}
		for k := range fitLengths {
			list = append(list, shape{fmt.Sprintf("%s @%d", name, fitLengths[k]), body, args{"k": int64(k), "n": int64(i)}})
		}
	}
	for _, c := range fitAggregates {
		body := "LET :x = (SELECT " + c.call + " IS NULL" + fitFrom(c.call) + ");"
		for k := range fitLengths {
			list = append(list, shape{fmt.Sprintf("%s @%d", c.call, fitLengths[k]), body, args{"k": int64(k)}})
		}
	}
	for _, c := range fitWindows {
		for _, rows := range []int64{100, 20000} {
			body := "LET :x = (SELECT count(w) FROM (" + fitLoop + ", q(i, x) AS (SELECT i, a.x || (i * 7919 % 10007) FROM r CROSS JOIN v AS a WHERE a.kind = 'b' AND a.k = :k LIMIT :n) SELECT " + c.call + " AS w FROM q));"
			for k := range fitLengths {
				if rows > 100 && k > 1 {
					continue
				}
				list = append(list, shape{fmt.Sprintf("%s %d @%d", c.call, rows, fitLengths[k]), body, args{"k": int64(k), "n": rows}})
			}
		}
	}
	r := func(n string) string { return fitLoop + "SELECT i FROM r LIMIT " + n }
	for _, s := range []struct{ name, body string }{
		{"count(*)", "FOR q IN (" + r("2000") + ") DO LET :x = (SELECT count(*) FROM t); END FOR;"},
		{"scan", "FOR q IN (" + r("2000") + ") DO LET :x = (SELECT max(n) FROM t); END FOR;"},
		{"scan where", "FOR q IN (" + r("2000") + ") DO LET :x = (SELECT count(n) FROM t WHERE n > 7 AND s > 'z'); END FOR;"},
		{"point reads", "FOR q IN (" + r("200000") + ") DO LET :x = (SELECT n FROM t WHERE k = :q.i * 7919 % 100000); END FOR;"},
		{"point reads by text", "FOR q IN (" + r("200000") + ") DO LET :x = (SELECT n FROM ts WHERE k = 'key of row ' || (:q.i * 7919 % 50000)); END FOR;"},
		{"range reads", "FOR q IN (" + r("200000") + ") DO LET :x = (SELECT sum(n) FROM t WHERE k BETWEEN :q.i AND :q.i + 20); END FOR;"},
		{"join by key", "LET :x = (SELECT sum(t.n) FROM " + fitRows + " CROSS JOIN t ON t.k = (r.i * 7919) % 100000);"},
		{"join by text key", "LET :x = (SELECT sum(ts.n) FROM " + fitRows + " CROSS JOIN ts ON ts.k = 'key of row ' || (r.i * 7919 % 50000));"},
		{"join by missing key", "LET :x = (SELECT sum(t.n) FROM " + fitRows + " CROSS JOIN t ON t.k = -(r.i * 7919) % 100000);"},
		{"join by index", "LET :x = (SELECT sum(t.k) FROM " + fitRows + " CROSS JOIN t ON t.n = r.i * 7919 % 100000);"},
		{"join by index, look up", "LET :x = (SELECT max(t.s) FROM " + fitRows + " CROSS JOIN t ON t.n = r.i * 7919 % 100000);"},
		{"exists", "LET :x = (SELECT sum(EXISTS (SELECT 1 FROM t WHERE k = i * 7919 % 100000) + EXISTS (SELECT 1 FROM t WHERE n = i * 7919 % 100000)) FROM " + fitRows + ");"},
		{"hash join (automatic index)", "LET :x = (SELECT count(x.u) FROM t AS x, t AS y WHERE x.u = y.u + 0);"},
		{"sort", "LET :x = (SELECT max(k) FROM (SELECT k, s FROM t ORDER BY s, n DESC LIMIT -1 OFFSET 1));"},
		{"sort random", "LET :x = (SELECT max(i) FROM (" + fitLoop + "SELECT i FROM (SELECT i FROM r LIMIT :n) ORDER BY (i * 7919 * 7919) % 1000003 LIMIT -1 OFFSET 1));"},
		{"sort limit", "LET :x = (SELECT max(i) FROM (" + fitLoop + "SELECT i FROM (SELECT i FROM r LIMIT :n) ORDER BY (i * 7919 * 7919) % 1000003 LIMIT 100));"},
		{"group", "LET :x = (SELECT count(c) FROM (SELECT count(*) AS c FROM t GROUP BY u));"},
		{"group random", "LET :x = (SELECT max(c) FROM (" + fitLoop + "SELECT count(*) AS c FROM (SELECT i FROM r LIMIT :n) GROUP BY (i * 7919 * 7919) % 1000003));"},
		{"distinct", "LET :x = (SELECT count(*) FROM (" + fitLoop + "SELECT DISTINCT (i * 7919 * 7919) % 1000003 FROM r LIMIT :n));"},
		{"union", "LET :x = (SELECT count(*) FROM (" + fitLoop + "SELECT * FROM (SELECT (i * 7919 * 7919) % 1000003 FROM r LIMIT :n) UNION SELECT k FROM t));"},
		{"except", "LET :x = (SELECT count(*) FROM (SELECT k FROM t EXCEPT SELECT n FROM t));"},
		{"intersect", "LET :x = (SELECT count(*) FROM (SELECT k FROM t INTERSECT SELECT n FROM t));"},
		{"compound sorted", "LET :x = (SELECT count(*) FROM (SELECT k FROM t UNION ALL SELECT n FROM t ORDER BY 1 LIMIT 100000));"},
		{"in list", "LET :x = (" + fitLoop + "SELECT sum(i IN (SELECT n FROM t)) FROM r);"},
		{"in list of texts", "LET :x = (" + fitLoop + "SELECT sum('key of row ' || i IN (SELECT k FROM ts)) FROM r);"},
		{"recursion", "LET :x = (" + fitLoop + "SELECT count(i) FROM r);"},
		{"recursive union", "LET :x = (WITH RECURSIVE r(i) AS (SELECT 1 UNION SELECT i + 1 FROM r) SELECT count(i) FROM r);"},
		{"recursive union random", "LET :x = (WITH RECURSIVE r(i) AS (SELECT 1 UNION SELECT (i * 7919 + 1) % 1000003 FROM r) SELECT count(i) FROM r);"},
		{"recursion sorted", "LET :x = (WITH RECURSIVE r(i) AS (SELECT 1 UNION ALL SELECT (i * 7919 + 1) % 1000003 FROM r ORDER BY 1) SELECT count(i) FROM r);"},
		{"materialized", "LET :x = (WITH c AS MATERIALIZED (SELECT k, s FROM t) SELECT count(*) FROM c AS x, c AS y WHERE x.k = 1);"},
		{"for wide rows", "FOR q IN (" + fitLoop + "SELECT " + fitWide() + " FROM r) DO LET :x = 1; END FOR;"},
		{"for", "FOR q IN (" + r("1000000") + ") DO LET :x = 1; END FOR;"},
		{"for long", "FOR q IN (" + fitLoop + "SELECT i, :s AS s FROM r) DO LET :x = 1; END FOR;"},
		{"let", "FOR q IN (" + r("5000") + ") DO LET :x = :q.i * 2 + 1; END FOR;"},
		{"let long", "FOR q IN (" + r("5000") + ") DO LET :x = :s; END FOR;"},
		{"require", "FOR q IN (" + r("5000") + ") DO REQUIRE :q.i > 0; END FOR;"},
		{"require long", "FOR q IN (" + r("5000") + ") DO REQUIRE :s IS NOT NULL; END FOR;"},
		{"if", "FOR q IN (" + r("5000") + ") DO IF :q.i < 0 THEN LET :x = 1; END IF; END FOR;"},
		{"emit", "FOR q IN (" + r("2500") + ") DO EMIT e(x => :q.i); END FOR;"},
		{"insert", "INSERT INTO i0 SELECT i * 7919 % 1000003, i, 'text of ' || i FROM (" + r("20000") + ");"},
		{"insert one by one", "FOR q IN (" + r("20000") + ") DO INSERT INTO i0 VALUES (:q.i * 7919 % 1000003, :q.i, 'x'); END FOR;"},
		{"insert, 4 indexes", "INSERT INTO i4 SELECT i * 7919 % 1000003, i * 31 % 10007, i * 37 % 10007, i * 41 % 10007, i * 43 % 10007 FROM (" + r("20000") + ");"},
		{"insert, 20 indexes", "INSERT INTO i20 SELECT i * 7919 % 1000003, i * 31 % 10007 FROM (" + r("5000") + ");"},
		{"insert long", "INSERT INTO i0 SELECT i * 7919 % 1000003, i, :s FROM (" + r("20000") + ");"},
		{"insert long, one by one", "FOR q IN (" + r("20000") + ") DO INSERT INTO i0 VALUES (:q.i * 7919 % 1000003, :q.i, :s); END FOR;"},
		{"insert long indexed", "INSERT INTO il SELECT i * 7919 % 1000003, :s || i FROM (" + r("20000") + ");"},
		{"insert or ignore", "INSERT OR IGNORE INTO t SELECT i * 7919 % 100000, 1, 1, 1 FROM r" + "X;"},
		{"upsert", "INSERT INTO t SELECT i * 7919 % 100000, 1, 1, 1 FROM (" + r("20000") + ") WHERE true ON CONFLICT DO UPDATE SET u = u + 1;"},
		{"upsert one by one", "FOR q IN (" + r("20000") + ") DO INSERT INTO t VALUES (:q.i * 7919 % 100000, 1, 1, 1) ON CONFLICT DO UPDATE SET u = u + 1; END FOR;"},
		{"replace", "INSERT OR REPLACE INTO t SELECT i * 7919 % 100000, i, 1, 'x' FROM (" + r("20000") + ");"},
		{"update one by one", "FOR q IN (" + r("20000") + ") DO UPDATE t SET u = u + 1 WHERE k = :q.i * 7919 % 100000; END FOR;"},
		{"update all", "UPDATE t SET u = u + 1;"},
		{"update indexed", "UPDATE t SET n = n * 7919 % 1000003;"},
		{"update key", "UPDATE t SET k = k + 1000000;"},
		{"update nothing", "FOR q IN (" + r("200000") + ") DO UPDATE t SET u = u + 1 WHERE k = -:q.i; END FOR;"},
		{"update long", "UPDATE v SET x = 'y' || substr(x, 2);"},
		{"update beside long", "FOR q IN (" + r("2000") + ") DO UPDATE v SET n = n + 1; END FOR;"},
		{"delete all", "DELETE FROM t;"},
		{"delete one by one", "FOR q IN (" + r("20000") + ") DO DELETE FROM t WHERE k = :q.i * 7919 % 100000; END FOR;"},
		{"delete, cascade", "DELETE FROM parent;"},
		{"insert child", "INSERT INTO child SELECT i + 1000000, i * 7 % 5000 FROM (" + r("20000") + ");"},
		{"insert and returning", "INSERT INTO i0 SELECT i, i, 'x' FROM (" + r("1500") + ") RETURNING k, n;"},
		{"trigger", "INSERT INTO tr SELECT i, i FROM (" + r("20000") + ");"},
		{"check and generated", "INSERT INTO cg(k, n, s) SELECT i, i, 'ab' || i FROM (" + r("20000") + ");"},
		{"instead of", "INSERT INTO w SELECT i, i FROM (" + r("20000") + ");"},
		{"each", "UPDATE inv SET n = n + 1;"},
		{"json_each loop", "LET :x = (SELECT count(*) FROM json_each('[1,2,3,4,5,6,7,8,9]') a, json_each('[1,2,3,4,5,6,7,8,9]') b, json_each('[1,2,3,4,5,6,7,8,9]') c, json_each('[1,2,3,4,5,6,7,8,9]') d, json_each('[1,2,3,4,5,6,7,8,9]') e);"},
		{"seek among long", "LET :x = (SELECT count(il.k) FROM " + fitRows + " CROSS JOIN il ON il.s = :s || i);"},
		{"scan long", "LET :x = (SELECT sum(il.k) FROM " + fitRows + " CROSS JOIN il);"},
		{"order by long index", "LET :x = (" + fitLoop + "SELECT max(s) FROM r CROSS JOIN (SELECT s FROM il ORDER BY s LIMIT -1 OFFSET 3));"},
		{"sort long", "LET :x = (SELECT max(i) FROM (" + fitLoop + "SELECT i FROM r ORDER BY :s || (i * 7919 % 1000003) LIMIT -1 OFFSET 1));"},
		{"group long", "LET :x = (SELECT max(c) FROM (" + fitLoop + "SELECT count(*) AS c FROM r GROUP BY :s || (i * 7919 % 1000003)));"},
		{"distinct long", "LET :x = (SELECT count(*) FROM (" + fitLoop + "SELECT DISTINCT :s || (i * 7919 % 1000003) FROM r));"},
		{"recursive union long", "LET :x = (WITH RECURSIVE r(i, s) AS (SELECT 1, :s UNION SELECT (i * 7919 + 1) % 1000003, s FROM r) SELECT count(i) FROM r);"},
		{"recursion long", "LET :x = (WITH RECURSIVE r(i, s) AS (SELECT 1, :s UNION ALL SELECT i + 1, s FROM r WHERE s >= :s) SELECT count(i) FROM r);"},
		{"recursion sorted long", "LET :x = (WITH RECURSIVE r(i, s) AS (SELECT 1, :s UNION ALL SELECT (i * 7919 + 1) % 1000003, s FROM r ORDER BY 2, 1) SELECT count(i) FROM r);"},
		{"in list long", "LET :x = (" + fitLoop + "SELECT sum(:s || i IN (SELECT :s || k FROM parent)) FROM r);"},
		{"deep sum", "LET :x = (SELECT sum(" + strings.Repeat("i + ", 40) + "i) FROM " + fitRows + ");"},
		{"nothing: distinct", again(20, "SELECT count(*) FROM (SELECT DISTINCT n + # FROM i0)")},
		{"nothing: sorted", again(20, "SELECT max(k) FROM (SELECT k FROM i0 ORDER BY n + # LIMIT -1 OFFSET 1)")},
		{"nothing: windows", again(10, "SELECT count(*) FROM (SELECT sum(n) OVER (ORDER BY n + #), rank() OVER (PARTITION BY # ORDER BY k) FROM i0)")},
		{"nothing: grouped", again(20, "SELECT count(*) FROM (SELECT sum(n) FROM i0 GROUP BY n + #)")},
		{"nothing: automatic index", again(20, "SELECT count(*) FROM i0 AS a, i0 AS b WHERE a.n + # = b.n + 0")},
		{"nothing: in a list", again(20, "SELECT count(*) FROM i0 WHERE n + # IN (SELECT n FROM i0)")},
		{"nothing: long list", again(1, "# IN ("+strings.Repeat(":n, ", 150)+"1)")},
		{"nothing: list of constants", again(4, "# IN ("+fitNumbers(200)+")")},
		{"nothing: compound", again(10, "SELECT count(*) FROM (SELECT n FROM i0 UNION SELECT # FROM i0 EXCEPT SELECT k FROM i0)")},
		{"nothing: json_each", again(10, "SELECT count(*) FROM json_each('[]')")},
		{"nothing: recursion", again(10, "WITH RECURSIVE r(i) AS (SELECT n FROM i0 UNION SELECT i + # FROM r) SELECT count(i) FROM r")},
		{"nothing: materialized", again(10, "WITH m AS MATERIALIZED (SELECT n + # AS n FROM i0) SELECT count(*) FROM m AS a, m AS b")},
		{"nothing: count distinct", again(20, "SELECT count(DISTINCT n + #) FROM i0")},
		{"nothing: exists", again(20, "EXISTS (SELECT 1 FROM i0 WHERE n = # AND EXISTS (SELECT 1 FROM t WHERE t.n = i0.n))")},
		{"nothing: pairs", again(20, "(#, 1) IN (SELECT k, n FROM i0)")},
		{"nothing: text of a parameter", again(40, "SELECT 1 FROM i0 WHERE s = :s AND k = #")},
		{"nothing: joined texts", again(4, "octet_length(:s || #)")},
		{"nothing: missing long key", again(4, "SELECT n FROM ts WHERE k = :s || #")},
		{"nothing: updates among indexes", again(0, "UPDATE i20 SET a = a + 1 WHERE k = -:q.i;")},
		{"nothing: deletes with a cascade", again(0, "DELETE FROM parent WHERE k = -:q.i;")},
		{"nothing: ignored", "INSERT INTO i20 VALUES (1, 1); " + again(0, "INSERT OR IGNORE INTO i20 VALUES (1, :q.i);")},
		{"nothing: update to the same", "INSERT INTO i20 VALUES (1, 1); " + again(0, "UPDATE i20 SET a = a;")},
		{"nothing: update of a row to the same", again(0, "UPDATE t SET u = u, n = n, s = s WHERE k = :q.i % 1000;")},
		{"nothing: upsert to the same", again(0, "INSERT INTO t VALUES (:q.i % 1000, 1, 1, 'x') ON CONFLICT DO UPDATE SET u = u;")},
		{"nothing: replace among indexes", again(0, "INSERT OR REPLACE INTO i20 VALUES (1, :q.i);")},
		{"nothing: there and back", again(0, "INSERT INTO i20 VALUES (1, :q.i); DELETE FROM i20 WHERE k = 1;")},
		{"nothing: rows with invariants", again(0, "UPDATE inv SET n = n WHERE k = :q.i % 5000;")},
		{"nothing: changes under an invariant", again(0, "UPDATE inv SET n = n + 1 WHERE k = :q.i % 5000;")},
		{"nothing: view with a trigger", again(0, "INSERT INTO w SELECT k, n FROM w WHERE k < 0;")},
		{"nothing: update from", again(0, "UPDATE i0 SET n = x.n FROM (SELECT k, n FROM parent JOIN t USING (k) LIMIT 1) AS x WHERE i0.k = x.k;")},
		{"nothing: emit long", "FOR q IN (" + r("2500") + ") DO EMIT e(x => :s); END FOR;"},
		{"many columns", "LET :x = (" + fitLoop + "SELECT max(c0) + max(c250) + max(c127) FROM (SELECT " + fitWide() + " FROM r LIMIT -1 OFFSET 1));"},
	} {
		s.body = strings.ReplaceAll(s.body, "FROM rX;", "FROM ("+r("200000")+");")
		if !strings.Contains(s.body, ":s") {
			list = append(list, shape{s.name, s.body, args{"n": int64(100000)}})
			continue
		}
		for k, n := range fitLengths {
			list = append(list, shape{fmt.Sprintf("%s @%d", s.name, n), s.body, args{"s": fitText("a", fitLengths[k]-10), "n": int64(100000)}})
		}
	}
	return list
}

// again repeats a statement in a loop, or n times an expression in which # is another number each
// time: what SQLite sets up for it costs more than its steps.
func again(n int, what string) string {
	if n > 0 {
		var sum []string
		for i := range n {
			sum = append(sum, "("+strings.ReplaceAll(what, "#", fmt.Sprintf("(:q.i + %d)", i))+") IS NULL")
		}
		what = "LET :x = " + strings.Join(sum, " + ") + ";"
	}
	return "FOR q IN (" + fitLoop + "SELECT i FROM r LIMIT 500) DO " + what + " END FOR;" // it reads all rows first, which takes gas
}

func fitNumbers(n int) string {
	var list []string
	for i := range n {
		list = append(list, fmt.Sprint(-i-1))
	}
	return strings.Join(list, ", ")
}

func fitWide() string {
	var cols []string
	for i := range 251 {
		cols = append(cols, fmt.Sprintf("i AS c%d", i))
	}
	return strings.Join(cols, ",")
}

const fitTables = `DIALECT 1;
CREATE TABLE v (kind TEXT, k INTEGER, n INTEGER NOT NULL DEFAULT 0, x TEXT, PRIMARY KEY (kind, k));
CREATE TABLE t (k INTEGER PRIMARY KEY, n INTEGER, u INTEGER, s TEXT);
CREATE INDEX t_n ON t(n);
CREATE TABLE ts (k TEXT PRIMARY KEY, n INTEGER);
CREATE TABLE i0 (k INTEGER PRIMARY KEY, n INTEGER, s TEXT);
CREATE TABLE i4 (k INTEGER PRIMARY KEY, a INTEGER, b INTEGER, c INTEGER, d INTEGER);
CREATE INDEX i4a ON i4(a); CREATE INDEX i4b ON i4(b, a); CREATE INDEX i4c ON i4(c); CREATE INDEX i4d ON i4(d, c, b);
CREATE TABLE i20 (k INTEGER PRIMARY KEY, a INTEGER);
CREATE TABLE il (k INTEGER PRIMARY KEY, s TEXT);
CREATE INDEX il_s ON il(s);
CREATE TABLE parent (k INTEGER PRIMARY KEY);
CREATE TABLE child (k INTEGER PRIMARY KEY, p INTEGER REFERENCES parent(k) ON DELETE CASCADE);
CREATE INDEX child_p ON child(p);
CREATE TABLE tr (k INTEGER PRIMARY KEY, n INTEGER);
CREATE TABLE tr2 (k INTEGER PRIMARY KEY, n INTEGER);
CREATE TRIGGER tr_i AFTER INSERT ON tr BEGIN INSERT INTO tr2 VALUES (NEW.k, NEW.n); UPDATE tr2 SET n = n + 1 WHERE k = NEW.k; END;
CREATE TABLE cg (k INTEGER PRIMARY KEY, n INTEGER CHECK (n > 0 AND n % 2 IN (0, 1)), s TEXT CHECK (length(s) < 100), g TEXT AS (lower(s)) STORED, h INTEGER AS (n * 2) VIRTUAL);
CREATE VIEW w AS SELECT k, n FROM i0;
CREATE TRIGGER w_i INSTEAD OF INSERT ON w BEGIN INSERT INTO i0 VALUES (NEW.k, NEW.n, 'w'); END;
CREATE TABLE inv (k INTEGER PRIMARY KEY, n INTEGER NOT NULL);
INVARIANT small FOR EACH inv CHECK (n < 1000000 AND EXISTS (SELECT 1 FROM t WHERE t.k = inv.k));
INVARIANT all_n ON inv TOTAL sum(n) BY k CHECK (total < 1000000000);
CREATE ACTION put(:kind TEXT, :k INTEGER, :x TEXT) PUBLIC AS BEGIN INSERT INTO v(kind, k, x) VALUES (:kind, :k, :x); END;
CREATE ACTION put_long(:k INTEGER, :x TEXT) PUBLIC AS BEGIN INSERT INTO il VALUES (:k, :x); END;
CREATE ACTION fill(:n INTEGER) PUBLIC AS BEGIN
  INSERT INTO t WITH RECURSIVE r(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r LIMIT :n) SELECT i, i * 7919 % 100000, i * 31 % 10007, 'text ' || (i * 7919 % 100000) FROM r;
  INSERT INTO ts WITH RECURSIVE r(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r LIMIT :n / 2) SELECT 'key of row ' || i, i FROM r;
  INSERT INTO parent WITH RECURSIVE r(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r LIMIT 5000) SELECT i FROM r;
  INSERT INTO child WITH RECURSIVE r(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r LIMIT 10000) SELECT i, i % 5000 FROM r;
  INSERT INTO inv WITH RECURSIVE r(i) AS (SELECT 0 UNION ALL SELECT i + 1 FROM r LIMIT 5000) SELECT i, i FROM r;
END;
`

// fitWorld has the fit contract with rows in its tables.
func fitWorld(t testing.TB, list []shape) *world {
	t.Helper()
	w := newWorld(t, "")
	var b strings.Builder
	b.WriteString(fitTables)
	for i := range 20 {
		fmt.Fprintf(&b, "CREATE INDEX i20_%d ON i20(a);\n", i)
	}
	for i, s := range list {
		returns := ""
		if strings.Contains(s.body, "RETURNING") {
			returns = "RETURNS (a INTEGER, b INTEGER) "
		}
		if i > 0 && slices.ContainsFunc(list[:i], func(x shape) bool { return x.body == s.body }) {
			continue
		}
		fmt.Fprintf(&b, "CREATE ACTION a%d(:k INTEGER DEFAULT 0, :n INTEGER DEFAULT 0, :s TEXT DEFAULT '') PUBLIC %sAS BEGIN %s END;\n", i, returns, s.body)
	}
	if _, err := Compile("fit", b.String()); err != nil {
		t.Fatal(err)
	}
	w.deploy("alice", "fit", b.String())
	for _, kind := range strings.Split("abudeljonq", "") {
		for k, n := range fitLengths {
			w.good(w.tx("bob", "fit.put", args{"kind": kind, "k": int64(k), "x": fitText(kind, n)}))
		}
	}
	for i := range 40 {
		w.good(w.tx("bob", "fit.put_long", args{"k": int64(i), "x": fmt.Sprintf("%s%d", fitText("a", 60000), i)}))
	}
	r := w.request("bob", "fit", "fill", args{"n": int64(100000)})
	r.GasLimit = MaxGas
	w.good(w.sign("bob", r))
	return w
}

// bodyRuns tells whether an action with this gas gets to the statements in its FOR.
func bodyRuns(w *world, action int, a args, limit uint64) (runs bool) {
	r := w.request("bob", "fit", fmt.Sprintf("a%d", action), a)
	r.GasLimit = limit
	tx := w.sign("bob", r)
	w.now++
	w.number++
	session := w.begin(w.tree)
	session.Observe(func(step Step) { runs = runs || step.Statement != nil && step.Statement.For == nil })
	if _, err := session.Run(tx); err != nil {
		w.t.Fatal(err)
	}
	session.Rollback()
	return runs
}

// TestGasFit prints what a unit of gas takes in microseconds of one core, for each allowed function
// and shape of a statement, worst first, and how many times as much that is as everyday transfers
// take. It asserts nothing about time. AERGO_GASFIT is the gas of each run (3000000 say);
// AERGO_GASFIT_ONLY a regular expression on the names.
func TestGasFit(t *testing.T) {
	var limit uint64
	if fmt.Sscan(os.Getenv("AERGO_GASFIT"), &limit); limit == 0 {
		t.Skip("measures for minutes and asserts no time: for who changes the gas table; runs with AERGO_GASFIT set to the gas of each run, 3000000 say (TestFitIsWhole holds its list always)")
	}
	only := regexp.MustCompile(os.Getenv("AERGO_GASFIT_ONLY"))
	var list []shape
	for _, s := range fitShapes() {
		if only.MatchString(s.name) {
			list = append(list, s)
		}
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	typical := (gasTypical(t, 1000) + gasTypical(t, 100_000)) / 2
	type result struct {
		name string
		rate float64
		note string
	}
	var results []result
	for len(list) > 0 {
		part := list[:min(len(list), 200)]
		list = list[len(part):]
		w := fitWorld(t, part)
		for _, s := range part {
			i := slices.IndexFunc(part, func(x shape) bool { return x.body == s.body })
			best := result{name: s.name}
			measuresLoopRows := strings.Fields(s.name)[0] == "for"
			if strings.HasPrefix(s.body, "FOR ") && !measuresLoopRows && !bodyRuns(w, i, s.args, limit) {
				t.Errorf("%s: the rows of its FOR take all gas, and the body never runs", s.name)
			}
			var took float64
			var gas uint64
			var answer Receipt
			for runs := 0; took < 60_000 && runs < 1000; runs++ {
				r := w.request("bob", "fit", fmt.Sprintf("a%d", i), s.args)
				r.GasLimit = limit
				tx := w.sign("bob", r)
				w.now += 1000
				w.number++
				session := w.begin(w.tree)
				began := cpu(t)
				var err error
				answer, err = session.Run(tx)
				took += cpu(t) - began
				gas += answer.Gas
				if err != nil {
					t.Errorf("%s: %v", s.name, err)
				}
				session.Rollback()
			}
			best.rate, best.note = took/float64(gas), fmt.Sprintf("%8d gas %8.0f ms %s %s", gas, took/1000, answer.Code, answer.Text)
			t.Logf("%8.2f us/gas  %-72s %s", best.rate, best.name, best.note)
			results = append(results, best)
		}
		w.tree.Close()
	}
	sort.SliceStable(results, func(i, j int) bool { return results[i].rate > results[j].rate })
	var b strings.Builder
	for _, r := range results {
		fmt.Fprintf(&b, "%6.1f x  %8.2f us/gas  %-72s %s\n", r.rate/typical, r.rate, r.name, r.note)
	}
	t.Log("\n" + b.String())
}
