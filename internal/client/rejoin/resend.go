package rejoin

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A resending repeats the requests that a clone gets from the blocks which it drops when it follows its host.
type resending struct {
	*rejoining
	waited   map[objectstore.Hash]bool  // the requests that the clone had before
	numbered []mergerequest.Request     // the merge requests of the lost history
	reasons  map[objectstore.Hash]error // why a request has not taken effect

	histories []*lostHistory // of the branches whose changes this clone can repeat
}

// beginResending notes what the clone has before it follows the host.
func (j *rejoining) beginResending() (*resending, error) {
	r := &resending{rejoining: j, waited: map[objectstore.Hash]bool{}, reasons: map[objectstore.Hash]error{}}
	kept, err := request.Kept(j.repo.Ledger())
	if err != nil {
		return nil, err
	}
	for _, st := range kept {
		r.waited[st.ID] = true
	}
	r.numbered, err = j.mergeRequests()
	return r, err
}

// resend sends the requests for registered branches to the host, and then runs those for the user's own branches here.
func (r *resending) resend(did repo.Fetched) error {
	if err := r.noteHistories(did); err != nil {
		return err
	}
	list, err := r.droppedRequests(did)
	if err != nil {
		return err
	}
	if err := r.planHistories(list); err != nil {
		return err
	}
	return r.repeatByBranch(list)
}

// repeatByBranch repeats the requests for each of the user's own branches after those for the branch on which it was built.
func (r *resending) repeatByBranch(list []request.Status) error {
	var shared []request.Status
	own := map[*lostHistory][]request.Status{}
	for _, st := range list {
		if h := r.historyOf(st); h != nil && h.isOwn {
			own[h] = append(own[h], st)
		} else {
			shared = append(shared, st)
		}
	}
	if err := r.repeatAll(shared); err != nil {
		return err
	}

	byBase := func(a, b *lostHistory) int { return cmp.Compare(a.base.Generation, b.base.Generation) }
	for _, h := range slices.SortedStableFunc(slices.Values(r.histories), byBase) {
		if err := r.restoreBase(h); err != nil {
			return err
		}
		if err := r.repeatAll(own[h]); err != nil {
			return err
		}
	}
	return nil
}

func (r *resending) repeatAll(list []request.Status) error {
	for len(list) > 0 {
		n := r.stepLength(list)
		if err := r.repeatStep(list[:n]); err != nil {
			return err
		}
		list = list[n:]
	}
	return nil
}

// noteHistories reads and notes what the branches have dropped. The calls about merge requests need no plan, see checkStep.
func (r *resending) noteHistories(did repo.Fetched) error {
	l := r.repo.Ledger()
	for _, fetched := range did.Branches {
		if fetched.Left == nil || fetched.Name == branch.MergeRequests {
			continue
		}
		b, err := l.Branch(fetched.Name)
		if err != nil {
			return err
		}
		if !b.Registered && !client.Produces(r.repo, r.account, b.Name) {
			continue
		}

		h, err := readLostHistory(l, b, lossNote{Branch: b.Name, Head: fetched.Left.Head, From: fetched.Left.From})
		if err != nil {
			return err
		}
		if err := h.store(l); err != nil {
			return err
		}
		r.histories = append(r.histories, h)
	}
	return nil
}

// historyOf returns the lost history in which a request has a place, or nil.
func (r *resending) historyOf(st request.Status) *lostHistory {
	for _, h := range r.histories {
		if _, hasPlace := h.place[st.ID]; hasPlace && h.Branch == st.Branch {
			return h
		}
	}
	return nil
}

// planHistories plans the histories that have missing changes. It takes their requests out of the store first, because a push after an
// interruption would send them without a plan.
func (r *resending) planHistories(list []request.Status) error {
	placed := slices.DeleteFunc(slices.Clone(list), func(st request.Status) bool { return r.historyOf(st) == nil })
	if err := r.dropAll(placed); err != nil {
		return err
	}

	l := r.repo.Ledger()
	for _, h := range r.histories {
		b, err := l.Branch(h.Branch)
		if err != nil {
			return err
		}
		missing, err := h.lacking(l, b, h.changes)
		if err != nil {
			return err
		}
		if len(missing) == 0 {
			continue
		}
		if err := r.planMerge(h); err != nil {
			return err
		}
	}
	return nil
}

// droppedRequests returns the new requests of the clone in the order in which they were signed. Those of one history keep the order of its blocks.
func (r *resending) droppedRequests(did repo.Fetched) ([]request.Status, error) {
	l := r.repo.Ledger()
	position := map[objectstore.Hash]int{}
	for _, b := range did.Branches {
		if b.Left == nil || b.Left.Unread > 0 {
			continue
		}
		blocks, err := droppedBlocks(l, b.Left)
		if err != nil {
			return nil, err
		}
		for _, block := range blocks {
			bodies, _, err := l.Bodies(block)
			if err != nil {
				return nil, err
			}
			for _, t := range bodies {
				position[t.Id] = len(position)
			}
		}
	}

	kept, err := request.Kept(l)
	if err != nil {
		return nil, err
	}
	kept = slices.DeleteFunc(kept, func(st request.Status) bool { return r.waited[st.ID] })
	slices.SortStableFunc(kept, func(a, b request.Status) int { return cmp.Compare(position[a.ID], position[b.ID]) })

	due := r.dueTimes(kept)
	slices.SortStableFunc(kept, func(a, b request.Status) int {
		return cmp.Or(due[a.ID].Compare(due[b.ID]), cmp.Compare(r.placeOf(a), r.placeOf(b)))
	})
	return kept, nil
}

