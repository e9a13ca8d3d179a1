package directory

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// TestVectors holds what validators send and save. After an upgrade, a validator must still know how it has voted.
func TestVectors(t *testing.T) {
	encode := func(v any) string {
		data, err := wire.Marshal(v)
		if err != nil {
			t.Fatal(err)
		}
		return hex.EncodeToString(data)
	}
	block := func(data string) *dd.SealedBlock { return &dd.SealedBlock{Data: []byte(data), Seal: []byte("seal")} }
	made, err := json.MarshalIndent(map[string]string{
		"about": "A message between the directory's validators with every field, and the votes that one saves in a ref. The blocks are placeholders.",
		"message": encode(message{Head: object.Hash{1}, Blocks: []dd.SealedBlock{*block("final")}, Ping: true,
			Consensus: &simplex.Message{Ask: true}, Draft: block("draft"), Offer: block("offer"), Want: simplex.ID{2}}),
		"ref": refVotes + "ACCOUNT",
		"votes": encode(votes{Head: object.Hash{1}, State: simplex.State{Epoch: 3}.Next(simplex.ID{1}, 0),
			Proposed: []proposed{{ID: object.Hash{2}, Round: 5, Block: *block("draft")}}, Place: "here"}),
	}, "", " ")
	if err != nil {
		t.Fatal(err)
	}
	if want, err := os.ReadFile("../../../testdata/vectors/directory-votes.json"); !bytes.Equal(append(made, '\n'), want) {
		t.Errorf("directory-votes.json is frozen, but the code makes (%v):\n%s", err, made)
	}
}
