package importer

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/importactions"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/repo"
)

// write runs an INSERT, and returns the text of its error, or "".
func write(t *testing.T, r *repo.Repository, o LoadOptions, sql string) string {
	t.Helper()
	if _, err := r.Exec(t.Context(), o.Key, "", sql); err != nil {
		return err.Error()
	}
	return ""
}

// The ledger takes a row exactly if PostgreSQL does, and its views give the same rows.
func TestJudgesTheRulesOfADump(t *testing.T) {
	t.Parallel()
	pg, path := pgtest.Start(t), filepath.Join(t.TempDir(), "file.sql")
	run(t, "psql", pg.Address, "-X", "-v", "ON_ERROR_STOP=1", "-f", "testdata/rules.sql")
	run(t, "pg_dump", "-d", pg.Address, "-f", path)
	r, o := books(t)
	f := loadTwice(t, r, o, path)

	const omitted = "not translated: CHECK (rest), DEFAULT (rest), function (odd), index (rest_spot), view (frozen, odds, more_odds)."
	if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, omitted) {
		t.Errorf("want %s in %s", omitted, notes)
	}

	for _, c := range []struct {
		table, columns, values string
		refused                bool
	}{
		{"t", "n", "-1", true},
		{"t", `"First Name"`, "''", true},
		{"t", "mood", "'sad'", true},
		{"t", "tags", "'{a,b,c}'", true},
		{"t", "share", "101", true},
		{"t", "state", "'gone'", true},
		{"t", "country", "'de'", true},
		{"t", "email", "'ANN@X'", true},
		{"audit.t", "what", "'too long a text'", true},
		{"rest", "id, n", "3, 100", true},
		{"t", "id, email", "99, 'cy@x'", false},
	} {
		judged := pg.Ask("INSERT INTO " + c.table + " (" + c.columns + ") VALUES (" + c.values + ")")
		columns, values := strings.Replace(c.columns, `"First Name"`, "first_name", 1), c.values
		if c.table == "audit.t" {
			columns, values = columns+", "+importactions.RowNumber, values+", 9"
		}
		refusal := write(t, r, o, "INSERT INTO file."+rename("table", c.table)[0]+" ("+columns+") VALUES ("+values+")")
		breaksRule := strings.Contains(refusal, "CHECK") || strings.Contains(refusal, "key is taken: index")
		if (judged.State != "") != c.refused || breaksRule != c.refused {
			t.Errorf("%v: PostgreSQL says %q, and the ledger %q", c, judged.Error, refusal)
		}
	}

	for ours, theirs := range map[string]string{
		"SELECT first_name, n, mood, tags, share, price, twice, state, made IS NULL FROM file.t WHERE id = 99": `SELECT concat_ws(' ', "First Name", n, mood, tags, share, price, twice, state, (made IS NULL)::int) FROM t WHERE id = 99`,
		"SELECT first_name, count, twice FROM file.audit_a ORDER BY 1":                                         `SELECT concat_ws(' ', "First Name", "Count", twice) FROM audit.a ORDER BY 1`,
		"SELECT id, tags FROM file.tagged ORDER BY 1":                                                          "SELECT concat_ws(' ', id, tags) FROM tagged ORDER BY 1",
	} {
		if got, want := query(t, r, ours), strings.Join(pg.Ask(theirs).Values, "|"); got != want || want == "" {
			t.Errorf("%s gives %q, want %q", ours, got, want)
		}
	}

	back := exported(t, r, "sql")
	run(t, "psql", pg.Address, "-X", "-v", "ON_ERROR_STOP=1", "-c", "CREATE SCHEMA back; SET search_path = back", "-f", back)
	if a := pg.Ask("INSERT INTO back.t (n) VALUES (-1)"); a.State != "23514" {
		t.Errorf("the export of the import takes n = -1: %v", a)
	}
	if a := pg.Ask("SELECT count(*) FROM pg_indexes WHERE schemaname = 'back' AND indexname IN ('by_name', 'by_who', 't_dear', 't_email')"); !slices.Equal(a.Values, []string{"4"}) {
		t.Errorf("the indexes that came back: %v", a)
	}
	again, o := books(t)
	loadTwice(t, again, o, back)
	if refusal := write(t, again, o, "INSERT INTO file.t (n) VALUES (-1)"); !strings.Contains(refusal, "CHECK") {
		t.Errorf("the import of the export takes n = -1: %s", refusal)
	}
}

