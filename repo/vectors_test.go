package repo_test

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"os"
	"reflect"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// proofVectors are golden proof files with what a verifier in any language must
// say of them.
type proofVectors struct {
	About  string        `json:"about"`
	Ledger string        `json:"ledger"`
	Proofs []proofVector `json:"proofs"`

	// Paper has the digits of a QR code with the first proof, and Known what its checker knows.
	Known proof.Known `json:"known"`
	Paper string      `json:"paper"`
}

type proofVector struct {
	Name  string `json:"name"`
	Proof string `json:"proof"` // hex
	Kind  string `json:"kind"`
	Block string `json:"block"`
	Row   []any  `json:"row,omitempty"`
	Call  string `json:"call,omitempty"`
}

const proofVectorsFile = "../testdata/vectors/proof.json"

// TestProofVectors verifies the golden proofs, which a ledger of engine 1 has made.
func TestProofVectors(t *testing.T) {
	want, err := os.ReadFile(proofVectorsFile)
	if err != nil {
		t.Fatal(err)
	}
	var golden proofVectors
	if err := json.Unmarshal(want, &golden); err != nil {
		t.Fatal(err)
	}
	ledger, err := objectstore.ParseHash(golden.Ledger)
	if err != nil {
		t.Fatal(err)
	}
	if len(golden.Proofs) == 0 {
		t.Fatal("no golden proofs")
	}
	paper, _ := proof.PaperIn(golden.Paper)
	if rep, err := golden.Known.Check(paper); err != nil || rep.Block.String() != golden.Proofs[0].Block || !reflect.DeepEqual(rep.Row, []any{"tea", int64(400), int64(7)}) {
		t.Errorf("on paper: %+v, %v", rep, err)
	}
	for _, g := range golden.Proofs {
		data, err := hex.DecodeString(g.Proof)
		if err != nil {
			t.Fatal(err)
		}
		rep, err := proof.Verify(data, &ledger)
		if err != nil || rep.Kind != g.Kind || rep.Block.String() != g.Block || rep.Call != g.Call || fmt.Sprint(rep.Row) != fmt.Sprint(g.Row) {
			t.Errorf("%s: %+v, %v", g.Name, rep, err)
		}
	}
}

// finalVector is a proof from a branch of several producers. It has other signatures each time it is made.
type finalVector struct {
	About     string      `json:"about"`
	Ledger    string      `json:"ledger"`
	Producers []string    `json:"producers"` // their public keys
	Proof     proofVector `json:"proof"`
}

// TestFinalVectors reads the golden proof from a branch of several producers; with UPDATE=1 it makes a new one.
func TestFinalVectors(t *testing.T) {
	const file = "../testdata/vectors/final.json"
	if os.Getenv("UPDATE") != "" {
		names := []string{"acme", "bolt", "cargo", "dock"}
		_, _, machines := gather(t, repo.Options{}, names...)
		m := machines["acme"]
		if _, err := m.Call(ctx, keyOf("acme"), sells(3)); err != nil {
			t.Fatal(err)
		}
		data := sure(m.FullProofs().ProveRow(ctx, nil, "main~1", "shop", "item", []any{"tea"}))
		rep := sure(proof.Verify(data, nil))
		v := finalVector{"A proof file of docs/formats/proof.md with the certificate of docs/formats/final.md: verify it for the ledger and compare.", rep.Ledger.String(), nil,
			proofVector{Name: "row of an earlier block", Proof: hex.EncodeToString(data), Kind: rep.Kind, Block: rep.Block.String(), Row: rep.Row}}
		for _, name := range names {
			v.Producers = append(v.Producers, keys.PublicLine(keyOf(name), name))
		}
		if err := os.WriteFile(file, append(sure(json.MarshalIndent(v, "", "  ")), '\n'), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	var v finalVector
	if err := json.Unmarshal(sure(os.ReadFile(file)), &v); err != nil {
		t.Fatal(err)
	}
	ledger := sure(objectstore.ParseHash(v.Ledger))
	rep, err := proof.Verify(sure(hex.DecodeString(v.Proof.Proof)), &ledger)
	if err != nil || rep.Block.String() != v.Proof.Block || len(rep.Quorum) < 3 || !reflect.DeepEqual(rep.Row, []any{"tea", int64(400), int64(100)}) {
		t.Errorf("%+v, %v", rep, err)
	}
}