// placeOf returns the place of a request in its lost history, or 0 if it has none.
func (r *resending) placeOf(st request.Status) int {
	if h := r.historyOf(st); h != nil {
		return h.place[st.ID]
	}
	return 0
}

// dueTimes returns when each request was signed. One that has waited, and so ran after a newer one, gets the time of that.
func (r *resending) dueTimes(list []request.Status) map[objectstore.Hash]time.Time {
	byPlace := slices.Clone(list)
	slices.SortStableFunc(byPlace, func(a, b request.Status) int { return cmp.Compare(r.placeOf(a), r.placeOf(b)) })

	due, newest := map[objectstore.Hash]time.Time{}, map[*lostHistory]time.Time{}
	for _, st := range byPlace {
		h := r.historyOf(st)
		if h == nil || st.Created.After(newest[h]) {
			newest[h] = st.Created
		}
		due[st.ID] = newest[h]
	}
	return due
}

// stepLength returns how many requests at the beginning of a list are sent together: the parts of one SQL transaction, or calls of
// actions on one branch. All else goes alone, because it may depend on the outcome of the requests before it.
func (r *resending) stepLength(list []request.Status) int {
	first := list[0]
	belongs := func(st request.Status) bool {
		if st.Request.Kind != request.Transaction || st.Branch != first.Branch || st.Branch == branch.MergeRequests {
			return false
		}
		if isEdit(first) { // the parts share their signer and their time
			return isEdit(st) && st.Account == first.Account && st.Created.Equal(first.Created)
		}
		return !isEdit(st)
	}
	n := 0
	for n < len(list) && belongs(list[n]) {
		n++
	}
	if h := r.historyOf(first); h != nil && !isEdit(first) {
		return h.safeLength(list[:n])
	}
	return max(n, 1)
}

func isEdit(st request.Status) bool {
	if st.Request.Kind != request.Transaction {
		return false
	}
	header, err := sqlcontract.DecodeHeader(st.Request.Data)
	return err == nil && merge.MayBeEdit(header)
}

// repeatStep repeats requests, and notes why one was refused. It fails only if the next step could not be repeated either.
func (r *resending) repeatStep(step []request.Status) error {
	if h := r.historyOf(step[0]); h != nil {
		why, err := h.whyHeld(r.repo.Ledger(), step[0].ID)
		if err != nil {
			return err
		}
		if why != nil {
			for _, st := range step {
				r.reasons[st.ID] = why
			}
			return nil
		}
	}

	answers, err := r.deliverStep(step)
	isPassing := fault.Is(err, fault.Unreachable) || fault.Is(err, fault.TooManyRequests) || fault.Is(err, fault.RestoredFolder)
	if err != nil && (isPassing || client.IsOwnFailure(r.ctx, err)) {
		return errors.Join(err, r.dropIfCopied(step))
	}

	for i, st := range step {
		r.reasons[st.ID] = err
		if err == nil && len(answers) > 0 {
			answer := answers[min(i, len(answers)-1)] // a unit has one for all its parts
			r.reasons[st.ID] = repo.Pushed{Answers: []repo.Answer{answer}}.Err()
		}
	}
	return r.dropAll(step)
}

// dropIfCopied deletes the requests of an interrupted step if the copy of their history has them, so that only its merge brings them.
func (r *resending) dropIfCopied(step []request.Status) error {
	if h := r.historyOf(step[0]); h == nil || h.Copy == "" {
		return nil
	}
	return r.dropAll(step)
}

func (r *resending) dropAll(step []request.Status) error {
	for _, st := range step {
		if err := r.repo.Drop(st.ID); err != nil {
			return err
		}
	}
	return nil
}

// requestsOf returns the requests to send for a step. The parts of a SQL transaction become a unit, so that all run or none.
func (r *resending) requestsOf(step []request.Status) ([]request.Request, error) {
	var list []request.Request
	var members []sqlcontract.Transaction
	for _, st := range step {
		list, members = append(list, st.Request), append(members, st.Transaction())
	}
	if len(step) == 1 || !isEdit(step[0]) {
		return list, nil
	}

	unit, err := request.OfUnit(members)
	if err != nil {
		return nil, err
	}
	return []request.Request{unit}, r.dropAll(step) // the unit has the id of its last part
}

func (r *resending) deliverStep(step []request.Status) ([]repo.Answer, error) {
	if err := r.checkStep(step[0]); err != nil {
		return nil, err
	}
	list, err := r.requestsOf(step)
	if err != nil {
		return nil, err
	}

	b, err := r.repo.Ledger().Branch(step[0].Branch)
	if err != nil {
		return nil, err
	}
	if b.Registered {
		return r.push(list...)
	}
	if client.Produces(r.repo, r.account, b.Name) {
		return r.repo.Run(r.ctx, r.host.Key, list...)
	}
	return nil, nil // the creator of the branch has its calls too
}
