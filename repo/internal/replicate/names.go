package replicate

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
	"github.com/aergo-git/aergo-git/sync"
)

// A clone follows the names that unregistered branches have at its remote. It remembers the name that each remote last had for a branch, and
// so tells who has renamed or deleted it. Peers follow nobody but the branch's creator, see peer_names.go.

// refRemote + a hash of FetchOptions.Remote + "/" + branch id in hex => the name of the branch there
const refRemote = "remote/"

func remotePrefix(remote string) string {
	return refRemote + objectstore.Sum(objectstore.KindSalt, []byte(remote)).String()[:16] + "/"
}

// remoteNames returns the names that a source had for its branches at the last fetch or push.
func (r *Replica) remoteNames(remote string) (map[branch.ID]string, error) {
	names, prefix := map[branch.ID]string{}, remotePrefix(remote)
	return names, r.ledger.Store().Refs(prefix, func(ref string, name []byte) error {
		id, err := objectstore.ParseHash(ref[len(prefix):])
		names[id] = string(name)
		return err
	})
}

// noteName remembers the name of a branch at a source. An empty name forgets it.
func (r *Replica) noteName(remote string, id branch.ID, name string) error {
	var value []byte
	if name != "" {
		value = []byte(name)
	}
	return r.pipeline.Update(func(b objectstore.Batch) error {
		return objectstore.ReplaceRef(b, r.ledger.Store(), remotePrefix(remote)+id.String(), value)
	})
}

// Rename is a local name that a fetch has changed.
type Rename struct{ Old, New string }

// followNames gives the fetched branches the names that they have at the source, unless they were renamed here. A branch that has lost its
// name there makes room. With FetchOptions.Prune, it deletes the branches that the source no longer has.
func (r *Replica) followNames(did *Fetched, o FetchOptions) error {
	known, err := r.remoteNames(o.Remote)
	if err != nil {
		return err
	}
	var signed naming.Table // the names that are not the source's to decide
	if r.naming.hasPeers.Load() {
		if signed, err = naming.Read(r.ledger); err != nil {
			return err
		}
	}
	offered := map[branch.ID]string{}
	for _, b := range did.Branches {
		offered[b.id] = b.remoteName
	}
	for id, name := range known {
		_, isOffered := offered[id]
		switch {
		case isOffered || !o.wants(sync.Head{Name: name}):
		case isSideName(name):
			err = r.dropSideBranch(id, o.Remote)
		case o.Prune && !o.isPeer:
			err = r.prune(did, id, o.Remote)
		}
		if err != nil {
			return err
		}
	}
	for i := range did.Branches {
		b := &did.Branches[i]
		if b.Refused != nil || b.Head.IsZero() || b.remoteName == string(branch.Main) || o.isPeer && !isSideName(b.remoteName) {
			continue
		}
		was := cmp.Or(known[b.id], b.remoteName)
		isRenamedThere := b.Name != b.remoteName && !branch.Name(b.remoteName).IsAliasOf(b.id) && !signed.Has(b.id)
		if isRenamedThere && (b.Name == was || branch.Name(b.Name) == branch.Name(was).Alias(b.id)) {
			yields := func(id branch.ID) bool { return known[id] != "" && offered[id] != b.remoteName && !signed.Has(id) }
			if err := r.takeName(did, b, yields); err != nil {
				return err
			}
		}
		if known[b.id] != b.remoteName && (b.Name == b.remoteName || known[b.id] == "") {
			if err := r.noteName(o.Remote, b.id, b.remoteName); err != nil {
				return err
			}
		}
	}
	return nil
}

// takeName renames a fetched branch to its name at the source, if that is free or its holder yields it.
func (r *Replica) takeName(did *Fetched, b *FetchedBranch, yields func(holder branch.ID) bool) error {
	l := r.ledger
	rename := func(id branch.ID, old, new branch.Name) error {
		err := r.pipeline.Update(func(batch objectstore.Batch) error { return branch.Rename(batch, l.Store(), old, new) })
		if err == nil {
			did.noteRename(id, old, new)
		}
		return err
	}
	if _, err := branch.ParseName(b.remoteName); err != nil {
		return nil //nolint:nilerr // the branch keeps its name
	}
	holder, err := l.Record(b.remoteName)
	if err == nil {
		if _, registered, err := l.DD().Branch(holder.ID); registered || err != nil || !yields(holder.ID) {
			return err
		}
		err = rename(holder.ID, holder.Name, branch.Name(b.remoteName).Alias(holder.ID))
	} else if fault.Is(err, fault.NoSuchBranch) {
		if err = l.Free(b.remoteName, false); fault.Of(err) != nil {
			return nil
		}
	}
	if err != nil {
		return err
	}
	return rename(b.id, branch.Name(b.Name), branch.Name(b.remoteName))
}

