package replicate

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// A bundle is a backup, so it has all that the replica shows, or is not written. Each error names the option that asks for less.

// checkBundleIsComplete fails if a bundle with some heads would lack branches, blocks or waiting changes. known has the blocks that its
// reader has already.
func (r *Replica) checkBundleIsComplete(shown []ledger.Branch, heads []sync.Head, known []objectstore.Hash, o BundleOptions) error {
	if err := checkNamed(o.Branches, slicesx.Map(shown, func(b ledger.Branch) string { return b.Name })); err != nil {
		return err
	}
	for _, b := range shown {
		if !o.wants(b.Name) {
			continue
		}
		if err := r.checkBundleHas(b, heads, o); err != nil {
			return err
		}
	}
	if err := r.checkNothingWaits(o); err != nil {
		return err
	}
	if o.Shallow {
		return nil
	}
	return r.checkHasOldBlocks(heads, known)
}

func (o BundleOptions) wants(branch string) bool {
	return FetchOptions{Branches: o.Branches}.wants(sync.Head{Name: branch})
}

// checkBundleHas fails unless one of the heads has all blocks of a branch.
func (r *Replica) checkBundleHas(b ledger.Branch, heads []sync.Head, o BundleOptions) error {
	if staysHere := b.Scratch || b.LocalOnly || b.Deleted; staysHere {
		if o.NoLocal {
			return nil
		}
		return fault.New(fault.WouldBeIncomplete, "Delete the branch, or back up a copy of this folder. To leave out such branches: aergo bundle create FILE --no-local",
			"the bundle would lack the branch %s, because a scratch, local-only or deleted branch never leaves its replica", b.Name)
	}

	const next = "Use the key that makes its blocks. To write all branches as they are: aergo bundle create FILE --no-key"
	at := slices.IndexFunc(heads, func(h sync.Head) bool { return objectstore.Sum(objectstore.KindBranch, h.Descriptor) == b.ID })
	if at < 0 {
		return fault.New(fault.WouldBeIncomplete, next, "the bundle would lack the branch %s, which this key may not read, or whose head is disputed", b.Name)
	}
	hasNewest, err := ledger.Before(r.ledger.History(), b.Head, heads[at].Block)
	if err != nil || hasNewest {
		return err
	}
	return fault.New(fault.WouldBeIncomplete, next, "the bundle would lack the newest blocks of %s, because this key cannot publish them", b.Name)
}

// checkNothingWaits fails if a stored request belongs into the bundle. One that this replica only relays is kept by its author.
func (r *Replica) checkNothingWaits(o BundleOptions) error {
	if o.NoWaiting {
		return nil
	}
	kept, err := request.Kept(r.ledger)
	if err != nil {
		return err
	}

	waiting := 0
	for _, st := range kept {
		isRelayed, err := request.Relayed(r.ledger, st.ID)
		if err != nil {
			return err
		}
		isSettled := st.Ran() || fault.Is(st.Problem, fault.Rejected) || fault.Is(st.Problem, fault.NoChange)
		isWanted := st.Branch == "" || o.wants(st.Branch)
		if isWanted && !isSettled && !isRelayed {
			waiting++
		}
	}
	if waiting == 0 {
		return nil
	}
	next := "Push them first. Or keep them in a file of their own with aergo request -o FILE, and leave them out: aergo bundle create FILE --no-waiting"
	return fault.New(fault.WouldBeIncomplete, next, "the bundle would lack %d of this replica's changes, which still wait for a block", waiting)
}

// checkHasOldBlocks fails if this replica has only the header of a block that the bundle needs.
func (r *Replica) checkHasOldBlocks(heads []sync.Head, known []objectstore.Hash) error {
	isPartial, err := r.ledger.Partial()
	if err != nil || !isPartial {
		return err
	}
	history := r.ledger.History()
	for _, h := range heads {
		needed, err := history.Unknown(h.Block, slicesx.Set(known))
		if err != nil {
			return err
		}
		for _, id := range needed {
			isShallow, err := history.Shallow(id)
			if err != nil {
				return err
			}
			if isShallow {
				next := "Get them first: aergo fetch --unshallow SOURCE\nIf an archive or another replica keeps them: aergo bundle create FILE --shallow"
				return fault.New(fault.WouldBeIncomplete, next, "the bundle would lack the transactions of old blocks of %s, of which this replica has only the headers", h.Name)
			}
		}
	}
	return nil
}

// completeFiles returns the files of a bundle. It fails if this replica lacks the contents of one.
func (r *Replica) completeFiles(heads []sync.Head, known []objectstore.Hash) ([]objectstore.Hash, error) {
	names, err := r.filesSince(headBlocks(heads), known)
	if err != nil {
		return nil, err
	}
	lacking, err := r.lackingParts(names)
	if err != nil {
		return nil, err
	}
	if len(lacking) > 0 {
		return nil, missingFilesError(len(lacking))
	}
	return names, nil
}

func missingFilesError(count int) error {
	next := "Get them first, in a clone that is no peer: aergo fetch --files\nTo leave out the contents of all files, add --no-files."
	return fault.New(fault.WouldBeIncomplete, next, "the bundle would lack the contents of %d of the files, because this replica lacks them", count)
}
