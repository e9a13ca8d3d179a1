// Package witness has heads stamped by outside witnesses, and checks a history against what these have seen.
//
// [Take] asks a [Witness], and [Store] is the call that puts the stamp into the ledger. Whoever rewrites a ledger also removes those
// rows, so a [Check] needs evidence from outside: a file of [Keep], or the witness ledger itself. A stamp alone accuses nobody, because
// an authority stamps any id for anybody.
package witness

import (
	"context"
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/ledger/stampbook"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Witness is a time-stamp authority, or another ledger.
type Witness struct {
	Name string // without secrets

	blank stamp.Stamp // has what all of its stamps share
	trust stamp.Trust
	fill  func(context.Context, *stamp.Stamp) error // adds the token or the proof
}

// Taken is a verified stamp.
type Taken struct {
	stamp.Finding
	New   bool        `json:"new"` // otherwise the ledger has it already
	Stamp stamp.Stamp `json:"-"`
}

// Branch returns a branch that can be stamped.
func Branch(l *ledger.Ledger, name string) (ledger.Branch, error) {
	b, err := l.Branch(name)
	if err == nil && !b.Registered {
		err = fault.New(fault.InvalidArgument, "aergo switch main", "only a registered branch has stamps, and %s is not registered", b.Name)
	}
	return b, err
}

// Take has the head of a branch stamped, unless nothing but stamps has happened since the witness's last one. If key can, it first
// publishes the head, so that nobody undoes it by accident.
func Take(ctx context.Context, r *repo.Repository, key crypto.Signer, on string, w Witness) (t Taken, err error) {
	l := r.Ledger()
	b, err := Branch(l, on)
	if err != nil {
		return t, err
	}
	if t, err = w.current(l, b); t.Verified || err != nil {
		return t, err
	}
	if _, err := prove(ctx, r, key, b, []any{int64(0), int64(0)}); err != nil && !ledger.IsDenial(err) {
		return t, err
	}
	t = Taken{New: true, Stamp: w.blank}
	t.Stamp.Head = stamp.Head{Ledger: l.ID(), Branch: b.ID, Number: branch.Number(b.Number), Block: b.Head}
	if err := w.fill(ctx, &t.Stamp); err != nil {
		return t, err
	}
	if t.Finding = t.Stamp.Verify(w.trust, proof.OpenWitness); !t.Verified {
		return t, fault.New(fault.InvalidStamp, "Check the root certificates, or the id of the witness ledger.", "the stamp of %s is not valid: %s", w.Name, t.Reason)
	}
	return t, nil
}

// prove proves a row of the stamps at the head of a branch, which publishes that.
func prove(ctx context.Context, r *repo.Repository, key crypto.Signer, b ledger.Branch, row []any) ([]byte, error) {
	return r.ProveRow(ctx, key, b.Name, stampbook.Contract, stampbook.Table, row)
}

// current returns a stamp of the witness that covers all news of a branch, if there is one.
func (w Witness) current(l *ledger.Ledger, b ledger.Branch) (t Taken, err error) {
	news, err := w.lastNews(l, b)
	if err != nil {
		return t, err
	}
	_, err = stampbook.Each(l, b.Head, news, func(e stampbook.Entry) bool {
		if e.Branch == b.ID && e.SameWitness(w.blank) {
			t = Taken{Finding: e.Verify(w.trust, proof.OpenWitness), Stamp: e.Stamp}
		}
		return !t.Verified
	})
	return t, err
}

// maxIdle bounds the search for news. After so many blocks of stamps, one more does no harm.
const maxIdle = 1000

// lastNews returns the number of the newest block that does more than store stamps. Recording heads is no news to another ledger, or
// two that witness each other would never rest.
func (w Witness) lastNews(l *ledger.Ledger, on ledger.Branch) (branch.Number, error) {
	isNews := func(leaf objectstore.Leaf) bool { // Bodies would refuse the account of a hook that read rules restrict
		t, err := ledger.DecodeBody(leaf)
		return err != nil || t.Header.Contract != stampbook.Contract && (t.Header.Contract != stamp.WitnessContract || w.blank.Witness.IsZero())
	}
	for b, err := range l.History().Walk(true, on.Head) {
		if err != nil || len(b.Parents) != 1 || on.Number-uint64(b.Number) == maxIdle {
			return b.Number, err
		}
		if shallow, err := l.History().Shallow(b.ID); err != nil || shallow {
			return b.Number, err
		}
		if txs, err := l.History().Leaves(b, objectstore.KindTransactionList); err != nil || slices.ContainsFunc(txs, isNews) {
			return b.Number, err
		}
	}
	return 0, nil
}
