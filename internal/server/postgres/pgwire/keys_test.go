package pgwire_test

import (
	"crypto"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/server/postgres/pgschema"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// branches is a ledger whose branches an application uses through the port.
type branches struct {
	*testing.T
	r    *repo.Repository
	key  crypto.Signer
	url  string
	main migrator
}

func newBranches(t *testing.T, schema string) branches {
	key := succeeds(keys.New(nil))
	r, url := applicationPortOf(t, key)
	b := branches{t, r, key, url, newMigrator(t, url)}
	b.main.gives(schema, "")
	return b
}

// fork creates a branch from main, and connects to it.
func (b branches) fork(name string) migrator {
	succeeds(b.r.CreateBranch(name, "main", b.key, false))
	return newMigrator(b.T, b.url+"&dbname="+name)
}

// merge requires a merge without conflicts and exclusions. It returns the advised calls of setval.
func (b branches) merge(source, into string) []string {
	b.Helper()
	m, err := b.r.Merge(ctx, b.key, source, repo.MergeOptions{Into: into})
	if err != nil || m.Excluded+len(m.Conflicts) > 0 {
		b.Fatalf("merging %s into %s: %v\n%+v", source, into, err, m)
	}
	return succeeds(pgschema.SetvalsAfterMerge(ctx, b.r, m.Target, m.Block))
}

// runs runs a script that must succeed, and returns the first value of its last result.
func (m migrator) runs(script string) string {
	m.Helper()
	results, err := m.conn.Exec(ctx, script).ReadAll()
	if err != nil {
		m.Fatalf("%s: %v", script, err)
	}
	if rows := results[len(results)-1].Rows; len(rows) > 0 {
		return string(rows[0][0])
	}
	return ""
}

func TestBranchesDrawDifferentValues(t *testing.T) {
	t.Parallel()
	const byDefault = "INSERT INTO card DEFAULT VALUES RETURNING id"
	for name, c := range map[string]struct{ options, column, onMain string }{
		"integer":             {"", "int DEFAULT nextval('q')", "1 2 3"},
		"smallint":            {"", "smallint DEFAULT nextval('q')", "1 2 3"},
		"bigint":              {"", "bigint DEFAULT nextval('q')", "1 2 3"},
		"text":                {"", "text DEFAULT 'c' || nextval('q')", "c1 c2 c3"},
		"steps":               {"START 100 INCREMENT 50", "int DEFAULT nextval('q')", "100 150 200"},
		"descending":          {"INCREMENT -1", "int DEFAULT nextval('q')", "-1 -2 -3"},
		"a maximum":           {"MAXVALUE 999999", "int DEFAULT nextval('q')", "1 2 3"},
		"a high start":        {"START 5000000000", "bigint", "5000000000 5000000001 5000000002"},
		"drawn by the client": {"", "int", "1 2 3"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBranches(t, fmt.Sprintf("CREATE SEQUENCE q %s; CREATE TABLE card (id %s PRIMARY KEY)", c.options, c.column))
			insert := func(on migrator) string {
				if strings.Contains(c.column, "DEFAULT") {
					return on.runs(byDefault)
				}
				return on.runs("INSERT INTO card VALUES (" + on.runs("SELECT nextval('q')") + ") RETURNING id")
			}

			left, right := b.fork("left"), b.fork("right")
			var onMain []string
			for range 3 {
				insert(left)
				insert(right)
				onMain = append(onMain, insert(b.main))
				b.merge("left", "main")
				b.merge("right", "main")
				b.merge("main", "left")
			}
			if got := strings.Join(onMain, " "); got != c.onMain {
				t.Errorf("main has drawn %s, not %s", got, c.onMain)
			}
			b.main.gives("SELECT count(*) FROM card", "9")
			left.gives("SELECT last_value = currval('q') FROM q", "t")
		})
	}
}

func TestABranchDoesNotMoveTheSequenceOfMain(t *testing.T) {
	t.Parallel()
	b := newBranches(t, "CREATE SEQUENCE q; CREATE TABLE card (id int PRIMARY KEY DEFAULT nextval('q'))")
	dev := b.fork("dev")
	dev.runs("INSERT INTO card DEFAULT VALUES; SELECT setval('q', max(id)) FROM card; SELECT setval('q', 1); ALTER SEQUENCE q RESTART")
	dev.runs("ALTER SEQUENCE q RENAME TO card_seq; ALTER SEQUENCE card_seq INCREMENT 2")
	dev.gives("INSERT INTO card DEFAULT VALUES RETURNING id > 1000000000", "t")
	b.main.gives("INSERT INTO card VALUES (DEFAULT), (DEFAULT) RETURNING id", "1 2")

	b.merge("dev", "main")
	b.main.gives("INSERT INTO card DEFAULT VALUES RETURNING id; SELECT last_value FROM card_seq", "4 4")
}

