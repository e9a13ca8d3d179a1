package request

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Status describes a request and its missing signatures, at the present state of the ledger.
type Status struct {
	Request Request // with the valid signatures only
	ID      objectstore.Hash
	Kind    string              // call, deploy, patch, unit, approval, or the name of the change in the log of the directory
	Account objectstore.Account // the requesting account
	Created time.Time
	Expires time.Time // no block may include the request after this time
	Message string    // the author's explanation, or ""

	Change dd.Entry        // the change of the directory, or an empty entry for other requests
	Branch string          // the branch of a transaction, unit, merge or approval; "" if this copy does not have it
	Chosen []ledger.Chosen // for the conflicts of a merge by cell

	Root    bool                  // it needs the consent of several admins
	Needed  int                   // number of accounts that must sign, including the author
	Signed  []objectstore.Account // accounts with all necessary signatures, the author first
	Missing []objectstore.Account // accounts that must or could still sign
	Ready   bool                  // it has all signatures and no Problem
	// Keys is how many keys of Account have signed, and KeysNeeded how many must. KeysNeeded is 0
	// if the directory does not know the keys of the account.
	Keys, KeysNeeded int
	// Problem says why the request cannot run even with all signatures, or is nil.
	Problem error

	text     string
	holder   objectstore.Account // account that gains or loses a role; printed after text
	where    string              // printed after holder
	fields   []dd.Field
	header   sqlcontract.Header
	approval dd.Approval
	merging  Merging
	seal     []byte // the signatures, if they are complete; not for a change of the directory
}

// Text describes the request in words. who returns the name of an account.
func (s Status) Text(who func(objectstore.Account) string) string {
	if s.Change.Change != nil {
		return s.Change.Text(who)
	}
	if s.holder != "" {
		return s.text + " " + who(s.holder) + s.where
	}
	return s.text + s.where
}

// roleText describes a call that grants or revokes a contract role. holder is printed after text, so
// that signers see who gets the role. ok is false for other calls, and for names that could mislead.
func roleText(h sqlcontract.Header, args map[string]any) (text string, holder objectstore.Account, ok bool) {
	to := map[string]string{"grant": "to", "revoke": "from"}[h.Action]
	if h.Contract != "aergo_role" || to == "" {
		return "", "", false
	}
	var names [3]string
	for i, name := range []string{"role", "contract", "account"} {
		names[i], _ = args[name].(string)
		if names[i] == "" || strings.Trim(names[i], "abcdefghijklmnopqrstuvwxyz0123456789_") != "" {
			return "", "", false
		}
	}
	return fmt.Sprintf("%s role %s of contract %s %s", h.Action, names[0], names[1], to), objectstore.Account(names[2]), true
}

// Fields describes the request with the names of its format. It does not shorten arguments.
func (s Status) Fields() []dd.Field {
	if s.Change.Change != nil {
		return s.Change.Fields()
	}
	return s.fields
}

// Source returns the source of the contract that a request deploys, or "".
func (s Status) Source() string {
	for _, f := range s.fields {
		if args, ok := f.Value.(map[string]any); ok && s.Kind == "deploy" {
			source, _ := args["source"].(string)
			return source
		}
	}
	return ""
}

// Look reads and verifies a request. It returns who still has to sign it. If the request itself
// is wrong, Status.Problem says why; an error is a problem of this machine.
func Look(l *ledger.Ledger, r Request) (Status, error) {
	st := Status{Request: r, ID: r.ID(), Needed: 1}
	s, err := l.DD().Head()
	if err != nil {
		return st, err
	}
	switch r.Kind {
	case Transaction:
		err = st.readTransaction(l)
	case Unit:
		err = st.readUnit(l, s)
	case Approval:
		err = st.readApproval(l, s)
	case Change:
		err = st.readChange(l, &s)
	case Merge:
		err = st.readMerge(l, s)
	}
	if err != nil {
		if st.Problem = err; fault.Of(err) == nil {
			st.Problem = fault.New(fault.InvalidRequest, "Ask the author for a new request.", "this is not a valid request of this ledger: %w", err)
		}
		return st, nil
	}
	switch r.Kind {
	case Change:
		err = st.lookAtChange(l, s)
	case Unit:
		err = st.lookAtUnit(l, s)
	default:
		err = st.look(l, s)
	}
	if err != nil {
		return st, err
	}
	st.settle(len(r.Signatures) > 0)
	return st, nil
}

