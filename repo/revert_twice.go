package repo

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

// addIndirectReverts adds to the list of reverted ids what the revert undoes indirectly. For example, a
// payment was reverted, and a second revert brought it back. Then the payment can be undone by
// reverting the payment, or by reverting the second revert. Each of these reverts must find the
// other.
func (d *draft) addIndirectReverts(of []objectstore.Hash) ([]objectstore.Hash, error) {
	var more []objectstore.Hash
	for _, id := range of {
		back, err := d.revertOf(id)
		if err != nil {
			return nil, err
		}
		for _, x := range back {
			brought, err := d.revertOf(x)
			if err != nil {
				return nil, err
			}
			for _, id := range brought {
				if places, err := d.r.ledger.Appearances(id); err != nil {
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
func (d *draft) revertOf(id objectstore.Hash) ([]objectstore.Hash, error) {
	if places, err := d.r.ledger.Appearances(id); err != nil || len(places) == 0 {
		return nil, err
	}
	t, err := d.r.ledger.Find(id)
	return t.Header.TakenBack(), err
}

// notReverted fails (AG0721) if an earlier revert undid one of the listed changes, unless that revert
// was reverted itself. named is the block or transaction to revert.
func (d *draft) notReverted(named objectstore.Hash, of []objectstore.Hash) error {
	past := d.r.ledger.PastOf(d.Parent().ID)
	by, err := past.AlreadyReverted(of)
	if err != nil || by.IsZero() {
		return err
	}
	block, _, err := past.Execution(by)
	if err != nil {
		return err
	}
	return fault.New(fault.NothingToPick, "To restore its changes, revert the revert: aergo revert --tx "+by.Short(),
		"%s was reverted already, by transaction %s in block %s", named.Short(), by.Short(), block.Short())
}

// checkHasEffect fails (AG0721) if a change has no effect on this branch. This happens if a merge excluded
// the call or gave it another effect, or if a merge by cell removed the effect.
func (d *draft) checkHasEffect(b branch.Block, of []objectstore.Hash) error {
	own, err := d.r.ledger.History().OnLine(b.ID, d.Parent().ID)
	if err != nil {
		return err
	}
	txs, _, err := d.r.ledger.Bodies(b)
	if err != nil {
		return err
	}
	changesThere := sync.OnceValues(func() (map[int][]sqlcontract.RowChange, error) { return d.r.ledger.Changes(b) })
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
		block, position, err := d.r.ledger.PastOf(d.Parent().ID).Execution(id)
		if err != nil {
			return err
		}
		if !block.IsZero() {
			if own || i < 0 {
				continue
			}
			if block != read.ID {
				if read, err = d.r.ledger.History().Read(block); err != nil {
					return err
				}
				if here, err = d.r.ledger.Changes(read); err != nil {
					return err
				}
			}
			there, err := changesThere()
			was, err1 := merge.Convert(d.r.ledger.Engine(), sqlcontract.WithoutDerived(there[i]), b.State, d.Parent().State)
			is, err2 := merge.Convert(d.r.ledger.Engine(), sqlcontract.WithoutDerived(here[position]), read.State, d.Parent().State)
			if err := cmp.Or(err, err1, err2); err != nil {
				return err
			}
			if !slices.EqualFunc(was, is, d.sameDifference) {
				return fault.New(fault.NothingToPick, "To revert its changes on this branch: aergo revert --tx "+id.Short(),
					"transaction %s ran again on branch %s, with another effect than in block %s", id.Short(), d.record.Name, b.ID.Short())
			}
			continue
		}
		f, err := d.r.ledger.Find(id)
		if err != nil {
			return err
		}
		if f.Header.OfMerge() && len(f.Args) == 0 {
			continue // a merge by cell without choices, which no merge lists
		}
		return fault.New(fault.NothingToPick, "To revert other transactions of the block: aergo revert --tx ID",
			"there is nothing to revert: transaction %s of block %s has no effect on branch %s", id.Short(), b.ID.Short(), d.record.Name)
	}
	return nil
}

// sameDifference reports whether two changes of a row make the same difference. Numbers may have had
// different values before.
func (d *draft) sameDifference(a, b sqlcontract.RowChange) bool {
	if a.Same(b) {
		return true
	}
	contract, table, _, _ := sqlcontract.RowKey(a.Key) // merge.Convert has read the key
	c, _, _, err := d.Session().Contract(contract)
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
