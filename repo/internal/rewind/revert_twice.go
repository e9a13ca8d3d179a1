package rewind

import (
	"bytes"
	"cmp"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a column with MERGE RULE DELTA, a second revert of the same change would subtract the
// difference twice: a payment would be refunded two times. So a revert first looks for earlier
// reverts of the same change.

// Target is the branch on which a revert runs.
type Target struct {
	Ledger  *ledger.Ledger
	Branch  branch.Record
	Head    branch.Block
	Session *sqlcontract.Session // of the block after Head; it is only asked for contracts
}

// TakenBack lists the transactions and blocks that a revert undoes.
func (on Target) TakenBack(of Range) (ids []objectstore.Hash, err error) {
	if ids, err = of.ids(on.Ledger.History()); err != nil {
		return nil, err
	}
	if of.KeepsSchema {
		if ids, err = on.withoutKeptDeploys(of, ids); err != nil {
			return nil, err
		}
	}
	if err := on.checkHasEffect(of.Last, ids); err != nil {
		return nil, err
	}
	return on.addIndirectReverts(ids)
}

// withoutKeptDeploys removes the deploys of contracts and their roles from the ids of a range, so that no later merge takes them for reverted.
func (on Target) withoutKeptDeploys(of Range, ids []objectstore.Hash) ([]objectstore.Hash, error) {
	undone := []objectstore.Hash{ids[0]} // it names the range
	for _, id := range ids[1:] {
		t, err := on.Ledger.Find(id)
		if err != nil {
			return nil, err
		}
		if t.Header.Contract == ledger.RoleContract {
			continue
		}
		if t.Header.Kind != sqlcontract.KindDeploy {
			undone = append(undone, id)
			continue
		}

		c, err := on.Ledger.Engine().ContractAt(of.Last.State, t.Header.Contract)
		if err != nil {
			return nil, err
		}
		if c.Plain() != nil {
			undone = append(undone, id)
		}
	}
	return undone, nil
}

// ids lists the blocks and transactions of a range, as a revert names them.
func (of Range) ids(history *branch.History) ([]objectstore.Hash, error) {
	if of.Since.ID == of.Last.Parents[0] {
		return merge.TakesBack(history, of.Last, of.Position)
	}
	return merge.TakesBackRange(history, of.Since.ID, of.Last.ID)
}

// addIndirectReverts adds to the list of reverted ids what the revert undoes indirectly. For example, a
// payment was reverted, and a second revert brought it back. Then the payment can be undone by
// reverting the payment, or by reverting the second revert. Each of these reverts must find the
// other.
func (on Target) addIndirectReverts(of []objectstore.Hash) ([]objectstore.Hash, error) {
	var more []objectstore.Hash
	for _, id := range of {
		back, err := on.revertOf(id)
		if err != nil {
			return nil, err
		}
		for _, x := range back {
			brought, err := on.revertOf(x)
			if err != nil {
				return nil, err
			}
			for _, id := range brought {
				if places, err := on.Ledger.Appearances(id); err != nil {
					return nil, err
				} else if len(places) > 0 { // the id is a transaction, not a block
					more = append(more, id)
				}
			}
		}
	}
	if len(more) == 0 {
		return of, nil
	}
	more = append(more, of[1:]...)
	slices.SortFunc(more, func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) })
	return append([]objectstore.Hash{of[0]}, slices.Compact(more)...), nil
}

// revertOf returns the ids that a revert names. It returns nil for a block and for any other
// transaction.
func (on Target) revertOf(id objectstore.Hash) ([]objectstore.Hash, error) {
	if places, err := on.Ledger.Appearances(id); err != nil || len(places) == 0 {
		return nil, err
	}
	t, err := on.Ledger.Find(id)
	if t.Header.HasRowChanges() {
		return t.Header.Undoes(), err
	}
	return t.Header.TakenBack(), err
}

// CheckNotReverted fails (AG0721) if an earlier revert undid one of the listed changes, unless that revert
// was reverted itself. named is the block or transaction to revert, and p is the plan for the range.
func (on Target) CheckNotReverted(named objectstore.Hash, of Range, p *Plan) error {
	past := on.Ledger.PastOf(on.Head.ID)
	by, err := past.AlreadyReverted(p.TakesBack)
	if err != nil {
		return err
	}
	if by.IsZero() {
		return on.checkNotUndone(named, of, p)
	}

	block, _, err := past.Execution(by)
	if err != nil {
		return err
	}
	return alreadyRevertedError(named, by, block)
}

