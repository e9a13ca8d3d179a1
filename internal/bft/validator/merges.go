package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
)

// heardMerges has the merges and cherry-picks that other producers have forwarded. Like heardCalls, it is only in memory.
type heardMerges struct {
	sync.Mutex
	by map[objectstore.Hash]heardMerge // by id
}

type heardMerge struct {
	request.Request
	from  objectstore.Account
	picks bool
	since time.Time
}

const (
	// maxHeardMerges is how many forwarded merges are kept for each other producer.
	maxHeardMerges = 8
	// maxHeardApprovals is how many forwarded approvals of one account are stored for pending merges.
	maxHeardApprovals = 100
	// mostMerged is how many transactions a leader merges at once. There are fewer after a merge that took too long.
	mostMerged = 250
	// maxSteps is the largest number of blocks on the source's line that the members accept in one merge block.
	maxSteps = 1000
)

// sourceState is the progress of a merge source that the seat has asked for.
type sourceState int

const (
	lacked   sourceState = iota
	checking             // the source has arrived and is being executed
	usable               // the source is checked, and the other members were told
)

// add returns false if a merge is known, or there is no room for it.
func (h *heardMerges) add(from objectstore.Account, q request.Request, picks bool) bool {
	h.Lock()
	defer h.Unlock()
	n := 0
	for _, m := range h.by {
		if m.from == from {
			n++
		}
	}
	if _, known := h.by[q.ID()]; known || n >= maxHeardMerges {
		return false
	}
	if h.by == nil {
		h.by = map[objectstore.Hash]heardMerge{}
	}
	h.by[q.ID()] = heardMerge{q, from, picks, time.Now()}
	return true
}

func (h *heardMerges) remove(ids ...objectstore.Hash) {
	h.Lock()
	defer h.Unlock()
	for _, id := range ids {
		delete(h.by, id)
	}
}

// picks counts the recently forwarded cherry-picks. This producer may lack their calls, so rounds must
// pass until a producer that has them leads. That normally takes at most three rounds.
func (h *heardMerges) picks() (n int) {
	h.Lock()
	defer h.Unlock()
	for _, m := range h.by {
		if m.picks && time.Since(m.since) < 3*RoundTime {
			n++
		}
	}
	return n
}

func (h *heardMerges) list() (list []request.Request) {
	h.Lock()
	defer h.Unlock()
	for _, m := range h.by {
		list = append(list, m.Request)
	}
	return list
}

// hearMerge keeps a merge request or an approval that another producer has forwarded.
func (s *seat) hearMerge(from objectstore.Account, data []byte) error {
	if len(data) > request.MaxMerge {
		return nil
	}
	q, err := request.Parse(data)
	if err != nil {
		return err
	}
	st, err := request.Look(s.ledger, q)
	if err != nil || st.Branch != string(s.rec.Name) {
		return err
	}
	if q.Kind == request.Merge {
		if (st.Ready || st.LacksSource()) && !s.all.refused(st.ID) && s.merges.add(from, st.Request, len(st.Merging().Picks) > 0) {
			s.came.Send() // wake the seat, so that it asks for the source at once
		}
		return nil
	}
	if q.Kind != request.Approval {
		return errors.New("a request that waits is no transaction, merge or approval")
	}
	a, n := st.Approval(), 0
	if merged, err := s.hasMerged(a.Approval.Source); merged || err != nil || !st.Ready {
		return err
	}
	known := errors.New("it is here")
	err = s.ledger.Store().Refs(request.ApprovalsRef(s.rec.ID), func(name string, data []byte) error {
		if name == request.ApprovalRef(s.rec.ID, a.Approval.Source, a.Approval.Account) {
			return known
		}
		if was, err := dd.DecodeApproval(data); err == nil && was.Approval.Account == a.Approval.Account && was.Approval.Created+dd.MaxOperationLife > s.ledger.Now().UnixMilli() {
			n++
		}
		return nil
	})
	if errors.Is(err, known) || err == nil && n >= maxHeardApprovals {
		return nil
	}
	if err == nil {
		err = s.repo.Approve(a, st.ID)
	}
	return err
}

// hasMerged tells whether the branch has the source of a merge.
func (s *seat) hasMerged(source objectstore.Hash) (bool, error) {
	l := s.ledger
	if here, err := l.History().Whole(source); err != nil || !here {
		return false, err
	}
	head, err := branch.Head(l.Store(), s.rec.ID)
	if err != nil {
		return false, err
	}
	return l.History().IsAncestor(source, head)
}

