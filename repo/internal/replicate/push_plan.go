package replicate

import (
	"context"
	"crypto"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/naming"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// PushPlan is what a push would send.
type PushPlan struct {
	New       bool             // the server does not show the ledger; a host accepts all of it if the owner has a place there
	Directory []dd.Entry       // changes of roles, names, tags and registered branches, oldest first
	Branches  []SentBranch     // Err is set if the push would fail for the branch
	Unsent    []string         // see Pushed.Unsent
	Requests  []request.Status // in the order of sending
	Files     int              // files of which the server lacks bytes
}

// PlanPush returns what Push would send with the same arguments. It asks the server for its heads, and changes nothing
// here or there.
func (r *Replica) PlanPush(ctx context.Context, key crypto.Signer, to Target, branches []string, remote string) (plan PushPlan, err error) {
	has, err := r.survey(ctx, to)
	if plan.New = fault.Is(err, fault.PermissionDenied); plan.New {
		branches, err = r.firstPushBranches(key, branches, err)
	}
	if err != nil {
		return plan, err
	}
	if !plan.New {
		if plan.Requests, err = r.ReadyToPush(key); err != nil {
			return plan, err
		}
	}
	out, err := r.planBlocks(key, nil, pushScope{named: branches, ready: plan.Requests}, has, remote)
	if err != nil {
		return plan, err
	}
	plan.Branches, plan.Unsent = append(out.branches, out.rejected...), out.unsent
	if plan.Directory, err = r.changesAfter(ctx, has.commonDirectory); err != nil {
		return plan, err
	}
	plan.Files, err = r.countFilesToSend(ctx, to, out, plan)
	return plan, err
}

// blockPlan is the part of a push that consists of blocks.
type blockPlan struct {
	heads    []sync.Head
	branches []SentBranch // describes heads
	known    sync.Request // what the other replica has
	rejected []SentBranch // branches of this producer that have diverged from the other replica
	unsent   []string     // see Pushed.Unsent
}

// A pushScope says what a push is for.
type pushScope struct {
	named     []string
	ready     []request.Status
	isLimited bool // to the named branches, and those that the ready requests need
}

// planBlocks chooses the branches of a push:
//   - the named ones, whose names may begin with + or :, see repo.Repository.Push
//   - those on which the other replica is behind, if key produces them or has work for them
//   - the sources of the ready merges
//
// has describes the other replica. publisher signs the head statements. If it is nil, nothing is written.
func (r *Replica) planBlocks(key, publisher crypto.Signer, scope pushScope, has Fetched, remote string) (out blockPlan, err error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return out, err
	}
	account, _, err := state.Signer(nil, key)
	if err != nil {
		return out, err
	}
	var records []branch.Record
	chosen := map[branch.ID]bool{}
	var deleted []FetchedBranch
	for _, name := range scope.named {
		rec, replaced, err := r.pushed(name, has)
		if err != nil {
			return out, err
		}
		if deleted = append(deleted, replaced...); !rec.ID.IsZero() && !chosen[rec.ID] {
			records, chosen[rec.ID] = append(records, rec), true
		}
	}
	renamed, err := r.renamedHere(state, account, has, remote)
	if err != nil {
		return out, err
	}
	if !has.commonDirectory.IsZero() {
		out.known.Directory = []objectstore.Hash{has.commonDirectory}
	}
	there := map[branch.ID]FetchedBranch{}
	for _, b := range has.Branches {
		if whole, err := r.ledger.History().Whole(b.remoteHead); err != nil {
			return out, err
		} else if whole && len(out.known.Blocks) < sync.MaxKnown {
			out.known.Blocks = append(out.known.Blocks, b.remoteHead)
		}
		there[b.id] = b
		if chosen[b.id] && fault.Is(b.Refused, fault.Diverged) { // to publish this head would contradict the other one
			records = slices.DeleteFunc(records, func(rec branch.Record) bool { return rec.ID == b.id })
			out.rejected = append(out.rejected, SentBranch{Name: b.Name, Head: b.Head, Err: b.Refused, id: b.id})
		}
		if b.Head == b.remoteHead && !renamed[b.id] || chosen[b.id] {
			continue
		}
		rec, err := r.ledger.Record(b.Name)
		if fault.Of(err) != nil || err == nil && rec.ID != b.id { // only the other replica has the branch
			continue
		}
		if err != nil {
			return out, err
		}
		isInScope, err := r.isInScope(scope, rec)
		if err != nil {
			return out, err
		}
		if !isInScope {
			continue
		}
		denied := r.ledger.MayProduce(state, account, rec)
		if denied != nil && fault.Of(denied) == nil {
			return out, denied
		}
		if b.Refused != nil {
			if denied == nil && !b.Head.IsZero() {
				out.rejected = append(out.rejected, SentBranch{Name: b.Name, Head: b.Head, Err: b.Refused, id: b.id})
			}
			continue
		}
		hasBranch, err := r.hasBranch(state, rec, b.remoteHead)
		if err != nil {
			return out, err
		}
		if !hasBranch {
			continue
		}
		isNeeded, err := isNeededBy(scope.ready, state, rec)
		if err != nil {
			return out, err
		}
		_, isRegistered, err := state.Branch(rec.ID) // of any other branch, a server takes only the blocks of its creator
		if err != nil {
			return out, err
		}
		if denied == nil || isNeeded {
			records = append(records, rec)
		} else if isRegistered {
			out.unsent = append(out.unsent, b.Name)
		}
	}
	for _, rec := range records {
		if _, isThere := there[rec.ID]; !isThere && rec.Creator == account {
			taken := checkNameFree(state, rec, has, deleted, renamed)
			if fault.Is(taken, fault.BranchNameTaken) { // before its head is published, and so offered to the peers of this replica
				out.rejected = append(out.rejected, SentBranch{Name: string(rec.Name), Err: taken, id: rec.ID})
				continue
			}
			if taken != nil {
				return out, taken
			}
		}
		h, err := r.Server(publisher, true).head(state, rec)
		if err != nil {
			return out, err
		}
		h.Rename = renamed[rec.ID]
		out.heads = append(out.heads, h)
	}
	for _, st := range scope.ready {
		if st.Request.Kind != request.Merge {
			continue
		}
		h, err := r.sourceOf(st.Merging().Source, slices.Concat(out.known.Blocks, headBlocks(out.heads)))
		if err != nil {
			return out, err
		}
		if !h.Block.IsZero() {
			out.heads = append(out.heads, h)
		}
	}
	if out.branches, err = r.describeHeads(out.heads, out.known.Blocks); err != nil {
		return out, err
	}
	for i, b := range out.branches {
		out.branches[i].StoredAs, out.branches[i].Err = there[b.id].remoteName, there[b.id].Refused
	}
	for _, b := range deleted { // first, so that their names are free
		out.heads = slices.Insert(out.heads, 0, sync.Head{Name: b.remoteName, Descriptor: []byte(b.descriptor), Block: b.remoteHead, Delete: true})
		out.branches = slices.Insert(out.branches, 0, SentBranch{Name: b.remoteName, Head: b.remoteHead, Deleted: true, id: b.id})
	}
	return out, nil
}