func alreadyRevertedError(named, by, block objectstore.Hash) error {
	return fault.New(fault.NothingToPick, "To restore its changes, revert the revert: aergo revert --tx "+by.Short(),
		"%s was reverted already, by transaction %s in block %s", named.Short(), by.Short(), block.Short())
}

// checkHasEffect fails (AG0721) if a change has no effect on this branch. This happens if a merge excluded
// the call or gave it another effect, or if a merge by cell removed the effect.
func (on Target) checkHasEffect(b branch.Block, of []objectstore.Hash) error {
	own, err := on.Ledger.History().OnLine(b.ID, on.Head.ID)
	if err != nil {
		return err
	}
	txs, _, err := on.Ledger.Bodies(b)
	if err != nil {
		return err
	}
	changesThere := sync.OnceValues(func() (map[int][]sqlcontract.RowChange, error) { return on.Ledger.Changes(b) })
	var here map[int][]sqlcontract.RowChange
	var read branch.Block // the block whose changes were read last
	for _, id := range of {
		if id == b.ID {
			continue
		}
		i := slices.IndexFunc(txs, func(t ledger.Body) bool { return t.Id == id })
		if own && i < 0 { // the transaction is in a block that b merged
			continue
		}
		block, position, err := on.Ledger.PastOf(on.Head.ID).Execution(id)
		if err != nil {
			return err
		}
		if !block.IsZero() {
			if own || i < 0 {
				continue
			}
			if block != read.ID {
				if read, err = on.Ledger.History().Read(block); err != nil {
					return err
				}
				if here, err = on.Ledger.Changes(read); err != nil {
					return err
				}
			}
			there, err := changesThere()
			was, err1 := merge.Convert(on.Ledger.Engine(), sqlcontract.WithoutDerived(there[i]), b.State, on.Head.State)
			is, err2 := merge.Convert(on.Ledger.Engine(), sqlcontract.WithoutDerived(here[position]), read.State, on.Head.State)
			if err := cmp.Or(err, err1, err2); err != nil {
				return err
			}
			if !slices.EqualFunc(was, is, on.sameDifference) {
				return fault.New(fault.NothingToPick, "To revert its changes on this branch: aergo revert --tx "+id.Short(),
					"transaction %s ran again on branch %s, with another effect than in block %s", id.Short(), on.Branch.Name, b.ID.Short())
			}
			continue
		}
		f, err := on.Ledger.Find(id)
		if err != nil {
			return err
		}
		if f.Header.OfMerge() && len(f.Args) == 0 {
			continue // a merge by cell without choices, which no merge lists
		}
		file, err := on.Ledger.PastOf(on.Head.ID).RestatedFile(id, f.Header)
		if err != nil {
			return err
		}
		if file != "" {
			continue // its change has arrived in another commit
		}
		return fault.New(fault.NothingToPick, "To revert other transactions of the block: aergo revert --tx ID",
			"there is nothing to revert: transaction %s of block %s has no effect on branch %s", id.Short(), b.ID.Short(), on.Branch.Name)
	}
	return nil
}

// sameDifference reports whether two changes of a row make the same difference. Numbers may have had
// different values before.
func (on Target) sameDifference(a, b sqlcontract.RowChange) bool {
	if a.Same(b) {
		return true
	}
	contract, table, _, _ := sqlcontract.RowKey(a.Key) // merge.Convert has read the key
	c, _, _, err := on.Session.Contract(contract)
	if err != nil || c.TableStoredAs(table) == nil {
		return false
	}
	var rows [4][]any
	for i, v := range [][]byte{a.Old, a.New, b.Old, b.New} {
		if rows[i], err = c.TableStoredAs(table).DecodeRow(v); v == nil || err != nil {
			return false
		}
	}
	for i := range rows[0] {
		if same, numbers := sqlvalue.SameDifference(rows[0][i], rows[1][i], rows[2][i], rows[3][i]); numbers && !same {
			return false
		}
	}
	return bytes.Equal(a.Key, b.Key)
}
