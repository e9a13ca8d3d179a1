package rowset

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
)

func check(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equalChanges(a, b []Change) bool {
	return slices.EqualFunc(a, b, func(x, y Change) bool {
		return bytes.Equal(x.Key, y.Key) && bytes.Equal(x.Old, y.Old) && bytes.Equal(x.New, y.New)
	})
}

// history is a log with the changes that it must have.
type history struct {
	log     Log
	changes []Change
}

func (h history) with(t *testing.T, name string, count int, value []byte) history {
	h.changes = slices.Clip(h.changes)
	for i := range count {
		c := Change{Key: fmt.Append(nil, name, i), New: value}
		h.log, h.changes = h.log.With(c), append(h.changes, c)
		check(t, h.log.Spill())
	}
	return h
}

func (h history) checkSince(t *testing.T, earlier history) {
	t.Helper()
	changes, ok := h.log.ReadSince(earlier.log)
	if !ok {
		t.Fatal("the log does not come from the earlier one")
	}
	var got []Change
	for c, err := range changes {
		check(t, err)
		got = append(got, c)
	}
	if !equalChanges(got, h.changes[len(earlier.changes):]) {
		t.Errorf("the log has other changes: %d of %d", len(got), len(h.changes)-len(earlier.changes))
	}
}

func TestALongLogLeavesTheMemoryAndKeepsItsSavepoints(t *testing.T) {
	value := bytes.Repeat([]byte("v"), 50_000)
	early := history{}.with(t, "early", 3, value)
	late := early.with(t, "late", logMemory/len(value)+20, value)
	end := late.with(t, "end", 20, value)

	inMemory := 0
	for c := end.log.last; c != nil; c = c.before.last {
		inMemory += len(c.data)
	}
	if inMemory > 2*chunkSize {
		t.Errorf("%d bytes are in memory", inMemory)
	}

	for _, savepoint := range []history{{}, early, late} {
		other := savepoint.with(t, "other", 20, value)
		other.checkSince(t, history{})
		other.checkSince(t, savepoint)
		end.checkSince(t, savepoint)
	}
}

func TestRunsGiveWhatNetGives(t *testing.T) {
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	values := [][]byte{nil, []byte("a"), []byte("b"), bytes.Repeat([]byte("c"), 3000)}
	keyOf := func(row int) []byte { return fmt.Appendf(nil, "%04d", row) }

	var runs Runs
	defer runs.Discard()
	var all []Change
	present := map[int][]byte{}
	for range 7 {
		var batch []Change
		for row := range 400 {
			if random.IntN(3) == 0 {
				c := Change{keyOf(row), present[row], values[random.IntN(len(values))]}
				batch, present[row] = append(batch, c), c.New
			}
		}
		check(t, runs.Add(len(batch), func(i int) Change { return batch[i] }))
		all = append(all, batch...)
	}

	for row := range 401 {
		latest, found, err := runs.Find(keyOf(row))
		check(t, err)
		if want, changed := present[row]; found != changed || !bytes.Equal(latest.New, want) {
			t.Fatalf("row %d: found %t, with %d bytes", row, found, len(latest.New))
		}
	}

	var merged []Change
	check(t, runs.Net(func(c Change) error {
		merged = append(merged, c)
		return nil
	}))
	if want := Net(all); !equalChanges(merged, want) {
		t.Errorf("the runs give %d changes, which differ from the %d of Net", len(merged), len(want))
	}
}

func TestRunsNoticeAGap(t *testing.T) {
	var runs Runs
	defer runs.Discard()
	for range 2 {
		check(t, runs.Add(1, func(int) Change { return Change{[]byte("key"), []byte("a"), []byte("b")} }))
	}
	if err := runs.Net(func(Change) error { return nil }); !errors.Is(err, ErrGap) {
		t.Errorf("got %v", err)
	}
}

func TestApplyGivesWhatComparingCellsGives(t *testing.T) {
	layout := Layout{Values: []Column{{Name: "a", Type: "TEXT"}, {Name: "dropped"}, {Name: "b", Type: "INTEGER", Default: int64(7)}}}
	values := [][]byte{nil}
	for _, cells := range [][]any{{nil, nil, int64(7)}, {"x", nil, int64(7)}, {"x", "left", int64(7)}, {"y", "left", nil}} {
		value, err := layout.AppendValue(nil, cells)
		check(t, err)
		values = append(values, value)
	}

	m := layout.To(layout)
	for _, present := range values {
		for _, new := range append(values, []byte{0x81}) {
			c := Change{Old: present, New: new}
			got, gotErr := m.Apply(c, present)
			want, wantErr := m.applyByCell(c, present)
			if !reflect.DeepEqual(got, want) || (gotErr == nil) != (wantErr == nil) {
				t.Errorf("%x to %x: got %v, %v, want %v, %v", present, new, got, gotErr, want, wantErr)
			}
		}
	}
}
