package replicate

import (
	"bytes"
	"context"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// filesSince returns the files that belong to a copy of some blocks: those that the blocks or their ancestors name, unless they are
// erased, or the owner of the known blocks has them already.
func (r *Replica) filesSince(heads, known []objectstore.Hash) (list []objectstore.Hash, err error) {
	names, err := ReferencedFiles(r.ledger)
	if err != nil {
		return nil, err
	}
	given, old := r.filesOfBlocks(heads), r.filesOfBlocks(known)
	old.rows = map[objectstore.Hash]bool{}

	for name := range slicesx.Set(names) {
		isGiven, err := given.mayRead(name)
		if err != nil {
			return nil, err
		}
		isOld, err := old.mayRead(name)
		if err != nil {
			return nil, err
		}
		isErased, err := r.ledger.ErasedFile(name)
		if err != nil {
			return nil, err
		}
		if isGiven && !isOld && !isErased {
			list = append(list, name)
		}
	}
	slices.SortFunc(list, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	return list, nil
}

// filesOfBranches is filesSince for the whole history of all branches.
func (r *Replica) filesOfBranches() ([]objectstore.Hash, error) {
	branches, err := r.ledger.Branches()
	if err != nil {
		return nil, err
	}
	return r.filesSince(slicesx.Map(branches, func(b ledger.Branch) objectstore.Hash { return b.Head }), nil)
}

// lackingParts returns the parts that this replica lacks, for each of some files that is incomplete.
func (r *Replica) lackingParts(names []objectstore.Hash) (list []sync.Parts, err error) {
	for _, name := range names {
		missing, err := r.files.Lacks(name)
		if err != nil {
			return nil, err
		}
		if len(missing) > 0 {
			list = append(list, sync.Parts{File: name, Chunks: missing})
		}
	}
	return list, nil
}

// MissingFiles counts the files of all branches that are incomplete, by the index.
func (r *Replica) MissingFiles() (int, error) {
	names, err := r.filesOfBranches()
	if err != nil {
		return 0, err
	}
	lacking, err := r.lackingParts(names)
	return len(lacking), err
}

// UnreadableFiles is MissingFiles, but reads all contents, so that it also counts the files that the disk has damaged.
func (r *Replica) UnreadableFiles(ctx context.Context) (count int, err error) {
	names, err := r.filesOfBranches()
	if err != nil {
		return 0, err
	}
	read := map[objectstore.Hash]bool{}
	for _, name := range names {
		err := r.eachNewPart(ctx, name, read, func(objectstore.Kind, []byte) error { return nil })
		shown := fault.Shown(err)
		isDamaged := shown != nil && shown.ID == fault.Damaged
		if isDamaged || errors.Is(err, objectstore.ErrNotFound) {
			count++
		} else if err != nil {
			return 0, err
		}
	}
	return count, nil
}

// eachNewPart calls fn for the parts of a file that are not in done, and adds them. Versions of a file share most of their parts.
func (r *Replica) eachNewPart(ctx context.Context, name objectstore.Hash, done map[objectstore.Hash]bool, fn func(objectstore.Kind, []byte) error) error {
	ids, err := r.files.Parts(name)
	if err != nil {
		return err
	}
	for _, id := range ids {
		if done[id] {
			continue
		}
		if err := ctx.Err(); err != nil {
			return err
		}
		kind, data, err := r.files.Get(id)
		if err != nil {
			return err
		}
		if err := fn(kind, data); err != nil {
			return err
		}
		done[id] = true
	}
	return nil
}

// checkFilesArrived fails if a push has sent heads whose new blocks name files that neither replica has. Files that are spread over
// the peers need not be in either.
func (r *Replica) checkFilesArrived(ctx context.Context, to Target, heads, known []objectstore.Hash) error {
	target, takesFiles := to.(fileTarget)
	if !takesFiles || len(heads) == 0 {
		return nil
	}
	wanted, err := r.ledger.WantedFiles()
	if err != nil || len(wanted) == 0 {
		return err
	}
	isSpread, err := ledger.SpreadsFiles(r.ledger)
	if err != nil || isSpread {
		return err
	}

	names, err := r.filesSince(heads, known)
	if err != nil {
		return err
	}
	lacking, err := r.lackingParts(names)
	if err != nil {
		return err
	}
	missing := 0
	err = queryMissingParts(ctx, target, lacking, func(lacks []sync.Parts) error {
		missing += len(lacks)
		return nil
	})
	if err != nil || missing == 0 {
		return err
	}
	return fault.New(fault.WouldBeIncomplete, "Get them from another replica, and push again: aergo fetch --files SOURCE",
		"the blocks have arrived, but not the contents of %d of their files, which this replica lacks", missing)
}
