package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"path/filepath"

	"github.com/cockroachdb/pebble/v2/vfs"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/sync"
)

// Clone copies a ledger to dir. It trusts only the ledger id; a zero id accepts any ledger of the
// source. If a clone was interrupted, call Clone again to continue it. Fetched.Err returns the errors of
// single branches.
func Clone(ctx context.Context, dir string, ledger objectstore.Hash, from Source, f FetchOptions, o Options) (_ *Repository, did Fetched, err error) {
	if err := ctx.Err(); err != nil {
		return nil, did, err
	}

	if dir, err = filepath.Abs(dir); err != nil {
		return nil, did, fmt.Errorf("making a clone: %w", err)
	}
	r, err := openCloning(dir, ledger, o)
	if err != nil {
		return nil, did, err
	}
	undo := func() {}
	if r != nil {
		did, err = r.replica().ResumeClone(ctx, from, f)
	} else {
		undo = cleanupFor(filepath.Join(dir, metaDir, "db"))
		r = &Repository{dir: dir}
		if err := r.createStore(nil, o); err != nil {
			return nil, did, err
		}
		if did, err = r.replica().Clone(ctx, ledger, from, f); err != nil && r.ledger.ID().IsZero() {
			_ = r.ledger.Store().Close() // the first error counts
			undo()
			return nil, did, err
		}
	}
	if err == nil {
		err = r.replica().FinishClone(did, f.Branches)
	}
	if err != nil {
		if err = errors.Join(err, r.Close()); fault.Is(err, fault.NoSuchBranch) { // there is no branch with which to continue
			undo()
		}
		return nil, did, err
	}
	_ = r.markFormat() // a server may run long before Close, which repeats this and returns its error
	return r, did, nil
}

// CloneInMemory is Clone for a replica in memory, as [InMemory] makes one.
func CloneInMemory(ctx context.Context, ledger objectstore.Hash, from Source, f FetchOptions, o Options) (*Repository, Fetched, error) {
	if err := ctx.Err(); err != nil {
		return nil, Fetched{}, err
	}
	r := &Repository{}
	r.configure(o)
	if err := r.openStore(vfs.NewMem(), o); err != nil {
		return nil, Fetched{}, err
	}

	did, err := r.replica().Clone(ctx, ledger, from, f)
	if err == nil {
		err = r.replica().FinishClone(did, f.Branches)
	}
	if err != nil {
		return nil, did, errors.Join(err, r.Close())
	}
	return r, did, nil
}

// openCloning opens a clone that was not completed, or returns nil if there is none.
func openCloning(dir string, ledger objectstore.Hash, o Options) (*Repository, error) {
	if at, err := Find(dir); err != nil || at != dir {
		return nil, nil
	}
	r, err := openOn(nil, dir, o)
	if fault.Is(err, fault.NoLedger) {
		return nil, nil // the clone was interrupted before the directory arrived
	}
	if err != nil {
		return nil, err
	}
	cloning, err := r.replica().Cloning()
	if cloning && (ledger.IsZero() || ledger == r.ledger.ID()) {
		return r, nil
	}
	if err == nil {
		err = fault.New(fault.AlreadyExists, "To fetch its new blocks: aergo -C "+dir+" fetch", "%s has a ledger already", dir)
	}
	return nil, errors.Join(err, r.Close())
}

// OpenFolder opens the ledger in a local folder read-only. The Source offers only the parts that key may
// read, or the public parts if key is nil. The ledger need not be trusted.
func OpenFolder(path string, key crypto.Signer, o Options) (_ Source, err error) {
	var pub []byte
	if key != nil {
		if pub, err = keys.PublicKey(key); err != nil {
			return nil, err
		}
	}
	r, err := openOrigin(path, o)
	if err != nil {
		return nil, err
	}
	store, _, err := r.connectBucket(Options{ReadOnly: true, Bucket: o.Bucket})
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return folder{Node{Repository: r, unpublished: true}, pub, store}, nil
}

type folder struct {
	Node
	key   []byte
	store *objectstore.Remote // nil if the ledger is not kept in a bucket
}

// Staleness returns an error if the folder may lack blocks of its bucket.
func (f folder) Staleness(ctx context.Context) error {
	if f.store == nil {
		return nil
	}
	next := "To update the folder, run aergo status in it. Then fetch again."
	if f.store.Bucket == nil {
		return fault.New(fault.StoreUnreachable, next, "%s may be behind its store (the ledger's bucket), which cannot be opened", f.dir)
	}
	if lags, err := f.ledger.Store().Lags(ctx, *f.store); err != nil {
		return fault.New(fault.StoreUnreachable, next, "%s may be behind its store (the ledger's bucket), which cannot be read", f.dir)
	} else if lags {
		return fault.New(fault.StoreUnreachable, next, "%s is behind its store (the ledger's bucket), which may have newer blocks", f.dir)
	}
	return nil
}

// IsFolder marks the Source of a local folder. Another Source that reads one, for example through its daemon, has the method too.
func (folder) IsFolder() {}

func (f folder) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := f.Readable(f.key)
	if err != nil {
		return sync.Answer{}, err
	}
	return sync.Local(ctx, what, q), nil
}

func (f folder) Close() { _ = f.Repository.Close() } // it was only read

// Files calls fn for each listed part of a file that the folder has.
func (f folder) Files(_ context.Context, list []sync.Parts, fn func(objectstore.Kind, []byte) error) error {
	from, err := f.Node.Files(f.key, false)
	if err != nil {
		return err
	}
	for _, p := range list {
		for _, id := range p.Chunks {
			if err := replicate.CopyPart(from, p.File, id, fn); err != nil {
				return err
			}
		}
	}
	return nil
}
