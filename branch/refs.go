package branch

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The refs of this package.
const (
	refHead    = "head/"   // + branch id in hex => id of its head block, 32 bytes
	refBranch  = "branch/" // + name => Record
	refCurrent = "HEAD"    // => name of the current branch

	refWasLocalOnly = "was-local-only/" // + id in hex of a deleted branch that was LocalOnly => one byte
)

// Record is the local description of a branch. Other repositories rely on the directory
// instead.
type Record struct {
	ID      ID                  `cbor:"1,keyasint"`
	Name    Name                `cbor:"2,keyasint"`
	Creator objectstore.Account `cbor:"3,keyasint"`
	Salt    objectstore.Hash    `cbor:"4,keyasint"`
	From    objectstore.Hash    `cbor:"5,keyasint,omitzero"` // the block where the branch begins; zero if it has no block yet
	Created int64               `cbor:"6,keyasint"`          // ms since 1970
	Scratch bool                `cbor:"7,keyasint,omitempty"`
	Policy  string              `cbor:"8,keyasint,omitempty"` // the default kind of merges into the branch

	// LocalOnly marks a branch on which its creator needs no role. Other replicas would refuse its blocks, so they never leave this one.
	LocalOnly bool `cbor:"9,keyasint,omitempty"`
}

// Create adds a branch with the head r.From, or without a head if r.From is zero. It
// fails with AG0702 if the name exists.
func Create(b objectstore.Batch, refs objectstore.Refs, r Record) error {
	if _, err := ParseName(string(r.Name)); err != nil {
		return err
	}
	if _, err := Lookup(refs, r.Name); err == nil {
		return fault.New(fault.BranchChanged, "switch to it with: aergo switch "+string(r.Name), "branch %s exists already", r.Name)
	} else if !fault.Is(err, notFoundCode) {
		return err
	}
	data, err := wire.Marshal(r)
	if err != nil {
		return err
	}
	if err := b.SetRef(refBranch+string(r.Name), nil, data); err != nil {
		return err
	}
	if r.From.IsZero() {
		return nil
	}
	return Advance(b, r.ID, objectstore.Hash{}, r.From)
}

const notFoundCode = fault.NoSuchBranch

// Lookup returns the branch with a name, or fails with AG0202.
func Lookup(refs objectstore.Refs, name Name) (Record, error) {
	data, err := refs.Ref(refBranch + string(name))
	if errors.Is(err, objectstore.ErrNotFound) {
		return Record{}, NotFound(name)
	}
	if err != nil {
		return Record{}, err
	}
	return decodeRecord(name, data)
}

// NotFound is the error (AG0202) for a name that no branch has.
func NotFound(name Name) error {
	return &fault.Error{ID: notFoundCode, What: "there is no branch " + string(name), Next: "To list the branches: aergo branch", Err: objectstore.ErrNotFound}
}

// records has decoded records by their bytes, because every statement looks up its branch.
var records = memo.Map[string, Record]{Limit: 4096}

func decodeRecord(name Name, data []byte) (Record, error) {
	r, err := records.Do(string(data), func() (r Record, err error) {
		err = wire.UnmarshalLimit(data, &r, maxRecord)
		return r, err
	})
	if err != nil {
		return Record{}, fmt.Errorf("record of branch %s: %w", name, err)
	}
	if r.Name != name {
		return Record{}, fmt.Errorf("the record of branch %s has the name %q", name, r.Name)
	}
	return r, nil
}

// Branches returns all branches, sorted by name.
func Branches(refs objectstore.Refs) ([]Record, error) {
	var list []Record
	err := refs.Refs(refBranch, func(ref string, data []byte) error {
		r, err := decodeRecord(Name(strings.TrimPrefix(ref, refBranch)), data)
		list = append(list, r)
		return err
	})
	return list, err
}

// InOtherCase returns the name of a branch that differs from name only in case, or "".
func InOtherCase(refs objectstore.Refs, name string) (other Name, err error) {
	err = refs.Refs(refBranch, func(ref string, _ []byte) error {
		if has := ref[len(refBranch):]; has != name && unicode15.EqualFold(has, name) {
			other = Name(has)
		}
		return nil
	})
	return other, err
}

// Rename changes the local name of a branch. If it is the current branch, HEAD follows.
func Rename(b objectstore.Batch, refs objectstore.Refs, from, to Name) error {
	if _, err := ParseName(string(to)); err != nil {
		return err
	}
	if from == Main {
		return fault.New(fault.NotForThisBranch, "", "main cannot be renamed: every ledger has a branch main")
	}
	r, err := Lookup(refs, from)
	if err != nil {
		return err
	}
	if _, err := Lookup(refs, to); err == nil {
		return fault.New(fault.BranchChanged, "choose another name", "branch %s exists already", to)
	} else if !fault.Is(err, notFoundCode) {
		return err
	}
	old, err := wire.Marshal(r)
	if err != nil {
		return err
	}
	r.Name = to
	data, err := wire.Marshal(r)
	if err != nil {
		return err
	}
	if err := b.SetRef(refBranch+string(from), old, nil); err != nil {
		return err
	}
	if err := b.SetRef(refBranch+string(to), nil, data); err != nil {
		return err
	}
	current, err := Current(refs)
	if err != nil && !fault.Is(err, notFoundCode) {
		return err
	}
	if current != from {
		return nil
	}
	return b.SetRef(refCurrent, []byte(from), []byte(to))
}