func TestMainContinuesTheSequenceOfABranch(t *testing.T) {
	t.Parallel()
	b := newBranches(t, "CREATE TABLE other (id int PRIMARY KEY)")
	dev := b.fork("dev")
	dev.gives("CREATE SEQUENCE q START 7; CREATE TABLE card (id int PRIMARY KEY DEFAULT nextval('q')); INSERT INTO card DEFAULT VALUES RETURNING id", "7")
	dev.gives("INSERT INTO card DEFAULT VALUES RETURNING id", "8")
	if advice := b.merge("dev", "main"); advice != nil {
		t.Errorf("the keys go on rising, but the merge advises %s", advice)
	}

	b.main.gives("INSERT INTO card DEFAULT VALUES RETURNING id", "9")
	dev.gives("INSERT INTO card DEFAULT VALUES RETURNING id > 1000000000", "t")
	b.merge("dev", "main")
}

func TestShortSequencesHaveNoRanges(t *testing.T) {
	t.Parallel()
	b := newBranches(t, `CREATE SEQUENCE wheel CYCLE; CREATE SEQUENCE few MAXVALUE 99; CREATE SEQUENCE bill;
		CREATE TABLE invoice (number text PRIMARY KEY DEFAULT lpad(nextval('bill')::text, 4, '0'))`)
	b.fork("dev").gives("SELECT nextval('wheel'), nextval('few'); INSERT INTO invoice DEFAULT VALUES RETURNING number", "1|1 0001")
}

// TestSetvalMovesMainToAFreshRange follows the advice of each merge. The keys must then rise in the order of the inserts.
func TestSetvalMovesMainToAFreshRange(t *testing.T) {
	t.Parallel()
	const bySequence = "CREATE SEQUENCE q; CREATE TABLE step (id %s PRIMARY KEY DEFAULT nextval('q'), n int)"
	for name, c := range map[string]struct{ onMain, onBranch string }{
		"serial":              {onMain: "CREATE TABLE step (id serial PRIMARY KEY, n int)"},
		"identity":            {onMain: "CREATE TABLE step (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, n int)"},
		"a sequence":          {onMain: fmt.Sprintf(bySequence, "int")},
		"a wide sequence":     {onMain: fmt.Sprintf(bySequence, "bigint")},
		"created on a branch": {"CREATE TABLE other (id int)", "CREATE TABLE step (id bigserial PRIMARY KEY, n int)"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := newBranches(t, c.onMain)
			if c.onBranch != "" {
				b.fork("setup").runs(c.onBranch)
				b.merge("setup", "main")
			}
			count := 0
			insert := func(on migrator) {
				count++
				on.runs(fmt.Sprintf("INSERT INTO step (n) VALUES (%d)", count))
			}

			var devs []migrator
			for round := range 3 {
				name := fmt.Sprint("dev", round)
				devs = append(devs, b.fork(name))
				insert(devs[round])
				advice := b.merge(name, "main")
				if len(advice) != 1 {
					t.Fatalf("round %d: the advice is %q", round, advice)
				}
				merged := b.main.runs(advice[0])
				insert(b.main)
				b.main.gives("SELECT max(id) > "+merged+" + 10000 FROM step", "t")
				b.main.runs(advice[0]) // repeating it does not lead back
				insert(b.main)
			}
			b.main.gives("SELECT n FROM step ORDER BY id", "1 2 3 4 5 6 7 8 9")

			for round, dev := range devs {
				insert(dev)
				insert(b.main)
				b.merge(fmt.Sprint("dev", round), "main")
			}
			b.main.gives("SELECT count(*) FROM step", "15")
		})
	}
}

func TestSetvalIsExactUnlessARowHasTheKey(t *testing.T) {
	t.Parallel()
	b := newBranches(t, "CREATE SEQUENCE q; CREATE TABLE card (id serial PRIMARY KEY, n int DEFAULT nextval('q'))")
	b.main.runs("SELECT setval('q', 1300000000), setval('card_id_seq', 1200000000)")
	b.main.gives("INSERT INTO card DEFAULT VALUES RETURNING *", "1200000001|1300000001")
	b.main.runs("SELECT setval('q', max(n)), setval('card_id_seq', max(id)) FROM card")
	b.main.gives("INSERT INTO card DEFAULT VALUES RETURNING *", "1200000002|1300000002")
	b.fork("dev").gives("INSERT INTO card DEFAULT VALUES RETURNING id > 1200010000, n > 1300010000", "t|t")
}
