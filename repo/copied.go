package repo

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// refCopied, with the id of a branch, is a ref that exists while another copy may have newer blocks
// of the branch. With the id of the ledger, it means the directory. Meanwhile the producer makes no
// block here, because a second block with the same number would be evidence against him.
// A clone gets these refs, and so does a folder that was restored or copied, see checkPlace.
const refCopied = "copied/"

// copied notes that another copy may have newer blocks of a branch, or of the directory.
func copied(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := isCopied(store, id); is || err != nil {
		return err
	}
	return b.SetRef(refCopied+id.String(), nil, []byte{1})
}

// refRestored accompanies a refCopied that was set because the folder was restored or copied. A clone is expected to sign
// nothing, but a restored folder is not, so Node.CannotSign reports it.
const refRestored = "restored/"

// restored is copied for a folder that was restored or copied.
func restored(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := isCopied(store, id); is || err != nil {
		return err
	}
	return errors.Join(copied(b, store, id), setRestored(b, store, id, []byte{1}))
}

func setRestored(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash, value []byte) error {
	old, err := store.Ref(refRestored + id.String())
	if _, err := objectstore.Exists(old, err); err != nil || bytes.Equal(old, value) {
		return err
	}
	return b.SetRef(refRestored+id.String(), old, value)
}

func isRestored(store *objectstore.DB, id objectstore.Hash) (bool, error) {
	if is, err := objectstore.Exists(store.Ref(refRestored + id.String())); !is || err != nil {
		return false, err
	}
	return isCopied(store, id) // an earlier version removes only this ref
}

// goesOn notes that no other copy has newer blocks of a branch, or of the directory.
func goesOn(b objectstore.Batch, store *objectstore.DB, id objectstore.Hash) error {
	if is, err := isCopied(store, id); !is || err != nil {
		return err
	}
	return errors.Join(b.SetRef(refCopied+id.String(), []byte{1}, nil), setRestored(b, store, id, nil))
}

func isCopied(store *objectstore.DB, id objectstore.Hash) (bool, error) {
	return objectstore.Exists(store.Ref(refCopied + id.String()))
}

// mayBeBehind is isCopied for a caller that is about to sign.
func (r *Repository) mayBeBehind(id objectstore.Hash) (bool, error) {
	if err := r.beforeSigning(); err != nil {
		return false, err
	}
	return isCopied(r.ledger.Store(), id)
}

// mayProduce checks whether an account may make the next block of a branch, or publish its head, in
// this copy.
func (r *Repository) mayProduce(state dd.State, account objectstore.Account, rec branch.Record) error {
	if err := r.ledger.MayProduce(state, account, rec); err != nil {
		return err
	}
	if together, err := validatorset.Active(r.ledger, rec.ID); err != nil {
		return err
	} else if together { // the directory names one producer, but the council has not handed the branch over yet
		return ledger.NotAlone(rec)
	}
	if is, err := r.mayBeBehind(rec.ID); !is || err != nil {
		return err
	}
	return r.branchMayBeOld(rec)
}

func (r *Repository) branchMayBeOld(rec branch.Record) error {
	head, err := r.ledger.History().ReadHead(r.ledger.Store(), rec.ID)
	if err != nil {
		return err
	}
	return mayBeOld("branch "+string(rec.Name), string(rec.Name), uint64(head.Number), head.ID)
}

// mayDirect checks whether the next block of the directory can be made in this copy.
func (r *Repository) mayDirect(head dd.State) error {
	if is, err := r.mayBeBehind(r.ledger.ID()); !is || err != nil {
		return err
	}
	return mayBeOld("the directory", r.ledger.Current(), head.Block().Number, head.Block().ID)
}

func mayBeOld(what, name string, number uint64, id objectstore.Hash) error {
	return fault.New(fault.RestoredFolder, fmt.Sprintf("Fetch the newest blocks from a server: aergo fetch ADDRESS\nIf no other copy has newer blocks or will make any: aergo branch restore %s\nIf you only moved the folder, and no longer use the old one: aergo branch restore --all", name),
		"%s was copied up to block #%d %s, and the other copy may have newer blocks. If you make a second block #%d here, the two blocks contradict each other, and anybody can prove it", what, number, id.Short(), number+1)
}

// compare notes which branches are up to date after a fetch: those with the same head on the server
// as here. It ignores branches whose blocks the server makes itself, because the server can make
// another block at any time.
func (r *Repository) compare(from *sync.Reader, did *Fetched) error {
	if !from.Live {
		return nil
	}
	l := r.ledger
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		if !did.directory.IsZero() && !slices.Contains(from.Producers, string(state.Producer())) {
			if err := goesOn(b, l.Store(), l.ID()); err != nil {
				return err
			}
		}
		for _, is := range did.Branches {
			if is.Refused != nil || is.Head != is.shown {
				continue
			}
			rec, err := l.Record(is.Name)
			if err != nil {
				return err
			}
			if slices.ContainsFunc(from.Producers, func(a string) bool { return l.MayProduce(state, objectstore.Account(a), rec) == nil }) {
				continue
			}
			if err := goesOn(b, l.Store(), rec.ID); err != nil {
				return err
			}
		}
		return nil
	})
}

// brings returns the newest directory block of this copy if a chain has it, otherwise zero.
func (r *Repository) brings(c chain) (objectstore.Hash, error) {
	head, err := r.ledger.DD().Head()
	if err == nil && slices.ContainsFunc(c.blocks, func(b dd.SealedBlock) bool {
		return objectstore.Sum(objectstore.KindDirectoryBlock, b.Data) == head.Block().ID
	}) {
		return head.Block().ID, nil
	}
	return objectstore.Hash{}, err
}
