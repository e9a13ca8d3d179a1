package audit

import (
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// agrees tells whether a verdict and its receipt have the same result.
func agrees(v branch.Verdict, r sqlcontract.Receipt) bool {
	if r.Status == sqlcontract.StatusExcluded {
		return v.Transaction == r.Transaction && v.Code == branch.Excluded && r.Code == fmt.Sprintf("AG%04d", v.Reason)
	}
	return v.Transaction == r.Transaction && v.Code != branch.Excluded && r.Status == sqlcontract.StatusOK
}

// picked checks the merge record of a picked block without executing the block. The record must
// have a verdict for each transaction that agrees with its receipt, and a valid source block for
// each transaction.
func (v *run) picked(b branch.Block, rec branch.MergeRecord, txs []ledger.Body, receipts []sqlcontract.Receipt) error {
	sources := sources{v: v, known: map[objectstore.Hash]source{}}
	for i, verdict := range rec.Verdicts {
		t, receipt := txs[i], receipts[i]
		if !agrees(verdict, receipt) {
			return fmt.Errorf("verdict %d of the merge record contradicts receipt %d", i, i)
		}
		if t.Header.OfMerge() {
			return fmt.Errorf("transaction %s is the patch of a merge, which cannot be picked", t.Id.Short())
		}
		if receipt.Status == sqlcontract.StatusOK && t.Header.Stays && string(t.Header.Branch) != string(b.Branch[:]) {
			return fmt.Errorf("transaction %s was made on a scratch branch, and such a transaction cannot leave its branch", t.Id.Short())
		}
		// Such a transaction needs no source. After a rebase its source block is on no branch, and may be missing. If that were checked
		// when it exists, the result would depend on the blocks that a verifier has.
		if t.Header.IsSignedFor(b.Branch) {
			continue
		}
		if err := sources.follow(b, verdict, t.Header); err != nil {
			return fmt.Errorf("the source of picked transaction %s: %w", t.Id.Short(), err)
		}
	}
	return nil
}

// source is a source block of picked transactions. Its producer had the right to make it.
type source struct {
	branch.Block
	imported bool
	holds    map[objectstore.Hash]bool             // ids of its transactions
	from     map[objectstore.Hash]objectstore.Hash // source block of each transaction by its merge record; nil if it has no record
}

// sources caches the source blocks of one merge record, because many transactions usually come from
// one block.
type sources struct {
	v     *run
	known map[objectstore.Hash]source
	size  int // number of transactions in known
}

// follow follows a picked transaction back to a block of the branch for which it was signed. The
// producer of each block on the way must have had the right to make the block, and the block must
// list the transaction. A block of another branch must name its own source.
func (s *sources) follow(b branch.Block, verdict branch.Verdict, h sqlcontract.Header) error {
	for at := verdict.Block; ; {
		from, err := s.read(b, at)
		if err != nil {
			return err
		}
		if !from.holds[verdict.Transaction] {
			return fmt.Errorf("block %s does not have the transaction", at.Short())
		}
		if h.IsSignedFor(from.Branch) || from.imported {
			return nil
		}
		if from.from == nil {
			return fmt.Errorf("block %s is of another branch than the transaction was signed for", at.Short())
		}
		earlier, ok := from.from[verdict.Transaction] // the record names an earlier block, so this ends
		if !ok {
			return fmt.Errorf("the merge record of block %s does not name the source of the transaction", at.Short())
		}
		at = earlier
	}
}

func (s *sources) read(b branch.Block, at objectstore.Hash) (source, error) {
	if known, ok := s.known[at]; ok {
		return known, nil
	}
	if err := s.v.ctx.Err(); err != nil {
		return source{}, err
	}
	var from source
	var err error
	if from.Block, err = s.v.history.Read(at); err != nil {
		return from, err
	}
	if from.Ledger != b.Ledger {
		return from, fmt.Errorf("block %s belongs to ledger %s", at.Short(), from.Ledger.Short())
	}
	part, err := s.v.r.PartOf(b.Ledger)
	if err != nil {
		return from, err
	}
	state, err := s.v.permissions(part, from.Block, nil)
	if err == nil {
		from.imported, err = s.v.imported(from.Block, state)
	}
	if err != nil {
		return from, fmt.Errorf("block %s: %w", at.Short(), err)
	}
	leaves, err := s.v.history.Leaves(from.Block, objectstore.KindTransactionList)
	if err != nil {
		return from, err
	}
	from.holds = make(map[objectstore.Hash]bool, len(leaves))
	for _, l := range leaves {
		from.holds[objectstore.Sum(objectstore.KindTransaction, l.Data)] = true
	}
	if !from.MergeRecord.IsZero() {
		rec, err := branch.ReadMergeRecord(s.v.r.Store(), from.MergeRecord)
		if err != nil {
			return from, err
		}
		from.from = make(map[objectstore.Hash]objectstore.Hash, len(rec.Verdicts))
		for _, x := range rec.Verdicts {
			from.from[x.Transaction] = x.Block
		}
	}
	if s.size += len(leaves); s.size > maxKeptSources {
		clear(s.known)
		s.size = len(leaves)
	}
	s.known[at] = from
	return from, nil
}

// pickAgain runs a picked block again in a session on its parent's state.
func (v *run) pickAgain(s *sqlcontract.Session, b branch.Block, state dd.State, m *merged, txs []sqlcontract.VerifiedTransaction, receipts []sqlcontract.Receipt) (*sqlcontract.Sealed, error) {
	picks := make([]merge.Pick, len(txs))
	for i, t := range txs {
		picks[i] = merge.Pick{Transaction: t, Block: m.Verdicts[i].Block}
	}
	outcomes, err := merge.Picks(v.ctx, v.pastOf(b.Parents[0], state).Recorded(receipts), s, b.Branch, picks)
	if err != nil {
		return nil, err
	}
	if !slices.EqualFunc(outcomes, m.Verdicts, func(o merge.Outcome, was branch.Verdict) bool { return o.Verdict == was }) {
		return nil, errors.New("picking again gives verdicts that differ from the merge record")
	}
	return s.Seal()
}
