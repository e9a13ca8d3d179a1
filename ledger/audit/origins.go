package audit

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// directories verifies the chain of this ledger's directory, and the chain of each origin up to the
// block that the genesis of the next ledger names.
func (v *run) directories() error {
	for i, p := range v.r.Parts() {
		head, err := p.Directory.Head()
		if err == nil {
			v.verified[p.Ledger], err = dd.VerifyChain(v.r.Store(), p.Ledger, head.Block().ID)
		}
		where := "the directory"
		if i > 0 {
			where = "the directory of the origin " + p.Ledger.Short()
		}
		if err != nil {
			return ledger.Failed(where, err)
		}
		v.report.DirBlocks += int(head.Block().Number) + 1
	}
	v.directory = v.verified[v.r.ID()]
	return nil
}

// heads returns the heads of branches, the blocks with tags, and the last block of each origin. It skips outdated unregistered
// branches.
func (v *run) heads() ([]objectstore.Hash, error) {
	r := v.r
	branches, err := r.Branches()
	if err != nil {
		return nil, err
	}
	tags, err := v.directory.Tags()
	if err != nil {
		return nil, err
	}
	var heads []objectstore.Hash
	for _, b := range branches {
		if v.outdated[b.ID], err = v.isOutdated(b); err != nil {
			return nil, err
		}
		if v.outdated[b.ID] {
			v.report.Notices = append(v.report.Notices, ledger.Notice{Code: fault.DirectoryBlockDropped, Text: "branch " + b.Name + " was not verified: it is based on blocks that were abandoned when the producer changed",
				Next: "Make its calls again on a new branch, and delete it: aergo branch -D " + b.Name})
			continue
		}
		heads = append(heads, b.Head)
	}
	for _, t := range tags {
		here := slices.ContainsFunc(branches, func(b ledger.Branch) bool { return b.ID == t.Branch })
		if !here { // a copy may lack a branch, and with it the blocks that tags name there
			if here, err = r.History().Whole(t.Block); err != nil {
				return nil, err
			}
		}
		if here {
			heads = append(heads, t.Block)
		}
	}
	for _, p := range r.Parts()[1:] {
		heads = append(heads, p.Newest)
	}
	for _, id := range heads {
		b, err := r.History().Read(id)
		if err != nil {
			return nil, err
		}
		if err := r.Stands(v.history, b, r.ID()); err != nil {
			return nil, err
		}
	}
	return heads, nil
}

// isOutdated reports whether the head of an unregistered branch names a directory block that has been dropped from the chain.
func (v *run) isOutdated(b ledger.Branch) (bool, error) {
	head, err := v.r.History().Read(b.Head)
	if err != nil || b.Registered || head.Ledger != v.r.ID() {
		return false, err
	}
	if on, err := v.directory.Includes(head.Directory); err != nil || on {
		return false, err
	}
	_, err = v.r.DD().Block(head.Directory)
	return err == nil, nil // a missing directory block means damage, not an outdated branch
}

// originLines checks that the last block of each origin could be on a branch that the origin's
// directory knows. A block that somebody signed on a branch of their own does not speak for the
// origin.
func (v *run) originLines(origins []*ledger.Part) error {
	for _, p := range origins {
		b, err := v.r.History().Read(p.Newest)
		if err != nil {
			return ledger.Failed("the origin's block", err)
		}
		branches, err := v.verified[p.Ledger].Branches()
		if err != nil {
			return ledger.Failed("the origin's directory", err)
		}
		// Try the branch on which the block was made first. It is nearly always the right one.
		slices.SortStableFunc(branches, func(x, y dd.Branch) int { return ledger.Rank(y.ID == b.Branch) - ledger.Rank(x.ID == b.Branch) })
		good := false
		for _, known := range branches {
			rec := branch.Record{ID: known.ID, Name: branch.Name(known.Name), Creator: known.Creator, Salt: known.Salt}
			if err := v.line(p, rec, known.First, objectstore.Hash{}, p.Newest); err == nil {
				good = true
				break
			} else if v.ctx.Err() != nil {
				return err
			}
		}
		if !good {
			return ledger.Failed("block "+b.ID.Short(), fmt.Errorf("the private branch starts from this block, but the block is on no branch in the directory of its ledger %s", p.Ledger.Short()))
		}
	}
	return nil
}
