package ledger

import (
	"bytes"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/claims"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A change is what one command has done to a branch. Most changes have one block, but an import, a large commit, revert or merge, and a
// merge that restates edits have several adjacent ones:
//
//	blocks    A ── deploy ── rows ── rows ── B
//	changes   A    └────── import ──────┘    B
//
// The log has one line for each change, main~1 counts changes, and a revert or an undo takes a whole one. This file has the rule that they share.

// Continues reports whether a block belongs to the same change as its first parent. It does not if this replica has only the header of
// one of them.
func (r *Ledger) Continues(b branch.Block) (bool, error) {
	later, err := r.roleOf(b)
	if err != nil || later.isAlone() {
		return false, err
	}
	parent, err := r.history.Read(b.Parents[0])
	if err != nil || parent.Branch != b.Branch {
		return false, err
	}
	earlier, err := r.roleOf(parent)
	if err != nil {
		return false, err
	}

	if later.isOfMerge && earlier.isOfMerge {
		isNextPart := !later.source.IsZero() && later.source == earlier.source
		isNextStep := b.Time == parent.Time && len(parent.Parents) == 1 // all blocks of one merge or cherry-pick have the same time
		return isNextPart || isNextStep, nil
	}
	return later.unit.isKnown() && later.unit.equals(earlier.unit), nil
}

// ChangeUpTo returns a block, and the earlier blocks of its change. The oldest comes first.
func (r *Ledger) ChangeUpTo(last branch.Block) ([]branch.Block, error) {
	blocks := []branch.Block{last}
	for b := last; ; {
		continues, err := r.Continues(b)
		if err != nil {
			return nil, err
		}
		if !continues {
			slices.Reverse(blocks)
			return blocks, nil
		}
		if b, err = r.history.Read(b.Parents[0]); err != nil {
			return nil, err
		}
		blocks = append(blocks, b)
	}
}

// ChangeOf returns all blocks of the change to which a block in the history of head belongs. The oldest comes first.
func (r *Ledger) ChangeOf(b branch.Block, head objectstore.Hash) ([]branch.Block, error) {
	blocks, err := r.ChangeUpTo(b)
	if err != nil {
		return nil, err
	}
	role, err := r.roleOf(b)
	if err != nil || role.isAlone() {
		return blocks, err
	}
	last, err := r.lineThrough(b, head)
	if err != nil {
		return nil, err
	}

	for number := b.Number + 1; number <= last.Number; number++ {
		id, err := r.history.AtNumber(last.ID, number)
		if err != nil {
			return nil, err
		}
		next, err := r.history.Read(id)
		if err != nil {
			return nil, err
		}
		continues, err := r.Continues(next)
		if err != nil || !continues {
			return blocks, err
		}
		blocks = append(blocks, next)
	}
	return blocks, nil
}

// lineThrough returns the newest ancestor of head that has a block in its first-parent history. That is head itself, unless a merge has
// brought the block. It returns the block if head lacks it.
func (r *Ledger) lineThrough(b branch.Block, head objectstore.Hash) (branch.Block, error) {
	for later, err := range r.history.Walk(false, head) {
		if err != nil {
			return b, err
		}
		if later.Generation <= b.Generation {
			break
		}
		isOnLine, err := r.history.OnLine(b.ID, later.ID)
		if err != nil || isOnLine {
			return later, err
		}
	}
	return b, nil
}

// Lands reports whether a block is a merge that only brings one change from the side branch on which that was signed, because it was too
// large to arrive directly. For its author, such a merge is that change.
func (r *Ledger) Lands(b branch.Block) (bool, error) {
	if len(b.Parents) < 2 {
		return false, nil
	}
	source, err := r.history.Read(b.Parents[1])
	if err != nil {
		return false, err
	}
	role, err := r.roleOf(source)
	return role.isBeside, err
}

// A blockRole says which blocks can share a change with a block.
type blockRole struct {
	isOfMerge bool             // it is a block of a merge or a cherry-pick, or has the edits that one has restated
	source    objectstore.Hash // the block that a merge was asked to bring
	unit      unitName         // to which its first and its last transaction belong
	isBeside  bool             // see claims.Set.IsBeside
}

func (role blockRole) isAlone() bool { return !role.isOfMerge && !role.unit.isKnown() }

func (r *Ledger) roleOf(b branch.Block) (blockRole, error) {
	if len(b.Parents) == 0 {
		return blockRole{}, nil
	}
	leaves, err := r.history.Leaves(b, objectstore.KindTransactionList)
	if fault.Is(err, branch.ShallowCode) {
		return blockRole{}, nil
	}
	if err != nil {
		return blockRole{}, err
	}
	if !b.MergeRecord.IsZero() {
		record, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
		return blockRole{isOfMerge: true, source: record.AskedFor()}, err
	}
	if len(leaves) == 0 {
		return blockRole{}, nil
	}

	first, header, err := unitOf(leaves[0])
	if err != nil {
		return blockRole{}, err
	}
	if _, restates := header.Restates(); restates {
		return blockRole{isOfMerge: true}, nil
	}
	if !first.isKnown() {
		return blockRole{}, nil
	}
	last, _, err := unitOf(leaves[len(leaves)-1])
	if err != nil || !first.equals(last) { // the block also has other work
		return blockRole{}, err
	}
	return blockRole{unit: first, isBeside: claims.Of(header.Extensions).IsBeside}, nil
}

// A unitName identifies the transactions of one command. Anybody can copy the id of a unit, so its author is part of the name.
type unitName struct {
	id       claims.Unit
	imported int64 // in place of id: the time that all calls of an import share

	account objectstore.Account
	key     []byte // that has signed alone; one key may sign for its own account and for the team's
}

func (u unitName) isKnown() bool { return u.id.IsKnown() || u.imported != 0 }

func (u unitName) equals(other unitName) bool {
	hasSameAuthor := u.account == other.account || u.key != nil && bytes.Equal(u.key, other.key)
	return u.id == other.id && u.imported == other.imported && hasSameAuthor
}

// unitOf returns the unit and the header of a stored transaction.
func unitOf(leaf objectstore.Leaf) (unitName, sqlcontract.Header, error) {
	t, err := sqlcontract.FromLeaf(leaf)
	if err != nil {
		return unitName{}, sqlcontract.Header{}, err
	}
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return unitName{}, h, err
	}

	name := unitName{id: claims.Of(h.Extensions).Unit, account: h.Account}
	if !name.id.IsKnown() && merge.MayBeImport(h) { // the imports of release 1.2 have no id
		name.imported = h.Created
	}
	if name.isKnown() {
		name.key, _ = sign.SoleSigner(t.Seal)
	}
	return name, h, nil
}
