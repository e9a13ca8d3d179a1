package lightclient

import (
	"bytes"
	"crypto/ed25519"
	"testing"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/bft/simplex"
	"github.com/aergo-git/aergo-git/objectstore"
)

func sure[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

func key(n byte) ed25519.PrivateKey { return ed25519.NewKeyFromSeed(bytes.Repeat([]byte{n}, 32)) }

// four returns the terms of four producers, a block, and a function that signs ballots about it.
func four() (Terms, branch.Block, func(kind simplex.Kind, since uint64, by ...byte) []byte) {
	t := Terms{Ledger: objectstore.Hash{1}, Branch: objectstore.Hash{2}, Quorum: 3, Epoch: 7}
	for n := range byte(4) {
		t.Signers = append(t.Signers, sign.AccountOf(sure(sign.KeyDescriptor(key(n).Public().(ed25519.PublicKey)))))
	}
	none := branch.EmptyList()
	b := sure(branch.NewBlock(branch.Header{Version: 1, Ledger: t.Ledger, Branch: t.Branch, State: t.Ledger, Directory: t.Ledger,
		Transactions: none, Receipts: none, Changes: none, Producer: objectstore.Account(t.Signers[0])}))
	return t, b, func(kind simplex.Kind, since uint64, by ...byte) []byte {
		h := Head{Headers: [][]byte{sure(b.Encode())}, Epoch: 1, Round: 2}
		for _, n := range by {
			s := sure(sign.Sign(key(n), sign.PurposeVote, t.Ledger, dd.BallotID(t.Branch, byte(kind), since, 1, 2, b.ID)))
			h.Seals = append(h.Seals, sure(sign.Seal{Signatures: []sign.Signature{s}}.Bytes()))
		}
		return sure(wire.Marshal(h))
	}
}

func TestOnlyAQuorumOfFinalBallotsCounts(t *testing.T) {
	terms, _, signed := four()
	for _, by := range [][]byte{{0, 1, 2}, {3, 9, 1, 0}} {
		if _, err := terms.Check(signed(simplex.Final, 7, by...)); err != nil {
			t.Errorf("by %v: %v", by, err)
		}
	}
	for what, head := range map[string][]byte{
		"too few":                  signed(simplex.Final, 7, 0, 1),
		"a signer twice":           signed(simplex.Final, 7, 0, 1, 0),
		"a stranger":               signed(simplex.Final, 7, 0, 1, 9),
		"votes, which end nothing": signed(simplex.Vote, 7, 0, 1, 2),
		"another appointment":      signed(simplex.Final, 8, 0, 1, 2),
	} {
		if _, err := terms.Check(head); err == nil {
			t.Errorf("%s: accepted", what)
		}
	}
	alone, elsewhere := terms, terms
	alone.Quorum, elsewhere.Branch = 0, objectstore.Hash{3}
	for _, other := range []Terms{alone, elsewhere} {
		if _, err := other.Check(signed(simplex.Final, 7, 0, 1, 2)); err == nil {
			t.Errorf("accepted by %+v", other)
		}
	}
}

func FuzzHead(f *testing.F) {
	terms, b, signed := four()
	f.Add(signed(simplex.Final, 7, 0, 1, 2))
	f.Fuzz(func(t *testing.T, data []byte) {
		if got, err := terms.Check(data); err == nil && got.ID != b.ID {
			t.Errorf("block %s is proven, which nobody has signed", got.ID)
		}
	})
}

func FuzzRow(f *testing.F) {
	rows := map[string]string{"a": "1", "c": "2"}
	state := sure(prolly.Empty(nil).Apply([]prolly.Edit{{Key: []byte("a"), Value: []byte("1")}, {Key: []byte("c"), Value: []byte("2")}}))
	for _, key := range []string{"a", "b"} {
		f.Add(sure(EncodeRow(objectstore.Hash{1}, 5, []byte(key), sure(state.Prove([]byte(key))), sure(state.Prove([]byte("c"))))))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		if r, err := DecodeRow(data); err == nil {
			if value, _, err := r.Row.Verify(state.Root(), r.Key); err == nil && string(value) != rows[string(r.Key)] {
				t.Errorf("%q is proven to be %q", r.Key, value)
			}
		}
	})
}

// TestRebased: a statement from before a rebase proves nothing to a link that was made after it.
func TestRebased(t *testing.T) {
	terms, b, _ := four()
	terms.Quorum = 0
	st := dd.Statement{Version: 1, Ledger: terms.Ledger, Branch: terms.Branch, Epoch: 7, Sequence: 1, Block: b.ID, Number: uint64(b.Number), Time: 1, Expiry: 2,
		Directory: objectstore.Hash{4}, Producer: objectstore.Account(terms.Signers[0]), Begin: objectstore.Hash{5}}
	for began, good := range map[string]bool{Began(st): true, "": false, objectstore.Hash{6}.String(): false} {
		terms.Began = began
		if _, _, err := terms.signedMessage(Head{Statement: sure(st.Encode())}, b); (err == nil) != good {
			t.Errorf("the link began at %q: %v", began, err)
		}
	}
}
