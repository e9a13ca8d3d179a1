package sqlcontract

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

const seatsSource = `DIALECT 2;
CREATE TABLE hall (id INTEGER PRIMARY KEY);
CREATE TABLE seat (
  hall INTEGER REFERENCES hall, id INTEGER, number INTEGER UNIQUE, price INTEGER NOT NULL CHECK (price < 30),
  exit INTEGER DEFAULT 1 REFERENCES hall, PRIMARY KEY (hall, id));
CREATE INDEX seat_price ON seat (price);
CREATE TRIGGER noted AFTER UPDATE ON seat BEGIN DELETE FROM seat WHERE price = 3; END;`

// The fast ways must leave the same rows, and name the same violations, as replacing every row and looking up the parents of each.
func TestPatchInPlaceGivesWhatReplacingGives(t *testing.T) {
	w := newWorld(t, "")
	w.rules = 2
	w.deploy("alice", "cinema", seatsSource)
	w.write("INSERT INTO hall VALUES (1), (2)")
	for id := range 8 {
		w.write(fmt.Sprintf("INSERT INTO seat VALUES (%d, %d, %d, 3, 1)", 1+id%2, id, id))
	}

	inPlace := func(p *patch, db *database, rows []RowChange) error {
		p.rows = rows
		return p.write(db, rows)
	}
	replaced := func(p *patch, db *database, rows []RowChange) error {
		db.capture = nil
		return db.withoutForeignKeys(func() error { return db.withoutTriggers(func() error { return p.replace(db, rows) }) })
	}
	first, valid := seed.New(t), 0
	const rounds = 150
	for round := range uint64(rounds) {
		got, violations := w.patchSeats(first+round, inPlace)
		if want, _ := w.patchSeats(first+round, replaced); got != want {
			t.Fatalf("round %d\n got %s\nwant %s", round, got, want)
		}
		if violations == 0 {
			valid++
		}
	}
	if valid == 0 || valid == rounds {
		t.Errorf("%d of %d patches are valid", valid, rounds)
	}
}

// patchSeats writes random changes, describes the result, and rolls back.
func (w *world) patchSeats(seed uint64, write func(*patch, *database, []RowChange) error) (result string, violations int) {
	s := w.begin(w.tree)
	defer s.Rollback()
	db, err := s.touch("cinema")
	w.check(err)

	rows := w.randomSeats(s, db, rand.New(rand.NewPCG(seed, 0)))
	p := &patch{s: s}
	for _, r := range rows {
		p.touched = append(p.touched, r.Key)
	}
	w.check(write(p, db, rows))
	if len(p.found) == 0 {
		w.check(p.references(db, db.layouts["seat"]))
	}

	result = fmt.Sprint(p.found)
	w.check(db.each("SELECT * FROM seat ORDER BY hall, id", func(row *sqlite.Stmt) error {
		result += fmt.Sprint(row.Row())
		return nil
	}))
	return result, len(p.found)
}

func (w *world) randomSeats(s *Session, db *database, random *rand.Rand) (rows []RowChange) {
	l := db.layouts["seat"]
	for _, id := range random.Perm(10)[:3] {
		hall := 1 + id%2 + id/9 // the last seat is in a hall that does not exist
		key, err := wire.AppendKey(bytes.Clone(l.Prefix), int64(hall), int64(id))
		w.check(err)
		row := RowChange{Key: key}
		row.Old, _, err = s.get(key)
		w.check(err)

		if row.Old == nil || random.IntN(4) > 0 {
			numbers := []any{int64(id), int64(id), nil, random.Int64N(10)}
			exits := []any{int64(1), int64(1), int64(2), nil, 1 + random.Int64N(4)}
			row.New, err = l.AppendRow(nil, []any{numbers[random.IntN(len(numbers))], random.Int64N(32), exits[random.IntN(len(exits))]})
			w.check(err)
		}
		rows = append(rows, row)
	}
	slices.SortFunc(rows, inKeyOrder)
	return rows
}

func (w *world) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}
