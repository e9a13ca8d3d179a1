package dd

import (
	"crypto"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
)

func storedKey(key crypto.Signer) []byte { return must(sign.KeyOf(key)) }

// TestHardwareDirectory lets alice, the owner and producer, move to a hardware key. It
// must work like any other key, and be revoked in every form when it is stolen.
func TestHardwareDirectory(t *testing.T) {
	w := newBoard(t)
	device := ledgertest.NewDevice("alice's device", false)
	d := must(sign.MofNDescriptor(1, storedKey(device), public("alice")))
	w.ok(w.decide(w.propose("alice", SetKeys{Account: account("alice"), Descriptor: d.Bytes()}, "alice", "bob")))
	by := func(key crypto.Signer, c Change) error {
		w.salts++
		op, err := Propose(w.head(), c, w.now(), hash("device"+string(rune(w.salts))), nil, key)
		if err != nil {
			return err
		}
		return w.commit(func(b objectstore.Batch) error {
			_, err := w.d.Append(b, w.head().Block().Time+1, []SignedOperation{op}, nil, key)
			return err
		})
	}
	w.ok(by(device, SetVisibility{Public: true}))
	// With a PIN, the same device has another key, which does not belong to alice.
	if by(ledgertest.NewDevice("alice's device", true), SetVisibility{}) == nil {
		t.Error("a key that is none of alice's signs for her")
	}
	// The device was not touched.
	still := ledgertest.NewDevice("alice's device", false)
	still.Flags = 0
	if by(still, SetVisibility{}) == nil {
		t.Error("a signature without a touch counts")
	}

	// Two admins decide a proposal, one of them with a device.
	p, err := NewProposal(w.head(), SetThreshold{Threshold: 1}, account("alice"), w.now(), hash("proposal"))
	w.ok(err)
	p = must(p.Sign(w.head(), "", device))
	p = must(p.Sign(w.head(), "", ledgertest.Key("carol")))
	o := must(p.Complete(w.head()))
	w.ok(w.commit(func(b objectstore.Batch) error {
		_, err := w.d.Append(b, w.head().Block().Time+1, []SignedOperation{o}, nil, device)
		return err
	}))

	// The device is lost. The key is removed from the account and revoked by its point.
	point := sign.Point(storedKey(device))
	revoke := RevokeKey{Account: account("alice"), Key: point, Reason: "lost"}
	w.refused("AG0510", by(ledgertest.Key("alice"), revoke))
	next := must(sign.KeyDescriptor(storedKey(ledgertest.NewDevice("alice's next device", true))))
	w.ok(by(ledgertest.Key("alice"), SetKeys{Account: account("alice"), Descriptor: next.Bytes()}))
	mine := ledgertest.NewDevice("alice's next device", true)
	w.refused("AG0102", by(mine, RevokeKey{Account: account("alice"), Key: storedKey(device)}))
	w.ok(by(mine, revoke))
	if by(device, SetVisibility{}) == nil {
		t.Error("a lost device still signs for alice")
	}
	seal := must(makeSeal(must(sign.KeyDescriptor(storedKey(device))), sign.PurposeBlock, w.d.Ledger(), hash("block"), []crypto.Signer{device}))
	w.refused("AG0509", w.head().CheckRevoked(account("alice"), seal, hash("branch"), in("A")))
	for _, again := range [][]byte{storedKey(ledgertest.NewDevice("alice's device", true)), storedKey(ledgertest.Key("alice's device"))} {
		d := must(sign.KeyDescriptor(again))
		w.refused("AG0509", by(mine, SetKeys{Account: account("alice"), Descriptor: d.Bytes()}))
	}
	if _, err := VerifyChain(w.db, w.d.Ledger(), w.head().Block().ID); err != nil {
		t.Error(err)
	}
}
