package compiler

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// assemble compiles a source from the parts of a cache, whatever its size.
func assemble(cache *partCache, source string) (*assembly, error) {
	sections := sqltext.Sections(source)
	parts, _ := cache.find("app", sections)
	a := &assembly{cache: cache, sections: sections, parts: parts}
	return a, a.compile("app", source)
}

// compareWithWhole fails unless an assembly has the verdict and the result of the whole source. It returns nil for a refused one.
func compareWithWhole(t *testing.T, cache *partCache, source string) *assembly {
	t.Helper()
	want, wantErr := compile("app", source, options{dialect: 2})
	a, err := assemble(cache, source)
	if (err == nil) != (wantErr == nil) {
		t.Fatalf("in parts: %v\nas a whole: %v\n%s", err, wantErr, source)
	}
	if err != nil {
		return nil
	}
	if !reflect.DeepEqual(a.contract, want) {
		t.Fatalf("the contracts differ; the work is %d in parts, and %d as a whole:\n%s", Work(a.contract, nil), Work(want, nil), source)
	}
	compareLoaded(t, want)
	return a
}

func sourceOf(statements []string) string {
	return "-- a;\nDIALECT 2;\n" + strings.Join(statements, "\n") + "\n"
}

// randomDeclarations returns the statements for one of 8 places in a source. Some of them are wrong, or need other places.
func randomDeclarations(r *rand.Rand, place int) string {
	pick := func(choices ...string) string { return choices[r.IntN(len(choices))] }
	action := func() string {
		return pick("", " ON DELETE CASCADE", " ON DELETE SET NULL ON UPDATE CASCADE", " ON DELETE RESTRICT")
	}
	table := "CREATE TABLE " + pick("$t", "$t", `"T$n"`) + " (\n  id " + pick("INTEGER", "SERIAL") + " PRIMARY KEY,\n  code TEXT" +
		pick("", " UNIQUE", " DEFAULT 'a;b' UNIQUE", " DEFAULT (upper('x')) POSTGRESQL COMMENT 'c'") + ",\n  up INTEGER" +
		pick("", " REFERENCES $o"+action(), " REFERENCES $o (ID)"+action()) +
		pick("", ", price DECIMAL(8,2) DEFAULT '1.5'::DECIMAL CHECK (price > 0)", ", twice INTEGER AS (up * 2), DROPPED COLUMN x", ", f FILE, at TIMESTAMP DEFAULT now()") +
		pick("", "", ", FOREIGN KEY (code) REFERENCES $p (code)"+action(), ", CONSTRAINT k FOREIGN KEY (up) REFERENCES $p"+action()) +
		")" + pick("", "", "", "", "", " APPEND ONLY", " STORED AS s$o", " POSTGRESQL NAME 'n'") + ";" + pick("", " -- a comment;")
	index := pick("", "CREATE INDEX i$n ON $t (up);", "CREATE UNIQUE INDEX i$n ON $o (code);", "CREATE INDEX i$n ON $t (lower(code)) WHERE up > 0;")
	other := pick(
		"CREATE VIEW v$n AS SELECT a.code FROM $t a JOIN $o b ON a.up = b.id;",
		"CREATE TRIGGER g$n AFTER INSERT ON $t BEGIN UPDATE $o SET up = new.id WHERE code = new.code; END;",
		"CREATE ACTION a$n(:j TEXT) PUBLIC AS BEGIN INSERT INTO $t (id, code) SELECT id, code FROM $o WHERE code = :j; DELETE FROM $p WHERE id IN (SELECT value FROM json_each(:j)); END;",
		"INVARIANT n$n FOR EACH $t CHECK (up > 0);",
		"MERGE RULE ON $t (up) BY MAX;",
		"MIGRATION FROM 1$n AS BEGIN DELETE FROM $t; END;",
	)
	if r.IntN(6) > 0 {
		other = ""
	}
	name := func(i int) string { return fmt.Sprint("t", i) }
	return strings.NewReplacer("$t", name(place), "$n", fmt.Sprint(place), "$o", name(r.IntN(8)), "$p", name(r.IntN(8))).Replace(table + "\n" + index + other)
}

