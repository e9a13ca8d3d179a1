package repo

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validator"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/commit"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// bftAdapter is the repository as the validator of one branch sees it. It implements [validator.Repository], which describes the
// exported methods.
type bftAdapter struct {
	r   *Repository
	key crypto.Signer
	rec branch.Record

	lineage *branch.Lineage // of the last proposal; the validator takes one at a time
}

func (s bftAdapter) Changed() <-chan struct{} { return s.r.changed.Next() }
func (s bftAdapter) Update(change func(objectstore.Batch) error) error {
	return s.r.pipeline.Update(change)
}
func (s bftAdapter) Place() (string, error)               { return s.r.placeOfVote() }
func (s bftAdapter) OwnsVotes(place string) (bool, error) { return s.r.ownsVotes(place) }

func (s bftAdapter) Approve(a dd.SignedApproval, id objectstore.Hash) error {
	_, err := s.r.storeApproval(a, id)
	return err
}

// proposer returns the signer of a block in a round.
func (s bftAdapter) proposer(round validator.BlockContext) (signer, error) {
	state, err := s.r.ledger.DD().Head()
	if err != nil {
		return signer{}, err
	}
	by, err := identityOf(state, s.key)
	return signer{r: s.r, identity: by, sealer: by, record: s.rec, round: &round}, err
}

func (s bftAdapter) Merge(ctx context.Context, round validator.BlockContext, st request.Status) (objectstore.Hash, error) {
	by, err := s.proposer(round)
	if err != nil {
		return objectstore.Hash{}, fault.Mark(err, fault.NotProducer, "") // this validator's local error is no verdict on the merge
	}
	return s.r.proposeMerge(ctx, by, st)
}

// begin starts the block of a round, or with a nil round a preview on the head.
func (s bftAdapter) begin(round *validator.BlockContext) (_ *draft, err error) {
	var by signer
	if round == nil {
		by, err = s.r.previewSigner(string(s.rec.Name))
	} else {
		by, err = s.proposer(*round)
	}
	if err != nil {
		return nil, err
	}
	return s.r.begin(by, s.r.ledger.Now(), commit.Ordinary)
}

func (s bftAdapter) Run(ctx context.Context, round *validator.BlockContext, calls []sqlcontract.Transaction) (ran validator.RunResult, err error) {
	verified, invalid := s.r.ledger.Verifier().VerifyAll(calls)
	refused := make([]error, len(calls))
	d, err := s.begin(round)
	if err != nil {
		return ran, err
	}
	defer d.Abort()
	until := time.Now().Add(validator.RoundTime / 4)
	_, err = d.RunAll(0, len(calls), func(i int) error {
		if invalid[i] != nil || time.Now().After(until) {
			return nil
		}
		_, err := d.runSigned(verified[i])
		if isNotAdmitted(err) {
			refused[i], err = err, nil
		}
		return err
	})
	if err != nil {
		return ran, err
	}
	ran = validator.RunResult{OnHead: d.Parent().ID == d.Head(), Invalid: invalid, Refused: refused}
	if round == nil || d.Session().Len() == 0 {
		return ran, nil
	}
	block, err := d.finish(ctx, nil)
	ran.Block = block.ID
	return ran, err
}

func (s bftAdapter) Encode(ctx context.Context, id objectstore.Hash, has ...objectstore.Hash) ([]byte, error) {
	return s.r.replica().EncodeBlocks(ctx, s.rec, id, has...)
}

func (s bftAdapter) Take(ctx context.Context, last objectstore.Hash, body []byte, as validator.Purpose) error {
	if as == validator.Proposal { // a vote helps to make the block
		if err := s.r.ledger.CheckWritable(); err != nil {
			return fault.Mark(err, fault.NeedsEngine2, "") // no verdict on the leader
		}
	}
	if as == validator.Proposal && s.r.replica().ConfirmProposal(ctx, s.rec, last, body, s.lineage, s.r.slow) == nil {
		return nil
	}
	for {
		blocks, err := s.r.replica().ReceiveBlocks(ctx, s.rec, last, body, as == validator.Proposal)
		if err == nil && as != validator.Missed {
			if blocks, err = s.execute(ctx, blocks); as == validator.Proposal && len(blocks) > 0 { // its leader may have put false rows beside an erased call
				err = errors.New("it cannot be executed in full, because something that it needs was erased or is not in this replica")
			}
		}
		var other *objectstore.ConflictError // a fetch stored blocks at the same time
		if !errors.As(err, &other) || ctx.Err() != nil {
			return err
		}
	}
}

