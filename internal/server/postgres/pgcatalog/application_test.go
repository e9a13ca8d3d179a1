package pgcatalog_test

import (
	"flag"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/internal/testing/pgtest"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

var update = flag.Bool("update", false, "write system.txt and keywords.txt anew")

func judge(t *testing.T) {
	if os.Getenv("AERGO_REQUIRE_ALL_JUDGES") == "" {
		t.Skip("NOT JUDGED: this runs with AERGO_REQUIRE_ALL_JUDGES=1")
	}
}

// postgres starts PostgreSQL, and returns the address of a database with the name and the owner that a served ledger has.
func postgres(t *testing.T) string {
	address := pgtest.Start(t).Address
	same(t, "setup", psql(t, address, "CREATE USER ledger SUPERUSER; CREATE DATABASE site OWNER ledger;"), "")
	return address + " user=ledger dbname=site"
}

// application returns the addresses of a ledger and of PostgreSQL with the same tables.
func application(t *testing.T) (ours, theirs string) {
	theirs, ours = postgres(t), serve(t).url
	for _, address := range []string{theirs, ours} {
		same(t, "application.sql", psql(t, address, read(t, "testdata/application.sql")), "")
	}
	return ours, theirs
}

func TestEmbeddedFacts(t *testing.T) {
	address := pgtest.Start(t).Address
	unstable := regexp.MustCompile(`\b1\d{4}\b`) // the OIDs that initdb assigns
	for _, name := range []string{"system", "keywords"} {
		want := psql(t, address, "\\t\n"+read(t, "testdata/"+name+".sql"))
		if *update {
			ok(t, os.WriteFile(name+".txt", []byte(want), 0o644))
		}
		same(t, name, unstable.ReplaceAllString(read(t, name+".txt"), ""), unstable.ReplaceAllString(want, ""))
	}
}

func TestApplicationPsql(t *testing.T) {
	ours, theirs := application(t)
	const separator = "-----"
	lines := strings.Split(strings.TrimSpace(read(t, "testdata/same.sql")), "\n")
	script := "\\set VERBOSITY sqlstate\n\\pset null NULL\n" + strings.Join(lines, "\n\\echo "+separator+"\n")
	got, want := strings.Split(psql(t, ours, script), separator), strings.Split(psql(t, theirs, script), separator)
	for i, line := range lines {
		if got[i] != want[i] && strings.Contains(got[i], "ERROR") {
			got[i] = psql(t, ours, line)
		}
		same(t, line, got[i], want[i])
	}
	// These show sizes, users, built-in objects, or the layout of a view.
	for _, line := range []string{`\d+`, `\di+`, `\l+`, `\du+`, `\db+`, `\dA+`, `\dAc`, `\dAf`, `\dx`, `\dL`, `\dF`, `\dC`, `\dconfig`, `\dTS`, `\dfS+`, `\d+ glad`, `\sv busy`, `\d pg_class`} {
		if out := psql(t, ours, line); strings.Contains(out, "ERROR") {
			t.Errorf("%s: %s", line, out)
		}
	}
}

// contents returns the sorted rows of all tables and views, and the positions of all sequences.
func contents(t *testing.T, address string) string {
	ask := connect(t, address)
	rows := strings.Split(ask("SELECT sequencename, last_value FROM pg_sequences"), "\n")
	for table := range strings.SplitSeq(ask(`SELECT format('%I.%I', table_schema, table_name) FROM information_schema.tables WHERE table_schema !~ '^(pg_|information_)'`), "\n") {
		rows = append(rows, strings.FieldsFunc(ask("SELECT '"+table+"', * FROM "+table), func(r rune) bool { return r == '\n' })...)
	}
	slices.Sort(rows)
	return strings.Join(rows, "\n")
}

func dump(t *testing.T, address string, flags ...string) string {
	out := output(t, exec.Command("pg_dump", append(flags, address)...))
	return regexp.MustCompile(`(?m)^(-- Dumped|\\(un)?restrict).*`).ReplaceAllString(out, "")
}

// restore loads a dump into a new database. It returns its address, and the errors.
func restore(t *testing.T, server, script string) (address, errors string) {
	psql(t, server, "DROP DATABASE IF EXISTS copy (FORCE); CREATE DATABASE copy;")
	address = server + " dbname=copy"
	return address, strings.Join(regexp.MustCompile(`ERROR.*`).FindAllString(psql(t, address, script), -1), "\n")
}

func TestApplicationDump(t *testing.T) {
	ours, theirs := application(t)
	for _, flags := range [][]string{nil, {"--inserts", "--schema=public", "--clean", "--if-exists"}} {
		restored, errors := restore(t, theirs, dump(t, ours, flags...))
		same(t, "errors", errors, "")
		same(t, "rows", contents(t, restored), contents(t, ours))
		got := dump(t, restored)
		restore(t, theirs, dump(t, theirs, flags...))
		same(t, "beside a restored dump of PostgreSQL", got, dump(t, restored))
	}
	t.Run("under read rules", func(t *testing.T) {
		l := serve(t)
		ok(t, l.Change(t.Context(), l.key, dd.Grant{Role: dd.Reader, Pattern: "*", Account: keys.Account(ledgertest.Key("ann"))}))
		_, err := l.Deploy(t.Context(), l.key, "", "hr", read(t, "testdata/ruled.sql"))
		ok(t, err)
		ann := strings.Replace(l.url, "app:", "ann:", 1)
		restored, errors := restore(t, theirs, dump(t, ann))
		same(t, "errors", errors, "")
		same(t, "rows", contents(t, restored), contents(t, ann))
		same(t, "next keys", connect(t, restored)("SELECT nextval('hr.unit_id_seq'), nextval('hr.pay_id_seq'), nextval('hr.pay_badge_seq')"), "1|2|1")
	})
}

// notPortable has the errors for a view and a check that only SQLite takes.
const notPortable = `ERROR:  column "t.name" must appear in the GROUP BY clause or be used in an aggregate function
ERROR:  relation "books.chart" does not exist
ERROR:  function typeof(bytea) does not exist`

func TestApplicationDumpOfContracts(t *testing.T) {
	judge(t)
	theirs, l := postgres(t), serve(t)
	deploy := func(file string) {
		_, err := l.Deploy(t.Context(), l.key, "", strings.TrimSuffix(filepath.Base(file), ".sql"), read(t, file))
		ok(t, err)
	}
	for _, file := range []string{"testdata/first.sql", "testdata/second.sql", "../../../../examples/books/books.sql"} {
		deploy(file)
	}
	for name := range strings.FieldsSeq("bank coin feed horde invoices market names partners registry shop supply swap vote") {
		deploy("../../../tool/templates/" + name + ".sql")
	}
	for _, contract := range []string{"first", "second"} {
		_, err := l.Call(t.Context(), l.key, repo.Call{Contract: contract, Action: "fill"})
		ok(t, err)
	}
	for _, flags := range [][]string{nil, {"--inserts"}} {
		restored, errors := restore(t, theirs, dump(t, l.url, flags...))
		same(t, "errors", errors, notPortable)
		same(t, "rows", contents(t, restored), regexp.MustCompile(`books.chart.*\n`).ReplaceAllString(contents(t, l.url), ""))
	}
}

// withDatabase runs a program in a folder with a DATABASE_URL.
func withDatabase(t *testing.T, url, dir, program string, args ...string) string {
	cmd := exec.Command(program, args...)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "DATABASE_URL="+url)
	return output(t, cmd)
}

func TestApplicationAlembic(t *testing.T) {
	judge(t)
	saw := func(url string) string {
		out := withDatabase(t, url, t.TempDir(), "/usr/bin/python3", "-c", read(t, "testdata/alembic_judge.py"))
		return strings.ReplaceAll(strings.Join(regexp.MustCompile(`(?m)^saw .*`).FindAllString(out, -1), "\n"), "}, ", "},\n")
	}
	same(t, "reflection", saw(serve(t).url), saw("postgresql://ledger@/site?"+strings.Fields(postgres(t))[0]))
}

func TestApplicationGORMAndGoose(t *testing.T) {
	judge(t)
	for _, url := range []string{postgres(t), serve(t).url} {
		withDatabase(t, url, "../../../../examples/orm", "go", "test", "-vet=off", "-count=1", "./postgres")
	}
}