// isInScope reports whether a push may send a branch that it does not name.
func (r *Replica) isInScope(scope pushScope, rec branch.Record) (bool, error) {
	if !scope.isLimited {
		return true, nil
	}
	for _, st := range scope.ready {
		if st.Branch == string(rec.Name) {
			return true, nil
		}
		if st.Request.Kind != request.Merge {
			continue
		}
		source, err := r.ledger.History().Read(st.Merging().Source)
		if err != nil || source.Branch == rec.ID {
			return err == nil, err
		}
	}
	return false, nil
}

// checkNameFree fails with AG0504 if the other replica has another unregistered branch under the name of a new one, and the push neither
// deletes nor renames it.
func checkNameFree(state dd.State, rec branch.Record, has Fetched, deleted []FetchedBranch, renamed map[branch.ID]bool) error {
	holder := slicesx.Find(has.Branches, func(b FetchedBranch) bool { return b.remoteName == string(rec.Name) })
	isDeleted := slices.ContainsFunc(deleted, func(b FetchedBranch) bool { return b.id == holder.id })
	if holder.id.IsZero() || isDeleted || renamed[holder.id] {
		return nil
	}
	for _, id := range []branch.ID{rec.ID, holder.id} {
		if isInDirectory, err := naming.IsInDirectory(state, id); err != nil || isInDirectory {
			return err
		}
	}
	d, err := branch.DecodeDescriptor([]byte(holder.descriptor))
	if err != nil {
		return fault.New(fault.ProtocolViolation, "Try again.", "the server's branch %s is not valid: %w", rec.Name, err)
	}
	return nameTakenError(rec, d.Creator)
}

// isNeededBy reports whether waiting transactions were made on the blocks of a registered branch, so that its producer must have these first.
// A validator that is behind gets them from the others.
func isNeededBy(ready []request.Status, state dd.State, rec branch.Record) (bool, error) {
	known, isRegistered, err := state.Branch(rec.ID)
	if err != nil || !isRegistered || known.Together() {
		return false, err
	}
	return slices.ContainsFunc(ready, func(st request.Status) bool { return st.Request.HasTransactions() && st.Branch == string(rec.Name) }), nil
}

// pushed reads a name that a push was given. It returns the local branch to send, if any, and the branch of the other replica to delete.
func (r *Replica) pushed(name string, has Fetched) (rec branch.Record, deleted []FetchedBranch, err error) {
	name, deletes := strings.CutPrefix(name, ":")
	name, replaces := strings.CutPrefix(name, "+")
	if !deletes {
		if rec, err = r.ledger.Record(name); err != nil {
			return rec, nil, err
		}
		if err := checkSendable(rec); err != nil {
			return rec, nil, err
		}
	}
	for _, b := range has.Branches {
		if b.remoteName == name && b.id != rec.ID && (deletes || replaces) {
			deleted = append(deleted, b)
		}
	}
	if deletes && len(deleted) == 0 {
		err = fault.New(fault.NoSuchBranch, "To list its branches: aergo sync status", "the server has no branch %q that you can read", name)
	}
	return rec, deleted, err
}

