package audit

import (
	"cmp"
	"errors"
	"math"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A proposal is a transaction that its signer lacks the right to make, see sqlcontract.Header.ProposedTo. Three rules keep it on its branch:
//
//   - It first runs only on an unregistered branch that its signer has created (MayPropose).
//   - A merge or cherry-pick that brings it to another branch records the approval of an account with the right, and that approval
//     names the resulting row changes (Pending, EffectOf). From then on it travels like any other transaction.
//   - No head moves over it without a merge (ClaimsOf), and no registered branch continues from it (CheckParent).
//
// The producer of a block and its verifiers use the same functions.

// MayPropose reports whether an account can make proposals on a branch.
func MayPropose(state dd.State, rec branch.Record, account objectstore.Account) (bool, error) {
	if rec.Creator != account || rec.Name == branch.Main {
		return false, nil
	}
	_, registered, err1 := state.Branch(rec.ID)
	engine, err2 := state.Engine()
	return !registered && engine >= 2, errors.Join(err1, err2)
}

// CheckProposal fails if a transaction is a proposal that cannot run on a branch by itself.
func CheckProposal(state dd.State, rec branch.Record, h sqlcontract.Header) error {
	if h.ProposedTo() == "" {
		return nil
	}
	may, err := MayPropose(state, rec, h.Account)
	if err == nil && !(may && string(h.Branch) == string(rec.ID[:])) {
		err = fault.New(fault.ProposalNotAccepted, "Make the change on a new branch: aergo switch -c NAME", "a proposal can run only on an unregistered branch of its signer")
	}
	return err
}

// MergeBlock is the block of a merge or cherry-pick, stored or under construction.
type MergeBlock struct {
	Directory dd.State
	Branch    branch.Record
	Parent    branch.Block
	Time      int64
	Record    branch.MergeRecord
	Bodies    []ledger.Body
	Changes   func(position int) ([]sqlcontract.RowChange, error)
}

// Subject returns the block that an approval names as its source. A cherry-pick has none, so it is its parent.
func (m MergeBlock) Subject() objectstore.Hash { return cmp.Or(m.Record.AskedFor(), m.Parent.ID) }

// Pending returns the proposals that a block brings to another branch, and that no earlier block has accepted.
func Pending(l *ledger.Ledger, m MergeBlock) ([]ledger.Body, error) {
	search := newProposalSearch(l)
	for i, v := range m.Record.Verdicts {
		if v.Code == branch.Included && m.Bodies[i].Header.ProposedTo() != "" {
			search.add(m.Bodies[i])
		}
	}
	if m.Record.Kind == branch.Consistent { // it brings rows without their transactions
		for _, head := range append([]objectstore.Hash{m.Record.Source}, m.Record.Bases...) {
			if err := search.line(head, m.Parent.ID, branch.ID{}); err != nil {
				return nil, err
			}
		}
	}
	search.found = slices.DeleteFunc(search.found, func(t ledger.Body) bool { return CheckProposal(m.Directory, m.Branch, t.Header) == nil })
	return search.unaccepted(m.Parent.ID, m.Record.Source)
}

// ProposalsAt returns the proposals that are part of the rows of a block, and that nobody has accepted.
func ProposalsAt(l *ledger.Ledger, head objectstore.Hash) ([]ledger.Body, error) {
	search := newProposalSearch(l)
	if err := search.line(head, objectstore.Hash{}, branch.ID{}); err != nil {
		return nil, err
	}
	return search.unaccepted(head)
}

// CheckNoProposals fails if a branch would get proposals by continuing from a block. Those of the account except do not count.
func CheckNoProposals(l *ledger.Ledger, name branch.Name, from objectstore.Hash, except objectstore.Account) error {
	list, err := ProposalsAt(l, from)
	if fault.Is(err, branch.ShallowCode) { // a complete replica checks it
		return nil
	}
	if i := slices.IndexFunc(list, func(t ledger.Body) bool { return t.Header.Account != except }); i >= 0 {
		return fault.New(fault.ProposalNotAccepted, "Somebody with the right to make this change must merge it first.",
			"%s cannot continue from block %s, which has a proposal of %s: %s", name, from.Short(), l.Called(list[i].Header.Account), list[i].Text(nil))
	}
	return err
}

// CheckParent fails if the next block of a registered branch would build on proposals.
func CheckParent(l *ledger.Ledger, state dd.State, id branch.ID, parent branch.Block) error {
	if parent.Engine < 2 || parent.Branch == id && parent.Directory == state.Block().ID {
		return nil
	}
	known, registered, err := state.Branch(id)
	if !registered {
		return err
	}
	return CheckNoProposals(l, branch.Name(known.Name), parent.ID, "")
}

// proposalSearch collects proposals, each once.
type proposalSearch struct {
	l       *ledger.Ledger
	found   []ledger.Body
	known   map[objectstore.Hash]bool
	visited map[[2]objectstore.Hash]bool // the arguments of line
}

func newProposalSearch(l *ledger.Ledger) *proposalSearch {
	return &proposalSearch{l: l, known: map[objectstore.Hash]bool{}, visited: map[[2]objectstore.Hash]bool{}}
}

func (s *proposalSearch) add(t ledger.Body) {
	if !s.known[t.Id] {
		s.found, s.known[t.Id] = append(s.found, t), true
	}
}

// line adds the proposals that ran on their own branch in the first-parent history of head, but not in that of other. If only is not zero,
// it adds only the proposals of this branch.
func (s *proposalSearch) line(head, other objectstore.Hash, only branch.ID) error {
	for b, err := range s.l.History().Walk(true, head) {
		if err != nil {
			return err
		}
		if end, err := s.ends(b, other); end || err != nil || s.visited[[2]objectstore.Hash{b.ID, only}] {
			return err
		}
		s.visited[[2]objectstore.Hash{b.ID, only}] = true
		if only.IsZero() || b.Branch == only {
			if err := s.block(b, other); err != nil {
				return err
			}
		}
	}
	return nil
}

// ends reports whether line need not look at a block and its ancestors.
func (s *proposalSearch) ends(b branch.Block, other objectstore.Hash) (bool, error) {
	if b.Engine < 2 || b.Ledger != s.l.ID() {
		return true, nil
	}
	if !other.IsZero() {
		if shared, err := s.l.History().OnLine(b.ID, other); shared || err != nil {
			return true, err
		}
	}
	state, err := s.l.DD().At(b.Directory)
	if err != nil {
		return true, err
	}
	_, registered, err := state.Branch(b.Branch) // see CheckParent
	return registered, err
}

// block adds the proposals that a block runs on their own branch, or brings back to it by a consistent merge.
func (s *proposalSearch) block(b branch.Block, other objectstore.Hash) error {
	txs, receipts, err := s.l.Bodies(b)
	if fault.Is(err, branch.ShallowCode) {
		if archived, err := s.l.History().OnlyArchived(); archived || err != nil { // what all branches share has no open proposal
			return err
		}
	}
	if err != nil {
		return err
	}
	for i, t := range txs {
		if receipts[i].Status == sqlcontract.StatusOK && t.Header.ProposedTo() != "" && t.Header.IsSignedFor(b.Branch) {
			s.add(t)
		}
	}
	if len(b.Parents) < 2 {
		return nil
	}
	record, err := branch.ReadMergeRecord(s.l.Store(), b.MergeRecord)
	if err != nil || record.Kind != branch.Consistent {
		return err
	}
	for _, head := range append([]objectstore.Hash{record.Source}, record.Bases...) {
		if err := s.line(head, other, b.Branch); err != nil {
			return err
		}
	}
	return nil
}

// acceptanceLead is how long before the time at which a proposal claims to be made the search for its acceptance ends. If a clock was
// further ahead, the proposal has to be accepted again.
const acceptanceLead = time.Hour

// unaccepted returns the collected proposals that no ancestor of the heads has accepted.
func (s *proposalSearch) unaccepted(heads ...objectstore.Hash) ([]ledger.Body, error) {
	since := int64(math.MaxInt64)
	for _, t := range s.found {
		since = min(since, t.Header.Created-acceptanceLead.Milliseconds())
	}
	visited := map[objectstore.Hash]bool{{}: true}
	for ; len(heads) > 0 && len(s.found) > 0; heads = heads[1:] {
		if visited[heads[0]] {
			continue
		}
		visited[heads[0]] = true
		b, err := s.l.History().Read(heads[0])
		if err != nil {
			return nil, err
		}
		if b.Time < since {
			continue
		}
		if heads = append(heads, b.Parents...); b.MergeRecord.IsZero() {
			continue
		}
		record, err1 := branch.ReadMergeRecord(s.l.Store(), b.MergeRecord)
		acceptance, err2 := record.Acceptance()
		if err := cmp.Or(err1, err2); err != nil {
			return nil, err
		}
		accepted := slicesx.Set(acceptance.Proposals)
		s.found = slices.DeleteFunc(s.found, func(t ledger.Body) bool { return accepted[t.Id] })
	}
	return s.found, nil
}
