package ledger

import (
	"encoding/hex"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// MergeInput returns the input for a consistent merge into a branch, with the rights of a state of
// the directory.
func (r *Ledger) MergeInput(directory dd.State, rec branch.Record, source, target objectstore.Hash) merge.Input {
	return merge.Input{Past: r.PastFor(directory, target), Verifier: r.verifier, Source: source, May: Admits(directory, rec, true), MayCall: AdmitsCalls(directory, rec.ID, true)}
}

// PatchContract is the contract that the patch of a merge names. It is the system contract with the merge rules.
const PatchContract = "aergo_merge"

func (r *Ledger) recorded(filter *Filter, b branch.Block, calls []CallSummary) (*Merged, error) {
	rec, err := branch.ReadMergeRecord(r.db, b.MergeRecord)
	if err != nil {
		return nil, err
	}
	m := &Merged{Kind: rec.Kind.String(), Block: b.ID, Source: rec.Source, Target: b.Parents[0], Bases: rec.Bases}
	for _, p := range rec.Approvals {
		m.Approved = append(m.Approved, p.Account)
	}
	for _, v := range rec.Verdicts {
		if len(calls) > 0 && (filter == nil || calls[0].Transaction == v.Transaction) { // calls lacks the hidden ones
			m.Add(Verdict{CallSummary: calls[0], Included: v.Code != branch.Excluded, Restated: calls[0].Restated, From: v.Block})
			calls = calls[1:]
		}
	}
	if rec.Kind != branch.Consistent || filter != nil {
		return m, nil
	}
	txs, _, err := r.Bodies(b)
	if err != nil || len(txs) == 0 {
		return m, err
	}
	patch := txs[len(txs)-1]
	m.Patch = patch.Id
	m.Chosen, err = r.ChosenAt(b, patch.Args)
	return m, err
}

// ChosenAt is ChosenIn with the names that the tables have in the block of the merge.
func (r *Ledger) ChosenAt(b branch.Block, args map[string]any) ([]Chosen, error) {
	list, err := ChosenIn(args)
	for i := 0; i < len(list) && err == nil; i++ {
		list[i].Table, err = r.TableName(b, list[i].Contract, list[i].Table)
	}
	return list, err
}

// ChosenIn reads the choices for conflicts from the arguments of a merge's patch. Tables have the names under which they are stored.
func ChosenIn(args map[string]any) ([]Chosen, error) {
	choices, err := merge.ChoicesOf(args)
	if err != nil {
		return nil, err
	}
	list := make([]Chosen, len(choices))
	for i, c := range choices {
		list[i] = Chosen{Column: c.Column, Take: c.Take, Value: c.Value}
		if list[i].Contract, list[i].Table, list[i].Key, err = sqlcontract.RowKey(c.Key); err != nil {
			return nil, fmt.Errorf("a choice of a merge: %w", err)
		}
	}
	return list, nil
}

// A consistent merge with conflicts stays open. One ref names its source and the account
// that settles it, and one ref for each choice keeps the choice. The result of the merge is not stored but computed again each time, so
// it cannot be half finished.

// OpenMerge is the content of the ref merge/<branch id>.
type OpenMerge struct {
	_       struct{} `cbor:",toarray"`
	Source  objectstore.Hash
	Seen    objectstore.Hash    // head of the target when the stored choices were made
	Account objectstore.Account // nobody else chooses: he signs it all
}

func OpenRef(id branch.ID) string { return "merge/" + id.String() }

// ChoiceRef returns the ref of a choice. The ref names the cell, row or table that the choice is
// for.
func ChoiceRef(id branch.ID, c merge.Choice) string {
	about := objectstore.Sum(objectstore.KindRow, append(append(append([]byte{}, c.Key...), 0), c.Column...))
	return OpenRef(id) + "/" + hex.EncodeToString(about[:])
}

// Opened reads the open merge of a branch. ok is false if no merge is open, or if the reader is restricted or may not read its source.
// If a ref cannot be read, the error is AG0714, and AbortMerge removes the refs.
func (r *Ledger) Opened(id branch.ID) (open OpenMerge, choices []merge.Choice, ok bool, err error) {
	if access, err := r.Access(); access != nil || err != nil {
		return open, nil, false, err
	}
	unreadable := func(why error) error {
		return fault.New(fault.OpenMergeDamaged, "Abort the merge with aergo merge --abort, and merge again. The branch itself is not affected.",
			"the stored data of the open merge cannot be read: %w", why)
	}
	err = r.db.Refs(OpenRef(id), func(name string, value []byte) error {
		if name == OpenRef(id) {
			ok = true
			if err := wire.Unmarshal(value, &open); err != nil {
				return unreadable(err)
			}
			if _, err := r.history.Read(open.Source); err != nil {
				return unreadable(err)
			}
			return nil
		}
		if !strings.HasPrefix(name, OpenRef(id)+"/") {
			return nil
		}
		list, err := merge.DecodeChoices(value)
		if err != nil {
			return unreadable(err)
		}
		if len(list) != 1 || ChoiceRef(id, list[0]) != name {
			return unreadable(errors.New("a choice is stored under the wrong key"))
		}
		if choices = append(choices, list...); len(choices) > merge.MaxChoices {
			return unreadable(fmt.Errorf("it has more than %d choices", merge.MaxChoices))
		}
		return nil
	})
	if err == nil && !ok && len(choices) > 0 {
		err = unreadable(errors.New("there are choices without the merge to which they belong"))
	}
	if err == nil && ok {
		ok, err = r.sees(open.Source)
	}
	if err != nil || !ok {
		return OpenMerge{}, nil, false, err
	}
	return open, choices, true, nil
}

func NoMerge(name branch.Name) error {
	return fault.New(fault.NoOpenMerge, "Start one: aergo merge SRC. To merge by cell: aergo merge SRC --consistent", "there is no open merge on branch %s", name)
}

// OpenMerge returns the source block of the open merge into a branch. ok is false if no merge is
// open.
func (r *Ledger) OpenMerge(into string) (source objectstore.Hash, ok bool, err error) {
	rec, err := r.Record(into)
	if err != nil {
		return source, false, err
	}
	open, _, ok, err := r.Opened(rec.ID)
	return open.Source, ok, err
}

// PickedAgain returns the transactions of a picked block in the form in which they were picked.
func (p *Part) PickedAgain(rec branch.MergeRecord, txs []Body) ([]merge.Pick, error) {
	raw := slicesx.Map(txs, func(t Body) sqlcontract.Transaction { return t.Raw })
	verified, errs := p.Verifier.VerifyAll(raw)
	picks := make([]merge.Pick, len(txs))
	for i, t := range verified {
		if errs[i] != nil || i >= len(rec.Verdicts) {
			return nil, errors.Join(errs[i], errors.New("its merge record does not have a verdict for each transaction"))
		}
		picks[i] = merge.Pick{Transaction: t, Block: rec.Verdicts[i].Block}
	}
	return picks, nil
}

// mergedHead skips the last blocks of a head as long as they only repeat what a block has. has tells whether the block has the result.
func (r *Ledger) mergedHead(head, block objectstore.Hash) (_ objectstore.Hash, has bool, err error) {
	var later branch.Block
	for {
		if has, err := r.history.IsAncestor(head, block); has || err != nil {
			return head, has, err
		}
		last, err := r.history.Read(head)
		if err != nil {
			return head, false, err
		}
		if repeats, err := r.onlyRepeats(last, later, block); !repeats || err != nil {
			return head, false, err
		}
		head, later = last.Parents[0], last
	}
}

// onlyRepeats tells whether b belongs to a merge of a block's history, and has run no transaction that the block lacks. later is its child,
// or empty. A merge that restates edits picks the transactions in blocks with its own time.
func (r *Ledger) onlyRepeats(b, later branch.Block, block objectstore.Hash) (bool, error) {
	if len(b.Parents) == 2 {
		if has, err := r.history.IsAncestor(b.Parents[1], block); !has || err != nil {
			return false, err
		}
	} else if b.MergeRecord.IsZero() || b.Time != later.Time {
		return false, nil
	}
	bodies, receipts, err := r.Bodies(b)
	if fault.Is(err, branch.ShallowCode) {
		return false, nil
	}
	if err != nil {
		return false, err
	}

	past := r.PastOf(block)
	for i, t := range bodies {
		if receipts[i].Status != sqlcontract.StatusOK {
			continue
		}
		if has, err := past.Counts(t.Id); !has || err != nil {
			return false, err
		}
	}
	return true, nil
}

// MergedInto tells whether a block has all blocks of a branch, apart from merges of its own history into that branch. If so, excluded
// lists the calls of the branch that a merge has left out there, and that nothing has brought later.
func (r *Ledger) MergedInto(id branch.ID, block objectstore.Hash) (has bool, excluded []objectstore.Hash, err error) {
	if err := errors.Join(r.checkReads(id), r.checkSees(block), r.CheckUnrestricted("inspect a merge")); err != nil {
		return false, nil, err
	}
	head, err := branch.Head(r.db, id)
	if err != nil {
		return false, nil, err
	}
	if on, err := r.history.OnLine(head, block); on || err != nil {
		return on, nil, err
	}
	if head, has, err = r.mergedHead(head, block); !has || err != nil {
		return false, nil, err
	}
	verdicts, err := r.excluded(block, head, map[objectstore.Hash]bool{})
	if err != nil || len(verdicts) == 0 {
		return true, nil, err
	}
	here, there, listed := r.PastOf(head), r.PastOf(block), map[objectstore.Hash]bool{}
	deletesTwice, err := there.DeletesTwice(head)
	if err != nil {
		return true, nil, err
	}
	for _, v := range slices.Backward(verdicts) {
		own, err1 := here.Counts(v.Transaction)
		kept, err2 := there.Counts(v.Transaction)
		if err := errors.Join(err1, err2); err != nil {
			return true, nil, err
		}
		if !own || kept || listed[v.Transaction] {
			continue
		}
		if restated, err := there.HasRestated(v.Transaction); err != nil {
			return true, nil, err
		} else if restated {
			continue
		}
		f, err := r.Find(v.Transaction)
		if err != nil {
			return true, nil, err
		}
		isCancelled, err := there.HasCancelled(v.Transaction, f.Header)
		if err != nil {
			return true, nil, err
		}
		hasWorkToBring := !f.Header.OfMerge() && f.Args != nil && !isCancelled && !deletesTwice(v.Transaction, f.Header)
		if hasWorkToBring {
			excluded, listed[v.Transaction] = append(excluded, v.Transaction), true
		}
	}
	return true, excluded, nil
}

// RetryCommand returns the command that tries the calls of a branch again which MergedInto lists. It names a range, because the parts of an
// import or of a SQL transaction can only be picked together.
func (r *Ledger) RetryCommand(rec branch.Record) (string, error) {
	start, err := r.lastInherited(rec.ID, rec.From)
	if err != nil {
		return "", err
	}
	return "aergo cherry-pick " + start.ID.Short() + ".." + string(rec.Name) + "", nil
}

// lastInherited returns the newest block up to the beginning of a branch that was not made on it. That is the beginning itself, unless the
// branch was restarted with restated edits, whose blocks come before the merge block.
func (r *Ledger) lastInherited(id branch.ID, begin objectstore.Hash) (last branch.Block, err error) {
	for last, err = range r.history.Walk(true, begin) {
		if err != nil || last.Branch != id {
			break
		}
	}
	return last, err
}

// Upstream returns the branch that a branch has started from: main if that has its beginning, and otherwise the branch on which that
// block was made, or main if that branch is gone. It is the branch itself for main.
func (r *Ledger) Upstream(b Branch) (branch.Record, error) {
	if err := r.checkSees(b.From); err != nil {
		return branch.Record{}, err
	}
	if b.Name == string(branch.Main) {
		return r.Record(b.Name)
	}
	from, err := r.lastInherited(b.ID, b.From)
	if err != nil {
		return branch.Record{}, err
	}
	if main, err := r.Record(string(branch.Main)); err == nil {
		head, err := branch.Head(r.db, main.ID)
		if err != nil {
			return main, err
		}
		if on, err := r.history.OnLine(from.ID, head); on || err != nil {
			return main, err
		}
	}
	if err := r.checkReads(from.Branch); err != nil {
		return branch.Record{}, err
	}
	if rec, ok, err := r.named(from.Branch); ok || err != nil {
		return rec, err
	}
	return r.Record(string(branch.Main))
}

// CloseMerge adds the deletion of all refs of a branch's open merge to a batch.
func (r *Ledger) CloseMerge(b objectstore.Batch, id branch.ID) error {
	return r.db.Refs(OpenRef(id), func(name string, value []byte) error { return b.SetRef(name, value, nil) })
}