// mayMerge returns the merges that are ready, oldest first, and the missing sources. It drops forwarded merges that cannot run.
func (s *seat) mayMerge() (ready []request.Status, lacks []objectstore.Hash, err error) {
	l := s.ledger
	head, err := branch.Head(l.Store(), s.rec.ID)
	if err != nil {
		return nil, nil, err
	}
	list, err := request.Merges(l, s.rec.ID)
	if err != nil {
		return nil, nil, err
	}
	for _, q := range s.merges.list() {
		st, err := request.Look(l, q)
		if err != nil {
			return nil, nil, err
		}
		if st.Problem != nil && !st.LacksSource() {
			s.merges.remove(st.ID)
		} else if !slices.ContainsFunc(list, func(own request.Status) bool { return own.ID == st.ID }) {
			list = append(list, st)
		}
	}
	request.Sort(list)
	for _, st := range list {
		id := st.Merging().Source
		if is, _ := s.sources.Load(id); is == checking || st.LacksSource() {
			if !id.IsZero() {
				lacks = append(lacks, id)
			}
			continue
		}
		if len(st.Merging().Picks) == 0 {
			if _, missing, err := request.Approved(s.ledger, st.Branch, st.Merging().Source, st.Account); err != nil {
				return nil, nil, err
			} else if missing > 0 {
				continue
			}
			if _, sound := s.sound.Load(st.Merging().Source); !sound {
				if err := validatorset.CheckMerge(l, st.Merging().Source, head); fault.Is(err, fault.NotFinal) {
					continue
				} else if err != nil {
					return nil, nil, err
				}
				s.sound.Store(st.Merging().Source, true)
			}
		}
		ready = append(ready, st)
	}
	return ready, lacks, nil
}

// lookAtMerges fetches and executes the sources of merges. It returns the stored merges and approvals, to be forwarded.
func (s *seat) lookAtMerges(ctx context.Context) (tell []request.Request, err error) {
	l := s.ledger
	ready, lacks, err := s.mayMerge()
	if err != nil {
		return nil, err
	}
	s.merging = s.merges.picks()
	for _, st := range ready {
		if s.spread(s.council, st.Merging().Source) {
			s.merging++
		} else { // no work yet: empty rounds would take the time that the others need to check the source
			s.again()
		}
	}
	if len(lacks) > 0 {
		s.again()
		if time.Since(s.sought) > RoundTime/2 {
			s.sought = time.Now()
			for _, id := range lacks {
				if is, _ := s.sources.LoadOrStore(id, lacked); is == checking {
					s.tell(-1, spoken{Want: id, Has: id})
				} else {
					s.ask(s.council.Members, id)
				}
			}
		}
	}
	s.sources.Range(func(id, is any) bool {
		if is == lacked && !slices.Contains(lacks, id.(objectstore.Hash)) && s.sources.CompareAndSwap(id, lacked, usable) {
			s.tell(-1, spoken{Has: id.(objectstore.Hash)})
		}
		return true
	})
	if head := s.head; len(ready) > 0 && s.preparing.CompareAndSwap(false, true) {
		s.works.Go(func() {
			defer s.preparing.Store(false)
			for _, st := range ready {
				if id := st.Merging().Source; !id.IsZero() {
					if err := s.repo.Prepare(ctx, id, head, st.Merging().ByCell); err != nil && ctx.Err() == nil {
						s.log(fmt.Errorf("the source of a merge: %w", err))
					}
				}
			}
		})
	}
	own, err := request.Merges(l, s.rec.ID)
	if err != nil {
		return nil, err
	}
	for _, st := range own {
		tell = append(tell, st.Request)
	}
	return tell, l.Store().Refs(request.ApprovalsRef(s.rec.ID), func(_ string, data []byte) error {
		a, err := dd.DecodeApproval(data)
		if err != nil {
			return nil //nolint:nilerr // made by another version, so it does not count
		}
		q, err := request.OfApproval(a)
		tell = append(tell, q)
		return err
	})
}

// proposeMerge makes a block for the first merge that can run, or returns zero. skipped is the number of
// rounds that were skipped since the parent.
func (s *seat) proposeMerge(ctx context.Context, turn Turn, merges []request.Status, skipped uint64) (made objectstore.Hash, err error) {
	head, err := branch.Head(s.ledger.Store(), s.rec.ID)
	if err != nil {
		return made, err
	}
	never := map[objectstore.Hash]error{}
	for _, st := range merges {
		turn.Most = max(1, mostMerged>>s.slow.Load())
		if m := st.Merging(); m.ByCell { // it has no parts
			turn.Most = 0
			if err := CheckSteps(s.ledger.History(), m.Source, turn.Onto); fault.Trouble(err) {
				return made, err
			} else if err != nil {
				never[st.ID] = err
				continue
			}
		}
		// The other members need as long to check the block, and both must fit a round. Their timeout
		// doubles with each skipped round.
		soon, cancel := context.WithTimeout(ctx, RoundTime/2<<min(skipped, 4))
		made, err = s.repo.Merge(soon, turn, st)
		late := soon.Err() != nil && ctx.Err() == nil
		cancel()
		switch {
		case err == nil:
			s.slow.Store(max(0, s.slow.Load()-1))
			return made, nil
		case fault.Is(err, fault.ApprovalsMissing), fault.Is(err, fault.NotFinal): // not ready yet
		case errors.Is(err, evm.ErrMissing): // another leader may have the module
			never[st.ID] = evm.Refused(err)
		case late && s.slow.Add(1) < maxSlow: // no time to try another merge
			return objectstore.Hash{}, nil
		case late && st.Merging().ByCell:
			s.slow.Store(0)
			never[st.ID] = fault.New(fault.MergeTooLarge, mergeLess, "the producers cannot compute this merge by cell within their time limit for a block")
		case late:
			s.slow.Store(0)
			never[st.ID] = fault.New(fault.MergeTooLarge, "Run its calls again here, or split them: aergo cherry-pick --tx ID", "the producers cannot merge one block of the source within their time limit for a block")
		case fault.Trouble(err):
			return made, err
		case fault.Of(err) == nil:
			never[st.ID] = fault.New(fault.VerificationFailed, "Check the source: aergo verify --full", "the source is not merged: %w", err)
		default:
			never[st.ID] = err
		}
	}
	if turn.Onto == head { // else the merge was tried on a block that may be replaced
		return objectstore.Hash{}, s.refuse(never)
	}
	return objectstore.Hash{}, nil
}

