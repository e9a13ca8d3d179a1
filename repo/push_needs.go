package repo

import (
	"cmp"
	"maps"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// This file has the sender's side of the needs of waiting edits. What has become of a needed transaction decides about the edit:
//
//   - If it has succeeded, or is sent before the edit, the edit is sent.
//   - If it stays in this replica, so does the edit.
//   - If it has failed, has expired or was refused for good, the edit is stranded. It is then stored as refused, and its author can redo it.
//   - If its author has dropped it, or a plan has replaced it, the edit is signed again without that need.

// A fate is what has become of a needed transaction.
type fate int

const (
	needGone fate = iota // neither a block nor this replica has it
	needMet
	needHeld
	needLost
)

// A needed is a transaction that an edit needs.
type needed struct {
	fate
	text string // describes it, if it is held or lost
}

// A needLookup finds out the fates of needs, while its caller goes through the requests of a push in order.
type needLookup struct {
	l        *ledger.Ledger
	known    map[branchNeed]needed
	replaced map[branchNeed]needed // these are lost although their salts have succeeded
	hasKept  bool                  // known has all stored requests
}

type branchNeed struct {
	branch branch.ID
	sqlcontract.Once
}

func newNeedLookup(l *ledger.Ledger) *needLookup {
	return &needLookup{l: l, known: map[branchNeed]needed{}, replaced: map[branchNeed]needed{}}
}

// note records the fate of the transactions of a stored request.
func (n *needLookup) note(q request.Request, f fate) error {
	headers, err := headersOf(q)
	if err != nil {
		return err
	}
	what := needed{fate: f}
	switch f {
	case needHeld:
		what.text = "request " + q.ID().Short() + ", which stays in this clone"
	case needLost:
		what.text = "request " + q.ID().Short() + ", which cannot run"
	}

	on := q.BranchID()
	for _, h := range headers {
		n.known[branchNeed{on, h.Once()}] = what
	}
	return nil
}

// noteKept notes the stored requests that are not known yet.
func (n *needLookup) noteKept() error {
	kept, err := request.Kept(n.l)
	if err != nil {
		return err
	}

	all := &needLookup{known: map[branchNeed]needed{}}
	for _, st := range kept {
		f := needHeld
		if st.Request.Refused != nil || fault.Is(st.Problem, fault.Expired) {
			f = needLost
		}
		if err := all.note(st.Request, f); err != nil {
			return err
		}
	}
	maps.Copy(all.known, n.known)
	n.known, n.hasKept = all.known, true
	return nil
}

// find returns what has become of a need.
func (n *needLookup) find(need branchNeed) (needed, error) {
	if lost, isReplaced := n.replaced[need]; isReplaced {
		return lost, nil
	}
	state, err := n.l.HeadState(need.branch)
	if err != nil {
		return needed{}, err
	}
	id, status, err := sqlcontract.SeenIn(prolly.Load(n.l.Nodes(), state).Get, need.Once)
	switch {
	case err != nil:
		return needed{}, err
	case status == sqlcontract.StatusOK:
		return needed{fate: needMet}, nil
	case status != 0:
		return needed{needLost, failedChange(id)}, nil
	}

	if _, isKnown := n.known[need]; !isKnown && !n.hasKept {
		if err := n.noteKept(); err != nil {
			return needed{}, err
		}
	}
	return n.known[need], nil
}

// unmet notes that a request is sent, and returns one of its needs for each fate other than needMet. In a replica without the rows of the head,
// only the producer can tell.
func (n *needLookup) unmet(q request.Request) (map[fate]needed, error) {
	if err := n.note(q, needMet); err != nil {
		return nil, err
	}
	headers, err := headersOf(q)
	if err != nil {
		return nil, err
	}

	unmet := map[fate]needed{}
	for _, h := range headers {
		needs, err := h.Needs()
		if err != nil {
			return nil, err
		}
		for _, need := range needs {
			found, err := n.find(branchNeed{q.BranchID(), need})
			if fault.Is(err, branch.ShallowCode) {
				return nil, nil
			}
			if err != nil {
				return nil, err
			}
			if found.fate != needMet {
				unmet[found.fate] = found
			}
		}
	}
	return unmet, nil
}

// headersOf returns the headers of the transactions of a request.
func headersOf(q request.Request) (headers []sqlcontract.Header, err error) {
	for _, t := range q.Transactions() {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		headers = append(headers, h)
	}
	return headers, nil
}

// withoutStranded refuses the stranded edits that no server has among the requests of a push. It returns the other requests, and the answers to
// these edits.
func (r *Repository) withoutStranded(lookup *needLookup, ready []request.Status) (rest []request.Status, answers []Answer, err error) {
	for _, st := range ready {
		isUnsent := st.Ready && st.Request.HasTransactions()
		if isUnsent {
			if isUnsent, err = r.isOnlyHere(st.Request.BranchID(), st.ID); err != nil {
				return nil, nil, err
			}
		}
		if !isUnsent {
			rest = append(rest, st)
			continue
		}

		why, err := r.refuseIfStranded(lookup, st, false)
		if err != nil {
			return nil, nil, err
		}
		if why == nil {
			rest = append(rest, st)
			continue
		}
		answers = append(answers, Answer{Summary: summaryOfRequest(r.ledger, st), Err: why})
	}
	return rest, answers, nil
}

// refuseStrandedAfter refuses the stranded edits among the sent requests that were not admitted for their needs, and returns the reasons.
func (r *Repository) refuseStrandedAfter(sent []request.Status, answers []Answer) (map[objectstore.Hash]error, error) {
	lookup, stranded := newNeedLookup(r.ledger), map[objectstore.Hash]error{}
	for i, a := range answers {
		if !lacksNeeded(a.Err) {
			continue
		}
		why, err := r.refuseIfStranded(lookup, sent[i], true)
		if err != nil {
			return stranded, err
		}
		if why != nil {
			stranded[sent[i].ID] = why
		}
	}
	return stranded, nil
}

// refuseIfStranded stores a request as refused if one of its needs is lost, and returns the reason. If the request was sent, a need that is gone
// is lost too: nobody has dropped it on purpose, but the producer has not admitted it.
func (r *Repository) refuseIfStranded(lookup *needLookup, st request.Status, wasSent bool) (why, err error) {
	unmet, err := lookup.unmet(st.Request)
	if err != nil {
		return nil, err
	}
	lost, isStranded := unmet[needLost]
	if _, isGone := unmet[needGone]; isGone && wasSent && !isStranded {
		lost.text, isStranded = "an earlier change that was refused", true
	}
	if !isStranded {
		return nil, nil
	}

	if err := lookup.note(st.Request, needLost); err != nil {
		return nil, err
	}
	why = strandedError(st.ID, lost.text)
	err = r.pipeline.Update(func(b objectstore.Batch) error { return request.Refuse(r.ledger, b, st.ID, request.RefusalOf(why)) })
	return why, err
}

// applyNeeds goes through the requests of a push, of which the signer's unsent ones are planned. It adds to failing the edits that need a request
// which stays here. It replaces the edits whose needs are gone, in the store and in ready.
func (r *Repository) applyNeeds(by signer, ready []request.Status, isPlanned map[objectstore.Hash]bool, failing map[objectstore.Hash]Answer) error {
	again := r.newSigningAgain(by)
	outdated := map[int]request.Request{} // the replacements, by position
	for i, st := range ready {
		if !isPlanned[st.ID] {
			if err := again.lookup.note(st.Request, needMet); err != nil {
				return err
			}
			continue
		}

		unmet, err := again.lookup.unmet(st.Request)
		if err != nil {
			return err
		}
		_, fails := failing[st.ID]
		if missing := cmp.Or(unmet[needHeld], unmet[needLost]); missing.text != "" && !fails {
			failing[st.ID], fails = Answer{Err: needWaitsError(st.ID, missing.text)}, true
		}
		if fails {
			if err := again.lookup.note(st.Request, needHeld); err != nil {
				return err
			}
			continue
		}

		if _, isGone := unmet[needGone]; !isGone && len(again.newIDs) == 0 {
			continue
		}
		q, isNew, err := again.request(st)
		if err != nil {
			return err
		}
		if isNew {
			outdated[i] = q
		}
	}
	return again.store(ready, outdated)
}