// MayRun returns the Problem that Look would find with a transaction, without decoding and verifying it again.
func MayRun(l *ledger.Ledger, t sqlcontract.VerifiedTransaction) error {
	state, err := l.DD().Head()
	if err != nil {
		return err
	}
	st := Status{Request: Request{Kind: Transaction}, ID: t.ID()}
	st.setHeader(l, t.Header())
	keys, err := state.Described(st.Account)
	if err != nil {
		return err
	}
	return cmp.Or(st.mayRun(l, state, keys))
}

// settle says whether the request can run. signed tells whether it came with signatures.
func (s *Status) settle(signed bool) {
	if s.Problem == nil && signed && len(s.Request.Signatures) == 0 {
		s.Problem = fault.New(fault.InvalidRequest, "Ask the author to sign a new request with their current keys.", "request %s has no valid signature", s.ID.Short())
	}
	if s.Request.Refused != nil && !fault.Is(s.Problem, fault.RequestDone) { // AG0705: it ran despite the refusal
		s.Problem = s.Request.Refused.Fault()
	}
	s.Ready = s.Ready && s.Problem == nil
}

// unsigned reads the transaction of a request, without its signatures.
func (r Request) unsigned(l *ledger.Ledger) (sqlcontract.Header, map[string]any, error) {
	t := r.transaction()
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err == nil && t.Erased() {
		err = errors.New("its arguments are erased")
	}
	if err == nil {
		err = isOf(l, h.Ledger)
	}
	if err != nil {
		return h, nil, err
	}
	return sqlcontract.ReadUnsigned(l.ID(), t)
}

func (s *Status) setHeader(l *ledger.Ledger, h sqlcontract.Header) {
	s.header, s.Account, s.Kind, s.Message = h, h.Account, ledger.KindName(h.Kind), h.Message()
	s.Created, s.Expires = time.UnixMilli(h.Created).UTC(), time.UnixMilli(h.Expiry).UTC()
	s.Branch = string(l.SignedFor(h.Branch).Name)
}

func (s *Status) readTransaction(l *ledger.Ledger) error {
	h, args, err := s.Request.unsigned(l)
	if err != nil {
		return err
	}
	s.setHeader(l, h)
	s.text = "deploy contract " + h.Contract
	switch h.Kind {
	case sqlcontract.KindCall:
		s.text = ledger.CallText(h.Contract, h.Action, nil, args)
		if text, holder, ok := roleText(h, args); ok {
			s.text, s.holder = text, holder
		}
	case sqlcontract.KindPatch:
		s.text = "revert rows of contract " + h.Contract
	}
	where := "any branch"
	if string(h.Branch) != sqlcontract.AnyBranch {
		where = "branch " + cmp.Or(s.Branch, objectstore.Hash(h.Branch).Short())
	}
	s.where = " on " + where
	args = h.Shown(args)
	s.fields = []dd.Field{{Name: "contract", Value: h.Contract}, {Name: "action", Value: h.Action}, {Name: "branch", Value: where}, {Name: "arguments", Value: args}}
	return nil
}

func (s *Status) readApproval(l *ledger.Ledger, state dd.State) error {
	a := &s.approval
	if err := wire.UnmarshalVersion1(s.Request.Data, a, dd.MaxApproval); err != nil {
		return err
	}
	if _, _, err := sign.ParseAccount(string(a.Account)); err != nil {
		return err
	}
	if err := isOf(l, a.Ledger); err != nil {
		return err
	}
	b, _, err := state.Branch(a.Branch)
	if err != nil {
		return err
	}
	s.Kind, s.Account, s.Created = "approval", a.Account, time.UnixMilli(a.Created).UTC()
	s.Expires = s.Created.Add(dd.MaxOperationLife * time.Millisecond)
	s.text = fmt.Sprintf("approve block %s for branch %s", a.Source.Short(), cmp.Or(b.Name, a.Branch.Short()))
	s.fields = []dd.Field{{Name: "branch", Value: a.Branch.String()}, {Name: "source", Value: a.Source.String()}}
	if !a.Target.IsZero() {
		s.fields = append(s.fields, dd.Field{Name: "target", Value: a.Target.String()})
	}
	s.Branch = string(l.SignedFor(a.Branch[:]).Name)
	return nil
}

