package audit

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// EffectOf hashes the row changes by which a block brings proposals: their own, and those of the patch of a consistent merge. Of an
// updated row it hashes only the changed cells. docs/formats/block.md has the encoding.
func EffectOf(m MergeBlock, pending []ledger.Body) (objectstore.Hash, error) {
	ids := slicesx.Map(pending, func(t ledger.Body) objectstore.Hash { return t.Id })
	sum, proposed := sha256.New(), slicesx.Set(ids)
	add := func(item any) error {
		data, err := wire.Marshal(item)
		sum.Write(data)
		return err
	}
	err := add(ids)
	for i, t := range m.Bodies {
		if err != nil || !proposed[t.Id] && i < len(m.Record.Verdicts) {
			continue
		}
		var rows []sqlcontract.RowChange
		rows, err = m.Changes(i)
		for _, row := range sqlcontract.WithoutDerived(rows) {
			change, failed := changedCells(row, m.Time)
			err = cmp.Or(err, failed, add(change))
		}
	}
	return objectstore.Hash(sum.Sum(nil)), err
}

// changedCells returns the key of a row, whether it exists before and after, and position, old value and new value of each cell that
// differs. The time of the block is not known at the review, so a new value that equals it is left out.
func changedCells(row sqlcontract.RowChange, time int64) ([]any, error) {
	var sides [2][]any
	for i, value := range [][]byte{row.Old, row.New} {
		if _, erased := wire.ErasedHash(value); erased {
			return nil, wire.ErrErased
		}
		if len(value) > 0 {
			var err error
			if sides[i], err = wire.DecodeRow(value); err != nil {
				return nil, err
			}
		}
	}
	change := []any{row.Key, len(row.Old) > 0, len(row.New) > 0}
	n := max(len(sides[0]), len(sides[1]))
	old, new := append(sides[0], make([]any, n)...), append(sides[1], make([]any, n)...)
	for i := range n {
		if ms, is := new[i].(int64); is && ms == time {
			change = append(change, []any{int64(i)})
		} else if !sqlcontract.SameCell(old[i], new[i]) {
			change = append(change, []any{int64(i), old[i], new[i]})
		}
	}
	return change, nil
}

// Accepts returns the pending proposals that an account has the right to accept.
func Accepts(l *ledger.Ledger, m MergeBlock, pending []ledger.Body, account objectstore.Account) (map[objectstore.Hash]bool, error) {
	if err := ledger.May(m.Directory, dd.RightApprove, account, m.Branch); ledger.IsDenial(err) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	accepted := map[objectstore.Hash]bool{}
	for _, t := range pending {
		if may, err := l.MayAcceptAt(m.Directory, m.Parent.State, t.Header, account); err != nil {
			return nil, err
		} else if may {
			accepted[t.Id] = true
		}
	}
	return accepted, nil
}

// Landed returns the ids of the pending proposals that take effect. A consistent merge may exclude a deploy.
func Landed(m MergeBlock, pending []ledger.Body) (ids []objectstore.Hash) {
	excluded := map[objectstore.Hash]bool{}
	for _, v := range m.Record.Verdicts {
		excluded[v.Transaction] = v.Code == branch.Excluded
	}
	for _, t := range pending {
		if !excluded[t.Id] {
			ids = append(ids, t.Id)
		}
	}
	return ids
}

// accepted checks that the record of a merge or cherry-pick has the approvals for the proposals that it brings.
func (v *run) accepted(b branch.Block, parent branch.Header, state dd.State, record branch.MergeRecord, txs []ledger.Body) error {
	acceptance, err := record.Acceptance()
	if err != nil || b.Engine < 2 && len(acceptance.Approvals) == 0 || b.Ledger != v.r.ID() {
		return err
	}
	changes := sync.OnceValues(func() (map[int][]sqlcontract.RowChange, error) { return v.r.Changes(b) })
	m := MergeBlock{Directory: state, Parent: branch.Block{ID: b.Parents[0], Header: parent}, Time: b.Time, Record: record, Bodies: txs,
		Changes: func(i int) ([]sqlcontract.RowChange, error) { all, err := changes(); return all[i], err }}
	if m.Branch, err = v.r.BranchByID(b.Branch); err != nil {
		return err
	}
	pending, err := Pending(v.r, m)
	if err != nil || len(pending)+len(acceptance.Approvals) == 0 {
		return err
	}
	effect, err := EffectOf(m, pending)
	erased := errors.Is(err, wire.ErrErased) // then only the signatures can be checked
	if err != nil && !erased {
		return err
	}
	covered := map[objectstore.Hash]bool{}
	for _, data := range acceptance.Approvals {
		signed, err := dd.DecodeApproval(data)
		if err != nil {
			return err
		}
		a := signed.Approval
		if a.Branch != b.Branch || a.Source != m.Subject() || a.Effect.IsZero() || a.Effect != effect && !erased {
			return fmt.Errorf("%s has approved other row changes than its proposals make", v.r.Called(a.Account))
		}
		accepts, err := Accepts(v.r, m, pending, a.Account)
		if err := cmp.Or(err, state.CheckApprovalSeal(signed), v.verified[b.Ledger].CheckRevokedBlock(a.Account, signed.Seal, b.Branch, v.within(b.ID))); err != nil {
			return err
		}
		maps.Copy(covered, accepts)
	}
	if i := slices.IndexFunc(pending, func(t ledger.Body) bool { return !covered[t.Id] }); i >= 0 {
		return fault.New(fault.ProposalNotAccepted, "", "it brings the proposal %s, which nobody with the right has approved", pending[i].Id.Short())
	}
	if len(pending) == 0 || !slices.Equal(acceptance.Proposals, Landed(m, pending)) {
		return errors.New("its merge record lists other proposals than it brings")
	}
	return nil
}
