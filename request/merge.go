package request

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Merging is a merge that an account requests from the producer of a branch. A merge by cell ends with a patch, a transaction
// that only a person may sign. So the request for such a merge is that patch, and the Merging stands in its header.
type Merging struct {
	Version uint64              `cbor:"1,keyasint"` // 1
	Ledger  objectstore.Hash    `cbor:"2,keyasint"`
	Branch  objectstore.Hash    `cbor:"3,keyasint"` // id of the target
	Source  objectstore.Hash    `cbor:"4,keyasint"` // block
	Account objectstore.Account `cbor:"5,keyasint"` // who asks
	Created int64               `cbor:"6,keyasint"` // ms since 1970

	ByCell   bool `cbor:"7,keyasint,omitempty"`  // else the transactions run again
	Strict   bool `cbor:"8,keyasint,omitempty"`  // as in a merge record
	NoFF     bool `cbor:"9,keyasint,omitempty"`  // a merge block even if a fast-forward is possible
	Disclose bool `cbor:"10,keyasint,omitempty"` // accounts that cannot read the source may read it afterwards
	// Target is the block of the branch for which the choices were made.
	Target objectstore.Hash `cbor:"12,keyasint,omitzero"`
	// Picks has the transactions of a cherry-pick in order. Then Source is empty, and the new block
	// must follow Target.
	Picks []objectstore.Hash `cbor:"13,keyasint,omitempty"`
	// Message explains the merge. The patch of a merge by cell has its message in its header instead.
	Message string `cbor:"14,keyasint,omitempty"`
	// Choices settle the conflicts of a merge by cell. They are the arguments of the patch, so they can be erased.
	Choices []merge.Choice `cbor:"-"`
	// Terms are those of the request around the signed data, if Look has read it.
	Terms Terms `cbor:"-"`
}

// Patch returns the patch of a merge by cell, for Engine.Complete. It has the choices. If m has an account, the patch also asks
// for the merge.
func (m Merging) Patch() (q sqlcontract.Request, err error) {
	q = sqlcontract.Request{Kind: sqlcontract.KindPatch, Contract: ledger.PatchContract}
	if len(m.Choices) > 0 {
		data, err := merge.EncodeChoices(m.Choices)
		if err != nil {
			return q, err
		}
		q.Args = map[string]any{merge.PatchArgument: data}
	}
	if m.Account != "" {
		q.Message, m.Message = m.Message, ""
		q.Expiry = time.UnixMilli(m.Created + dd.MaxOperationLife)
		q.Merge, err = wire.Marshal(m)
	}
	return q, err
}

// patchIn returns the header in the data of a request, if it is the header of the patch of a merge.
func patchIn(data []byte) (h sqlcontract.Header, ok bool) {
	if KindOf(data) != Kind(sqlcontract.KindPatch) { // a header begins like a request: version, kind
		return h, false
	}
	h, err := sqlcontract.DecodeHeader(data)
	return h, err == nil && h.OfMerge()
}

// decodeMerging reads the data of a request of kind Merge and checks its form.
func decodeMerging(data []byte) (m Merging, err error) {
	patch, byCell := patchIn(data)
	if byCell {
		data = patch.Merge
	}
	if err := wire.UnmarshalVersion1(data, &m, maxSize); err != nil {
		return m, err
	}
	if err := wire.CheckMessage(m.Message); err != nil {
		return m, err
	}
	switch {
	case byCell && m.Message != "":
		return m, errors.New("the message of a consistent merge belongs in the header of its patch")
	case m.Version != 1:
		return m, fmt.Errorf("version %d of a merge request is not known", m.Version)
	case m.Created < 0 || m.Created > dd.MaxTime:
		return m, fmt.Errorf("created %d is not a valid time", m.Created)
	case m.ByCell != byCell || m.ByCell && m.Strict:
		return m, errors.New("a consistent merge must have a patch and cannot be strict, and no other merge can have a patch")
	case byCell && (patch.Ledger != m.Ledger || !bytes.Equal(patch.Branch, m.Branch[:]) || patch.Account != m.Account || patch.Expiry != m.Created+dd.MaxOperationLife):
		return m, errors.New("its patch has another ledger, branch, account or expiry")
	case len(m.Picks) > 0 && (m.ByCell || m.Strict || m.NoFF || !m.Source.IsZero()):
		return m, errors.New("a cherry-pick cannot have a source or options")
	case !byCell && m.Target.IsZero() != (len(m.Picks) == 0):
		return m, errors.New("a cherry-pick must name a block of the target, and an automatic merge must not")
	}
	if byCell {
		m.Message = patch.Message()
	}
	_, _, err = sign.ParseAccount(string(m.Account))
	return m, err
}