// smallDump returns a dump with some statements.
func smallDump(statements string) []byte {
	return []byte("--\n-- PostgreSQL database dump\n--\n" + statements + "\n-- PostgreSQL database dump complete\n")
}

func TestADumpKeepsWideNumerics(t *testing.T) {
	zeros := strings.Repeat("0", 30)
	f, err := openBytes(t, smallDump("CREATE TABLE public.t (id integer NOT NULL, amount numeric(65,30), twice numeric(65,30) GENERATED ALWAYS AS ((amount * (2)::numeric)) STORED);\n"+
		"COPY public.t (id, amount) FROM stdin;\n1\t1."+zeros+"\n2\t5000000000."+zeros+"\n\\.\n"), Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, o := books(t)
	if _, err := f.Load(t.Context(), r, o); err != nil {
		t.Fatal(err)
	}

	if source := f.Draft.Source(); strings.Count(source, "POSTGRESQL TYPE 'numeric(65,30)'") != 2 {
		t.Errorf("the contract lacks the types:\n%s", source)
	}
	if got, want := query(t, r, "SELECT amount, twice FROM t ORDER BY id"), "1."+zeros+" 2."+zeros+"|5000000000 10000000000"; got != want {
		t.Errorf("the rows are %s, want %s", got, want)
	}
}

const chain = `CREATE TABLE public.t (id integer NOT NULL, next integer, n integer DEFAULT 1, CONSTRAINT positive CHECK ((n > 0)));
COPY public.t (id, next, n) FROM stdin;
1	1	5
\.
ALTER TABLE ONLY public.t ADD CONSTRAINT t_pkey PRIMARY KEY (id);
ALTER TABLE ONLY public.t ADD CONSTRAINT t_next FOREIGN KEY (next) REFERENCES public.t(id);`

// Release 1.1 deployed such a dump without its rules, and the foreign key only after the rows.
func TestAnImportWithoutRulesIsContinued(t *testing.T) {
	f, err := openBytes(t, smallDump(chain), Options{})
	if err != nil {
		t.Fatal(err)
	}
	r, o := books(t)
	bare := f.Draft.withoutRules()
	if _, err := r.Deploy(t.Context(), o.Key, "", "shop", bare.loading()); err != nil {
		t.Fatal(err)
	}

	if _, err := f.Load(t.Context(), r, o); err != nil {
		t.Fatal(err)
	}
	c, err := deployed(r, "", "shop")
	if err != nil {
		t.Fatal(err)
	}
	if c.Source != bare.Source() {
		t.Errorf("the contract is\n%s\nwant\n%s", c.Source, bare.Source())
	}
	if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, "not added to the deployed contract: CHECK (t), DEFAULT (t)") {
		t.Errorf("the missing rules are not noted: %s", notes)
	}
}

func TestADeepCheckLeavesTheTableReadable(t *testing.T) {
	deep := strings.Repeat("(", 200) + "n" + strings.Repeat(" + 1)", 200)
	f, err := openBytes(t, smallDump(strings.Replace(chain, "(n > 0)", deep+" > 0", 1)), Options{})
	if err != nil {
		t.Fatal(err)
	}
	if notes := fmt.Sprint(f.Draft.Notes); !strings.Contains(notes, "not translated: CHECK (t).") || f.Rows() != 1 {
		t.Errorf("%d rows, and the notes %s", f.Rows(), notes)
	}
}
