package dd

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"errors"
	"os"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/objectstore"
)

const excerptVectorFile = "../testdata/vectors/excerpt.json"

type excerptVector struct {
	Comment string        `json:"comment"`
	Ledger  string        `json:"ledger"`
	Blocks  []signedBlock `json:"blocks"`
	Excerpt string        `json:"excerpt"`
}

type signedBlock struct {
	ID     string `json:"id"`
	Data   string `json:"data"`
	Signed string `json:"signed"` // the hash that its producer signs
}

func (v excerptVector) checks(x *Excerpt) error {
	_, err := x.At(must(objectstore.ParseHash(v.Blocks[1].ID)))
	return errors.Join(err, writes("bob")(x))
}

func (v excerptVector) verify(data []byte) error {
	return verifyExcerpt(data, must(objectstore.ParseHash(v.Ledger)), v.checks)
}

func storedExcerpt(t testing.TB) (v excerptVector, data []byte) {
	if err := json.Unmarshal(must(os.ReadFile(excerptVectorFile)), &v); err != nil {
		t.Fatal(err)
	}
	return v, must(hex.DecodeString(v.Excerpt))
}

func TestExcerptVector(t *testing.T) {
	w := newWorld(t)
	v := excerptVector{Comment: "The excerpt shows the state of block 1, and that bob may write to main after the last block.", Ledger: w.d.Ledger().String()}
	for _, s := range []State{
		w.head(),
		w.signs("alice", "alice", Grant{Role: Writer, Pattern: "*", Account: account("bob")}),
		w.signs("alice", "alice", SetEngine{Engine: 2}),
		w.signs("carol", "alice", SetProducer{Account: account("carol")}),
		w.signs("carol", "alice", newKey("bob", "bob 2")),
	} {
		v.Blocks = append(v.Blocks, signedBlock{s.block.ID.String(), hex.EncodeToString(must(s.block.encode())), must(s.block.signed()).String()})
	}
	v.Excerpt = hex.EncodeToString(w.excerpt(v.checks))
	made := append(must(json.MarshalIndent(v, "", " ")), '\n')
	if *update {
		w.ok(os.WriteFile(excerptVectorFile, made, 0o644))
	}
	if !bytes.Equal(made, must(os.ReadFile(excerptVectorFile))) {
		t.Fatalf("%s is not what this code makes: a format has changed", excerptVectorFile)
	}
}

func TestEveryByteOfAnExcerptMatters(t *testing.T) {
	tier.Slow(t)
	v, data := storedExcerpt(t)
	for i := range data {
		changed := bytes.Clone(data)
		if changed[i] ^= 1; v.verify(changed) == nil {
			t.Errorf("byte %d of %d can be changed", i, len(data))
		}
	}
}

func FuzzExcerpt(f *testing.F) {
	v, valid := storedExcerpt(f)
	f.Add(valid)
	f.Fuzz(func(t *testing.T, data []byte) {
		if err := v.verify(data); (err == nil) != bytes.Equal(data, valid) {
			t.Fatalf("the verdict is %v", err)
		}
	})
}