// SetPolicy sets the default kind of merges into a local branch.
func SetPolicy(b objectstore.Batch, refs objectstore.Refs, name Name, policy string) error {
	return change(b, refs, name, func(r *Record) { r.Policy = policy })
}

// SetFrom records the block where a branch begins after a rebase. The commit fails with
// *objectstore.ConflictError if somebody else has changed the record meanwhile.
func SetFrom(b objectstore.Batch, refs objectstore.Refs, name Name, from objectstore.Hash) error {
	return change(b, refs, name, func(r *Record) { r.From = from })
}

// change edits the record of a branch.
func change(b objectstore.Batch, refs objectstore.Refs, name Name, set func(*Record)) error {
	r, err := Lookup(refs, name)
	if err != nil {
		return err
	}
	old, err := wire.Marshal(r)
	if err != nil {
		return err
	}
	set(&r)
	data, err := wire.Marshal(r)
	if err != nil || bytes.Equal(data, old) {
		return err
	}
	return b.SetRef(refBranch+string(name), old, data)
}

// Delete removes a name and its head. The blocks remain until garbage collection. main
// and the current branch cannot be deleted.
func Delete(b objectstore.Batch, refs objectstore.Refs, name Name) error {
	if name == Main {
		return fault.New(fault.NotForThisBranch, "Delete another branch with: aergo branch -d NAME", "main cannot be deleted: every ledger has a branch main")
	}
	r, err := Lookup(refs, name)
	if err != nil {
		return err
	}
	current, err := Current(refs)
	if err != nil && !fault.Is(err, notFoundCode) {
		return err
	}
	if current == name {
		return fault.New(fault.NotForThisBranch, "switch to another branch first, with: aergo switch main", "%s is the current branch, so it cannot be deleted", name)
	}
	old, err := wire.Marshal(r)
	if err != nil {
		return err
	}
	if err := b.SetRef(refBranch+string(name), old, nil); err != nil {
		return err
	}
	if r.LocalOnly { // another such branch may still have its blocks
		if err := b.SetRef(refWasLocalOnly+r.ID.String(), nil, []byte{1}); err != nil {
			return err
		}
	}
	head, err := Head(refs, r.ID)
	if err != nil || head.IsZero() {
		return err
	}
	return b.SetRef(headRef(r.ID), head[:], nil)
}

// WasLocalOnly returns Record.LocalOnly of a deleted branch.
func WasLocalOnly(refs objectstore.Refs, id ID) (bool, error) {
	_, err := refs.Ref(refWasLocalOnly + id.String())
	if errors.Is(err, objectstore.ErrNotFound) {
		return false, nil
	}
	return err == nil, err
}

// Head returns the head block of a branch, or zero if the branch has no block yet.
func Head(refs objectstore.Refs, id ID) (objectstore.Hash, error) {
	data, err := refs.Ref(headRef(id))
	if errors.Is(err, objectstore.ErrNotFound) {
		return objectstore.Hash{}, nil
	}
	if err != nil {
		return objectstore.Hash{}, err
	}
	if len(data) != objectstore.HashSize {
		return objectstore.Hash{}, fmt.Errorf("head of branch %s has %d bytes", id.Short(), len(data))
	}
	return objectstore.Hash(data), nil
}

// WasDeleted reports whether an error about a listed branch means only that somebody has deleted the branch since.
func WasDeleted(refs objectstore.Refs, listed Record, err error) bool {
	if !errors.Is(err, objectstore.ErrNotFound) {
		return false
	}
	now, err := Lookup(refs, listed.Name)
	if err == nil && now.ID == listed.ID { // its head is lost, which is damage
		return false
	}
	head, err := Head(refs, listed.ID)
	return err == nil && head.IsZero()
}

// Advance moves the head of a branch from old to block when the batch commits. A zero old
// means that the branch has no head. If the head is no longer old, the commit fails with
// *objectstore.ConflictError and writes nothing.
func Advance(b objectstore.Batch, id ID, old, block objectstore.Hash) error {
	if block.IsZero() {
		return fmt.Errorf("advance branch %s: the new head is zero", id.Short())
	}
	var was []byte
	if !old.IsZero() {
		was = old[:]
	}
	return b.SetRef(headRef(id), was, block[:])
}

// Current returns the name of the current branch, or fails with AG0202.
func Current(refs objectstore.Refs) (Name, error) {
	data, err := refs.Ref(refCurrent)
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", fault.New(notFoundCode, "choose one with: aergo switch main", "there is no current branch: %w", err)
	}
	return Name(data), err
}

// SetCurrent makes a branch the current one. It does not check that the branch exists,
// because Create may be in the same batch.
func SetCurrent(b objectstore.Batch, refs objectstore.Refs, name Name) error {
	return objectstore.ReplaceRef(b, refs, refCurrent, []byte(name))
}

func headRef(id ID) string {
	return string(hex.AppendEncode(append(make([]byte, 0, len(refHead)+2*len(id)), refHead...), id[:]))
}

// CheckPolicy fails if a policy is neither automatic nor consistent.
func CheckPolicy(policy string) error {
	if policy != Automatic.String() && policy != Consistent.String() {
		return fault.New(fault.InvalidValue, "automatic replays the source's transactions; consistent is a three-way merge, by cell", "%q is not a merge policy: write automatic or consistent", policy)
	}
	return nil
}