// encodeMerge encodes a merge block for members that have its source.
func (s *seat) encodeMerge(ctx context.Context, id objectstore.Hash) ([]byte, error) {
	b, err := s.ledger.History().Read(id)
	if err != nil {
		return nil, err
	}
	rec, err := branch.ReadMergeRecord(s.ledger.Store(), b.MergeRecord)
	if err != nil {
		return nil, err
	}
	return s.repo.Encode(ctx, id, slices.Concat(b.Parents, []objectstore.Hash{rec.Asked})...)
}

// spread tells whether a quorum has the source of a merge. A member that lacks the source keeps asking for it.
func (s *seat) spread(now validatorset.Council, source objectstore.Hash) bool {
	s.all.mu.Lock()
	defer s.all.mu.Unlock()
	lack := 0
	for _, m := range s.members {
		if m.wants.lacks(source) {
			lack++
		}
	}
	return len(now.Members)-lack >= int(now.Quorum())
}

// wanted is a block that a member lacks.
type wanted struct {
	id     objectstore.Hash
	since  time.Time
	checks bool // the member has received the block and is checking it
}

func (w wanted) lacks(id objectstore.Hash) bool {
	return w.id == id && time.Since(w.since) < 3*RoundTime
}

// maxSlow is how often a leader retries a slow merge with fewer blocks.
const maxSlow = 12

const mergeLess = "Merge an earlier block of the source first. Or run the calls again, in as many blocks as needed: aergo merge SRC --automatic"

// CheckSteps refuses a merge of so many blocks that checking it would stop the branch.
func CheckSteps(h *branch.History, source, target objectstore.Hash) error {
	head, err := h.Read(source)
	if err != nil || head.Number < maxSteps {
		return err
	}
	id, err := h.AtNumber(head.ID, head.Number-maxSteps)
	if err != nil {
		return err
	}
	if has, err := h.IsAncestor(id, target); has || err != nil {
		return err
	}
	return fault.New(fault.MergeTooLarge, mergeLess, "several producers merge at most %d blocks at once", maxSteps)
}

// mayGive tells whether other producers may get a block: it is in the branch, was made on it, or is the
// source of a merge request.
func (s *seat) mayGive(b branch.Block) (bool, error) {
	if b.Branch == s.rec.ID {
		return true, nil
	}
	head, err := branch.Head(s.ledger.Store(), s.rec.ID)
	if err != nil {
		return false, err
	}
	if has, err := s.ledger.History().IsAncestor(b.ID, head); has || err != nil {
		return has, err
	}
	own, err := request.Merges(s.ledger, s.rec.ID)
	if err != nil {
		return false, err
	}
	if slices.ContainsFunc(own, func(st request.Status) bool { return st.Merging().Source == b.ID }) {
		return true, nil
	}
	for _, q := range s.merges.list() {
		if st, err := request.Look(s.ledger, q); err != nil || st.Ready && st.Merging().Source == b.ID { // only if valid
			return err == nil, err
		}
	}
	return false, nil
}

// settleMerge deletes the request for a merge that is complete in a final block, and the approvals of its source.
func (s *seat) settleMerge(b objectstore.Batch, block branch.Block) error {
	l := s.ledger
	if block.MergeRecord.IsZero() {
		return nil
	}
	rec, err := branch.ReadMergeRecord(l.Store(), block.MergeRecord)
	if err != nil || !rec.Asked.IsZero() {
		return err
	}
	id := request.New(request.Merge, rec.Request).ID()
	s.merges.remove(id)
	s.sources.Delete(rec.Source)
	if rec.Kind != branch.Consistent { // else the request is a transaction of the block, and was deleted as such
		err = request.Drop(l, b, id)
	}
	if err != nil || rec.Kind == branch.Picked {
		return err
	}
	return l.Store().Refs(request.ApprovalRef(s.rec.ID, rec.Source, ""), func(name string, data []byte) error { return b.SetRef(name, data, nil) })
}
