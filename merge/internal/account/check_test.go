package account

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	schema = `DIALECT 2; CREATE TABLE t (id TEXT PRIMARY KEY, city TEXT, n INTEGER, boss TEXT REFERENCES t (id));`
	sets   = "UPDATE t SET city = 'Oslo' WHERE id = 'a';"
	adds   = "UPDATE t SET n = n + 5 WHERE id = 'a';"
)

// A story has one transaction on each side, and one in the session. The base has the rows "a Rome 0" and "b Pisa 1".
//
// Commas separate writes. "a Oslo 0" inserts or updates a row, "a>c Oslo 0" moves it, and "a" deletes it. A write with ~ is indirect.
type story struct {
	name                    string
	source, target, session string

	sql              string // of the source; without it, kind counts
	kind, targetKind Kind
	fate, targetFate Fate
	isCopy, copies   bool   // the target's transaction restates that of the source; the SQL copies values
	choice           Choice // about the row a, if it has a Take
	settled          string

	want Law
}

var stories = []story{
	{name: "two cells merge", source: "a Oslo 0", target: "a Rome 7", session: "a Oslo 7"},
	{name: "an edit is lost", source: "a Oslo 0", want: NothingLost},
	{name: "an insertion is lost", source: "c Oslo 0", want: NothingLost},
	{name: "a deletion is lost", source: "a", want: NothingLost},
	{name: "a value is overwritten", source: "a Oslo 0", target: "a Bern 0", session: "a Oslo 0", want: NothingLost},
	{name: "an old value is written back", source: "a Oslo 0", target: "a Rome 7", session: "a Oslo 0", want: NothingLost},
	{name: "an edited row is deleted", source: "a", target: "a Bern 0", session: "a", want: NothingLost},
	{name: "an edit follows its row", source: "a Oslo 0", target: "a>c Rome 0", session: "c Oslo 0"},
	{name: "an addition misses a moved row", sql: adds, source: "a Rome 5", target: "a>c Rome 0", want: NothingLost},
	{name: "an edit reaches a stranger", source: "a Oslo 0", target: "a>c Rome 0, b>a Pisa 1", session: "a Oslo 1", want: NothingLost},

	{name: "a cell is invented", source: "a Oslo 0", session: "a Oslo 9", want: NothingInvented},
	{name: "a row is invented", source: "a Oslo 0", session: "a Oslo 0, c Riga 0", want: NothingInvented},
	{name: "a deleted row returns", source: "a Oslo 0", target: "a", session: "a Oslo 0", want: NothingInvented},
	{name: "a trigger's write is signed", sql: sets, source: "a Oslo 0, ~a Oslo 4", session: "a Oslo 4, ~a Oslo 8", want: NothingInvented},

	{name: "a row has both new keys", source: "a>c Rome 0", target: "a>d Rome 0", session: "c Rome 0", want: RowExistsOnce},
	{name: "both sides give a row one key", source: "a>c Rome 0", target: "a, c Rome 0"},
	{name: "a row gets another parent", source: "a Rome 0 b", session: "a Rome 0 a", want: RowExistsOnce},

	{name: "a copy adds again", sql: adds, source: "a Rome 5", target: "a Rome 5", session: "a Rome 10", isCopy: true, want: ChangeCountsOnce},
	{name: "a copy is skipped", sql: adds, source: "a Rome 5", target: "a Rome 8", isCopy: true},

	{name: "a side is ignored", source: "a Oslo 0", target: "a Bern 0", choice: Choice{Column: "city", Take: Source}, want: ChoiceHolds},
	{name: "a kept row is deleted", source: "a", target: "a Bern 0", session: "a", choice: Choice{Take: Target}, want: ChoiceHolds},
	{name: "a trigger overwrites a choice", source: "~a Oslo 0", target: "a Bern 0", session: "~a Oslo 0",
		choice: Choice{Column: "city", Take: Result, Value: "Riga"}, want: ChoiceHolds},

	{name: "a trigger runs beside a choice", source: "a Oslo 0, ~a Oslo 4", target: "a Bern 0", session: "~a Bern 4",
		choice: Choice{Column: "city", Take: Target}},

	{name: "listed", source: "a Oslo 0", target: "a Bern 0", session: "a Oslo 0", fate: Listed},
	{name: "chosen cell", source: "a Oslo 0", target: "a Bern 0", choice: Choice{Column: "city", Take: Target}},
	{name: "chosen row", source: "a Oslo 0", target: "a", choice: Choice{Take: Target}},
	{name: "a choice excuses no other cell", source: "a Oslo 3", target: "a Bern 0", choice: Choice{Column: "city", Take: Target}, want: NothingLost},
	{name: "indirect", source: "~a Rome 4", target: "a Rome 1", session: "~a Rome 5"},
	{name: "recomputed", sql: adds, source: "a Rome 5", target: "a Rome 5", session: "a Rome 10"},
	{name: "a computation excuses no other cell", sql: adds, source: "a Rome 5", session: "a Riga 5", want: NothingInvented},
	{name: "a call runs again", kind: Call, source: "a Oslo 0", session: "b Oslo 1"},
	{name: "converted", source: "a", target: "a Rome 100", targetKind: Backfill, session: "a"},
	{name: "merged before", source: "a Oslo 0", target: "a Bern 0", settled: "a"},
	{name: "a reference follows its parent", source: "a Rome 0 b", target: "b>c Pisa 1", session: "a Rome 0 c"},
	{name: "a row stays with a chosen one", source: "a, b", target: "a Bern 0 b", choice: Choice{Take: Target}},
	{name: "an insertion gets another key", source: "c Oslo 0", target: "c Bern 0", session: "d Oslo 0"},
	{name: "copied", sql: sets, copies: true, source: "a, c Rome 0", target: "a Bern 0", session: "a, c Bern 0"},
	{name: "seen", source: "a Oslo 0", target: "a Bern 0", targetFate: Shared, session: "a Oslo 0"},
}

