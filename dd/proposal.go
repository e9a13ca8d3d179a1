package dd

import (
	"crypto"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Proposal is an operation that still needs signatures: of other keys of its author or,
// for a root matter, of other admins. Nothing in it is trusted: the methods that take a
// State check it. Each signature covers the ledger id, the operation's id and its
// purpose, author or consent. Package request writes proposals to files.
type Proposal struct {
	Operation  []byte // canonical
	Signatures []Signature
}

// Consent is an admin's signature for the operation of another account.
type Consent struct {
	_       struct{} `cbor:",toarray"`
	Account object.Account
	Seal    []byte
}

// NewProposal makes an unsigned operation on top of the state s. created is ms since
// 1970, salt 32 random bytes.
func NewProposal(s State, c Change, account object.Account, created int64, salt object.Hash) (Proposal, error) {
	data, err := s.operation(c, "", account, created, salt)
	if err != nil {
		return Proposal{}, err
	}
	if _, _, err := DecodeOperation(data); err != nil {
		return Proposal{}, err
	}
	return Proposal{Operation: data}, nil
}

// WithMessage returns the proposal with a text that explains it, and without signatures.
func (p Proposal) WithMessage(text string) (Proposal, error) {
	op, _, err := DecodeOperation(p.Operation)
	if err != nil {
		return p, err
	}
	if op.Extensions, err = wire.Extensions(op.Extensions).WithMessage(text); err != nil {
		return p, err
	}
	data, err := wire.Marshal(op)
	return Proposal{Operation: data}, err
}

// ID returns the operation's id.
func (p Proposal) ID() object.Hash { return SignedOperation{Data: p.Operation}.ID() }

// Sign adds the signature of one key for an account, which must have the key in state s.
// With an empty account, State.Signer finds the account of the key.
func (p Proposal) Sign(s State, account object.Account, key crypto.Signer) (Proposal, error) {
	op, _, err := DecodeOperation(p.Operation)
	if err != nil {
		return p, err
	}
	if op.Ledger != s.Ledger() {
		return p, fault.New(fault.BadSignature, "To see the id of this ledger: aergo status", "the request is for another ledger, %s, so it cannot be used here", op.Ledger.Short())
	}
	if account == "" {
		if account, _, err = s.signer(nil, []crypto.Signer{key}); err != nil {
			return p, err
		}
	}
	sig, err := s.SignFor(account, string(purposeOf(op, account)), p.ID(), key)
	if err == nil {
		p.Signatures = JoinSignatures(p.Signatures, sig)
	}
	return p, err
}

func purposeOf(op Operation, account object.Account) sign.Purpose {
	if account == op.Account {
		return sign.PurposeDirectory
	}
	return sign.PurposeConsent
}

// ProposalStatus says which signatures a proposal still needs.
type ProposalStatus struct {
	ID        object.Hash
	Operation Operation
	Change    Change
	Root      bool             // a root matter: several admins must consent
	Needed    int              // number of accounts that must sign, with the author
	Signed    []object.Account // accounts that have signed with enough keys, the author first
	Missing   []object.Account // accounts that could still sign; the author must
	Ready     bool
	Good      []Signature // the valid signatures

	// Keys is how many keys of the author's account have signed, and KeysNeeded how many
	// must. Both are 0 if the directory does not know the account's keys.
	Keys, KeysNeeded int
}

// Status says who has signed a proposal and who could still sign, by the keys and admins
// of s. It returns an error if s would refuse the proposal for another reason, for
// example its age.
func (p Proposal) Status(s State) (ProposalStatus, error) {
	st, _, err := p.collect(s)
	if err != nil || !st.Ready {
		return st, err
	}
	o, err := p.Complete(s)
	if err != nil {
		return st, err
	}
	_, err = s.With(o, st.Operation.Created)
	return st, err
}

// Check returns the reason why s would refuse the proposal at a time (ms since 1970) even
// with all signatures: another ledger, its age, a change that is in force already, a
// right that the author lacks, or a rule of the change itself. nil means that only
// signatures are missing.
func (p Proposal) Check(s State, at int64) error {
	op, change, err := DecodeOperation(p.Operation)
	if err != nil {
		return err
	}
	if err := s.fits(op, p.ID()); err != nil {
		return err
	}
	if err := s.fresh(op, p.ID(), max(at, s.block.Time)); err != nil {
		return err
	}
	root, err := s.isRoot(op, change)
	if err != nil {
		return err
	}
	if root {
		if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: "*"}); err != nil {
			return err
		}
	}
	_, err = change.records(s, op)
	return err
}

// Complete returns the operation with exactly the required signatures. It fails with
// AG0505 if some are missing.
func (p Proposal) Complete(s State) (SignedOperation, error) {
	st, sealed, err := p.collect(s)
	if err != nil {
		return SignedOperation{}, err
	}
	if !st.Ready {
		return SignedOperation{}, fault.New(fault.SignaturesMissing, "These accounts can still sign: "+s.names(st.Missing),
			"request %s needs the signatures of %d accounts, but has %d", st.ID.Short(), st.Needed, len(st.Signed))
	}
	o := SignedOperation{Data: p.Operation, Seal: sealed[st.Operation.Account]}
	for _, a := range slices.Sorted(slices.Values(st.Signed[1:st.Needed])) {
		o.Consents = append(o.Consents, Consent{Account: a, Seal: sealed[a]})
	}
	return o, nil
}

func (p Proposal) collect(s State) (st ProposalStatus, sealed map[object.Account][]byte, err error) {
	st.ID, st.Needed = p.ID(), 1
	if st.Operation, st.Change, err = DecodeOperation(p.Operation); err != nil {
		return st, nil, err
	}
	admins := []object.Account{}
	if st.Root, err = s.isRoot(st.Operation, st.Change); err != nil {
		return st, nil, err
	}
	if st.Root {
		if admins, err = s.Admins(); err != nil {
			return st, nil, err
		}
		if st.Needed, err = s.Needed(); err != nil {
			return st, nil, err
		}
	}
	author := st.Operation.Account
	accounts := []object.Account{author}
	for _, a := range admins {
		if a != author {
			accounts = append(accounts, a)
		}
	}
	sealed = map[object.Account][]byte{}
	for _, a := range accounts {
		c, err := s.Collect(a, string(purposeOf(st.Operation, a)), st.ID, p.Signatures)
		if err != nil {
			return st, nil, err
		}
		st.Good = JoinSignatures(st.Good, c.Good...)
		if a == author {
			st.Keys, st.KeysNeeded = len(c.Good), c.Needed
		}
		if c.Seal == nil {
			st.Missing = append(st.Missing, a)
			continue
		}
		sealed[a] = c.Seal
		st.Signed = append(st.Signed, a)
	}
	st.Ready = sealed[author] != nil && len(st.Signed) >= st.Needed
	return st, sealed, nil
}

// Done reports whether the proposal's operation has taken effect.
func (p Proposal) Done(s State) (bool, error) {
	op, _, err := DecodeOperation(p.Operation)
	if err != nil {
		return false, err
	}
	return s.hasRecord(keySeen(op.Account, op.Salt))
}

// Applied reports whether this very operation has taken effect, and not just one with its salt.
func (s State) Applied(o SignedOperation) (bool, error) {
	op, _, err := DecodeOperation(o.Data)
	if err != nil {
		return false, err
	}
	id, _, err := get[object.Hash](s, keySeen(op.Account, op.Salt))
	return id == o.ID(), err
}
