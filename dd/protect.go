package dd

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Protection has the extra rules of a protected branch. In addition, the branch's Policy
// is binding, and the branch cannot be fast-forwarded to a block of another branch.
type Protection struct {
	// Standbys may take over as producer, in this order of preference. In a council they take the seats of those who lie or miss
	// their turns.
	Standbys []object.Account `cbor:"1,keyasint,omitempty"`
	// Invariants means that no deploy may drop or change an INVARIANT, and that each new
	// contract with tables must declare one.
	Invariants bool `cbor:"2,keyasint,omitempty"`
	// Approvals is how many accounts, besides the producer of the merge block, must
	// approve a merge.
	Approvals uint64 `cbor:"3,keyasint,omitempty"`
	// From is the branch's head at the time of protection. It stays on the branch's
	// first-parent chain, and all later blocks there were made on the branch.
	From object.Hash `cbor:"4,keyasint"`
	// Since is the number of the directory block with the protection. Every later merge,
	// cherry-pick or deploy names that directory block or a newer one.
	Since uint64 `cbor:"5,keyasint"`
	// Council has the accounts that make the blocks together, in ascending order; if it is empty, the producer makes them alone.
	// A block is final when a quorum has voted for it.
	Council []object.Account `cbor:"6,keyasint,omitempty"`
	// Crash means that the council's members may fail, but do not lie: a majority is a quorum.
	Crash bool `cbor:"7,keyasint,omitempty"`
}

// ProtectBranch protects a registered branch or replaces its protection. An empty Policy
// or Producer means no change. With Off it ends the protection. It anchors the branch at
// its head; a new producer begins a new epoch. It needs the right Admin on the name.
type ProtectBranch struct {
	ID         object.Hash      `cbor:"1,keyasint"`
	Off        bool             `cbor:"2,keyasint,omitempty"`
	From       object.Hash      `cbor:"3,keyasint,omitzero"`  // the branch's head
	Number     uint64           `cbor:"4,keyasint,omitempty"` // of From
	Producer   object.Account   `cbor:"5,keyasint,omitempty"`
	Standbys   []object.Account `cbor:"6,keyasint,omitempty"`
	Invariants bool             `cbor:"7,keyasint,omitempty"`
	Approvals  uint64           `cbor:"8,keyasint,omitempty"`
	Policy     string           `cbor:"9,keyasint,omitempty"`
	Council    []object.Account `cbor:"10,keyasint,omitempty"` // see Protection
	Crash      bool             `cbor:"11,keyasint,omitempty"`
}

func (ProtectBranch) kind() OperationKind { return KindProtect }

func (c ProtectBranch) records(s State, op Operation) ([]record, error) {
	b, ok, err := s.Branch(c.ID)
	if err != nil {
		return nil, err
	}
	if !ok {
		return nil, fault.New(fault.NoSuchBranch, "Register the branch first: aergo branch --register NAME", "branch %s is not registered in the ledger's directory (its record of branches and rights)", c.ID.Short())
	}
	if err := Decide(s, Question{Account: op.Account, Right: RightAdmin, Name: b.Name}); err != nil {
		return nil, err
	}
	if c.Off {
		return c.off(b)
	}
	if err := c.check(s, b.Name); err != nil {
		return nil, err
	}
	if c.Policy != "" {
		b.Policy = c.Policy
	}
	if c.Producer != "" && c.Producer != b.Producer {
		b.Producer = c.Producer
		b.Epoch++
	}
	if len(c.Council) > 0 {
		b.Epoch++ // later blocks of the previous producer are invalid
		if !slices.Contains(c.Council, b.Producer) {
			b.Producer = c.Council[0] // continues alone when the council ends
		}
	}
	if slices.Contains(c.Standbys, b.Producer) {
		return nil, fault.New(fault.InvalidValue, "", "%s is the producer of %s and cannot be a standby too", s.who(b.Producer), b.Name)
	}
	if err := b.anchor(s, op, Anchor{Block: c.From, Number: c.Number}, false); err != nil {
		return nil, err
	}
	b.Protection = &Protection{Standbys: c.Standbys, Invariants: c.Invariants, Approvals: c.Approvals, From: c.From, Since: s.block.Number + 1, Council: c.Council, Crash: c.Crash}
	return []record{{keyBranch(b.ID), b}}, nil
}

// Together reports whether several producers make the blocks of a branch.
func (b Branch) Together() bool { return b.Protection != nil && len(b.Protection.Council) > 0 }

