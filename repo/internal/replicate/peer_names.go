package replicate

import (
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
)

// Every replica stores and offers the namings that it gets. One that has peers also renames and deletes its branches after them.

// followNamings deletes the local branches that are deleted for everybody, and gives the others their agreed names.
func (r *Replica) followNamings(did *Fetched) error {
	r.naming.Lock()
	defer r.naming.Unlock()
	r.naming.hasPeers.Store(true)
	table, err := naming.Read(r.ledger)
	if err != nil || table.Len() == 0 {
		return err
	}
	records, err := branch.Branches(r.ledger.Store())
	if err != nil {
		return err
	}

	var moves []nameMove
	for _, rec := range records {
		e, has := table.Get(rec.ID)
		if !has {
			continue
		}
		isDeleted, err := r.followDeletion(e, rec)
		if err != nil {
			return err
		}
		if isDeleted {
			did.Pruned = append(did.Pruned, string(rec.Name))
		} else if to := agreedName(table, e, rec); to != rec.Name {
			moves = append(moves, nameMove{id: rec.ID, from: rec.Name, to: to})
		}
	}
	if err := r.moveNames(moves, did); err != nil {
		return err
	}
	return r.clearAwaited(table)
}

// agreedName returns the name that a local branch should have.
func agreedName(table naming.Table, e naming.Entry, rec branch.Record) branch.Name {
	switch {
	case !e.Follows(rec):
		return rec.Name
	case e.IsDeletion() && table.IsClaimed(rec.Name): // it stays here, and makes room for its successor
		return rec.Name.Alias(rec.ID)
	case e.IsDeletion():
		return rec.Name
	case table.IsContested(e.Name):
		return e.Name.Alias(rec.ID)
	}
	return e.Name
}

// followDeletion deletes a local branch if its entry says so. It keeps the current branch, and one with later blocks or an open merge.
func (r *Replica) followDeletion(e naming.Entry, rec branch.Record) (isDeleted bool, err error) {
	isDue, err := r.isDeletedBy(e)
	if err != nil || !isDue {
		return false, err
	}
	if !e.Follows(rec) { // it stays, unless its user has deleted it too, and a fetch that had begun earlier has brought it back
		moves, err := r.ledger.MovesOf(rec.ID)
		if err != nil || !slices.ContainsFunc(moves, func(m ledger.Move) bool { return m.Kind == ledger.MoveDelete }) {
			return false, err
		}
	}
	_, _, hasOpenMerge, err := r.ledger.Opened(rec.ID)
	if err != nil || hasOpenMerge {
		return false, err
	}
	if refusal := change.MayDelete(r.ledger, rec, true); refusal != nil {
		return false, ownFailure(refusal)
	}

	if err := refuseForDeleted(r.ledger, r.pipeline.Update, rec.ID); err != nil {
		return false, err
	}
	return true, r.pipeline.RemoveBranch(rec)
}

// isDeletedBy reports whether an entry is a deletion that has seen all blocks of its branch in this replica.
func (r *Replica) isDeletedBy(e naming.Entry) (bool, error) {
	if !e.IsDeletion() {
		return false, nil
	}
	head, err := branch.Head(r.ledger.Store(), e.Branch.ID)
	if err != nil {
		return false, err
	}
	if head.IsZero() || head == e.DeletedAt {
		return true, nil
	}
	isKnown, err := r.ledger.History().Whole(e.DeletedAt)
	if err != nil {
		return false, err
	}
	if isKnown {
		return ledger.Before(r.ledger.History(), head, e.DeletedAt)
	}
	// The deleter had blocks that never came here. Those of a published head are older, because a branch has only one published history.
	published, _, err := r.ledger.DD().LatestStatement(e.Branch.ID)
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return published.Block == head, err
}

// A nameMove is a local branch that should get another name.
type nameMove struct {
	id       branch.ID
	from, to branch.Name
}

// moveNames renames branches. One whose new name is taken gets its alias. All get that first, because two branches may have swapped names.
func (r *Replica) moveNames(moves []nameMove, did *Fetched) error {
	names := make([]branch.Name, len(moves))
	for i, m := range moves {
		alias := m.to
		if !alias.IsAliasOf(m.id) {
			alias = m.to.Alias(m.id)
		}
		var err error
		if names[i], err = r.renameIfFree(m.from, alias); err != nil {
			return err
		}
	}
	for i, m := range moves {
		name, err := r.renameIfFree(names[i], m.to)
		if err != nil {
			return err
		}
		if name != m.from {
			did.noteRename(m.id, m.from, name)
		}
	}
	return nil
}

// renameIfFree renames a local branch unless another branch or a tag has the new name. It returns the name that the branch has afterwards.
func (r *Replica) renameIfFree(from, to branch.Name) (branch.Name, error) {
	if _, err := branch.Lookup(r.ledger.Store(), to); !fault.Is(err, fault.NoSuchBranch) {
		return from, err
	}
	if refusal := r.ledger.Free(string(to), false); refusal != nil {
		return from, ownFailure(refusal)
	}
	return to, r.pipeline.Update(func(b objectstore.Batch) error { return branch.Rename(b, r.ledger.Store(), from, to) })
}

// noteRename adds the new name of a local branch to the result of a fetch.
func (f *Fetched) noteRename(id branch.ID, from, to branch.Name) {
	i := slices.IndexFunc(f.Branches, func(b FetchedBranch) bool { return b.id == id })
	if i < 0 || !f.Branches[i].New {
		f.Renamed = append(f.Renamed, Rename{string(from), string(to)})
	}
	if i >= 0 {
		f.Branches[i].Name = string(to)
	}
}

// clearAwaited notes which of the awaited branches have come, so that the user can delete them again. The caller holds naming.
func (r *Replica) clearAwaited(table naming.Table) error {
	var arrived []naming.Entry
	for _, e := range table.All() {
		if !e.IsAwaited {
			continue
		}
		head, err := branch.Head(r.ledger.Store(), e.Branch.ID)
		if err != nil {
			return err
		}
		if !head.IsZero() {
			e.IsAwaited = false
			arrived = append(arrived, e)
		}
	}
	return r.storeEntries(arrived...)
}

// ownFailure returns an error that is this machine's, and nil for a refusal.
func ownFailure(err error) error {
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return nil
	}
	return err
}
