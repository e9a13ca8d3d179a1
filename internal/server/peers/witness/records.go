package witness

import (
	"cmp"
	"context"
	"math"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// recordsOf returns what a witness has recorded of a ledger. It fails if that is nothing: a ledger that was made anew has another id.
func recordsOf(ctx context.Context, w *repo.Repository, of objectstore.Hash) (list []stamp.Finding, err error) {
	l := w.Ledger()
	none := fault.New(fault.NoSuchEntry, "Compare the ids of both ledgers with those that you expect.", "the witness %s has recorded no head of ledger %s", l.ID().Short(), of.Short())
	if deployed, err := Deployed(l, Records()); !deployed {
		return nil, cmp.Or[error](err, none)
	}
	rows, err := w.Query(ctx, stamp.WitnessBranch, "SELECT branch, number, block, recorded, height FROM witness.witnessed_head WHERE ledger = ?1 ORDER BY branch, number", of.String())
	if err != nil {
		return nil, err
	}
	defer rows.Close()
	first := int64(math.MaxInt64)
	for rows.Next() {
		var on, block string
		var number, recorded, height int64
		if err := rows.Scan(&on, &number, &block, &recorded, &height); err != nil {
			return nil, err
		}
		h := stamp.Head{Ledger: of, Number: branch.Number(number)}
		if err := cmp.Or(h.Branch.UnmarshalText([]byte(on)), h.Block.UnmarshalText([]byte(block))); err != nil {
			return nil, err
		}
		list, first = append(list, h.RecordedBy(l.ID(), time.UnixMilli(recorded))), min(first, height)
	}
	if err := rows.Err(); err != nil || len(list) == 0 {
		return nil, cmp.Or[error](err, none)
	}
	return list, checkOwner(l, first)
}

// MayWitness fails unless an account speaks for a ledger, so that its contract for records counts.
func MayWitness(l *ledger.Ledger, account objectstore.Account) error {
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	return administers(state, account)
}

func administers(state dd.State, account objectstore.Account) error {
	return dd.Decide(state, dd.Question{Account: account, Right: dd.RightAdmin, Name: stamp.WitnessBranch})
}

// checkOwner fails unless the owner of the records, who admits the reporters, is an admin or was one in the block with a number.
func checkOwner(l *ledger.Ledger, number int64) error {
	_, info, err1 := l.Contract(stamp.WitnessBranch, stamp.WitnessContract)
	head, err2 := l.Resolve(stamp.WitnessBranch)
	if err := cmp.Or(err1, err2); err != nil || MayWitness(l, info.Owner) == nil {
		return err
	}
	id, err := l.History().AtNumber(head, branch.Number(number))
	if err != nil {
		return err
	}
	b, err := l.History().Read(id)
	if err != nil {
		return err
	}
	state, err := l.DD().At(b.Directory)
	if err != nil {
		return err
	}
	if err = administers(state, info.Owner); ledger.IsDenial(err) {
		err = fault.New(fault.InvalidStamp, "", "the records in ledger %s do not count, because their contract belongs to no admin", l.ID().Short())
	}
	return err
}
