package repo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/gc"
)

// An ArchivePlace keeps one bundle, for example in a file.
type ArchivePlace interface {
	// String returns the name under which errors and other replicas tell people of the archive.
	String() string
	// Create stores the output of write durably. It fails with fs.ErrExist if the place is taken.
	Create(write func(io.Writer) error) error
	// Open reads the stored bundle.
	Open() (io.ReadSeekCloser, error)
}

// Archived is the result of Archive.
type Archived struct {
	Blocks, Transactions int
	HeldBy               []string // the branches and merges that need older blocks, which therefore stay
	Before, After        int64    // bytes of the store on this machine, without working trees and files
}

// Archive moves the transactions, receipts and changes of the blocks before a revision to a bundle, and frees their space. Headers
// stay, and so does all that a merge of the present branches needs. Whatever needs an archived block then fails with AG0205 and
// names the place; FetchOptions.Unshallow brings the blocks back.
//
// The bundle is that of WriteBundle for key. With files, it has their contents, because clones no longer learn of the earlier
// versions. Archive deletes nothing before it has cloned the stored bundle into a
// temporary folder and executed it again. It never overwrites a bundle, but uses one that has the blocks. So after an interruption,
// call it again. With a nil place, Archive only returns what it would move.
func (r *Repository) Archive(ctx context.Context, key crypto.Signer, before string, to ArchivePlace, files bool) (did Archived, err error) {
	if err := r.admitWriteUnless(ctx, to == nil); err != nil {
		return did, err
	}

	if err := r.ledger.CheckUnrestricted("archive blocks"); err != nil {
		return did, err
	}
	id, err := r.ledger.Resolve(before)
	if err != nil {
		return did, err
	}
	cut, err := gc.CutBefore(ctx, r.ledger, id)
	size := r.storeSize()
	did = Archived{len(cut.Blocks), cut.Transactions, cut.HeldBy, size, size}
	if err != nil || to == nil {
		return did, err
	}
	archive := branch.Archive{Place: to.String(), First: cut.First, Last: cut.Last}
	if err := cmp.Or(archive.Check(), r.ledger.Store().Writable()); err != nil {
		return did, err
	}
	if len(cut.Blocks) > 0 {
		if archive.Newest, err = r.writeArchive(ctx, key, cut, to, files); err != nil {
			return did, err
		}
	}
	err = r.collector.Drop(ctx, cut, archive)
	did.After = r.storeSize()
	return did, err
}

// writeArchive writes and verifies an archive. It returns the time of its newest block.
func (r *Repository) writeArchive(ctx context.Context, key crypto.Signer, cut gc.Cut, to ArchivePlace, files bool) (newest int64, err error) {
	o := BundleOptions{NoFiles: !files, NoWaiting: true, NoLocal: true, Shallow: true} // the replica keeps these, and earlier archives the old blocks
	err = to.Create(func(w io.Writer) error { return r.WriteBundle(ctx, w, key, o) })
	taken := errors.Is(err, fs.ErrExist)
	if err != nil && !taken {
		return 0, err
	}
	switch newest, err = r.verifyArchive(ctx, cut, to, FetchOptions{Execute: math.MaxInt, NoFiles: !files, Unpublished: key == nil}); {
	case err == nil:
		return newest, nil
	case taken && !fault.IsLocalFailure(err) && ctx.Err() == nil:
		return 0, fault.New(fault.OutputExists, "Choose another name.", "%s exists already, and is no archive of these blocks: %v", to, err)
	}
	return 0, fmt.Errorf("nothing was removed, because the archive %s could not be verified: %w", to, err)
}

// verifyArchive checks that a clone of the archive has all blocks of a cut, and the files that the options ask for.
func (r *Repository) verifyArchive(ctx context.Context, cut gc.Cut, at ArchivePlace, o FetchOptions) (newest int64, err error) {
	file, err := at.Open()
	if err != nil {
		return 0, err
	}
	from := ReadBundle(file)
	defer from.Close()
	dir, err := tempdir.New("archive")
	if err != nil {
		return 0, fault.MarkOS(err)
	}
	defer dir.Remove()
	clone, did, err := Clone(ctx, dir.Path, r.ledger.ID(), from, o, Options{Now: r.clock})
	if err != nil {
		return 0, err
	}
	defer clone.Close()
	if err := did.Err(); err != nil {
		return 0, err
	}
	if did.NoFiles > 0 && !o.NoFiles {
		return 0, fault.New(fault.WouldBeIncomplete, "Choose another name.", "it lacks the contents of %d of the files", did.NoFiles)
	}
	history, missing := clone.ledger.History(), slicesx.Set(cut.Blocks)
	for b, err := range history.Walk(false, slicesx.Map(did.Branches, func(b FetchedBranch) objectstore.Hash { return b.Head })...) {
		if err != nil {
			return 0, err
		}
		if shallow, err := history.Shallow(b.ID); err != nil {
			return 0, err
		} else if !shallow {
			delete(missing, b.ID)
		}
		newest = max(newest, b.Time)
	}
	if len(missing) > 0 {
		return 0, fault.New(fault.HistoryMissing, "Use the key of the producer, which can publish the newest blocks, and another name.", "it lacks %d of the blocks", len(missing))
	}
	return newest, nil
}
