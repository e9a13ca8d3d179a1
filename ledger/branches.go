package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/opaque"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// CurrentName is the name of the current branch; main when none is set.
func (r *Ledger) CurrentName() branch.Name {
	name, _ := r.current() // Record and Resolve report the error
	return name
}

// current is CurrentName, which also tells if the name cannot be read.
func (r *Ledger) current() (branch.Name, error) {
	name, err := branch.Current(r.db)
	switch {
	case r.asks != nil, errors.Is(err, objectstore.ErrNotFound):
		return branch.Main, nil
	case err != nil:
		return branch.Main, err
	}
	return name, nil
}

// Current is the name of the current branch.
func (r *Ledger) Current() string { return string(r.CurrentName()) }

// Record finds a branch by its local name; empty means the current one.
func (r *Ledger) Record(name string) (branch.Record, error) {
	if name == "" {
		current, err := r.current()
		if err != nil {
			return branch.Record{}, err
		}
		return r.lookup(current)
	}
	n, err := branch.ParseName(name)
	if err != nil {
		return branch.Record{}, err
	}
	return r.lookup(n)
}

// SignedFor returns the branch for which a transaction was signed, or an empty record if this copy
// does not have the branch. A transaction for any branch runs on the current one.
func (r *Ledger) SignedFor(scope []byte) (rec branch.Record) {
	if string(scope) == sqlcontract.AnyBranch {
		rec, _ = r.Record("")
	} else if len(scope) == objectstore.HashSize {
		rec, _, _ = r.named(branch.ID(scope))
	}
	return rec
}

// named finds a branch that has a local name by its id. Unless the name is new, it reads no other branch.
func (r *Ledger) named(id branch.ID) (rec branch.Record, ok bool, err error) {
	if name, known := opaque.MapOf(r.names).Load(id); known {
		if rec, err := r.lookup(name.(branch.Name)); err == nil && rec.ID == id {
			return rec, true, nil
		}
	}
	records, err := r.records()
	for _, rec := range records {
		if rec.ID == id {
			opaque.MapOf(r.names).Store(id, rec.Name)
			return rec, true, nil
		}
	}
	return branch.Record{}, false, err
}

// BranchByID finds a branch by its id. It looks for a local name, then in the directory, then for
// the descriptor, which stays in the store when the name is deleted.
func (r *Ledger) BranchByID(id branch.ID) (branch.Record, error) {
	if rec, ok, err := r.named(id); ok || err != nil {
		return rec, err
	}
	kind, data, err := r.db.Get(id)
	if err != nil {
		return branch.Record{}, fmt.Errorf("branch %s: %w", id.Short(), err)
	}
	if kind != objectstore.KindBranch {
		return branch.Record{}, fmt.Errorf("the id of branch %s names a %s, not a branch", id.Short(), kind)
	}
	d, err := branch.DecodeDescriptor(data)
	if err != nil {
		return branch.Record{}, fmt.Errorf("branch %s: %w", id.Short(), err)
	}
	rec := branch.Record{ID: id, Name: branch.Name("deleted-" + id.Short()), Creator: d.Creator, Salt: d.Salt}
	rec.LocalOnly, err = branch.WasLocalOnly(r.db, id)
	return rec, err
}

// Branches lists the branches by name.
func (r *Ledger) Branches() ([]Branch, error) {
	records, err := r.records()
	if err != nil {
		return nil, err
	}
	state, err := r.state()
	if err != nil {
		return nil, err
	}
	current := r.CurrentName()
	list, read := make([]Branch, 0, len(records)), r.reader()
	for _, rec := range records {
		b, err := r.Describe(state, rec, current, read)
		if branch.WasDeleted(r.db, rec, err) {
			continue
		}
		if err != nil {
			return nil, err
		}
		list = append(list, b)
	}
	return list, nil
}

// Branch describes a branch by its name; empty means the current one.
func (r *Ledger) Branch(name string) (Branch, error) {
	rec, err := r.Record(name)
	if err != nil {
		return Branch{}, err
	}
	state, err := r.state()
	if err != nil {
		return Branch{}, err
	}
	return r.Describe(state, rec, r.CurrentName(), r.history.Read)
}

