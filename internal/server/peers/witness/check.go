package witness

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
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

// Keep returns a file with the newest stamp of a branch, or with the newest verified one if the caller trusts anybody. The file is a
// proof of the stamp's row, so it also shows that the ledger's producer has signed this history.
func Keep(ctx context.Context, r *repo.Repository, key crypto.Signer, on string, trust stamp.Trust) (file []byte, kept stamp.Finding, err error) {
	b, err := Branch(r.Ledger(), on)
	if err != nil {
		return nil, kept, err
	}
	var all []stampbook.Entry
	if _, err := stampbook.Each(r.Ledger(), b.Head, 0, func(e stampbook.Entry) bool { all = append(all, e); return true }); err != nil {
		return nil, kept, err
	}
	for _, e := range slices.Backward(all) {
		if kept = e.Verify(trust, proof.OpenWitness); e.Branch != b.ID || !kept.Verified && !trust.Nobody() {
			continue
		}
		if file, err = prove(ctx, r, key, b, e.Row); ledger.IsDenial(err) {
			file, err = prove(ctx, r, nil, b, e.Row)
		}
		return file, kept, err
	}
	return nil, kept, fault.New(fault.NoSuchEntry, "aergo stamp list", "%s has no stamp, or none that is verified", b.Name)
}

// Check compares the history of a ledger with stamps.
type Check struct {
	Ledger *ledger.Ledger `json:"-"`
	Trust  stamp.Trust    `json:"-"`

	Findings  []stamp.Finding `json:"stamps,omitempty"`           // each about a block of the history
	Outside   int             `json:"outside_stamps,omitempty"`   // kept stamps and records with which the history agrees
	Ignored   int             `json:"ignored_stamps,omitempty"`   // rows that are no stamp of such a block
	Unchecked int             `json:"unchecked_stamps,omitempty"` // records of branches that are deleted, or not in this replica

	seen map[stamp.Finding]bool
}

func (c *Check) add(f stamp.Finding) {
	if c.seen == nil {
		c.seen = map[stamp.Finding]bool{}
	}
	if !c.seen[f] {
		c.seen[f], c.Findings = true, append(c.Findings, f)
	}
}

// Stored adds the stamps in the ledger itself. None of them can make it fail.
func (c *Check) Stored() error {
	list, ignored, err := stampbook.List(c.Ledger)
	for _, s := range list {
		c.add(s.Verify(c.Trust, proof.OpenWitness))
	}
	c.Ignored += ignored
	return err
}

// Kept fails unless the history has all that it had when Keep made a file.
func (c *Check) Kept(file []byte) error {
	rep, s, err := openKept(file, c.Ledger.ID())
	if err != nil {
		return err
	}
	found := s.Verify(c.Trust, proof.OpenWitness)
	signed := stamp.Head{Branch: rep.BranchID, Number: branch.Number(rep.Number), Block: rep.Block}
	if has, err := c.has(signed); err != nil {
		return err
	} else if !has {
		return c.lacks(signed, fmt.Sprintf("its producer has signed. In that history, block #%d %s %s", s.Number, s.Block.Short(), found))
	}
	if s.Ledger == rep.Ledger && s.Branch == rep.BranchID {
		if has, err := c.has(s.Head); has || err != nil {
			c.add(found)
			c.Outside++
			return err
		}
	}
	c.Ignored++ // a writer has stored a false stamp
	return nil
}

func openKept(file []byte, of objectstore.Hash) (rep proof.Report, s stamp.Stamp, err error) {
	rep, err = proof.VerifyRegistered(file, &of)
	var data []byte
	if rep.Contract == stampbook.Contract && rep.Table == stampbook.Table && len(rep.Row) > 0 {
		data, _ = rep.Row[len(rep.Row)-1].([]byte)
	}
	if err == nil && data == nil {
		err = errors.New("it proves no stamp")
	} else if err == nil {
		s, err = stamp.Decode(data)
	}
	if err != nil && !fault.Is(err, fault.NewerFormat) {
		err = fault.New(fault.InvalidStamp, "Use a file of: aergo stamp keep -o FILE", "this is no kept stamp of ledger %s, so it says nothing about its history: %w", of.Short(), err)
	}
	return rep, s, err
}

// Recorded fails unless the history has every head that a witness ledger has recorded for it. From then on, that witness is trusted.
func (c *Check) Recorded(ctx context.Context, w *repo.Repository) error {
	if w.Ledger().ID() == c.Ledger.ID() {
		return ErrOwnWitness
	}
	records, err := recordsOf(ctx, w, c.Ledger.ID())
	if err != nil {
		return err
	}
	c.Trust.Ledgers = append(c.Trust.Ledgers, w.Ledger().ID())
	for _, found := range records {
		switch has, err := c.has(found.Head); {
		case fault.Is(err, fault.NoSuchBranch):
			c.Unchecked++
		case err != nil:
			return err
		case !has:
			return c.lacks(found.Head, found.String())
		default:
			c.add(found)
			c.Outside++
		}
	}
	return nil
}

// has reports whether a branch still has a former head. Only registered branches are stamped, so one that the directory has never
// heard of was lost with it. The error is NoSuchBranch if this replica cannot tell.
func (c *Check) has(h stamp.Head) (bool, error) {
	l := c.Ledger
	state, err := l.DD().Head()
	if err != nil {
		return false, err
	}
	known, registered, err1 := state.Branch(h.Branch)
	_, deleted, err2 := state.Deleted(h.Branch)
	head, err3 := branch.Head(l.Store(), h.Branch)
	if err := cmp.Or(err1, err2, err3); err != nil || !registered && !deleted {
		return false, err
	}
	if deleted || head.IsZero() {
		return false, fault.New(fault.NoSuchBranch, "aergo dd show", "the stamp is of branch %s, which is deleted, or not in this replica", cmp.Or(known.Name, h.Branch.Short()))
	}
	if has, err := ledger.MayHave(known)(l.History(), h.Block, head); !has || err != nil {
		return false, err
	}
	number, err := l.History().Number(h.Block)
	return number == uint64(h.Number), err
}

func (c *Check) lacks(h stamp.Head, evidence string) error {
	name := cmp.Or(string(c.Ledger.SignedFor(h.Branch[:]).Name), h.Branch.Short())
	return fault.New(fault.HistoryRewritten, "If this replica is only out of date, bring it up to date and verify again. Otherwise keep the evidence.",
		"the history of %s was rewritten or cut short: it lacks block #%d %s, which %s", name, h.Number, h.Block.Short(), evidence)
}
