package lightclient

import (
	"encoding/json"
	"os"
	"reflect"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
)

// handoverVector has two handovers of real validators. TestALinkFollowsOnlyWhatItsQuorumHasSigned in package repo has written it.
func handoverVector(t testing.TB) (v struct {
	Terms     []Terms
	Handovers [][]byte
}) {
	if err := json.Unmarshal(sure(os.ReadFile("../../../testdata/vectors/handover.json")), &v); err != nil || len(v.Handovers) != 2 {
		t.Fatalf("%d handovers: %v", len(v.Handovers), err)
	}
	return v
}

func TestHandoverVectors(t *testing.T) {
	v := handoverVector(t)
	for i, data := range v.Handovers {
		for j, terms := range v.Terms {
			_, next, err := terms.Follow(data)
			if (err == nil) != (i == j) || err == nil && !reflect.DeepEqual(next, v.Terms[i+1]) {
				t.Errorf("handover %d leads from terms %d to %+v: %v", i, j, next, err)
			}
		}
		if _, err := v.Terms[i].Check(data); err != errMalformed || !IsHandover(data) {
			t.Errorf("engines 1 and 2 say of handover %d: %v", i, err)
		}
	}
}

func FuzzHandover(f *testing.F) {
	v := handoverVector(f)
	f.Add(v.Handovers[0])
	f.Fuzz(func(t *testing.T, data []byte) {
		if _, next, err := v.Terms[0].Follow(data); err == nil && !reflect.DeepEqual(next, v.Terms[1]) {
			t.Errorf("the link trusts %+v, which nobody has signed", next)
		}
	})
}

// FuzzSuccessors has headers that a dishonest quorum could sign. They must not crash the ledger that follows.
func FuzzSuccessors(f *testing.F) {
	v := handoverVector(f)
	h, b, err := DecodeHandover(v.Handovers[1])
	if err != nil {
		f.Fatal(err)
	}
	b.Conduct = &header.Conduct{Seats: []byte{1, 0}, Late: []byte{3, 0}, Liars: []byte{1}, Ranking: []byte{0}}
	f.Add(sure(b.Encode()), h.Parent, h.Directory)
	f.Add(h.Head.Headers[0], h.Parent, h.Directory)
	f.Fuzz(func(t *testing.T, block, parent, excerpt []byte) {
		b, err := branch.DecodeBlock(block)
		if err != nil || len(b.Parents) == 0 {
			return
		}
		before, err := branch.DecodeBlock(parent)
		if err != nil {
			return
		}
		directory, err := dd.OpenBlockExcerpt(excerpt, b.Directory)
		if err != nil {
			return
		}
		if next, err := v.Terms[1].after(b, before, directory); err == nil && next.Quorum < 1 {
			t.Errorf("the link would need no signature: %+v", next)
		}
	})
}