func (r *Ledger) Describe(state dd.State, rec branch.Record, current branch.Name, read func(objectstore.Hash) (branch.Block, error)) (Branch, error) {
	head, err := branch.Head(r.db, rec.ID)
	if err != nil {
		return Branch{}, err
	}
	b, err := read(head)
	if err != nil {
		return Branch{}, fmt.Errorf("branch %s: %w", rec.Name, err)
	}
	known, registered, err := state.Branch(rec.ID)
	if err != nil {
		return Branch{}, err
	}
	policy, deleted := rec.Policy, false
	if registered {
		policy = known.Policy
	} else if _, deleted, err = state.Deleted(rec.ID); err != nil {
		return Branch{}, err
	}
	offer, err := state.Offer(rec.ID)
	if err != nil {
		return Branch{}, err
	}
	requiresReview, err := state.RequiresReview(rec.ID)
	if err != nil {
		return Branch{}, err
	}
	return Branch{
		Price: known.Price, Offer: offer, RequiresReview: requiresReview,
		Name: string(rec.Name), ID: rec.ID, Head: head, From: rec.From, Number: uint64(b.Number), Time: time.UnixMilli(b.Time).UTC(),
		Creator: rec.Creator, Current: rec.Name == current, Registered: registered, Deleted: deleted, Scratch: rec.Scratch, LocalOnly: rec.LocalOnly,
		Policy: policy, Protection: ProtectionOf(known),
	}, nil
}

// Tags lists the tags by name.
func (r *Ledger) Tags() ([]Tag, error) {
	state, err := r.state()
	if err != nil {
		return nil, err
	}
	tags, err := state.Tags()
	if err != nil {
		return nil, err
	}
	return slicesx.Map(tags, tagOf), nil
}

func tagOf(t dd.Tag) Tag {
	return Tag{Name: t.Name, Block: t.Block, Tagger: t.Tagger, Message: t.Message, Time: time.UnixMilli(t.Time).UTC()}
}

var errNoTag = errors.New("no such tag")

func (r *Ledger) Tag(name string) (Tag, error) {
	state, err := r.state()
	if err != nil {
		return Tag{}, err
	}
	t, ok, err := state.Tag(name)
	if err != nil {
		return Tag{}, err
	}
	if !ok {
		return r.originTag(name)
	}
	return tagOf(t), nil
}

// HeadState is the state of a branch's head.
func (r *Ledger) HeadState(id branch.ID) (objectstore.Hash, error) {
	b, err := r.history.ReadHead(r.db, id)
	return b.State, err
}

// Lost returns an error that names the confirmed blocks which are missing (AG0609), or nil. The
// ledger itself is valid: the newest bytes on this disk are damaged.
func Lost(db *objectstore.DB) error {
	lost := db.Lost()
	if lost == nil {
		return nil
	}
	records, err := branch.Branches(db)
	if err != nil {
		return err
	}
	names := map[string]string{dd.RefHead: "the directory"}
	for _, rec := range records {
		names[RefHeads+rec.ID.String()] = "branch " + string(rec.Name)
	}
	const most = 4
	var gone []string
	for _, c := range lost.Refs {
		if c.Value.IsZero() {
			continue
		}
		if len(gone) == most {
			gone = append(gone, "and others")
			break
		}
		of := names[c.Name]
		of = cmp.Or(of, "a new branch")
		gone = append(gone, fmt.Sprintf("block #%d %s of %s", c.Number, c.Value.Short(), of))
	}
	err = lost
	if len(gone) > 0 {
		err = fmt.Errorf("%s: %w", strings.Join(gone, ", "), lost)
	}
	return fault.Mark(err, fault.Damaged,
		"Copy the ledger again from a backup or a peer. To continue without the lost blocks: aergo branch restore main")
}

// checkCase refuses a new name with capitals on engine 1, and one that differs from that of a branch only in case.
func (r *Ledger) checkCase(name string) error {
	if name != strings.ToLower(name) {
		state, err := r.state()
		if err == nil {
			err = state.CheckNewName(name)
		}
		if err != nil {
			return err
		}
	}
	other, err := branch.InOtherCase(r.db, name)
	if err != nil || other == "" {
		return err
	}
	if _, err := r.Record(string(other)); fault.Is(err, fault.NoSuchBranch) { // it is hidden from this reader
		return nil
	}
	return fault.New(fault.BranchChanged, "Choose another name.", "%s differs from the branch %s only in case", name, other)
}

// RemoveBranch adds the deletion of a local branch to a batch, with its open merge. The reflog keeps its head.
func (r *Ledger) RemoveBranch(b objectstore.Batch, rec branch.Record) error {
	head, err := branch.Head(r.db, rec.ID)
	if err != nil {
		return err
	}
	return errors.Join(branch.Delete(b, r.db, rec.Name), r.CloseMerge(b, rec.ID), r.LogMove(b, rec, MoveDelete, head, objectstore.Hash{}, r.Now().UnixMilli()))
}
