package pgwire_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
)

// A statement with a comment never comes from a template, so it is the judge for one without.
func TestRepeatedStatementsKeepTheirMeaning(t *testing.T) {
	t.Parallel()
	_, url := applicationPort(t)
	w, c := twins{T: t}, succeeds(pgconn.Connect(ctx, url))
	defer c.Close(ctx)
	succeeds(c.Exec(ctx, `CREATE TYPE mood AS ENUM ('b', 'a');
		CREATE TABLE t (id int PRIMARY KEY, s smallint, n numeric(5, 1), f real, v varchar(3), c char(2), d date, b bool, m mood, y bytea);
		INSERT INTO t VALUES (1, 1, 1.5, 1.5, '1', 'a', '2020-01-02', true, 'a', 'a'), (-5, -5, -5, 0, 'a''b', '1', NULL, false, 'b', '1')`).ReadAll())
	undone := func(sql string) []string {
		if !strings.HasPrefix(sql, "SELECT") {
			w.answer(c, "BEGIN")
			defer w.answer(c, "ROLLBACK")
		}
		lines, failure := w.answer(c, sql)
		if failure != nil {
			return []string{failure.Code}
		}
		return lines
	}
	forms := []string{
		"SELECT id FROM t WHERE id = -(#)", "SELECT id FROM t WHERE id!=#", "SELECT id FROM t WHERE v = # ::text", "SELECT id FROM t WHERE s = CAST(# AS int2)",
		"SELECT id, b FROM t WHERE id <> # ORDER BY #", "SELECT # FROM t WHERE id IN (#, 7) LIMIT 1", "SELECT id FROM t WHERE n NOT BETWEEN # AND 2",
		"SELECT id FROM t WHERE v LIKE #", "SELECT id FROM t WHERE v = ''\n#", `SELECT id AS "#" FROM t WHERE id = # OR s = $1 \bind -5`,
		"UPDATE t SET s = s - (#), n = n * # RETURNING *", "INSERT INTO t (id, v) VALUES (8, #), (#, 'x') RETURNING *", "DELETE FROM t WHERE id = #",
		"UPDATE t SET s = s + #, n = n - # RETURNING *", "SELECT id FROM t WHERE id = - #", "SELECT id FROM t WHERE id = 1 + # ^ 2",
	}
	for column := range strings.FieldsSeq("id s n f v c d b m y") {
		forms = append(forms, "SELECT id FROM t WHERE "+column+" = #", "SELECT id FROM t WHERE "+column+" > #", "UPDATE t SET "+column+" = # WHERE id = 1 RETURNING *")
	}
	values := strings.Split("0|0|1|2|5|-5|40000|-2147483648|2147483648|0.5|0.5|1.50|-5.0|99999.99|1e0|'1'|'1'|'a'|'b'|'a '|'a''b'|'long'|'a%'|'2020-01-01'|'2020-01-02'|'f'|''", "|")
	for _, form := range forms {
		for _, v := range values {
			sql := strings.ReplaceAll(form, "#", v)
			if got, want := undone(sql), undone(strings.Replace(sql, " ", " /**/ ", 1)); !slices.Equal(got, want) {
				t.Errorf("%s: %v, and without a template %v", sql, got, want)
			}
		}
	}
}

func TestRepeatedStatementsFollowChanges(t *testing.T) {
	t.Parallel()
	w := newTwins(t, pgtest.Start(t))
	for _, change := range []string{
		"SET TIME ZONE 'UTC'", "CREATE TABLE t (id int PRIMARY KEY, at timestamptz)", "INSERT INTO t VALUES (1, '2020-01-01 12:00+00')", "SET TIME ZONE 'Asia/Tokyo'",
		"ALTER TABLE t ADD n int DEFAULT 3", "UPDATE t SET n = 4", "BEGIN", "ALTER TABLE t DROP n", "ROLLBACK", "CREATE INDEX ON t (n) WHERE id = 1",
		"SET search_path = other", "RESET search_path", "DROP TABLE t",
	} {
		w.agree(change)
		for range 4 {
			w.agree("SELECT * FROM t WHERE id = 1")
			w.agree("SELECT id FROM t WHERE at = '2020-01-01 12:00'")
		}
	}
}
