package pgwire_test

import (
	"cmp"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgsql"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

var generatedTable = []string{
	"CREATE TABLE t (id int PRIMARY KEY, s smallint, i int, b bigint, n numeric(12,3), f float8, x text, v varchar(6), c char(3), o boolean, d date, at timestamptz, j jsonb, a int[])",
	`INSERT INTO t VALUES
		(1, 1, 7, 10, 2.5, 0.5, 'Tea', 'tea', 'a', true, '2026-01-31', '2026-03-01 10:30+02', '{"a": 1, "b": [1, "x"]}', '{1,2,3}'),
		(2, -3, -7, 5000000000, -0.125, -2.25, 'éa_%', ' 12 ', 'ab', false, '2024-02-29', '1999-12-31 23:59:59.5', '{"a": "1", "c": null}', '{}'),
		(3, 200, 2, -1, 1000, 1024, '', 'TEA', 'tea', true, '2026-03-01', '2026-03-01', '[1, 2.50]', '{7,NULL}'),
		(4, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL, NULL),
		(5, 1, 7, 3, 2.5, 3, 'tea', 'tea', '', false, '2026-01-31', '2026-03-01 08:30', '"a"', '{3}')`,
}

// grammar has the forms of each symbol, with ; between them. A capital in <> stands for a form, and its small letter for a column or constant.
// Operators have no parentheses, so precedence decides, and some statements are invalid.
var grammar = map[string]string{
	"i": "s;i;b;id;1;2;3;-5;2147483647;NULL::int", "n": "n;f;1.5;0.10;1e3;<i>", "x": "x;v;c;'tea';'T%';'_e_';'';'12';NULL", "o": "o;true;NULL::bool",
	"d": "d;at;date '2026-03-01';timestamp '2026-01-31 12:00'", "j": `j;'{"a": 1}'::jsonb`, "a": "a;ARRAY[1, 7]",
	"I": `<I> + <I>;<I> - <I>;<I> * <i>;<I> / 2;<I> % 3;- <I>;(<I>);abs(<I>);length(<X>);(<N>)::int;coalesce(<I>, <I>);nullif(<I>, <I>);greatest(<I>, <I>);
		CASE WHEN <O> THEN <I> ELSE <I> END;position(<x> IN <x>);(<A>)[<i>];cardinality(<A>);(<O>)::int;(<I> & <I>);(SELECT max(u.i) FROM t u WHERE u.id < t.id)`,
	"N": "<N> + <N>;<N> - <I>;<N> * <N>;<N> / 3;(<N>);round(<N>);round((<N>)::numeric, 1);floor(<N>);least(<N>, <N>);coalesce(<N>, <I>);extract(day FROM <D>);(<N>)::numeric(9,1);<I>",
	"X": `<X> || <X>;<X> || <N>;upper(<X>);trim(<X>);substr(<X>, <i>, 2);left(<X>, 2);replace(<X>, <x>, <x>);concat(<X>, <N>, <O>);(<N>)::text;(<D>)::text;(<O>)::text;
		(<X>)::varchar(2);coalesce(<X>, <X>);nullif(<X>, <X>);(<J> ->> 'a');CASE <I> WHEN <I> THEN <X> END;array_to_string(<A>, '-');to_char(<D>, 'YYYY-MM')`,
	"O": `<N> < <N>;<I> = <N>;<X> = <X>;<X> >= <X>;<D> <= <D>;<J> = <J>;<A> < <A>;<O> AND <O>;<O> OR <O>;NOT <O>;(<O>);<O> IS NOT TRUE;<N> IS NULL;<X> LIKE <X>;
		<X> NOT ILIKE <x>;<N> BETWEEN <N> AND <N>;<N> IN (<N>, <N>);<X> NOT IN (<x>, <x>);<N> IS DISTINCT FROM <N>;<I> = ANY (<A>);<N> > ALL (<A>);<J> @> <j>;<J> ? <x>;
		<N> NOT IN (SELECT <n> FROM t);<N> <= ANY (SELECT <n> FROM t);(<N>, <X>) < (<N>, <X>);EXISTS (SELECT FROM t u WHERE u.i = t.s)`,
	"D": "<D> + interval '1 month';<D> - interval '36 hours';d + s;(<D>)::date;date_trunc('week', <D>);coalesce(<D>, <D>);greatest(<D>, <D>)",
	"J": "<J> -> 'b';(<J> || <j>);to_jsonb(<I>);jsonb_build_object('a', <X>);jsonb_build_array(<O>, <D>)",
	"A": "(<A> || <A>);array_append(<A>, i);ARRAY[i, id];a[2:3]",
	"E": "<I>;<N>;<X>;<O>;<D>;<J>;<A>", "K": "<I>;<X>;<O>;<D>;n", // equal values of a K are written alike
	"S": `SELECT id, <E> FROM t;SELECT id, <E> FROM t;SELECT id FROM t WHERE <O>;SELECT id, <E> FROM t ORDER BY 2 DESC, 1 LIMIT 3;SELECT DISTINCT <K> FROM t ORDER BY 1;
		SELECT <K>, count(*), sum(<I>), avg(<I>), min(<X>) FROM t GROUP BY 1;SELECT <I> FROM t UNION SELECT <I> FROM t EXCEPT ALL SELECT <i> FROM t ORDER BY 1;
		SELECT id, rank() OVER (ORDER BY <E>), sum(<I>) OVER (PARTITION BY <O> ORDER BY id) FROM t;SELECT array_agg(<K> ORDER BY id), string_agg(<X>, ',' ORDER BY id DESC) FROM t;
		SELECT * FROM (SELECT id, <I> AS k FROM t) p FULL JOIN (SELECT <I> AS k FROM t) q USING (k);UPDATE t SET n = <N>, x = <X> WHERE <O> RETURNING id, n, x;
		UPDATE t SET i = <N>, o = <O> RETURNING id, i, o;DELETE FROM t WHERE <O> RETURNING id;INSERT INTO t (id, v, at) SELECT id + 10, <X>, <D> FROM t RETURNING id, v, at`,
}

// SQL leaves open whether a part is computed that the result does not need, so its error may come on only one side.
const unneeded verdict = "an error in an unneeded part"

var skippable = regexp.MustCompile(`NULL|CASE|coalesce|AND|OR |IN |ANY |ALL \(`)

// hasUnneededPart tells whether a statement may leave a part uncomputed. An UPDATE that finds no row needs none of its values.
func hasUnneededPart(sql, detail string) bool {
	return skippable.MatchString(sql) || strings.Contains(detail, " UPDATE 0]")
}

// docs/reference/postgresql.md lists this difference: a zero has no sign in a text.
const unsignedZero verdict = "a zero without its sign"

var negativeZero = regexp.MustCompile(`-0([^.\d]|$)`)

func differsBySignOfZero(detail string) bool {
	ours, theirs, _ := strings.Cut(detail, "\nPostgreSQL: ")
	return ours != theirs && ours == negativeZero.ReplaceAllString(theirs, "0$1")
}

var symbol = regexp.MustCompile(`<\w>`)

func generate(random *rand.Rand, name string, depth int) string {
	if leaf := strings.ToLower(name); grammar[leaf] != "" && random.IntN(3) >= depth {
		name = leaf
	}
	forms := strings.Split(grammar[name], ";")
	return symbol.ReplaceAllStringFunc(strings.TrimSpace(forms[random.IntN(len(forms))]), func(s string) string { return generate(random, s[1:2], depth-1) })
}

// TestGeneratedStatements tries AERGO_EXPRESSIONS statements, or 1,000.
func TestGeneratedStatements(t *testing.T) {
	t.Parallel()
	w, random, counts := newTwins(t, pgtest.Start(t)), rand.New(rand.NewPCG(seed.New(t), 1)), map[verdict]int{}
	for _, sql := range generatedTable {
		if v, detail := w.compare(sql); v != sameAnswer {
			t.Fatal(detail)
		}
	}
	n, _ := strconv.Atoi(os.Getenv("AERGO_EXPRESSIONS"))
	for range cmp.Or(n, 1000) {
		w.agree("BEGIN")
		sql := generate(random, "S", 4)
		v, detail := w.compare(sql)
		if v != sameAnswer && strings.Contains(detail, "SQLSTATE 22") && hasUnneededPart(sql, detail) {
			v = unneeded
		}
		if v == silent && differsBySignOfZero(detail) {
			v = unsignedZero
		}
		if counts[v]++; v == silent || v == otherError {
			t.Errorf("%s: %s\n%s", v, sql, detail)
		}
		w.agree("ROLLBACK")
	}
	if t.Log("counted:", counts); counts[sameAnswer] < 9*counts[refusal] || counts[sameAnswer] < 200*counts[unneeded] {
		t.Error("too many statements are refused, or fail on only one side")
	}
}

// The parser lacks this form, and in a subquery its own error would name another token.
func TestAnISAfterAnotherIsRefusedByName(t *testing.T) {
	for _, sql := range []string{"SELECT 1 IS NULL IS NOT TRUE", "SELECT * FROM (SELECT (1 IS NOT NULL /* */ IS TRUE)::int) q"} {
		_, err := pgsql.Parse(sql)
		if err == nil || !strings.Contains(err.Error(), "IS after another IS") {
			t.Errorf("%s gives %v", sql, err)
		}
	}
}
