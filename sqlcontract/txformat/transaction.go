package txformat

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// TransactionKind says what a transaction does.
type TransactionKind uint8

// The kinds of transactions. A patch brings the rows of a merge by cell (Header.OfMerge) or is a
// revert, which lists cells with their expected values.
const (
	KindCall   TransactionKind = 1
	KindDeploy TransactionKind = 2
	KindPatch  TransactionKind = 3
)

// AnyBranch is the branch of a transaction that may first run on any branch of its ledger.
const AnyBranch = "any"

// Header is the hashed part of a transaction. Its id is Sum(KindTransaction, canonical CBOR).
// Signatures and arguments are not hashed directly, so adding a signature or erasing an argument
// does not change the id. The header does name the keys that sign: otherwise a block could hold the
// same id under keys from before and after a change of keys, of which only one is valid.
type Header struct {
	Version       uint64          `cbor:"1,keyasint"` // 1, or 2 if only engine 2 can run it
	Kind          TransactionKind `cbor:"2,keyasint"`
	Ledger        object.Hash     `cbor:"3,keyasint"`
	Branch        []byte          `cbor:"4,keyasint"` // 32-byte branch id, or AnyBranch
	Contract      string          `cbor:"5,keyasint"`
	Action        string          `cbor:"6,keyasint"` // of a call: a name, or typed statements; empty otherwise
	Arguments     object.Hash     `cbor:"7,keyasint"` // hash of the blind and the argument bytes, Sum(KindArguments, …)
	Account       object.Account  `cbor:"8,keyasint"`
	Salt          object.Hash     `cbor:"9,keyasint"`
	Created       int64           `cbor:"10,keyasint"` // ms since 1970
	Expiry        int64           `cbor:"11,keyasint"` // ms since 1970, mandatory
	Preconditions []Precondition  `cbor:"12,keyasint,omitempty"`
	GasLimit      uint64          `cbor:"13,keyasint"`
	Price         uint64          `cbor:"14,keyasint,omitempty"` // highest price to which the signer agrees, as Price.PerMillion
	Payer         object.Account  `cbor:"15,keyasint,omitempty"` // empty in engine 1: the coin knows who sponsors the signer
	Stays         bool            `cbor:"16,keyasint,omitempty"` // the transaction is bound to its branch, and no merge can take it over
	Provenance    []byte          `cbor:"17,keyasint,omitempty"` // hash of the private transaction that this one publishes
	Extensions    wire.Extensions `cbor:"18,keyasint,omitempty"`
	By            object.Account  `cbor:"19,keyasint,omitempty"` // account whose first keys sign; empty: the first keys of Account
	Keyed         bool            `cbor:"20,keyasint,omitempty"` // the salt was made from an idempotency key: it counts once for ever, not only until the expiry
	// Owners has the owners of the contracts that the transaction names, in this order: the called
	// contract, or the contract that gets or loses a role; the contracts that a deploy USEs; the
	// contracts whose rows a revert sets. Trailing entries that equal the signer are left out.
	Owners []object.Account `cbor:"21,keyasint,omitempty"`
	// Replaces is the active version when a deploy was signed; nil: none.
	Replaces *Replaced `cbor:"22,keyasint,omitempty"`
	// Reverts has the ids that a revert undoes, see Header.TakenBack. They are not in the
	// arguments: the ids still count after the arguments are erased.
	Reverts []byte `cbor:"23,keyasint,omitempty"`
	// Merge is the merge by cell that the account asks for with this patch, a request.Merging. It is
	// empty if the account makes the merge block itself.
	Merge []byte `cbor:"24,keyasint,omitempty"`
}

// Keys of Header.Extensions in version 2. They are even, because they decide results.
const (
	ReservationExtension = 10 // what decides the keys that the transaction generates
	ProposalExtension    = 12 // the account to which the transaction is proposed
)

// KnowsExtension tells whether the header's version has an extension with this even key.
func (h *Header) KnowsExtension(key uint64) bool {
	return h.Version >= 2 && (key == ReservationExtension || key == ProposalExtension)
}

// Replaced is the version of a contract that a deploy replaces.
type Replaced struct {
	_       struct{} `cbor:",toarray"`
	Version int64
	Code    object.Hash // hash of its source
}

// Precondition is a condition on the state before a transaction. If it does not hold, the
// transaction fails with AG0430.
type Precondition struct {
	Kind  PreconditionKind `cbor:"1,keyasint"`
	Key   []byte           `cbor:"2,keyasint,omitempty"` // state key, for a precondition about a row
	Hash  []byte           `cbor:"3,keyasint,omitempty"` // row hash or code hash
	Named string           `cbor:"4,keyasint,omitempty"` // name of the contract, for a code hash
	// Owner is the owner of the contract in Named or Key; empty: the signer. Engine.Complete fills
	// it in.
	Owner object.Account `cbor:"5,keyasint,omitempty"`
}

// PreconditionKind says what a precondition compares.
type PreconditionKind uint8

// The kinds of preconditions. A row's hash is Sum(KindRow, row value bytes). There is no kind for
// "another transaction has run", because the state forgets transactions.
const (
	RowIs     PreconditionKind = 1
	RowAbsent PreconditionKind = 2
	CodeIs    PreconditionKind = 3
	AnswerIs  PreconditionKind = 4 // ad-hoc statements return the rows with this hash, see Session.Try
)

// DecodeHeader decodes the hashed part of a transaction without further checks.
func DecodeHeader(data []byte) (Header, error) {
	var h Header
	if err := wire.UnmarshalVersion(data, &h, MaxTransaction, 2); err != nil {
		return Header{}, fmt.Errorf("decoding a transaction: %w", err)
	}
	return h, nil
}

// DecodeArguments decodes the arguments of a transaction after checking them against hash, which is Header.Arguments.
func DecodeArguments(hash object.Hash, blind, data []byte) (map[string]any, error) {
	if len(blind) != BlindSize || object.Sum(object.KindArguments, blind, data) != hash {
		return nil, errors.New("its arguments differ from the signed ones")
	}
	var args map[string]any
	if err := wire.Unmarshal(data, &args); err != nil {
		return nil, fmt.Errorf("its arguments cannot be read: %w", err)
	}
	return args, nil
}

// SigningKeys is the cheap part of checking signatures: the seal belongs to this account, with its first keys (result nil) or with the
// descriptor in the seal. by is Header.By. had tells whether an account has ever had other keys with a descriptor; nil means that none has.
func SigningKeys(seal sign.Seal, account, by object.Account, had func(object.Account, []byte) (bool, error)) ([]byte, error) {
	d, err := seal.Describe()
	if err != nil {
		return nil, err
	}
	if old := sign.ParseImported(by); old.ID != "" { // the migration signed in place of old.Keys
		_, err := SigningKeys(seal, sign.Importer, object.Account(sign.AccountOf(d)), had)
		return old.Keys, err
	} else if by == account {
		return nil, errors.New("it has a descriptor for the account's first keys, which need none")
	}
	got, want := object.Account(sign.AccountOf(d)), cmp.Or(by, account)
	if got != want {
		return nil, fmt.Errorf("the signatures are by the keys of account %s, not of %s; if the account has new keys it must sign again", got, want)
	}
	if got != account {
		err := fmt.Errorf("the signatures are by account %s, not %s", got, account)
		if had == nil {
			return nil, err
		}
		if ok, trouble := had(account, d.Bytes()); !ok || trouble != nil {
			return nil, errors.Join(err, trouble)
		}
		return d.Bytes(), seal.Satisfies(d)
	}
	return nil, seal.Satisfies(d)
}