// readChange reads a change of the directory. If other changes must come first, it replaces state
// by the state after them.
func (s *Status) readChange(l *ledger.Ledger, state *dd.State) error {
	op, change, err := dd.DecodeOperation(s.Request.Data)
	if err != nil {
		return err
	}
	s.Kind, s.Account, s.Created = op.Kind.String(), op.Account, time.UnixMilli(op.Created).UTC()
	s.Expires = s.Created.Add(dd.MaxOperationLife * time.Millisecond)
	s.Message = op.Message()
	s.Change = dd.Entry{ID: s.ID, Account: op.Account, Kind: s.Kind, Created: s.Created, Change: change, Message: s.Message}
	if err := isOf(l, op.Ledger); err != nil {
		return err
	}
	*state, err = l.StateFor(*state, change)
	return err
}

func isOf(l *ledger.Ledger, id objectstore.Hash) error {
	if id != l.ID() {
		return fmt.Errorf("it is for another ledger, %s", id.Short())
	}
	return nil
}

func (s *Status) proposal() dd.Proposal {
	return dd.Proposal{Operation: s.Request.Data, Signatures: s.Request.Signatures}
}

func (s *Status) lookAtChange(l *ledger.Ledger, state dd.State) error {
	p := s.proposal()
	if done, err := p.Done(state); err != nil {
		return err
	} else if done {
		s.Problem = fault.New(fault.RequestDone, "To list the changes: aergo dd log", "the change that request %s asks for has taken effect already", s.ID.Short())
	} else {
		s.Problem = p.Check(state, l.Now().UnixMilli())
	}
	now, err := p.Status(state)
	if s.Problem == nil {
		s.Problem = err
	}
	s.Root, s.Needed, s.Signed, s.Missing = now.Root, now.Needed, now.Signed, now.Missing
	s.Keys, s.KeysNeeded, s.Ready = now.Keys, now.KeysNeeded, now.Ready
	s.Request.Signatures = append([]dd.Signature{}, now.Good...)
	return nil
}

// look checks a transaction, a merge or an approval.
func (s *Status) look(l *ledger.Ledger, state dd.State) error {
	if err := s.collect(state); err != nil {
		return err
	}
	keys, err := state.Described(s.Account)
	if err != nil {
		return err
	}
	if s.Request.Kind == Approval {
		s.Problem = cmp.Or(dd.CheckApproval(state, s.approval), ledger.MaySign(state, s.Account, keys), l.For(s.Account).CheckUnrestricted("approve a merge"))
		return nil
	}
	s.Problem, err = s.mayRun(l, state, keys)
	return err
}

// collect verifies the signatures of a transaction, a merge or an approval.
func (s *Status) collect(state dd.State) error {
	got, err := state.Collect(s.Account, s.Purpose(), s.ID, s.Request.Signatures)
	if err != nil {
		return err
	}
	s.Keys, s.KeysNeeded, s.seal, s.Ready = len(got.Good), got.Needed, got.Seal, got.Seal != nil
	s.Request.Signatures = dd.JoinSignatures([]dd.Signature{}, got.Good...)
	s.Signed, s.Missing = nil, []objectstore.Account{s.Account}
	if s.Ready {
		s.Signed, s.Missing = s.Missing, nil
	}
	return nil
}

// Purpose returns the purpose for which Account must sign, see docs/formats/keys-and-signatures.md.
func (s Status) Purpose() string {
	switch s.Request.Kind {
	case Approval:
		return string(sign.PurposeApproval)
	case Merge:
		if !s.merging.ByCell {
			return string(sign.PurposeMerge)
		}
	case Change:
		return string(sign.PurposeDirectory)
	}
	return string(sign.PurposeTransaction)
}

