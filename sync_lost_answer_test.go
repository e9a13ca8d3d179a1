package aergo_test

import (
	"database/sql"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/tables"
)

// editor returns the clone of somebody who may write all tables of the team.
func (o *office) editor(resolve func(aergo.Conflict) aergo.Choice) *aergo.DB {
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = resolve
	return open(o.t, "", options)
}

// syncWithoutAnswer delivers the writes of a clone, which does not hear that they have arrived.
func (o *office) syncWithoutAnswer(clone *aergo.DB) {
	o.t.Helper()
	o.losesVerdicts.Store(true)
	defer o.losesVerdicts.Store(false)
	wantError(o.t, errorOf(clone.Sync(ctx)), aergo.ErrNetwork)
}

func importList(db *aergo.DB, mode tables.Mode, csv string) {
	options := tables.ImportOptions{Database: "list", Tables: []string{"t"}, PrimaryKey: []string{"id"}, Mode: mode}
	must(tables.ImportFrom(ctx, db, "t.csv", strings.NewReader(csv), options))
}

func expectNoConflict(t *testing.T) func(aergo.Conflict) aergo.Choice {
	return func(c aergo.Conflict) aergo.Choice {
		t.Errorf("the resolver is asked about %s", c)
		return aergo.Choice{}
	}
}

func TestAnImportCorrectsOneWhoseAnswerWasLost(t *testing.T) {
	o := newOffice(t)
	key := o.hire(aergo.Editor)
	importList(o.DB, tables.Refuse, "id,city,street\n1,Rogers,a\n2,Harrison,b\n3,Conway,c\n")
	options := o.options(key)
	options.Resolve = expectNoConflict(t)
	van := open(t, "", options)

	importList(van, tables.Replace, "id,city,street\n1,TYPO,a\n2,Harison East,b\n9,Bogus,z\n")
	o.syncWithoutAnswer(van)
	importList(van, tables.Replace, "id,city,street\n1,Rogers,a\n2,Harrison East,b\n3,Conway,c\n")
	exec(o.DB, "UPDATE list.t SET street = 'Main' WHERE id = 2")

	must(van.Sync(ctx))
	wantValue(t, o.SQL(), "Rogers a,Harrison East Main,Conway c", "SELECT group_concat(city || ' ' || street, ',' ORDER BY id) FROM list.t")
	o.wantSame(van)
}

func TestTheBaseOfAConflictHasTheWriteWhoseAnswerWasLost(t *testing.T) {
	o := newOffice(t)
	must(o.Database("garage").Exec("CREATE TABLE tank (id INTEGER PRIMARY KEY, litres INTEGER); INSERT INTO tank VALUES (1, 1000)"))
	van := o.editor(func(c aergo.Conflict) aergo.Choice {
		return c.Set(c.Ours["litres"].(int64) + c.Theirs["litres"].(int64) - c.Base["litres"].(int64))
	})

	must(van.Database("garage").Exec("UPDATE tank SET litres = litres - 1"))
	o.syncWithoutAnswer(van)
	must(van.Database("garage").Exec("UPDATE tank SET litres = litres - 10"))
	must(o.Database("garage").Exec("UPDATE tank SET litres = litres - 100"))

	must(van.Sync(ctx))
	wantValue(t, o.Database("garage"), "889", "SELECT litres FROM tank")
}

// Three writers each have a column of their own in the same rows. So whatever the network loses, there is no conflict, and the last value
// that each has written arrives. The values repeat, so that a write often takes back an earlier one.
func TestWritersOfTheirOwnColumnsOnABadNetwork(t *testing.T) {
	first := seed.New(t)
	for round := range uint64(tier.Rounds(1, 3)) {
		for _, kind := range []string{"plain", "sql", "import"} {
			t.Run(fmt.Sprint(kind, "/", first+round), func(t *testing.T) { writeOwnColumns(t, kind, first+round) })
		}
	}
}

func writeOwnColumns(t *testing.T, kind string, seed uint64) {
	const rows = 2
	o := newOffice(t)
	keys := []aergo.Options{o.options(o.hire(aergo.Editor)), o.options(o.hire(aergo.Editor))}
	handle, table := (*aergo.DB).SQL, "list.t"
	if kind == "plain" {
		handle, table = func(db *aergo.DB) *sql.DB { return db.Database("list") }, "t"
		must(handle(o.DB).Exec("CREATE TABLE t (id INTEGER PRIMARY KEY, c0, c1, c2); INSERT INTO t VALUES (0, 0, 0, 0), (1, 0, 0, 0)"))
	} else {
		importList(o.DB, tables.Refuse, "id,c0,c1,c2\n0,0,0,0\n1,0,0,0\n")
	}
	writers := []*aergo.DB{o.DB}
	for _, options := range keys {
		options.Resolve = expectNoConflict(t)
		writers = append(writers, open(t, "", options))
	}

	random := rand.New(rand.NewPCG(seed, 0))
	var want [rows][3]int
	for range 40 {
		w, row, value := random.IntN(len(writers)), random.IntN(rows), random.IntN(3)
		if w > 0 && random.IntN(5) < 2 {
			o.syncOnBadNetwork(writers[w], random)
			continue
		}
		t.Logf("writer %d sets row %d to %d", w, row, value)
		want[row][w] = value
		if kind == "import" {
			importList(writers[w], tables.Update, fmt.Sprintf("id,c%d\n%d,%d\n", w, row, value))
		} else {
			must(handle(writers[w]).Exec(fmt.Sprintf("UPDATE %s SET c%d = ? WHERE id = ?", table, w), value, row))
		}
	}

	for _, clone := range writers[1:] {
		must(clone.Sync(ctx))
	}
	for row, cells := range want {
		query := fmt.Sprintf("SELECT c0 || ' ' || c1 || ' ' || c2 FROM %s WHERE id = %d", table, row)
		wantValue(t, handle(o.DB), fmt.Sprint(cells[0], cells[1], cells[2]), query)
	}
}

// syncOnBadNetwork lets a sync lose its answer, break off after the fetch, or succeed.
func (o *office) syncOnBadNetwork(clone *aergo.DB, random *rand.Rand) {
	failure := random.IntN(4)
	o.losesVerdicts.Store(failure < 2)
	o.failsAfterNext.Store(failure == 2)
	synced, err := clone.Sync(ctx)
	o.t.Logf("sync with failure %d: %d delivered, %d waiting", failure, synced.Delivered, synced.Waiting)
	if err != nil && !errors.Is(err, aergo.ErrNetwork) {
		o.t.Fatal(err)
	}
	o.losesVerdicts.Store(false)
	o.isDown.Store(false)
}
