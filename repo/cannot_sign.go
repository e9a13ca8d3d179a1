package repo

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/health"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CannotSign returns an error if one of the accounts, or this machine, is a producer but would be refused a block here: because
// the folder was restored from a backup (AG0557), or because the program has another SQLite (AG0940). It changes nothing.
func (s Node) CannotSign(accounts ...objectstore.Account) error {
	if s.sealer != nil {
		accounts = append(slices.Clone(accounts), keys.Account(s.sealer))
	}
	if err := s.signingObstacle(accounts); err != nil {
		return health.Failure("signing blocks", err)
	}
	return nil
}

func (r *Repository) signingObstacle(accounts []objectstore.Account) error {
	l, otherSQLite := r.ledger, sqlcontract.CheckSQLite()
	marked, err := marks.AnyRestored(l.Store())
	if err != nil || !marked && otherSQLite == nil { // the health check asks often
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
	const cause = "this folder was restored from a backup, or copied: %w"
	for _, rec := range records {
		validators, err := validatorset.Producers(l, rec.ID)
		if err != nil {
			return err
		}
		produces := slices.ContainsFunc(accounts, func(a objectstore.Account) bool { return l.MayProduce(state, a, rec) == nil })
		votes := slices.ContainsFunc(accounts, func(a objectstore.Account) bool { return slices.Contains(validators, a) })
		if otherSQLite != nil && (produces || votes) {
			return otherSQLite
		}
		if is, err := marks.Restored(l.Store(), rec.ID); err != nil {
			return err
		} else if is && produces {
			return fmt.Errorf(cause, r.branchMayBeOld(rec))
		}
	}
	if is, err := marks.Restored(l.Store(), l.ID()); err != nil || !is || !slices.Contains(accounts, state.Producer()) {
		return err
	}
	return fmt.Errorf(cause, mayBeOld("the directory", l.Current(), state.Block().Number, state.Block().ID))
}
