package repo

import (
	"context"
	"crypto"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// refCloning is a ref that exists until a clone is complete.
const refCloning = "cloning"

// Clone copies a ledger to dir. It trusts only the ledger id; a zero id accepts any ledger of the
// source. If a clone was interrupted, call Clone again to continue it. Fetched.Err returns the errors of
// single branches.
func Clone(ctx context.Context, dir string, ledger objectstore.Hash, from Source, f FetchOptions, o Options) (_ *Repository, did Fetched, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, did, fmt.Errorf("making a clone: %w", err)
	}
	r, err := openCloning(dir, ledger, o)
	if err != nil {
		return nil, did, err
	}
	f.partial = true
	undo := func() {}
	if r != nil {
		did, err = r.Fetch(ctx, from, f)
	} else {
		undo = undoMaking(filepath.Join(dir, metaDir, "db"))
		r = &Repository{dir: dir}
		if err := r.make(nil, o); err != nil {
			return nil, did, err
		}
		if did, err = r.clone(ctx, ledger, from, f); err != nil && r.ledger.ID().IsZero() {
			_ = r.ledger.Store().Close() // the first error counts
			undo()
			return nil, did, err
		}
	}
	if err == nil {
		err = r.cloned(did, f.Branches)
	}
	if err != nil {
		if err = errors.Join(err, r.Close()); fault.Is(err, fault.NoSuchBranch) { // there is no branch with which to continue
			undo()
		}
		return nil, did, err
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
	_, err = r.ledger.Store().Ref(refCloning)
	if err == nil && (ledger.IsZero() || ledger == r.ledger.ID()) {
		return r, nil
	}
	if err == nil || errors.Is(err, objectstore.ErrNotFound) {
		err = fault.New(fault.AlreadyExists, "To fetch its new blocks: aergo -C "+dir+" fetch", "%s has a ledger already", dir)
	}
	return nil, errors.Join(err, r.Close())
}

// clone fetches a ledger into an empty store.
func (r *Repository) clone(ctx context.Context, ledger objectstore.Hash, from Source, o FetchOptions) (did Fetched, err error) {
	defer r.eraseAfter(&err)
	o.folder = isFolder(from)
	answer, err := from.Fetch(ctx, sync.Request{Ledger: ledger, Branches: o.Branches, Shallow: o.shallow()})
	if err != nil {
		return did, err
	}
	defer answer.Close()
	did.Stale = staleness(ctx, from)
	err = r.receive(ctx, answer.Reader, &did, o, ledger, func(list []chain) error {
		batch := r.ledger.Store().NewBatch()
		defer batch.Close()
		if err := adopt(batch, list, true); err != nil {
			return err
		}
		if err := errors.Join(batch.SetRef(refCloning, nil, []byte{1}), copied(batch, r.ledger.Store(), list[0].ledger)); err != nil {
			return err
		}
		if err := batch.Commit(); err != nil {
			return err
		}
		return r.ledger.Load()
	})
	return did, r.fetchFiles(ctx, from, o, &did, err)
}

// cloned completes a clone. It sets the current branch: main, if the clone has it.
func (r *Repository) cloned(did Fetched, wanted []string) error {
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}
	if len(records) == 0 {
		for _, b := range did.Branches {
			if b.Refused != nil {
				return b.Refused
			}
		}
		if len(wanted) > 0 {
			return fault.New(fault.NoSuchBranch, "Check the pattern, or leave out --branch to get all branches that you can read.", "the source has no branch %s that you can read", strings.Join(wanted, " or "))
		}
		return fault.New(fault.NoSuchBranch, "Ask the owner which branches you may read.", "the source has no branch that you can read")
	}
	current := records[0].Name
	if _, err := branch.Lookup(r.ledger.Store(), branch.Main); err == nil {
		current = branch.Main
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		if err := b.SetRef(refCloning, []byte{1}, nil); err != nil {
			return err
		}
		return branch.SetCurrent(b, r.ledger.Store(), current)
	})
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
	store, _, err := r.remote(Options{ReadOnly: true, Bucket: o.Bucket})
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return folder{Node{Repository: r, all: true}, pub, store}, nil
}

type folder struct {
	Node
	key   []byte
	store *objectstore.Remote // nil if the ledger is not kept in a bucket
}

// staleness returns an error if a source is a folder that may lack blocks of its store.
func staleness(ctx context.Context, from Source) error {
	f, ok := from.(folder)
	if !ok || f.store == nil {
		return nil
	}
	next := "To update the folder, run aergo status in it. Then fetch again."
	if f.store.Bucket == nil {
		return fault.New(fault.StoreUnreachable, next, "%s may be behind its store, which cannot be opened", f.dir)
	}
	if lags, err := f.ledger.Store().Lags(ctx, *f.store); err != nil {
		return fault.New(fault.StoreUnreachable, next, "%s may be behind its store, which cannot be read", f.dir)
	} else if lags {
		return fault.New(fault.StoreUnreachable, next, "%s is behind its store, which may have newer blocks", f.dir)
	}
	return nil
}

// IsFolder marks the Source of a local folder. Another Source that reads one, for example through its daemon, has the method too.
func (folder) IsFolder() {}

func isFolder(from Source) bool {
	_, is := from.(interface{ IsFolder() })
	return is
}

func (f folder) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	what, err := f.Readable(f.key)
	if err != nil {
		return sync.Answer{}, err
	}
	return sync.Local(ctx, what, q), nil
}

func (f folder) Close() { _ = f.Repository.Close() } // it was only read
