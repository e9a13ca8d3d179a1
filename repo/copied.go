package repo

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// mayBeBehind is marks.MayBeStale for a caller that is about to sign.
func (r *Repository) mayBeBehind(id objectstore.Hash) (bool, error) {
	if err := r.beforeSigning(); err != nil {
		return false, err
	}
	return marks.MayBeStale(r.ledger.Store(), id)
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