// renamedHere returns the unregistered branches of an account that have got another name here since the other replica last saw them.
func (r *Replica) renamedHere(state dd.State, account objectstore.Account, has Fetched, remote string) (map[branch.ID]bool, error) {
	known, err := r.remoteNames(remote)
	if err != nil {
		return nil, err
	}
	renamed := map[branch.ID]bool{}
	for _, b := range has.Branches {
		if b.Name == "" || b.Name == b.remoteName || known[b.id] != b.remoteName || branch.Name(b.Name).IsAliasOf(b.id) {
			continue
		}
		rec, err := r.ledger.BranchByID(b.id)
		if err != nil {
			return nil, err
		}
		_, registered, err := state.Branch(b.id)
		if err != nil {
			return nil, err
		}
		renamed[b.id] = !registered && rec.Creator == account
	}
	return renamed, nil
}

// describeHeads counts the blocks that are sent with each head to a replica that has the known blocks.
func (r *Replica) describeHeads(list []sync.Head, known []objectstore.Hash) (branches []SentBranch, err error) {
	has := slicesx.Set(known)
	for _, h := range list {
		b := SentBranch{Name: h.Name, Head: h.Block, id: objectstore.Sum(objectstore.KindBranch, h.Descriptor)}
		if h.Block.IsZero() {
			return nil, fault.New(fault.BranchEquivocation, "To see why, and what to do: aergo dd show", "branch %s has no valid head in this replica, so it cannot be pushed", h.Name)
		}
		ids, err := r.ledger.History().Offer(h.Block, has)
		if err != nil {
			return nil, err
		}
		b.Blocks = len(ids)
		branches = append(branches, b)
	}
	return branches, nil
}

// firstPushBranches returns the branches of the first push to a host: the registered and the named ones. It returns denied if key is
// not the owner's.
func (r *Replica) firstPushBranches(key crypto.Signer, named []string, denied error) (names []string, err error) {
	if isOwner, err := r.signsForOwner(key); err != nil || !isOwner {
		return nil, errors.Join(err, denied)
	}
	branches, err := r.ledger.Branches()
	if err != nil {
		return nil, err
	}
	for _, b := range branches {
		if b.Registered && !b.Deleted && !b.Head.IsZero() {
			names = append(names, b.Name)
		}
	}
	return append(names, named...), nil
}

// checkSendable fails for a branch that no push may send.
func checkSendable(rec branch.Record) error {
	if rec.Scratch {
		return fault.New(fault.NotForThisBranch, "Make the changes again on another branch: aergo switch -c NEW main",
			"%s is a scratch branch, which stays in this replica", rec.Name)
	}
	return ledger.CheckShareable(rec)
}

// signsForOwner reports whether a key signs for the ledger's owner: as its own account, or as one that a team holds.
func (r *Replica) signsForOwner(key crypto.Signer) (bool, error) {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return false, err
	}
	account, _, err := state.Signer(nil, key)
	if err != nil {
		return false, err
	}
	isHeld, err := state.IsHeldByTeam(state.Owner())
	if err != nil || !isHeld {
		return account == state.Owner(), err
	}

	admins, err := state.Admins()
	return slices.Contains(admins, account), err
}

// changesAfter lists the changes of the directory after one of its blocks, oldest first. Zero stands for the beginning.
func (r *Replica) changesAfter(ctx context.Context, block objectstore.Hash) (list []dd.Entry, err error) {
	from := uint64(0)
	if !block.IsZero() {
		b, err := r.ledger.DD().Block(block)
		if err != nil {
			return nil, err
		}
		from = b.Number + 1
	}
	err = r.ledger.DirectoryLog(ctx, from, func(e dd.Entry) error {
		list = append(list, e)
		return nil
	})
	slices.Reverse(list)
	return list, err
}

// countFilesToSend counts the files of which a push would send bytes.
func (r *Replica) countFilesToSend(ctx context.Context, to Target, out blockPlan, plan PushPlan) (int, error) {
	target, ok := to.(fileTarget)
	if empty, err := r.files.Empty(); !ok || err != nil || empty {
		return 0, err
	}
	parts, err := r.branchParts(out.heads, out.known.Blocks)
	if err != nil {
		return 0, err
	}
	if !plan.New {
		ofRequests, err := r.requestParts(plan.Requests)
		if err != nil {
			return 0, err
		}
		offered := append(parts, ofRequests...)
		if parts, err = r.wantedParts(ctx, target, r.filesOfBlocks(out.known.Blocks), nil); err != nil {
			return 0, err
		}
		if err := queryMissingParts(ctx, target, offered, func(lacks []sync.Parts) error {
			parts = append(parts, lacks...)
			return nil
		}); err != nil {
			return 0, err
		}
	}
	names := map[objectstore.Hash]bool{}
	for _, p := range parts {
		if len(p.Chunks) > 0 {
			names[p.File] = true
		}
	}
	return len(names), nil
}