// checkEngine refuses the request in a merge record if the engine of its block does not allow it. The request for a merge that replays
// transactions has no extensions, so it has no room for a message in engine 1.
func (m Merging) checkEngine(s dd.State) error {
	if m.Message == "" || m.ByCell {
		return nil
	}
	engine, err := s.Engine()
	if err == nil && engine < 2 {
		err = fault.New(fault.InvalidRequest, "", "on engine 1, the request for an automatic merge or a cherry-pick cannot have a message")
	}
	return err
}

// VerifyMerging reads the request in a merge record (branch.MergeRecord.Request). By a state of the
// directory, it checks that the account signed the request and has the right to merge.
func VerifyMerging(s dd.State, data, seal []byte) (Merging, error) {
	m, err := decodeMerging(data)
	if err == nil && m.Ledger != s.Ledger() {
		err = fmt.Errorf("it is for another ledger, %s", m.Ledger.Short())
	}
	if err == nil {
		err = m.checkEngine(s)
	}
	if err == nil {
		err = dd.Decide(s, dd.Question{Account: m.Account, Right: dd.RightMerge, Branch: m.Branch})
	}
	if err == nil {
		err = s.CheckMergeRequest(m.Account, seal, New(Merge, data).ID(), m.ByCell)
	}
	if err != nil {
		return m, fmt.Errorf("the request in the merge record: %w", err)
	}
	return m, nil
}

// WantsSource reports whether a stored request asks to merge a block. Its signature allows others to pass the block on.
func WantsSource(l *ledger.Ledger, source objectstore.Hash) (wants bool, err error) {
	err = Each(l, func(_ objectstore.Hash, data []byte) error {
		r, err := Parse(data)
		if err == nil && r.Kind == Merge {
			var m Merging
			m, err = decodeMerging(r.Data)
			wants = wants || m.Source == source
		}
		return err
	})
	return wants, err
}

// Merges returns the stored merges and cherry-picks for a branch that have all signatures and can run, or will when their source
// comes. The oldest come first.
func Merges(l *ledger.Ledger, branch objectstore.Hash) (list []Status, err error) {
	err = Each(l, func(_ objectstore.Hash, data []byte) error {
		if KindOf(data) != Merge || len(data) > MaxMerge || len(list) == maxMerges {
			return nil
		}
		r, err := Parse(data)
		if err != nil {
			return err
		}
		if m, err := decodeMerging(r.Data); err != nil || m.Branch != branch {
			return err
		}
		st, err := Look(l, r)
		if st.Ready || err == nil && st.LacksSource() {
			list = append(list, st)
		}
		return err
	})
	Sort(list)
	return list, err
}

func (s *Status) readMerge(l *ledger.Ledger, state dd.State) (err error) {
	if s.merging, err = decodeMerging(s.Request.Data); err == nil && s.merging.ByCell {
		err = s.readPatch(l)
	}
	if err != nil {
		return err
	}
	s.merging.Terms = s.Request.terms()
	m := s.merging
	if err := isOf(l, m.Ledger); err != nil {
		return err
	}
	s.Kind, s.Account, s.Created, s.Message = "merge", m.Account, time.UnixMilli(m.Created).UTC(), m.Message
	s.Expires = s.Created.Add(dd.MaxOperationLife * time.Millisecond)
	s.Branch = string(l.SignedFor(m.Branch[:]).Name)
	known, _, err := state.Branch(m.Branch)
	if err != nil {
		return err
	}
	what := "merge block " + m.Source.Short()
	if len(m.Picks) > 0 {
		what = fmt.Sprintf("cherry-pick %d transactions", len(m.Picks))
	}
	s.text = what + " into branch " + cmp.Or(s.Branch, known.Name, m.Branch.Short())
	for _, how := range []struct {
		is   bool
		text string
	}{
		{m.ByCell, "by cell"}, {m.Strict, "strictly"}, {len(s.Chosen) == 1, "with 1 choice"}, {len(s.Chosen) > 1, fmt.Sprintf("with %d choices", len(s.Chosen))},
		{m.Terms.AllOrNothing, "all or nothing"}, {m.Terms.FastForward, "only if the branch has not moved on"},
		{m.Disclose, "and show it to accounts that cannot read it now"},
	} {
		if how.is {
			s.text += ", " + how.text
		}
	}
	s.fields = []dd.Field{
		{Name: "branch", Value: m.Branch.String()}, {Name: "source", Value: m.Source.String()}, {Name: "consistent", Value: m.ByCell},
		{Name: "strict", Value: m.Strict}, {Name: "no_ff", Value: m.NoFF}, {Name: "disclose", Value: m.Disclose},
	}
	if t := m.Terms; t != (Terms{}) {
		s.fields = append(s.fields, dd.Field{Name: "all_or_nothing", Value: t.AllOrNothing}, dd.Field{Name: "ff_only", Value: t.FastForward})
	}
	return nil
}