// mayRun checks a transaction, a unit or a merge. keys are the present keys of its account.
func (s *Status) mayRun(l *ledger.Ledger, state dd.State, keys []byte) (problem, err error) {
	on := s.merging.Branch
	if s.Request.Kind != Merge && len(s.header.Branch) == len(on) {
		copy(on[:], s.header.Branch)
	}
	ran, err := l.Ran(s.ID, on)
	if err != nil {
		return nil, err
	}
	switch {
	case ran:
		return fault.New(fault.RequestDone, "aergo show "+s.ID.Short(), "transaction %s has run already", s.ID.Short()), nil
	case l.Now().After(s.Expires):
		return fault.New(fault.Expired, "Make a new request.", "%s %s has expired, %s", s.Kind, s.ID.Short(), s.Expires.Format(time.RFC3339)), nil
	case s.Branch == "":
		return fault.New(fault.NoSuchBranch, "Run the request on a replica that has the branch.", "branch %s is not in this replica", on.Short()), nil
	}
	rec, err := l.Record(s.Branch)
	if err != nil {
		return nil, err
	}
	if problem = l.MayRun(state, s.Account, keys, rec); problem != nil && s.Request.Kind == Transaction {
		_, problem = ledger.AdmitsCalls(state, rec.ID, false)(s.header, keys, l.Now().UnixMilli(), problem)
	}
	if problem != nil {
		return problem, nil
	}
	if s.Request.Kind != Merge || s.merging.ByCell {
		if by, err := state.By(s.Account); err != nil {
			return nil, err
		} else if by != s.header.By {
			return fault.New(fault.KeyRotated, "Make a new request.", "the keys of %s were changed after the request was made", l.Called(s.Account)), nil
		}
	}
	if s.Request.Kind == Merge {
		if err := cmp.Or(l.CheckUnrestricted("merge"), l.For(s.Account).CheckUnrestricted("merge")); err != nil {
			return err, nil
		}
		// Nobody decides about it for several producers. So it could never run, and would take the place of one that can.
		if into, _, err := state.Branch(on); err != nil {
			return nil, err
		} else if into.Together() {
			if err := dd.Decide(state, ledger.Question(dd.RightMerge, s.Account, rec)); err != nil {
				return err, nil
			}
			if data, err := s.Request.Bytes(); err != nil {
				return nil, err
			} else if len(data) > MaxMerge {
				return fault.New(fault.MergeTooLarge, "Merge an earlier block of the source first, which has fewer conflicts.", "the request has %d bytes, and a validator set accepts a merge of at most %d", len(data), MaxMerge), nil
			}
		}
		return s.mayMerge(l)
	}
	return l.CheckHeader(rec, s.header), nil
}

// Whole returns nil if the request can run now. Otherwise it returns the Problem, or AG0505 if
// signatures are missing.
func (s Status) Whole(l *ledger.Ledger) error {
	switch {
	case s.Problem != nil || s.Ready:
		return s.Problem
	case s.Needed == 1:
		return fault.New(fault.SignaturesMissing, "The other keys must sign, too: aergo request sign "+s.ID.Short(), "%d of %d keys of %s have signed", s.Keys, max(s.KeysNeeded, 1), l.Called(s.Account))
	}
	names := make([]string, len(s.Missing))
	for i, a := range s.Missing {
		names[i] = l.Called(a)
	}
	slices.Sort(names)
	return fault.New(fault.SignaturesMissing, "These accounts can still sign: "+strings.Join(names, ", "), "request %s needs the signatures of %d accounts, but has %d", s.ID.Short(), s.Needed, len(s.Signed))
}

// LacksSource reports whether only the source of a merge is missing in this copy. It can still arrive.
func (s Status) LacksSource() bool {
	return s.Request.Kind == Merge && s.Branch != "" && len(s.Missing) == 0 && fault.Is(s.Problem, fault.NoSuchBranch)
}

// Ran reports whether a block of the branch has the request, or the directory the change.
func (s Status) Ran() bool { return fault.Is(s.Problem, fault.RequestDone) }

// Seal returns the signatures of a complete request. A change of the directory has none here.
func (s Status) Seal() []byte { return s.seal }

// Transaction returns the transaction of a complete request; for a merge by cell, its patch.
func (s Status) Transaction() sqlcontract.Transaction {
	t := s.Request.transaction()
	t.Seal = s.seal
	return t
}

// Approval returns the approval of a complete request.
func (s Status) Approval() dd.SignedApproval {
	return dd.SignedApproval{Approval: s.approval, Seal: s.seal}
}

// Operation returns the operation of a complete request, for the state of the directory to which it
// is added.
func (s Status) Operation(state dd.State) (dd.SignedOperation, error) {
	return s.proposal().Complete(state)
}

// Quick returns the transaction of a request that needs only one signature. It does not verify the
// signature, so that the caller can verify many transactions together. For other requests ok is
// false.
func (r Request) Quick(state dd.State) (t sqlcontract.Transaction, ok bool, err error) {
	if r.Kind != Transaction || len(r.Signatures) != 1 {
		return t, false, nil
	}
	t = r.transaction()
	t.Seal, err = state.SealOf(r.Signatures[0])
	return t, t.Seal != nil, err
}
