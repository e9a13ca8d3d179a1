package prolly

import (
	"bytes"
	"errors"
	"slices"
	"testing"
)

// TestMultiproofAnswersAsTheModel reads two versions of a map. The verifier gets the true answer to each read of the prover,
// and to any other read either the true answer or none.
func TestMultiproofAnswersAsTheModel(t *testing.T) {
	r := newRand(t)
	for style := range styles {
		w, store := world{r, style}, memory{}
		cache := NewCache(store, 1<<20)
		versions := map[*Map]model{}
		m, d := Empty(cache), model{}
		for _, n := range []int{600, 3} {
			edits := w.edits(n, d)
			m, d = mustApply(t, m, edits), d.apply(edits)
			store.save(t, m)
			versions[m] = d
		}
		keys := d.keys()
		get := func(p *Multiproof, key []byte) (err error) {
			for m, d := range versions {
				got, ok, failed := p.Get(m.Root(), key)
				if want, has := d[string(key)]; failed == nil && (ok != has || !bytes.Equal(got, []byte(want))) {
					t.Fatalf("key %x: %x, %v", key, got, ok)
				}
				err = errors.Join(err, failed)
			}
			return err
		}
		asked, from := [][]byte{{0}, bytes.Repeat([]byte{0xff}, MaxKey), w.key(), w.key(), []byte(keys[r.IntN(len(keys))])}, r.IntN(len(keys)-5)
		read := func(p *Multiproof) {
			var got []string
			err := p.Scan(m.Root(), []byte(keys[from]), []byte(keys[from+5]), func(key, _ []byte) error {
				got = append(got, string(key))
				return nil
			})
			for _, key := range asked {
				err = errors.Join(err, get(p, key))
			}
			if err != nil || !slices.Equal(got, keys[from:from+5]) {
				t.Fatalf("scanned %x: %v", got, err)
			}
		}
		prover := Record(cache)
		read(prover)
		verifier, err := Replay(prover.Nodes())
		if err != nil || verifier.AllRead() {
			t.Fatalf("before the reads: %v", err)
		}
		if read(verifier); !verifier.AllRead() {
			t.Error("the proof has more than the reads need")
		}
		for _, key := range keys {
			if err := get(verifier, []byte(key)); err != nil && !errors.Is(err, ErrNotProven) {
				t.Fatal(err)
			}
		}
	}
}
