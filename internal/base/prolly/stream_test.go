package prolly

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

// has reports whether an object is stored.
func (s memory) has(id objectstore.Hash) (bool, error) { _, ok := s[id]; return ok, nil }

// drawn makes a state of some rows, a few of them with large values.
func drawn(t *testing.T, rng *rand.Rand, m *Map, rows int) *Map {
	t.Helper()
	d := model{}
	for range rows {
		size := rng.IntN(40)
		if rng.IntN(50) == 0 {
			size = MaxInline + rng.IntN(3000)
		}
		d[fmt.Sprintf("%c%06d", 'a'+rng.IntN(5), rng.IntN(100_000))] = bytes.Repeat([]byte{byte(rng.Uint32()), 1}, size/2+1)
	}
	var edits []Edit
	for key, value := range d {
		edits = append(edits, Edit{[]byte(key), value})
	}
	m, err := m.Apply(edits)
	if err != nil {
		t.Fatal(err)
	}
	return m
}

// TestStream sends a state, cut off at random objects, and then what changed. Of some rows it sends only those.
func TestStream(t *testing.T) {
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 3))
	from, to := memory{}, memory{}
	cache := NewCache(from, 1<<20)
	errCut := errors.New("cut")
	last := EmptyRoot()
	m := Empty(cache)
	for round, rows := range []int{4000, 3, 1, 0, 500} {
		m = drawn(t, rng, m, rows)
		from.save(t, m)
		sent, needed := 0, 0
		w := Wanted{Root: m.Root(), Has: last}
		if err := Send(from, w, func([]byte, []byte) error { needed++; return nil }); err != nil {
			t.Fatal(err)
		}
		for cuts := 0; ; cuts++ {
			r := Receiver{Wanted: w, Stored: to.has, Put: to.put}
			left := 10 + rng.IntN(80)
			err := Send(from, w, func(data, follows []byte) error {
				if left--; left < 0 {
					return errCut
				}
				sent++
				return r.Take(bytes.Clone(data), follows)
			})
			if err == nil && r.Done() {
				t.Logf("round %d: %d objects, %d came, cut %d times", round, needed, sent, cuts)
				break
			}
			if !errors.Is(err, errCut) || r.Done() {
				t.Fatal(err, r.Done())
			}
			w.After = bytes.Clone(r.Last)
		}
		if round == 1 && needed > 40 {
			t.Errorf("%d objects came for 3 rows", needed)
		}
		last = m.Root()
		n := 0
		if err := Diff(Load(cache, last), Load(NewCache(to, 1<<20), last), nil, nil, func([]byte, []byte, []byte) error { n++; return nil }); err != nil || n > 0 {
			t.Errorf("%d rows differ, %v", n, err)
		}
		if err := Load(NewCache(to, 1<<20), last).Scan(nil, nil, func([]byte, []byte) error { n++; return nil }); err != nil {
			t.Error(err)
		}
	}

	var first [][]byte // of each leaf: a span may end where a leaf ends
	c := m.Cursor()
	ok, err := c.Seek(nil, nil)
	for ; ok; ok, err = c.Next() {
		if c.p[len(c.p)-1].i == 0 {
			first = append(first, bytes.Clone(c.Key()))
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	some := sendSome(t, from, m, Span{[]byte("b"), []byte("c")}, Span{[]byte("e"), nil})
	if len(some) > len(from)/2 {
		t.Errorf("%d objects came for 2 of 5 tables, %d are there", len(some), len(from))
	}
	for range 30 {
		i := rng.IntN(len(first) - 2)
		sendSome(t, from, m, Span{first[i], first[i+1+rng.IntN(len(first)-i-1)]})
	}
	sendSome(t, from, m, Span{[]byte("a999999"), []byte("b")}) // no row
}

// sendSome sends the rows of some spans, reads them there, and gives what came.
func sendSome(t *testing.T, from memory, m *Map, spans ...Span) memory {
	t.Helper()
	some := memory{}
	w := Wanted{Root: m.Root(), Has: EmptyRoot(), Spans: spans}
	r := Receiver{Wanted: w, Stored: some.has, Put: some.put}
	if err := Send(from, w, r.Take); err != nil || !r.Done() {
		t.Fatal(err)
	}
	for i, s := range spans {
		is, want := model{}, model{}
		for of, into := range map[*Map]model{Load(NewCache(some, 1<<20), m.Root()): is, m: want} {
			if err := of.Scan(s.From, s.To, func(key, value []byte) error { into[string(key)] = value; return nil }); err != nil {
				t.Fatalf("scan from %q to %q: %v", s.From, s.To, err)
			}
		}
		if !maps.EqualFunc(is, want, bytes.Equal) {
			t.Errorf("span %d has %d rows, want %d", i, len(is), len(want))
		}
	}
	return some
}

// TestStreamOfSomeRows follows a map of which it has some tables. The others change, too, most of all beside these.
func TestStreamOfSomeRows(t *testing.T) {
	tier.Slow(t)
	seed := seed.New(t)
	rng := rand.New(rand.NewPCG(seed, 4))
	from, to := memory{}, memory{}
	m, last, d := Empty(NewCache(from, 1<<20)), EmptyRoot(), model{}
	spans := []Span{{[]byte("a"), []byte("a0")}, {[]byte("b"), []byte("c")}, {[]byte("d"), []byte("e")}} // the first one has no row
	for round := range 100 {
		next := maps.Clone(d)
		if keys := d.keys(); len(keys) > 0 {
			end, _ := slices.BinarySearch(keys, string(rune('b'+rng.IntN(5))))
			c := m.Cursor()
			if ok, err := c.Seek([]byte(keys[max(0, end-1)]), nil); !ok || err != nil {
				t.Fatal(err)
			}
			begin := max(0, end-1-rng.IntN(60))
			if rng.IntN(2) == 0 { // what the last leaf has of the table
				begin = max(0, end-1-c.p[len(c.p)-1].i)
			}
			for _, key := range keys[begin:min(len(keys), end+rng.IntN(2)*rng.IntN(60))] {
				delete(next, key)
			}
		}
		for range max(3000-1000*round, rng.IntN(2)*rng.IntN(60)) {
			next[fmt.Sprintf("%c%06d", 'a'+rng.IntN(5), rng.IntN(100_000))] = bytes.Repeat([]byte{1}, 20+rng.IntN(50)/49*MaxInline)
		}
		var edits []Edit
		for key := range d {
			if next[key] == nil {
				edits = append(edits, Edit{Key: []byte(key)})
			}
		}
		for key, value := range next {
			edits = append(edits, Edit{[]byte(key), value})
		}
		m, d = mustApply(t, m, edits), next
		from.save(t, m)
		w := Wanted{Root: m.Root(), Has: last, Spans: spans}
		r := Receiver{Wanted: w, Stored: to.has, Put: to.put}
		if err := Send(from, w, r.Take); err != nil || !r.Done() {
			t.Fatalf("round %d: %v", round, err)
		}
		old, is := Load(NewCache(to, 1<<20), last), Load(NewCache(to, 1<<20), m.Root())
		for _, s := range spans {
			got, want := model{}, maps.Clone(d)
			maps.DeleteFunc(want, func(key string, _ []byte) bool { return key < string(s.From) || key >= string(s.To) })
			err := is.Scan(s.From, s.To, func(key, value []byte) error { got[string(key)] = value; return nil })
			if err != nil || !maps.EqualFunc(got, want, bytes.Equal) {
				t.Fatalf("round %d: %d rows from %q on, want %d; %v", round, len(got), s.From, len(want), err)
			}
			if err := Diff(old, is, s.From, s.To, func(_, _, _ []byte) error { return nil }); err != nil {
				t.Fatalf("round %d: %v", round, err)
			}
			for _, key := range [][]byte{s.From, append(bytes.Clone(s.From), '9'), append(bytes.Clone(s.From), 0)} {
				if _, _, err := is.Get(key); err != nil {
					t.Fatalf("round %d: %v", round, err)
				}
			}
		}
		last = m.Root()
	}
}

// TestStreamEdge: somebody has the tables a and c. When rows around their border are deleted, a look for the first
// row of c can end in a leaf of b that did not come before. A liar does not send it either.
func TestStreamEdge(t *testing.T) {
	from, first := memory{}, memory{}
	var edits []Edit
	for i := range 20_000 {
		edits = append(edits, Edit{fmt.Appendf(nil, "%c%06d", 'a'+min(i/4000, 2), i), bytes.Repeat([]byte{1}, 40)})
	}
	m := mustApply(t, Empty(NewCache(from, 1<<20)), edits)
	from.save(t, m)
	w := Wanted{Root: m.Root(), Has: EmptyRoot(), Spans: []Span{{[]byte("a"), []byte("b")}, {[]byte("c"), []byte("d")}}}
	take := func(w Wanted, to memory, liar bool) error {
		r := Receiver{Wanted: w, Stored: to.has, Put: to.put}
		send := r.Take
		if liar {
			send = withhold(t, maps.Clone(to), send)
		}
		if err := Send(from, w, send); err != nil || !r.Done() {
			t.Fatal(err)
		}
		return r.Whole(to)
	}
	if err := take(w, first, false); err != nil {
		t.Fatal(err)
	}
	begins := map[byte][]int{} // rows with which nodes above the leaves begin, by table
	c := m.Cursor()
	ok, err := c.Seek([]byte("b"), nil)
	for ; ok; ok, err = c.Next() {
		if p := c.p; p[len(p)-1].i == 0 && p[len(p)-2].i == 0 {
			at, _ := slices.BinarySearchFunc(edits, c.Key(), func(e Edit, key []byte) int { return bytes.Compare(e.Key, key) })
			begins[c.Key()[0]] = append(begins[c.Key()[0]], at)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	w.Has = w.Root
	holes := 0
	for _, low := range begins['b'] {
		for _, high := range begins['c'] {
			var deleted []Edit
			for _, e := range edits[low:high] {
				deleted = append(deleted, Edit{Key: e.Key})
			}
			next := mustApply(t, m, deleted)
			from.save(t, next)
			w.Root = next.Root()
			if err := take(w, maps.Clone(first), false); err != nil {
				t.Error(err)
			}
			lied := maps.Clone(first)
			if err := take(w, lied, true); err == nil {
				if _, _, err := Load(NewCache(lied, 1<<20), w.Root).Get([]byte("c")); err != nil {
					t.Errorf("Whole does not see a hole: %v", err)
				}
			} else {
				holes++
			}
		}
	}
	if holes == 0 {
		t.Error("no lie made a hole, so this is no test")
	}
}

// withhold leaves out of a stream all that its receiver has already, also what he has only in part.
func withhold(t *testing.T, has memory, take func(data, follows []byte) error) func(data, follows []byte) error {
	var left []bool // for each object that comes, parents first: whether it is left out
	return func(data, follows []byte) error {
		out := false
		if len(left) > 0 {
			out, left = left[len(left)-1], left[:len(left)-1]
		}
		if follows != nil {
			n, err := parseNode(kindOf(int(data[1])), data)
			if err != nil {
				t.Fatal(err)
			}
			follows = bytes.Clone(follows)
			for i := n.count - 1; i >= 0; i-- {
				if !bit(follows, i) {
					continue
				}
				id, _ := n.link(i)
				_, here := has[id]
				if here {
					follows[i/8] &^= 1 << (i % 8)
				}
				left = append(left, out || here)
			}
		}
		if out {
			return nil
		}
		return take(data, follows)
	}
}

// TestStreamLies changes one thing in a stream. The receiver stops at that object, and what it has stored is
// whole.
func TestStreamLies(t *testing.T) {
	rng := rand.New(rand.NewPCG(7, 7))
	from := memory{}
	cache := NewCache(from, 1<<20)
	m := drawn(t, rng, Empty(cache), 3000)
	from.save(t, m)
	other := drawn(t, rng, m, 3000)
	from.save(t, other)
	leaf := func(data []byte) bool { return len(data) > headerSize && data[0] == StateFormat && data[1] == 0 }
	type object struct{ data, follows []byte }
	var good []object
	if err := Send(from, Wanted{Root: m.Root(), Has: EmptyRoot()}, func(data, follows []byte) error {
		good = append(good, object{data, follows})
		return nil
	}); err != nil {
		t.Fatal(err)
	}
	for what, lie := range map[string]func(o []object, i int) []object{
		"a changed byte":   func(o []object, i int) []object { o[i].data[len(o[i].data)-1] ^= 1; return o },
		"a shorter object": func(o []object, i int) []object { o[i].data = o[i].data[:len(o[i].data)/2]; return o },
		"no object":        func(o []object, i int) []object { o[i].data = nil; return o },
		"another object":   func(o []object, i int) []object { o[i] = o[i/2]; return o },
		"an object less":   func(o []object, i int) []object { return append(o[:i:i], o[i+1:]...) },
		"an object twice":  func(o []object, i int) []object { return append(o[:i:i], o[i-1:]...) },
		"a withheld child": func(o []object, i int) []object { o[0].follows[0] &^= 2; return o },
		"no bits":          func(o []object, i int) []object { o[0].follows = nil; return o },
		"no end":           func(o []object, i int) []object { return append(o, o[i:]...) },
		"a withheld value": func(o []object, i int) []object {
			for ; !leaf(o[i].data); i++ {
			}
			n, err := parseNode(objectstore.KindLeaf, o[i].data)
			if err != nil {
				t.Fatal(err)
			}
			if _, _, err := Load(NewCache(from, 0), m.Root()).Erase(n.firstKey(), func(_ objectstore.Hash, _ objectstore.Kind, data []byte) error {
				o[i].data = data
				return nil
			}); err != nil {
				t.Fatal(err)
			}
			return o
		},
	} {
		stream := make([]object, len(good))
		for i, o := range good {
			stream[i] = object{bytes.Clone(o.data), bytes.Clone(o.follows)}
		}
		at := 5 + rng.IntN(len(good)/2)
		stream = lie(stream, at)
		to := memory{}
		r := Receiver{Wanted: Wanted{Root: m.Root(), Has: EmptyRoot()}, Stored: to.has, Put: to.put}
		var err error
		n := 0
		for ; err == nil && n < len(stream); n++ {
			err = r.Take(stream[n].data, stream[n].follows)
		}
		if err == nil {
			t.Errorf("%s is taken", what)
		}
		t.Logf("%s: object %d of %d: %v", what, n, len(good), err)
		for id, o := range to {
			if _, _, err := to.Get(id); err != nil {
				t.Errorf("after %s: %v", what, err)
			}
			if o.kind != objectstore.KindValue {
				if err := Links(o.kind, o.data, func(child objectstore.Hash, _ objectstore.Kind) error { _, _, err := to.Get(child); return err }); err != nil {
					t.Errorf("after %s, something below a node is missing: %v", what, err)
				}
			}
		}
	}
}