// prune deletes a branch that its source no longer has. It keeps the current branch, and one with work that only this replica has.
func (r *Replica) prune(did *Fetched, id branch.ID, remote string) error {
	l := r.ledger
	head, err := branch.Head(l.Store(), id)
	if err != nil {
		return err
	}
	if !head.IsZero() {
		rec, err := l.BranchByID(id)
		if err != nil {
			return err
		}
		st, _, err := l.DD().LatestStatement(id)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) {
			return err
		}
		if err = change.MayDelete(l, rec, st.Block == head); err == nil {
			err = r.pipeline.RemoveBranch(rec)
		}
		if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
			did.Kept = append(did.Kept, string(rec.Name))
			return nil
		} else if err != nil {
			return err
		}
		did.Pruned = append(did.Pruned, string(rec.Name))
	}
	return r.noteName(remote, id, "")
}

// deletedHere tells whether an unregistered branch was deleted in this replica, and has got no block since. A fetch brings it back only if
// it is asked for by name, or if its creator has shared it again.
func (in *receiver) deletedHere(id branch.ID, h sync.Head, o FetchOptions) (bool, error) {
	if o.admitBranch != nil || slices.Contains(o.Branches, h.Name) || isSideName(h.Name) {
		return false, nil
	}
	if head, err := branch.Head(in.db, id); err != nil || !head.IsZero() {
		return false, err
	}
	if _, registered, err := in.ledger.DD().Branch(id); registered || err != nil {
		return false, err
	}
	moves, err := in.ledger.MovesOf(id)
	if err != nil || len(moves) == 0 || moves[0].Kind != ledger.MoveDelete {
		return false, err
	}
	table, err := naming.Read(in.local)
	if e, _ := table.Get(id); err != nil || e.IsAwaited {
		return false, err
	}
	return ledger.Before(in.ledger.History(), h.Block, moves[0].Was)
}

// nameFor returns the local name for a branch that is new here, or that its creator renames by a push. A pushed name must mean the pushed
// work, so a push fails if the name is taken. A fetch, a push of a peer, and the source of a requested merge get an alias instead.
func (in *receiver) nameFor(rec branch.Record, h sync.Head, registered bool) (branch.Name, error) {
	l := in.ledger
	holder, err := l.Record(string(rec.Name))
	taken := err == nil
	if fault.Is(err, fault.NoSuchBranch) {
		if err = l.Free(string(rec.Name), false); fault.Of(err) != nil {
			taken, err = true, nil
		}
	}
	if err != nil || !taken {
		return rec.Name, err
	}
	state, err := l.DD().Head()
	if err != nil {
		return "", err
	}
	if _, deleted, err := state.Deleted(holder.ID); err != nil {
		return "", err
	} else if deleted {
		return rec.Name, in.db.Update(func(b objectstore.Batch) error {
			return branch.Rename(b, in.db, holder.Name, holder.Name.Alias(holder.ID))
		})
	}
	if in.pusher != rec.Creator || in.isPeer || registered || len(h.Statement) == 0 {
		return rec.Name.Alias(rec.ID), nil
	}
	return "", nameTakenError(rec, holder.Creator)
}

// nameTakenError refuses the push of a branch whose name the branch of an account has.
func nameTakenError(rec branch.Record, holder objectstore.Account) error {
	next := "Rename yours, and push again: aergo branch -m " + string(rec.Name) + " NEW"
	if holder == rec.Creator {
		next = "To replace it: aergo push origin " + string(rec.Name) + " --force. Or rename yours: aergo branch -m " + string(rec.Name) + " NEW"
	}
	return fault.New(fault.BranchNameTaken, next, "the name %s belongs to another branch there", rec.Name)
}

// deletePushed deletes the branch that a push names, if its head is still the one that the pusher saw.
func (in *receiver) deletePushed(id branch.ID, h sync.Head) error {
	head, err := branch.Head(in.db, id)
	if err != nil || head.IsZero() {
		return err
	}
	rec, err := in.ledger.BranchByID(id)
	if err != nil {
		return err
	}
	if head != h.Block {
		return fault.New(fault.BranchChanged, "Fetch, and look at its new blocks first.", "branch %s has moved there meanwhile", rec.Name)
	}
	if in.isPeer && rec.Name == in.ledger.CurrentName() { // it stays for its user, and the naming that follows hides it from others
		return nil
	}
	if err := refuseForDeleted(in.ledger, in.db.Update, id); err != nil {
		return err
	}
	return in.db.Update(func(b objectstore.Batch) error { return in.ledger.RemoveBranch(b, rec) })
}

// renamePushed gives a branch the name that a push names.
func (in *receiver) renamePushed(rec branch.Record, h sync.Head) (branch.Record, error) {
	old := rec
	name, err := branch.ParseName(h.Name)
	if err != nil || name == old.Name {
		return rec, err
	}
	rec.Name = name
	if rec.Name, err = in.nameFor(rec, h, false); err != nil {
		return rec, err
	}
	return rec, in.db.Update(func(b objectstore.Batch) error { return naming.Choose(b, in.ledger, old, rec.Name) })
}
