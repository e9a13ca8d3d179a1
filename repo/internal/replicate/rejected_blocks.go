package replicate

import (
	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
)

// newestValid is ledger.Remains, but it also leaves out a block that the directory rejects, with all later ones, once a new epoch
// has begun before that block. Without such an epoch the blocks stay, because others rely on them.
func newestValid(l *ledger.Ledger, state dd.State, rec branch.Record) (branch.Block, error) {
	head, err := l.Remains(state, rec)
	if err != nil {
		return head, err
	}
	known, _, err := state.Branch(rec.ID)
	if err != nil {
		return head, err
	}
	if known.Epoch == 0 || known.Anchor == nil || known.Together() || head.Ledger != l.ID() || len(head.Parents) == 0 {
		return head, nil
	}

	then, err := l.DD().At(head.Directory)
	if err != nil {
		return head, err
	}
	was, _, err := then.Branch(rec.ID)
	if err != nil || was.Epoch == known.Epoch {
		return head, err
	}

	rejected, err := audit.FirstRejected(l, state, rec, head.ID)
	if err != nil || rejected == nil {
		return head, err
	}
	valid := rejected.Block.Parents[0]
	keepsAnchor, err := ledger.OnLine(l.History(), known.Anchor.Block, valid)
	if err != nil || !keepsAnchor {
		return head, err
	}
	return l.History().Read(valid)
}

// isRevokedDraft reports whether a revocation has made the history of an unregistered branch invalid. Every reader would refuse it.
func (r *Replica) isRevokedDraft(state dd.State, rec branch.Record, head objectstore.Hash) (bool, error) {
	if !state.AnyRevoked() || head.IsZero() {
		return false, nil
	}
	_, registered, err := state.Branch(rec.ID)
	if err != nil || registered {
		return false, err
	}
	rejected, err := audit.FirstRejected(r.ledger, state, rec, head)
	return rejected != nil, err
}

// adviseOnRevoked adds the way out to the refusal of a registered branch that has a revoked signature.
func (in *receiver) adviseOnRevoked(is *FetchedBranch) error {
	if !fault.Is(is.Refused, fault.KeyRevoked) {
		return nil
	}
	known, registered, err := in.ledger.DD().Branch(is.id)
	if err != nil || !registered {
		return err
	}
	is.Refused = fault.New(fault.KeyRevoked, audit.RepairAdvice(in.ledger, known, objectstore.Hash{}, is.Refused), "%w", is.Refused)
	return nil
}
