// Package naming has the signed names of unregistered branches, by which peers agree on them without an origin.
//
// A [Naming] gives one branch its name, or deletes it. Of the namings of a branch, only the latest counts. A name that the latest
// namings of two branches have belongs to neither, see [Table.IsContested]. Both rules depend only on the set of namings, so replicas that
// have the same ones agree, in whichever order they have got them.
//
// Package replicate exchanges the namings, and renames the local branches after them.
package naming

import (
	"bytes"
	"crypto"
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sync"
)

// A Naming says what an unregistered branch is called, or that it is deleted.
type Naming struct {
	Version    uint64              `cbor:"1,keyasint"` // 1
	Descriptor []byte              `cbor:"2,keyasint"` // of the branch
	Name       branch.Name         `cbor:"3,keyasint"`
	Time       int64               `cbor:"4,keyasint"` // ms since 1970, and later than any naming of the branch that the signer knew
	Signer     objectstore.Account `cbor:"5,keyasint"`
	// DeletedAt is the head of a deleted branch. A replica that has later blocks keeps the branch.
	DeletedAt objectstore.Hash `cbor:"6,keyasint,omitzero"`
}

// Signed is a naming with its seal.
type Signed struct {
	Naming
	Branch branch.Record // has the id, the creator, the salt and the signed name
	Bytes  []byte        // the form in which it travels

	sealed sealed
}

// sealed is the form in which a naming travels.
type sealed struct {
	Body []byte `cbor:"1,keyasint"`
	Seal []byte `cbor:"2,keyasint"`
}

// id returns the hash that the seal signs.
func (s sealed) id() objectstore.Hash {
	return objectstore.Sum(objectstore.KindSalt, append([]byte("branch naming\n"), s.Body...))
}

// IsDeletion reports whether a naming deletes its branch.
func (n Naming) IsDeletion() bool { return !n.DeletedAt.IsZero() }

// Replaces reports whether a naming counts instead of another one of its branch.
func (s Signed) Replaces(other Signed) bool {
	if s.Time != other.Time {
		return s.Time > other.Time
	}
	return bytes.Compare(s.Bytes, other.Bytes) > 0
}

// Sign completes a naming with its version and signer, and signs it. It fails with a denial if the key may not.
func Sign(state dd.State, key crypto.Signer, n Naming) (none Signed, err error) {
	account, keys, err := state.Signer(nil, key)
	if err != nil {
		return none, err
	}
	n.Version, n.Signer = 1, account
	body, err := wire.Marshal(n)
	if err != nil {
		return none, err
	}
	s := sealed{Body: body}
	unsigned, err := s.open(state.Ledger())
	if err != nil {
		return none, err
	}
	if err := unsigned.checkRight(state); err != nil {
		return none, err
	}

	descriptor, err := sign.ParseDescriptor(keys)
	if err != nil {
		return none, err
	}
	signature, err := sign.Sign(key, sign.PurposeBranch, state.Ledger(), s.id())
	if err != nil {
		return none, err
	}
	if s.Seal, err = sign.SealBytes(descriptor, signature); err != nil {
		return none, err
	}
	data, err := wire.Marshal(s)
	if err != nil {
		return none, err
	}
	return Decode(state.Ledger(), data)
}

// Decode reads a naming of a ledger from foreign bytes, and checks its form.
func Decode(ledgerID objectstore.Hash, data []byte) (none Signed, err error) {
	var s sealed
	if err := wire.UnmarshalLimit(data, &s, sync.MaxNaming); err != nil {
		return none, fmt.Errorf("the name of a branch: %w", err)
	}
	signed, err := s.open(ledgerID)
	if err != nil {
		return none, fmt.Errorf("the name of a branch: %w", err)
	}
	signed.Bytes = data
	return signed, nil
}

func (s sealed) open(ledgerID objectstore.Hash) (none Signed, err error) {
	var n Naming
	if err := wire.UnmarshalVersion1(s.Body, &n, sync.MaxNaming); err != nil {
		return none, err
	}
	d, err := branch.DecodeDescriptor(n.Descriptor)
	if err != nil {
		return none, err
	}
	if _, err := branch.ParseName(string(n.Name)); err != nil {
		return none, err
	}
	if n.Version != 1 || d.Ledger != ledgerID || n.Name == branch.Main || n.Time <= 0 {
		return none, errors.New("its version, ledger, name or time is not valid")
	}
	id := objectstore.Sum(objectstore.KindBranch, n.Descriptor)
	return Signed{Naming: n, Branch: branch.Record{ID: id, Name: n.Name, Creator: d.Creator, Salt: d.Salt}, sealed: s}, nil
}

// Verify checks a naming against the newest directory. Earlier rights do not count, because a removed admin could date a deletion back.
func (s Signed) Verify(state dd.State, now time.Time) error {
	if s.Time > now.UnixMilli()+dd.MaxBlockAhead { // no later naming could replace it
		return fault.New(fault.ClockSkew, "Compare the clocks.", "the name %s was signed at a time in the future", s.Name)
	}
	if err := s.checkRight(state); err != nil {
		return err
	}
	if err := s.checkSeal(state); err != nil {
		return err
	}
	noBlockCounts := func(objectstore.Hash) (bool, error) { return false, nil }
	return state.CheckRevoked(s.Signer, s.sealed.Seal, s.Branch.ID, noBlockCounts)
}

func (s Signed) checkSeal(state dd.State) error {
	invalid := func(err error) error {
		return fault.New(fault.BadSignature, "", "the signature of the name %s is not valid: %w", s.Name, err)
	}
	seal, err := sign.ParseSeal(s.sealed.Seal)
	if err != nil {
		return invalid(err)
	}
	keys, err := seal.Describe()
	if err != nil {
		return invalid(err)
	}
	if err := seal.CheckBy(keys, sign.PurposeBranch, state.Ledger(), s.sealed.id()); err != nil {
		return invalid(err)
	}
	return ledger.MaySign(state, s.Signer, keys.Bytes())
}

// checkRight allows a naming to the creator of the branch and to the ledger's host, and a deletion also to the admins of all branches.
func (s Signed) checkRight(state dd.State) error {
	isHost, err := IsHost(state, s.Signer)
	if err != nil || isHost {
		return err
	}
	if s.IsDeletion() && s.Signer != s.Branch.Creator {
		return dd.Decide(state, dd.Question{Account: s.Signer, Right: dd.RightAdmin, Name: "*"})
	}
	if s.Signer != s.Branch.Creator {
		return fault.New(fault.PermissionDenied, "Ask its creator.", "you may not rename branch %s", s.Name)
	}
	return dd.Decide(state, ledger.Question(dd.RightProduce, s.Signer, s.Branch))
}

// IsHost reports whether an account is that of the ledger's host. It signs for the people who rename and delete branches in its pages.
func IsHost(state dd.State, account objectstore.Account) (bool, error) {
	if account != state.Producer() {
		return false, nil
	}
	return state.Hosted()
}