// MadeBy reports whether one of the accounts is the producer of a branch, or one of its validators.
func (b Branch) MadeBy(accounts ...object.Account) bool {
	if !b.Together() {
		return slices.Contains(accounts, b.Producer)
	}
	return slices.ContainsFunc(b.Protection.Council, func(a object.Account) bool { return slices.Contains(accounts, a) })
}

func (c ProtectBranch) off(b Branch) ([]record, error) {
	if !c.From.IsZero() || c.Number > 0 || c.Producer != "" || len(c.Standbys) > 0 || c.Invariants || c.Approvals > 0 || c.Policy != "" || len(c.Council) > 0 || c.Crash {
		return nil, fault.New(fault.InvalidValue, "", "to end a protection, give only the branch")
	}
	if b.Protection == nil {
		return nil, fault.New(fault.NoChange, "", "branch %s is not protected, so there is no protection to end", b.Name)
	}
	b.Protection = nil
	return []record{{keyBranch(b.ID), b}}, nil
}

func (c ProtectBranch) check(s State, name string) error {
	if c.From.IsZero() || c.Number > MaxTime {
		return fmt.Errorf("protect branch %s: the operation does not name the branch's head", name)
	}
	if err := checkPolicy(c.Policy); err != nil {
		return err
	}
	if c.Approvals > MaxApprovals || len(c.Standbys) > MaxStandbys {
		return fault.New(fault.InvalidValue, "", "at most %d approvals and %d standbys are allowed", MaxApprovals, MaxStandbys)
	}
	if c.Producer != "" {
		if err := s.mayBeProducer(c.Producer, name); err != nil {
			return err
		}
	}
	if n := len(c.Council); n > MaxCouncil || n == 1 || n == 0 && c.Crash {
		return fault.New(fault.InvalidValue, "Name more or fewer validators.", "a validator set has 2 to %d validators, and the number of accounts given is outside this range", MaxCouncil)
	}
	for i, a := range c.Council {
		if i > 0 && c.Council[i-1] >= a {
			return fault.New(fault.InvalidValue, "", "the validators of a validator set must be in ascending order, each once")
		}
		if err := s.mayBeProducer(a, name); err != nil {
			return err
		}
	}
	for i, a := range c.Standbys {
		if slices.Contains(c.Standbys[:i], a) || slices.Contains(c.Council, a) {
			return fault.New(fault.InvalidValue, "List each account once.", "%s is listed twice", s.who(a))
		}
		if err := s.mayBeProducer(a, name); err != nil {
			return err
		}
	}
	return nil
}

// Protection returns the protection of a branch, or nil.
func (s State) Protection(branch object.Hash) (*Protection, error) {
	b, _, err := s.Branch(branch)
	return b.Protection, err
}

// Approval is an account's consent to merge a block, with all its ancestors, into a
// branch. It stays valid when the branch moves on, as long as the merge has the same effect.
type Approval struct {
	Version uint64         `cbor:"1,keyasint"` // 1
	Ledger  object.Hash    `cbor:"2,keyasint"`
	Branch  object.Hash    `cbor:"3,keyasint"` // id of the target
	Source  object.Hash    `cbor:"4,keyasint"` // block
	Account object.Account `cbor:"5,keyasint"` // the approver
	Created int64          `cbor:"6,keyasint"` // ms since 1970
	// Target is the head of the branch that the approver saw. Only engine 2 has it.
	Target object.Hash `cbor:"7,keyasint,omitzero"`
	// Request is the merge request whose kind and choices the approver saw, or zero for the usual merge. Only engine 2 has it.
	Request object.Hash `cbor:"8,keyasint,omitzero"`
	// Effect is the hash of the row changes by which the merge brings proposals, or zero if it brings none. Only engine 2 has it.
	Effect object.Hash `cbor:"9,keyasint,omitzero"`
}

// ID returns the signed hash: Sum(KindApproval, canonical CBOR).
func (a Approval) ID() (object.Hash, error) {
	data, err := wire.Marshal(a)
	return object.Sum(object.KindApproval, data), err
}

// SignedApproval is an approval with the seal of its account, for the purpose approval.
type SignedApproval struct {
	Approval Approval `cbor:"1,keyasint"`
	Seal     []byte   `cbor:"2,keyasint"`
}

// Encode returns the canonical bytes, for storing and sending.
func (a SignedApproval) Encode() ([]byte, error) { return wire.Marshal(a) }

// DecodeApproval reads a signed approval from foreign bytes and checks its form.
func DecodeApproval(data []byte) (SignedApproval, error) {
	var a SignedApproval
	if err := wire.UnmarshalLimit(data, &a, MaxApproval); err != nil {
		return a, fault.New(fault.InvalidApproval, "", "these bytes are not an approval: %w", err)
	}
	return a, a.Approval.check()
}

