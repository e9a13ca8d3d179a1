package waiting

import (
	"maps"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// FailedChange describes a needed transaction that a block records as failed.
func FailedChange(id objectstore.Hash) string {
	return "transaction " + id.Short() + ", which has failed"
}

// A BranchNeed names a transaction that an edit on a branch depends on.
type BranchNeed struct {
	Branch branch.ID
	sqlcontract.Once
}

// A Fate is what has become of a needed transaction.
type Fate int

// The fates of a needed transaction.
const (
	NeedGone Fate = iota // neither a block nor this replica has it
	NeedMet              // it has succeeded, or is sent before the edit
	NeedHeld             // it stays in this replica
	NeedLost             // it has failed, or can never run
)

// A Needed is a transaction that an edit needs.
type Needed struct {
	Fate Fate
	Text string // describes it, if it is held or lost
}

// A NeedLookup finds out the fates of needs, while its caller goes through the requests of a push in order.
type NeedLookup struct {
	l        *ledger.Ledger
	known    map[BranchNeed]Needed
	replaced map[BranchNeed]Needed // these are lost although their salts have succeeded
	hasKept  bool                  // known has all stored requests
}

// NewNeedLookup returns a lookup that knows no request yet.
func NewNeedLookup(l *ledger.Ledger) *NeedLookup {
	return &NeedLookup{l: l, known: map[BranchNeed]Needed{}, replaced: map[BranchNeed]Needed{}}
}

// Note records the fate of the transactions of a stored request.
func (n *NeedLookup) Note(q request.Request, f Fate) error {
	headers, err := HeadersOf(q)
	if err != nil {
		return err
	}
	what := Needed{Fate: f}
	switch f {
	case NeedHeld:
		what.Text = "request " + q.ID().Short() + ", which stays in this clone"
	case NeedLost:
		what.Text = "request " + q.ID().Short() + ", which cannot run"
	}

	on := q.BranchID()
	for _, h := range headers {
		n.known[BranchNeed{on, h.Once()}] = what
	}
	return nil
}

// noteKept notes the stored requests that are not known yet.
func (n *NeedLookup) noteKept() error {
	kept, err := request.Kept(n.l)
	if err != nil {
		return err
	}

	all := &NeedLookup{known: map[BranchNeed]Needed{}}
	for _, st := range kept {
		f := NeedHeld
		if st.Request.Refused != nil || fault.Is(st.Problem, fault.Expired) {
			f = NeedLost
		}
		if err := all.Note(st.Request, f); err != nil {
			return err
		}
	}
	maps.Copy(all.known, n.known)
	n.known, n.hasKept = all.known, true
	return nil
}

// Find returns what has become of a need.
func (n *NeedLookup) Find(need BranchNeed) (Needed, error) {
	if lost, isReplaced := n.replaced[need]; isReplaced {
		return lost, nil
	}
	state, err := n.l.HeadState(need.Branch)
	if err != nil {
		return Needed{}, err
	}
	id, status, err := sqlcontract.SeenIn(prolly.Load(n.l.Nodes(), state).Get, need.Once)
	switch {
	case err != nil:
		return Needed{}, err
	case status == sqlcontract.StatusOK:
		return Needed{Fate: NeedMet}, nil
	case status != 0:
		return Needed{NeedLost, FailedChange(id)}, nil
	}

	if _, isKnown := n.known[need]; !isKnown && !n.hasKept {
		if err := n.noteKept(); err != nil {
			return Needed{}, err
		}
	}
	return n.known[need], nil
}

// Unmet notes that a request is sent, and returns one of its needs for each fate other than NeedMet. In a replica without the rows of the head,
// only the producer can tell.
func (n *NeedLookup) Unmet(q request.Request) (map[Fate]Needed, error) {
	if err := n.Note(q, NeedMet); err != nil {
		return nil, err
	}
	headers, err := HeadersOf(q)
	if err != nil {
		return nil, err
	}

	unmet := map[Fate]Needed{}
	for _, h := range headers {
		needs, err := h.Needs()
		if err != nil {
			return nil, err
		}
		for _, need := range needs {
			found, err := n.Find(BranchNeed{q.BranchID(), need})
			if fault.Is(err, branch.ShallowCode) {
				return nil, nil
			}
			if err != nil {
				return nil, err
			}
			if found.Fate != NeedMet {
				unmet[found.Fate] = found
			}
		}
	}
	return unmet, nil
}

// HeadersOf returns the headers of the transactions of a request.
func HeadersOf(q request.Request) (headers []sqlcontract.Header, err error) {
	for _, t := range q.Transactions() {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return nil, err
		}
		headers = append(headers, h)
	}
	return headers, nil
}
