package dd

import (
	"crypto"
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// OperationKind says what an operation does.
type OperationKind uint64

// The kinds of operations. Values are part of the format.
const (
	KindRegister   OperationKind = 1
	KindTag        OperationKind = 2
	KindGrant      OperationKind = 3
	KindRevoke     OperationKind = 4
	KindIdentity   OperationKind = 5
	KindVisibility OperationKind = 6
	KindUpdate     OperationKind = 7
	KindEngine     OperationKind = 8
	KindKeys       OperationKind = 9
	KindProtect    OperationKind = 13
	KindAnchor     OperationKind = 10
	KindThreshold  OperationKind = 14
	KindPeer       OperationKind = 11
	KindProducer   OperationKind = 12
	KindRevokeKey  OperationKind = 15
	KindEpoch      OperationKind = 16
	KindDelete     OperationKind = 17
	KindErase      OperationKind = 18

	KindTakeDirectory OperationKind = 19
	KindPrice         OperationKind = 20
	KindDeleteTag     OperationKind = 21 // needs engine 2
	KindNameOwner     OperationKind = 22 // needs engine 2
	KindImport        OperationKind = 23 // needs a Migration
	KindOpen          OperationKind = 24 // needs engine 2
	KindValidators    OperationKind = 25 // needs engine 2
	KindNominate      OperationKind = 26 // needs engine 2
	KindToken         OperationKind = 27 // needs engine 2
)

// kinds has the name of each kind as the log shows it, and the decoder of its change.
var kinds = map[OperationKind]struct {
	name   string
	decode func(body []byte) (Change, error)
}{
	KindRegister:   {"register branch", decodeAs[RegisterBranch]},
	KindUpdate:     {"update branch", decodeAs[UpdateBranch]},
	KindProtect:    {"protect branch", decodeAs[ProtectBranch]},
	KindTag:        {"tag", decodeAs[AddTag]},
	KindGrant:      {"grant", decodeAs[Grant]},
	KindRevoke:     {"revoke", decodeAs[Revoke]},
	KindIdentity:   {"identity", decodeAs[AddIdentity]},
	KindVisibility: {"visibility", decodeAs[SetVisibility]},
	KindEngine:     {"engine", decodeAs[SetEngine]},
	KindKeys:       {"keys", decodeAs[SetKeys]},
	KindAnchor:     {"anchor", decodeAs[AnchorBranch]},
	KindThreshold:  {"threshold", decodeAs[SetThreshold]},
	KindRevokeKey:  {"revoke key", decodeAs[RevokeKey]},
	KindPeer:       {"peer", decodeAs[SetPeer]},
	KindProducer:   {"directory producer", decodeAs[SetProducer]},
	KindEpoch:      {"begin epoch", decodeAs[BeginEpoch]},
	KindDelete:     {"delete branch", decodeAs[DeleteBranch]},
	KindErase:      {"erase", decodeAs[Erase]},

	KindTakeDirectory: {"take over directory", decodeAs[TakeDirectory]},
	KindPrice:         {"price", decodeAs[SetPrice]},
	KindDeleteTag:     {"delete tag", decodeAs[DeleteTag]},
	KindNameOwner:     {"name owner", decodeAs[NameOwner]},
	KindImport:        {"import", decodeAs[Import]},
	KindOpen:          {"open contract", decodeAs[OpenContract]},
	KindValidators:    {"directory validators", decodeAs[SetValidators]},
	KindNominate:      {"nominate", decodeAs[Nominate]},
	KindToken:         {"token", decodeAs[SetToken]},
}

func (k OperationKind) String() string {
	if known, ok := kinds[k]; ok {
		return known.name
	}
	return fmt.Sprintf("operation kind %d", uint64(k))
}

// Operation is a change of the directory. Its id is Sum(KindDirectoryOp, canonical CBOR);
// the id does not cover signatures.
type Operation struct {
	Version uint64         `cbor:"1,keyasint"` // 1
	Ledger  object.Hash    `cbor:"2,keyasint"`
	Kind    OperationKind  `cbor:"3,keyasint"`
	Body    []byte         `cbor:"4,keyasint"` // canonical CBOR of the Change
	Account object.Account `cbor:"5,keyasint"` // the author, who signs
	Salt    object.Hash    `cbor:"6,keyasint"` // random; each operation of an account needs a new one
	Created int64          `cbor:"7,keyasint"` // ms since 1970
	// Base is the newest directory block that the author knew.
	Base object.Hash `cbor:"8,keyasint"`
	// Extensions: an unknown odd key is ignored, an unknown even key is an error.
	Extensions map[uint64]cbor.RawMessage `cbor:"9,keyasint,omitempty"`
}

// Message returns the text with which the author has explained the operation, or "".
func (o Operation) Message() string { return wire.Extensions(o.Extensions).Message() }

// SignedOperation is the canonical bytes of an operation with its seal, as sent. None of
// it is checked yet.
type SignedOperation struct {
	Data []byte
	Seal []byte
	// Consents of other admins to a root matter, sorted by account.
	Consents []Consent
}

// ID returns the operation's id.
func (o SignedOperation) ID() object.Hash {
	return object.Sum(object.KindDirectoryOp, o.Data)
}

// Change is the content of an operation: RegisterBranch, UpdateBranch, ProtectBranch,
// AddTag, Grant, Revoke, AddIdentity, SetVisibility, SetKeys, SetThreshold, SetEngine,
// RevokeKey, AnchorBranch, SetProducer, SetValidators, BeginEpoch, SetPeer, DeleteBranch,
// Erase, TakeDirectory, SetPrice, DeleteTag, NameOwner, Nominate, SetToken, OpenContract or Import.
type Change interface {
	// records checks the change and the rights of its author in state s, and returns the
	// records to write.
	records(s State, op Operation) ([]record, error)
	kind() OperationKind
}

// Propose makes and signs an operation on top of the state s, and fails if s would refuse
// it. created is ms since 1970, salt 32 random bytes. descriptor is the account's
// canonical descriptor, or nil for one signer; see State.Signer. For a root matter that
// needs several admins, use NewProposal instead.
func Propose(s State, c Change, created int64, salt object.Hash, descriptor []byte, signers ...crypto.Signer) (SignedOperation, error) {
	return ProposeWithMessage(s, c, "", created, salt, descriptor, signers...)
}

// ProposeWithMessage is Propose with a text that explains the operation.
func ProposeWithMessage(s State, c Change, message string, created int64, salt object.Hash, descriptor []byte, signers ...crypto.Signer) (SignedOperation, error) {
	account, d, err := s.signer(descriptor, signers)
	if err != nil {
		return SignedOperation{}, err
	}
	data, err := s.operation(c, message, account, created, salt)
	if err != nil {
		return SignedOperation{}, err
	}
	o := SignedOperation{Data: data}
	if o.Seal, err = makeSeal(d, sign.PurposeDirectory, s.Ledger(), o.ID(), signers); err != nil {
		return SignedOperation{}, fmt.Errorf("sign directory operation: %w", err)
	}
	_, err = s.With(o, created)
	return o, err
}

// operation returns the canonical bytes of an operation on top of s.
func (s State) operation(c Change, message string, account object.Account, created int64, salt object.Hash) ([]byte, error) {
	body, err := wire.Marshal(c)
	if err != nil {
		return nil, err
	}
	extensions, err := extensionsOf(c, message)
	if err != nil {
		return nil, err
	}
	return wire.Marshal(Operation{
		Version: 1, Ledger: s.Ledger(), Kind: c.kind(), Body: body,
		Account: account, Salt: salt, Created: created, Base: s.Block().ID, Extensions: extensions,
	})
}

// DecodeOperation reads an operation and its change from foreign bytes.
func DecodeOperation(data []byte) (Operation, Change, error) {
	var o Operation
	if err := wire.UnmarshalVersion1(data, &o, MaxOperation); err != nil {
		return Operation{}, nil, fmt.Errorf("directory operation: %w", err)
	}
	bad := func(what string, args ...any) (Operation, Change, error) {
		return Operation{}, nil, fmt.Errorf("directory operation: "+what, args...)
	}
	switch {
	case o.Version != 1:
		return bad("version %d is not known, only 1", o.Version)
	case o.Ledger.IsZero() || o.Base.IsZero() || o.Salt.IsZero():
		return bad("ledger, base and salt must not be zero")
	case o.Created < 0 || o.Created > MaxTime:
		return bad("created %d is not a valid time", o.Created)
	}
	if err := checkAccount("account", o.Account); err != nil {
		return bad("%w", err)
	}
	if err := wire.Extensions(o.Extensions).Check(nil); err != nil {
		return bad("%w", err)
	}
	change, err := decodeChange(o.Kind, o.Body)
	if err != nil {
		return bad("%s: %w", o.Kind, err)
	}
	return o, change, nil
}

func decodeChange(kind OperationKind, body []byte) (Change, error) {
	if known, ok := kinds[kind]; ok {
		return known.decode(body)
	}
	return nil, fault.Unknown("the kind", uint64(kind))
}

func decodeAs[C Change](body []byte) (Change, error) {
	var c C
	err := wire.Unmarshal(body, &c)
	return c, err
}