// execute runs the transactions of the blocks that never ran here. Blocks of other branches use a
// separate working tree, so that they do not delay the blocks of this branch.
// It returns the blocks that it could not execute in full.
func (s bftAdapter) execute(ctx context.Context, blocks []objectstore.Hash) ([]objectstore.Hash, error) {
	var own, others []objectstore.Hash
	for _, id := range blocks {
		if b, err := s.r.ledger.History().Read(id); err != nil {
			return nil, err
		} else if b.Branch == s.rec.ID {
			own = append(own, id)
		} else {
			others = append(others, id)
		}
	}
	others, err := s.executeIn(ctx, commit.SourceLane, others)
	if err != nil {
		return nil, err
	}
	own, err = s.executeIn(ctx, s.rec.ID, own)
	return append(others, own...), err
}

// executeIn executes blocks in the working tree of the branch on.
func (s bftAdapter) executeIn(ctx context.Context, on branch.ID, blocks []objectstore.Hash) (skipped []objectstore.Hash, err error) {
	r := s.r
	executed := func(id objectstore.Hash) bool {
		unexecuted, err := marks.Unexecuted(id).IsSet(r.ledger.Store())
		return err == nil && !unexecuted
	}
	if blocks = slices.DeleteFunc(blocks, executed); len(blocks) == 0 {
		return nil, nil
	}
	err = r.pipeline.WithTree(on, s.rec.ID, r.slow, func(tree *sqlcontract.Tree) (err error) {
		if blocks = slices.DeleteFunc(blocks, executed); len(blocks) == 0 { // another goroutine was faster
			return nil
		}
		if skipped, err = audit.Execute(ctx, r.ledger, tree, blocks); err != nil {
			return err
		}
		return markExecuted(r.ledger, blocks, skipped)
	})
	if err != nil {
		return nil, err
	}
	return skipped, nil
}

func (s bftAdapter) Prepare(ctx context.Context, source, target objectstore.Hash, byCell bool) error {
	blocks, relied, err := unexecutedBlocks(s.r.ledger, source, target, byCell)
	if err != nil {
		return err
	}
	skipped, err := s.execute(ctx, blocks)
	return cmp.Or(err, checkReliedOn(skipped, relied))
}

func (s bftAdapter) CheckMerge(ctx context.Context, b branch.Block) error {
	if b.MergeRecord.IsZero() {
		return nil
	}
	// The leader may have named an older directory block, from before the present protection.
	rec, err := branch.ReadMergeRecord(s.r.ledger.Store(), b.MergeRecord)
	if err != nil {
		return err
	}
	state, err := s.r.ledger.DD().Head()
	if err == nil {
		err = audit.Guard(state, b.Header, rec)
	}
	if err != nil || len(b.Parents) < 2 {
		return err
	}
	if rec.Kind == branch.Consistent {
		if err := checkNoOverwrite(s.r.ledger, state, b, rec); err != nil {
			return err
		}
	}
	source, target := b.Parents[1], b.Parents[0]
	if err := s.r.ledger.MayMerge(source); err != nil {
		return err
	}
	if err := validatorset.CheckMerge(s.r.ledger, source, target); err != nil {
		return fault.Mark(err, fault.Unreachable, "") // perhaps its certificate has not come yet
	}
	if err := audit.Unrevoked(s.r.ledger, source, target); err != nil {
		return err
	}
	return s.Prepare(ctx, source, target, rec.Kind == branch.Consistent)
}

func (s bftAdapter) Advance(id objectstore.Hash, certificate []byte, then func(before objectstore.Hash) error) error {
	r := s.r
	defer r.pipeline.Exclusive()()
	head, err := branch.Head(r.ledger.Store(), s.rec.ID)
	if err != nil {
		return err
	}
	if below, err := r.ledger.History().OnLine(id, head); err != nil || below {
		return err // it was final already
	}
	if above, err := r.ledger.History().OnLine(head, id); err != nil || !above {
		return errors.Join(err, fmt.Errorf("final block %s is not above the head of %s, %s", id.Short(), s.rec.Name, head.Short()))
	}
	b := r.ledger.Store().NewBatch()
	defer b.Close()
	if err := validatorset.SetCertificate(r.ledger, b, s.rec.ID, certificate); err != nil {
		return err
	}
	if err := branch.Advance(b, s.rec.ID, head, id); err != nil {
		return err
	}
	if err := b.Commit(); err != nil {
		return err
	}
	defer r.changed.Send() // a signal without a change would make the validator repeat a failed commit at once
	return then(head)
}