func (a Approval) check() error {
	bad := func(what string, args ...any) error {
		return fault.New(fault.InvalidApproval, "", "approval: "+what, args...)
	}
	switch {
	case a.Version != 1:
		return bad("version %d is not known, only 1", a.Version)
	case a.Ledger.IsZero() || a.Branch.IsZero() || a.Source.IsZero():
		return bad("ledger, branch and source must not be zero")
	case a.Created < 0 || a.Created > MaxTime:
		return bad("created %d is not a valid time", a.Created)
	}
	if err := checkAccount("account", a.Account); err != nil {
		return bad("%w", err)
	}
	return nil
}

// CheckApproval checks that an approval belongs to this ledger, and that its account may
// approve merges into the branch.
func CheckApproval(s State, p Approval) error {
	if err := p.check(); err != nil {
		return err
	}
	if p.Ledger != s.Ledger() {
		return fault.New(fault.InvalidApproval, "Ask for an approval that was made for this ledger.", "the approval belongs to another ledger, %s", p.Ledger.Short())
	}
	if !p.Target.IsZero() || !p.Request.IsZero() || !p.Effect.IsZero() {
		if err := s.needsEngine2("an approval that names a head, a request or an effect"); err != nil {
			return err
		}
	}
	return Decide(s, Question{Account: p.Account, Right: RightApprove, Branch: p.Branch})
}

// CheckMergeRequest verifies that an account signed a request for a merge with its present keys. A request for a merge by cell
// is signed as a transaction, because it is the patch of that merge.
func (s State) CheckMergeRequest(a object.Account, seal []byte, id object.Hash, byCell bool) error {
	if byCell {
		return s.checkSeal(seal, a, sign.PurposeTransaction, id)
	}
	return s.checkSeal(seal, a, sign.PurposeMerge, id)
}

// BallotID returns the hash that one of several producers signs. It names the branch, so a ballot counts nowhere else. since is
// the number of the directory block that has appointed the producers.
func BallotID(branch object.Hash, kind byte, since, epoch, round uint64, block object.Hash) object.Hash {
	text := append(branch[:], kind)
	for _, n := range []uint64{since, epoch, round} {
		text = binary.BigEndian.AppendUint64(text, n)
	}
	return object.Sum(object.KindVote, text, block[:])
}

// CheckVote verifies that an account signed a vote with its present keys.
func (s State) CheckVote(a object.Account, seal []byte, id object.Hash) error {
	return s.checkSeal(seal, a, sign.PurposeVote, id)
}

// CheckAnswer verifies that an account signed the hash of a challenge about a licence with its present keys.
func (s State) CheckAnswer(a object.Account, seal []byte, challenge object.Hash) error {
	return s.checkSeal(seal, a, sign.PurposeLicence, challenge)
}

// CheckRefusal verifies that an account signed the refusal of a request with its present keys.
func (s State) CheckRefusal(a object.Account, seal []byte, id object.Hash) error {
	return s.checkSeal(seal, a, sign.PurposeRefusal, id)
}

// CheckHost verifies that an account allows a machine to write to the ledger's bucket (objectstore.Remote.Admit). The account
// must be an admin, or the producer of the directory or one of its stand-bys. host is the hash of the machine's key.
func (s State) CheckHost(a object.Account, seal []byte, host object.Hash) error {
	if in, err := s.inOffice(a); err != nil {
		return err
	} else if !in {
		if err := Decide(s, Question{Account: a, Right: RightAdmin, Name: "*"}); err != nil {
			return err
		}
	}
	return s.checkSeal(seal, a, sign.PurposeStore, host)
}

// VerifyApproval is CheckApproval and also verifies the signature.
func VerifyApproval(s State, a SignedApproval) error {
	if err := CheckApproval(s, a.Approval); err != nil {
		return err
	}
	return s.CheckApprovalSeal(a)
}

// CheckApprovalSeal verifies that the present keys of its account have signed an approval. It checks no right.
func (s State) CheckApprovalSeal(a SignedApproval) error {
	p := a.Approval
	id, err := p.ID()
	if err != nil {
		return err
	}
	if err := s.checkSeal(a.Seal, p.Account, sign.PurposeApproval, id); err != nil {
		return fault.New(fault.BadSignature, "Ask this account to approve again, with its present keys.", "the approval of block %s is not signed by %s: %w", p.Source.Short(), s.who(p.Account), err)
	}
	return nil
}
