package repo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
)

// staleBeforeSigning is marks.MayBeStale for a caller that is about to sign.
func (r *Repository) staleBeforeSigning(id objectstore.Hash) (bool, error) {
	if err := r.beforeSigning(); err != nil {
		return false, err
	}
	return marks.MayBeStale(r.ledger.Store(), id)
}

// mayProduce checks whether an account may make the next block of a branch, or publish its head, in
// this replica.
func (r *Repository) mayProduce(state dd.State, account objectstore.Account, rec branch.Record) error {
	if err := r.ledger.MayProduce(state, account, rec); err != nil {
		return err
	}
	if bft, err := validatorset.Active(r.ledger, rec.ID); err != nil {
		return err
	} else if bft { // the directory names one producer, but the validator set has not handed the branch over yet
		return ledger.NotAlone(rec)
	}
	if is, err := r.staleBeforeSigning(rec.ID); !is || err != nil {
		return err
	}
	return staleBranchError(r.ledger, rec)
}

func staleBranchError(l *ledger.Ledger, rec branch.Record) error {
	head, err := l.History().ReadHead(l.Store(), rec.ID)
	if err != nil {
		return err
	}
	return staleError("branch "+string(rec.Name), string(rec.Name), uint64(head.Number), head.ID)
}

// mayExtendDirectory checks whether the next block of the directory can be made in this replica.
func (r *Repository) mayExtendDirectory(head dd.State) error {
	if is, err := r.staleBeforeSigning(r.ledger.ID()); !is || err != nil {
		return err
	}
	return staleError("the directory", r.ledger.Current(), head.Block().Number, head.Block().ID)
}

func staleError(what, name string, number uint64, id objectstore.Hash) error {
	return fault.New(fault.RestoredFolder, fmt.Sprintf("Fetch the newest blocks from a server: aergo fetch ADDRESS\nIf no other replica has newer blocks or will make any: aergo branch restore %s\nIf you only moved the folder, and no longer use the old one: aergo branch restore --all", name),
		"%s was copied up to block #%d %s, and the original may have newer blocks. If you make a second block #%d here, the two blocks contradict each other, and anybody can prove it", what, number, id.Short(), number+1)
}

// CannotSign returns an error if one of the accounts, or this machine, is a producer but would be refused a block here: because
// the folder was restored from a backup (AG0557), or because the directory
// rejects the history of a registered branch (AG0509, AG0552). It changes nothing.
func (s Node) CannotSign(accounts ...objectstore.Account) error {
	if err := s.checkOpen(); err != nil {
		return err
	}

	if s.sealer != nil {
		accounts = append(slices.Clone(accounts), keys.Account(s.sealer))
	}
	if err := signingObstacle(s.ledger, accounts); err != nil {
		return health.Failure("signing blocks", err)
	}
	if err := s.checkProducedHistories(accounts); err != nil {
		return health.Failure("signing blocks", err)
	}
	return nil
}

// restoredCause explains a staleError to somebody who has not asked for a block.
const restoredCause = "this folder was restored from a backup, or copied: %w"

func signingObstacle(l *ledger.Ledger, accounts []objectstore.Account) error {
	marked, err := marks.AnyRestored(l.Store())
	if err != nil || !marked { // the health check asks often
		return err
	}
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	records, err := branch.Branches(l.Store())
	if err != nil {
		return err
	}
	for _, rec := range records {
		produces := slices.ContainsFunc(accounts, func(a objectstore.Account) bool { return l.MayProduce(state, a, rec) == nil })
		if is, err := marks.Restored(l.Store(), rec.ID); err != nil {
			return err
		} else if is && produces {
			return fmt.Errorf(restoredCause, staleBranchError(l, rec))
		}
	}
	if is, err := marks.Restored(l.Store(), l.ID()); err != nil || !is || !slices.Contains(accounts, state.Producer()) {
		return err
	}
	return fmt.Errorf(restoredCause, staleError("the directory", l.Current(), state.Block().Number, state.Block().ID))
}