func TestAssemblyEqualsTheWhole(t *testing.T) {
	tier.Slow(t)
	r, cache := rand.New(rand.NewPCG(1, 2)), &partCache{}
	var statements []string
	for i := range 8 {
		statements = append(statements, fmt.Sprintf("CREATE TABLE t%d (id INTEGER PRIMARY KEY, code TEXT UNIQUE, up INTEGER);", i))
	}

	const rounds = 80
	accepted := 0
	for range rounds {
		next, place := slices.Clone(statements), r.IntN(len(statements))
		next[place] = randomDeclarations(r, place)
		if compareWithWhole(t, cache, sourceOf(next)) != nil {
			statements = next
			accepted++
		}
	}
	if accepted < rounds/3 || accepted > rounds-5 {
		t.Errorf("%d of %d versions have compiled, so one of the verdicts is hardly tested", accepted, rounds)
	}
}

func TestAssemblyRefusesWhatOnlyTheWholeShows(t *testing.T) {
	const table = "CREATE TABLE t (id INTEGER PRIMARY KEY, code TEXT);"
	cache := &partCache{}
	compareWithWhole(t, cache, sourceOf([]string{table, "CREATE INDEX i ON t (code);", "CREATE TABLE u (id INTEGER PRIMARY KEY REFERENCES t);"}))
	for _, statements := range [][]string{
		{table, table},
		{table, "CREATE TABLE T (id INTEGER PRIMARY KEY);"},
		{table, "CREATE VIEW t AS SELECT 1;"},
		{table, "CREATE INDEX i ON t (code);", "CREATE INDEX i ON t (code);"},
		{"CREATE INDEX i ON t (code);"},
		{"CREATE TABLE t (id INTEGER PRIMARY KEY);", "CREATE INDEX i ON t (code);"},
		{"CREATE TABLE u (id INTEGER PRIMARY KEY REFERENCES t);"},
		{"CREATE TABLE t (id DATE PRIMARY KEY);", "CREATE TABLE u (id INTEGER PRIMARY KEY REFERENCES t);"},
		{table, "CREATE TABLE u (code TEXT PRIMARY KEY REFERENCES t (code));"},
		{table, "CREATE TABLE u (id INTEGER PRIMARY KEY) STORED AS t;"},
		{"CREATE ACTION a() AS BEGIN LET :x = 1;", table, "END;"},
		{table + " -- \u202e"},
	} {
		if compareWithWhole(t, cache, sourceOf(statements)) != nil {
			t.Errorf("this has compiled: %s", statements)
		}
	}
}

func TestAssemblyCompilesOnlyWhatAStatementAffects(t *testing.T) {
	tier.Slow(t)
	var statements []string
	for i := 0; len(statements) <= sqlite.ManyObjects; i++ {
		statements = append(statements, fmt.Sprintf("CREATE TABLE t%d (id INTEGER PRIMARY KEY, up INTEGER DEFAULT 0 UNIQUE);", i), fmt.Sprintf("CREATE INDEX i%d ON t%[1]d (up, id);", i))
	}
	cache := &partCache{}
	compareWithWhole(t, cache, sourceOf(statements))

	for _, step := range []struct {
		place              int
		statement          string
		compiled, prepared int
	}{
		{1, "CREATE INDEX i0 ON t0 (up, id); CREATE TABLE added (id INTEGER PRIMARY KEY);", 2, 2},
		{3, "CREATE UNIQUE INDEX i1 ON t1 (id, up);", 1, 1},
		{4, "CREATE TABLE t2 (id INTEGER PRIMARY KEY, up INTEGER REFERENCES t3 ON DELETE CASCADE);", 2, 2},
		{8, "CREATE TABLE t4 (id INTEGER PRIMARY KEY, up INTEGER REFERENCES t2 ON DELETE CASCADE);", 2, 3},
	} {
		statements[step.place] = step.statement
		a, err := assemble(cache, sourceOf(statements))
		if err != nil {
			t.Fatal(err)
		}
		if len(a.compiled) != step.compiled || len(a.prepared) != step.prepared {
			t.Errorf("%s: compiled %d objects and prepared the writes of %d tables, want %d and %d", step.statement, len(a.compiled), len(a.prepared), step.compiled, step.prepared)
		}
	}
	compareWithWhole(t, cache, sourceOf(statements))
}

func TestCompileAssemblesLaterVersions(t *testing.T) {
	source := "DIALECT 2;\n"
	for i := range manyParts {
		source += fmt.Sprintf("CREATE TABLE t%d (id INTEGER PRIMARY KEY);\n", i)
	}
	var columns []any
	for version := range 3 {
		c, err := Compile("later_versions", source+fmt.Sprintf("CREATE VIEW v AS SELECT %d;", version))
		if err != nil {
			t.Fatal(err)
		}
		columns = append(columns, &c.Tables[0].Columns[0])
	}
	if columns[1] != columns[2] {
		t.Error("the third version has compiled an unchanged table again")
	}
}
