package gc

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
)

// Root is a block that must stay with all its ancestors, and the reason. This store may lack the
// block.
type Root struct {
	Block  objectstore.Hash
	Reason string
	Head   bool // it is the head of a local branch
	// OpenIn is the branch whose open merge has the block as its source, or zero.
	OpenIn branch.ID
}

// Roots returns the blocks that must stay with all their ancestors: heads of other branches than
// except, tags, open merges, the bases of waiting work, and published heads of all branches.
func Roots(l *ledger.Ledger, except branch.ID) ([]Root, error) {
	var list []Root
	records, err := branch.Branches(l.Store())
	if err != nil {
		return nil, err
	}
	for _, rec := range records {
		if rec.ID != except {
			head, err := branch.Head(l.Store(), rec.ID)
			if err != nil {
				return nil, err
			}
			list = append(list, Root{Block: head, Reason: "branch " + string(rec.Name) + " has the block", Head: true})
		}
		if open, _, ok, err := l.Opened(rec.ID); err != nil {
			return nil, err
		} else if ok {
			list = append(list, Root{Block: open.Source, Reason: "the open merge into " + string(rec.Name) + " needs the block", OpenIn: rec.ID})
		}
		base, err := droppedBaseOfWork(l, rec.ID)
		if err != nil {
			return nil, err
		}
		list = append(list, Root{Block: base, Reason: "changes that wait for " + string(rec.Name) + " were made on the block"})
	}
	tags, err := l.Tags()
	if err != nil {
		return nil, err
	}
	for _, t := range tags {
		list = append(list, Root{Block: t.Block, Reason: "tag " + t.Name + " names the block"})
	}
	directory, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	ids, err := l.DD().Statements()
	if err != nil {
		return nil, err
	}
	for _, id := range ids {
		st, _, err := l.DD().LatestStatement(id)
		if errors.Is(err, objectstore.ErrNotFound) {
			continue // the branch has no valid head statement
		}
		if err != nil {
			return nil, err
		}
		if binds, err := directory.Binds(st); err != nil {
			return nil, err
		} else if !binds {
			// The blocks below the anchor must stay. The anchor may have been signed before the
			// statement, at an older block. Then others also rely on the published blocks above the
			// anchor.
			known, _, err := directory.Branch(id)
			if err != nil {
				return nil, err
			}
			if above, err := ledger.OnLine(l.History(), known.Anchor.Block, st.Block); err != nil {
				return nil, err
			} else if !above || known.Epoch != st.Epoch {
				continue
			}
		}
		list = append(list, Root{Block: st.Block, Reason: "the block was published by head statement " + fmt.Sprint(st.Sequence)})
	}
	known, err := directory.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range known {
		if b.Anchor != nil {
			list = append(list, Root{Block: b.Anchor.Block, Reason: "branch " + b.Name + " is anchored at this block or a later one"})
		}
		if b.Protection != nil {
			list = append(list, Root{Block: b.Protection.From, Reason: "branch " + b.Name + " is protected since this block"})
		}
		if !b.First.IsZero() {
			list = append(list, Root{Block: b.First, Reason: "branch " + b.Name + " begins at this block"})
		}
	}
	return slices.DeleteFunc(list, func(x Root) bool { return x.Block.IsZero() }), nil
}

// droppedBaseOfWork returns the head that a branch has dropped, as long as work that was made on it waits. Otherwise it returns zero.
func droppedBaseOfWork(l *ledger.Ledger, id branch.ID) (base objectstore.Hash, err error) {
	dropped, err := marks.DroppedHeadOf(l.Store(), id)
	if err != nil || len(dropped.Waiting) == 0 {
		return base, err
	}
	steps, err := request.WaitingSteps(l, id)
	if err != nil {
		return base, err
	}
	wasWaiting := slicesx.Set(dropped.Waiting)
	if slices.ContainsFunc(steps, func(s request.Step) bool { return wasWaiting[s.ID] }) {
		base = dropped.Head
	}
	return base, nil
}
