package request

import (
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Contribution is a request with transactions for an unregistered branch that another account has created. Only the creator makes the blocks
// of such a draft, so a server keeps the request until the creator has fetched it, run it and pushed the block.
type Contribution struct {
	Status
	Draft branch.Record
}

// DraftOf returns the branch of a contribution. ok is false for other requests, and if this replica has never had the branch.
func DraftOf(l *ledger.Ledger, state dd.State, r Request) (draft branch.Record, ok bool, err error) {
	if !r.HasTransactions() {
		return draft, false, nil
	}
	author, on, _, unreadable := r.sender()
	if unreadable != nil || on.IsZero() {
		return draft, false, nil //nolint:nilerr // Look reports a damaged request
	}

	if is, err := isDraft(state, on); err != nil || !is {
		return draft, false, err
	}
	draft, err = l.BranchByID(on)
	if errors.Is(err, objectstore.ErrNotFound) {
		return draft, false, nil
	}
	if err != nil {
		return draft, false, err
	}
	return draft, draft.Creator != author, nil
}

// isDraft reports whether a branch has never been registered.
func isDraft(state dd.State, id branch.ID) (bool, error) {
	if _, registered, err := state.Branch(id); err != nil || registered {
		return false, err
	}
	_, deleted, err := state.Deleted(id)
	return !deleted, err
}

// Contributions returns the stored contributions that are ready to run, the oldest first.
func Contributions(l *ledger.Ledger, state dd.State) ([]Contribution, error) {
	if has, err := hasDrafts(l, state); err != nil || !has { // a busy server stores thousands of other requests
		return nil, err
	}

	var ready []Status
	drafts := map[objectstore.Hash]branch.Record{}
	err := Each(l, func(id objectstore.Hash, data []byte) error {
		r, err := Parse(data)
		if err != nil {
			return err
		}
		draft, ok, err := DraftOf(l, state, r)
		if err != nil || !ok {
			return err
		}
		st, err := Look(l, r)
		if err != nil || !st.Ready {
			return err
		}
		ready, drafts[id] = append(ready, st), draft
		return nil
	})
	if err != nil {
		return nil, err
	}

	Sort(ready)
	list := make([]Contribution, len(ready))
	for i, st := range ready {
		list[i] = Contribution{st, drafts[st.ID]}
	}
	return list, nil
}

func hasDrafts(l *ledger.Ledger, state dd.State) (bool, error) {
	records, err := branch.Branches(l.Store())
	if err != nil {
		return false, err
	}
	for _, rec := range records {
		if is, err := isDraft(state, rec.ID); err != nil || is {
			return is, err
		}
	}
	return false, nil
}

// Oversees reports whether an account fetches the contributions to a draft, and may reject them. The creator does, and so do those who merge
// into main, because a waiting contribution holds up the merge of its draft.
func Oversees(state dd.State, draft branch.Record, account objectstore.Account) (bool, error) {
	if account == draft.Creator {
		return true, nil
	}
	err := dd.Decide(state, dd.Question{Account: account, Right: dd.RightMerge, Name: string(branch.Main)})
	if ledger.IsDenial(err) {
		return false, nil
	}
	return err == nil, err
}

// MayRejectIn is MayReject in a ledger, which also knows who oversees a contribution.
func MayRejectIn(l *ledger.Ledger, state dd.State, r Request, account objectstore.Account) error {
	draft, isContribution, err := DraftOf(l, state, r)
	if err != nil {
		return err
	}
	if isContribution {
		if oversees, err := Oversees(state, draft, account); err != nil || oversees {
			return err
		}
	}
	return MayReject(state, r, account)
}

// VerifyIn is Verify by the rule of MayRejectIn.
func (f *Refusal) VerifyIn(l *ledger.Ledger, state dd.State, r Request) error {
	if f.By == "" || !f.IsRejection() {
		return f.Verify(state, r)
	}
	if err := MayRejectIn(l, state, r, f.By); err != nil {
		return err
	}
	id, err := f.SignedID(r.ID())
	if err != nil {
		return err
	}
	if err := state.CheckRefusal(f.By, f.Seal, id); err != nil {
		return fmt.Errorf("the rejection of request %s is not signed by %s: %w", r.ID().Short(), l.Called(f.By), err)
	}
	return nil
}

// received is the value of refSent for a copy that a fetch has brought.
const received = "received"

// NoteReceived notes that a stored request is a copy of one that a server keeps. Sent is then true as well.
func NoteReceived(l *ledger.Ledger, b objectstore.Batch, id objectstore.Hash) error {
	return objectstore.ReplaceRef(b, l.Store(), refSent+id.String(), []byte(received))
}

// Received reports whether a stored request is a copy that a fetch has brought: of a contribution, of a merge that waits on a host, or of a
// transaction that waits in a Git repository.
func Received(l *ledger.Ledger, id objectstore.Hash) (bool, error) {
	note, err := l.Store().Ref(refSent + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return string(note) == received, err
}

// Stranded returns why a draft takes no more contributions, or nil: its creator may no longer make its blocks, or it is merged into main.
// Every replica finds the reason itself, so the refusal has no seal.
func Stranded(l *ledger.Ledger, state dd.State, draft branch.Record) (*Refusal, error) {
	err := ledger.May(state, dd.RightProduce, draft.Creator, draft)
	if ledger.IsDenial(err) {
		return strandedBy("%s, who created branch %s, may no longer make its blocks", l.Called(draft.Creator), draft.Name), nil
	}
	if err != nil {
		return nil, err
	}

	if merged, err := isMerged(l, draft); err != nil || !merged {
		return nil, err
	}
	return strandedBy("branch %s is already merged into main", draft.Name), nil
}

// DraftDeleted returns the refusal of the contributions to a draft that their server no longer has.
func DraftDeleted(draft branch.Record) *Refusal {
	return strandedBy("branch %s was deleted or replaced on the server", draft.Name)
}

func strandedBy(format string, args ...any) *Refusal {
	return &Refusal{Code: fault.StateConflict, Text: fmt.Sprintf(format, args...), Next: "Make the change on a branch of your own: aergo switch -c NAME"}
}

// CheckStranded fails if a request is a contribution to a draft that takes no more.
func CheckStranded(l *ledger.Ledger, state dd.State, r Request) error {
	draft, ok, err := DraftOf(l, state, r)
	if err != nil || !ok {
		return err
	}
	why, err := Stranded(l, state, draft)
	if err != nil || why == nil {
		return err
	}
	return why.Fault()
}

// isMerged reports whether main has the head of a draft. A draft whose head was made on another branch has not begun its work yet.
func isMerged(l *ledger.Ledger, draft branch.Record) (bool, error) {
	head, err := branch.Head(l.Store(), draft.ID)
	if err != nil || head.IsZero() {
		return false, err
	}
	block, err := l.History().Read(head)
	if err != nil || block.Branch != draft.ID {
		return false, err
	}

	main, err := l.Record(string(branch.Main))
	if fault.Is(err, fault.NoSuchBranch) {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	mainHead, err := branch.Head(l.Store(), main.ID)
	if err != nil || mainHead.IsZero() {
		return false, err
	}
	return l.History().IsAncestor(head, mainHead)
}