func TestLaws(t *testing.T) {
	for _, s := range stories {
		t.Run(s.name, func(t *testing.T) {
			violations, err := Check(s.merge(t))
			if err != nil {
				t.Fatal(err)
			}
			var got Law
			if len(violations) > 0 {
				got = violations[0].Law
			}
			if got != s.want {
				t.Errorf("got law %d, want %d", got, s.want)
			}
		})
	}
}

func TestARepeatedChangeReadsNoLedger(t *testing.T) {
	m := story{source: "a Oslo 0, b", session: "a Oslo 0, b"}.merge(t)
	m.Ledger = nil
	violations, err := Check(m)
	if err != nil || len(violations) > 0 {
		t.Fatal(violations, err)
	}
}

func (s story) merge(t *testing.T) Merge {
	contract, err := sqlcontract.Compile("shop", schema)
	if err != nil {
		t.Fatal(err)
	}
	l := &memoryLedger{t: t, table: &Table{Table: contract.Table("t"), Program: facts.Programs{}.Of(contract, "")}, settled: s.settled}
	l.states[Base] = map[string][]byte{}
	l.play(Base, Base, "a Rome 0, b Pisa 1")
	theirs, ours := l.play(Base, Source, s.source), l.play(Base, Target, s.target)
	ran := l.play(Target, Result, s.session)

	theirs.program, theirs.hasCopy = facts.Programs{}.Of(contract, s.sql), s.isCopy
	source := &Transaction{Record: theirs, Original: objectstore.Hash{1}, Kind: s.kind, Fate: s.fate, Reads: func(string) bool { return s.copies }}
	if s.sql != "" {
		source.Kind = Statements
	}
	l.target = &Transaction{Record: ours, Kind: s.targetKind, Fate: s.targetFate}
	if s.isCopy {
		l.target.Original = source.Original
	}

	m := Merge{Ledger: l, Source: []*Transaction{source}, Session: []Run{{For: source, IsNew: true, Changes: ran.list, Writes: ran.log}}}
	if s.choice.Take != Base {
		s.choice.Key = l.key("a")
		m.Choices = []Choice{s.choice}
	}
	return m
}

type memoryLedger struct {
	t       *testing.T
	table   *Table
	states  [Result + 1]map[string][]byte
	target  *Transaction
	settled string
}

func (l *memoryLedger) Row(at State, key []byte) ([]byte, error) {
	return l.states[at][string(key)], nil
}
func (l *memoryLedger) Table(_, _ string) (*Table, error) { return l.table, nil }

func (l *memoryLedger) Settled() (map[string]bool, error) {
	if l.settled == "" {
		return nil, nil
	}
	return map[string]bool{string(l.key(l.settled)): true}, nil
}

func (l *memoryLedger) TargetWrites(key []byte) ([]*Transaction, error) {
	list, err := l.target.List()
	if indexOf(list, key) < 0 {
		return nil, err
	}
	return []*Transaction{l.target}, nil
}

func (l *memoryLedger) key(id string) []byte {
	key, err := wire.AppendKey(nil, "shop", "t", id)
	if err != nil {
		l.t.Fatal(err)
	}
	return key
}

func (l *memoryLedger) value(words []string) []byte {
	n, err := strconv.ParseInt(words[1], 10, 64)
	if err != nil {
		l.t.Fatal(err)
	}
	cells := []any{words[0], n, nil}
	if len(words) > 2 {
		cells[2] = words[2]
	}
	value, err := l.table.AppendRow(nil, cells)
	if err != nil {
		l.t.Fatal(err)
	}
	return value
}

// play makes one state from another.
func (l *memoryLedger) play(from, to State, writes string) *memoryRecord {
	before, after := l.states[from], maps.Clone(l.states[from])
	r := &memoryRecord{}
	for text := range strings.FieldsFuncSeq(writes, func(c rune) bool { return c == ',' }) {
		words := strings.Fields(text)
		ids := strings.Split(strings.TrimPrefix(words[0], "~"), ">")
		key := l.key(ids[0])
		w := sqlcontract.RowWrite{Old: after[string(key)], Depth: strings.Count(text, "~")}
		if w.Old != nil {
			w.OldKey = key
		}
		after[string(key)] = nil
		if len(words) > 1 {
			w.NewKey, w.New = l.key(ids[len(ids)-1]), l.value(words[1:])
			after[string(w.NewKey)] = w.New
		}
		r.log = append(r.log, w)
	}

	for _, key := range slices.Sorted(maps.Keys(after)) {
		if !bytes.Equal(before[key], after[key]) {
			r.list = append(r.list, sqlcontract.RowChange{Key: []byte(key), Old: before[key], New: after[key]})
		}
	}
	l.states[to] = after
	return r
}

type memoryRecord struct {
	list    []sqlcontract.RowChange
	log     []sqlcontract.RowWrite
	program *facts.Program
	hasCopy bool
}

func (r *memoryRecord) List() ([]sqlcontract.RowChange, error) { return r.list, nil }
func (r *memoryRecord) Change() (*facts.Change, error)         { return facts.FromLog(r.log), nil }
func (r *memoryRecord) Program() (*facts.Program, error)       { return r.program, nil }
func (r *memoryRecord) HasCopy() (bool, error)                 { return r.hasCopy, nil }