// readPatch reads the choices of a merge by cell.
func (s *Status) readPatch(l *ledger.Ledger) (err error) {
	var args map[string]any
	if s.header, args, err = s.Request.unsigned(l); err != nil {
		return err
	}
	if s.merging.Choices, err = merge.ChoicesOf(args); err != nil {
		return err
	}
	if s.merging.Target.IsZero() != (len(args) == 0) {
		return errors.New("a merge with choices must name the block of the target for which they were made")
	}
	s.Chosen, err = ledger.ChosenIn(args)
	return err
}

// mayMerge returns the reason if the merge cannot run here: a block is missing, the account cannot
// read the source, or the branch already has the source.
func (s *Status) mayMerge(l *ledger.Ledger) (problem, err error) {
	if len(s.merging.Picks) > 0 {
		return s.mayPick(l)
	}
	for _, id := range []objectstore.Hash{s.merging.Source, s.merging.Target} {
		if id.IsZero() && id == s.merging.Target {
			continue
		}
		if here, err := l.History().Whole(id); err != nil { // a cherry-pick can bring a block without its ancestors
			return nil, err
		} else if !here {
			return fault.New(fault.NoSuchBranch, "Merge on a replica that has the block.", "block %s is not in this replica", id.Short()), nil
		}
	}
	if problem, err := s.mayShow(l, s.merging.Source); problem != nil || err != nil {
		return problem, err
	}
	if err := l.MayMerge(s.merging.Source); fault.Is(err, fault.DirectoryBlockDropped) {
		return err, nil
	} else if err != nil {
		return nil, err
	}
	b, err := l.Branch(s.Branch)
	if err != nil {
		return nil, err
	}
	done, err := l.History().IsAncestor(s.merging.Source, b.Head)
	if done {
		problem = fault.New(fault.RequestDone, "", "branch %s already has block %s, so there is nothing to merge", s.Branch, s.merging.Source.Short())
	}
	return problem, err
}

// mayPick is mayMerge for a cherry-pick.
func (s *Status) mayPick(l *ledger.Ledger) (problem, err error) {
	for _, id := range s.merging.Picks {
		places, err := l.Appearances(id)
		if err != nil {
			return nil, err
		}
		if len(places) == 0 {
			return fault.New(fault.NoSuchBranch, "Pick on a replica that has the transaction.", "transaction %s is not in this replica", id.Short()), nil
		}
		var problem error
		for _, p := range places { // any readable block will do; nobody may read a block that was only proposed
			if problem, err = s.mayShow(l, p.Block); problem == nil || err != nil {
				break
			}
		}
		if problem != nil || err != nil {
			return problem, err
		}
	}
	return nil, nil
}

// mayShow returns a denial if the account may not read a block, which a merge would disclose to it. It skips the
// check on a council member that lacks the block's branch: the copy that accepted the request has made the check.
func (s *Status) mayShow(l *ledger.Ledger, block objectstore.Hash) (problem, err error) {
	b, err := l.History().Read(block)
	if err != nil {
		return nil, err
	}
	if l.SignedFor(b.Branch[:]).Name == "" {
		state, err := l.DD().Head()
		if err != nil {
			return nil, err
		}
		if into, _, err := state.Branch(s.merging.Branch); err != nil || into.Together() {
			return nil, err
		}
	}
	if err = l.CheckRead(s.Account, block); ledger.IsDenial(err) {
		return err, nil
	}
	return nil, err
}

// Merging returns the merge that a request asks for.
func (s Status) Merging() Merging { return s.merging }
