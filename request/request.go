// Package request defines requests to a ledger, with their signatures so far: a call, a deploy, a unit of them, a merge
// or its approval, or a change of the directory. All have one form, a line of text. Look tells who still has to sign a
// request, whether it is complete, and why it could not run. Package repo makes, signs, stores and runs requests.
//
// It is for programs that collect several signatures, or carry signed work by their own means. Most programs let package aergo, at
// github.com/aergo-git/aergo-git, sign and deliver their writes.
package request

import (
	"bytes"
	"crypto"
	"encoding/base64"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// word begins each line of a request file. After it comes the canonical CBOR of the request in
// Base64 (RFC 4648, with padding): docs/formats/request.md.
const word = "aergo-request-v1 "

// format0Words begin the lines of the files that format 0 had instead of requests.
var format0Words = []string{"aergo-tx-v1", "aergo-op-v1", "aergo-proposal-v1", "aergo-partial-v1", "aergo-approval-v1"}

// Kind is the kind of the bytes that a request asks others to sign.
type Kind uint64

const (
	Transaction Kind = 1 // the header of a call, a deploy or a revert
	Approval    Kind = 2 // a dd.Approval
	Change      Kind = 3 // an operation of the directory
	Merge       Kind = 4 // a Merging; for a merge by cell, the header of its patch
	Unit        Kind = 5 // signed transactions, of which all run or none; see OfUnit
)

// Request is an operation on a ledger with its signatures so far. Trust nothing in a request from
// another machine until Look has checked it.
type Request struct {
	Version    uint64         `cbor:"1,keyasint"` // 1, or 2 for a unit and for a merge with terms
	Kind       Kind           `cbor:"2,keyasint"`
	Data       []byte         `cbor:"3,keyasint"` // the signed bytes, or the members of a unit
	Blind      []byte         `cbor:"4,keyasint,omitempty"`
	Arguments  []byte         `cbor:"5,keyasint,omitempty"` // with Blind: of a transaction or a patch
	Signatures []dd.Signature `cbor:"6,keyasint"`           // by account and key
	Refused    *Refusal       `cbor:"7,keyasint,omitempty"` // set if the producer did not admit the request
	Terms      *Terms         `cbor:"8,keyasint,omitempty"` // of a merge, see With
}

// latestVersion is the highest version of a request that this program reads.
const latestVersion = 2

// leastVersion returns the version that a request must have: the lowest one that has all its fields.
func (r Request) leastVersion() uint64 {
	if r.Kind == Unit || r.Terms != nil {
		return 2
	}
	return 1
}

// New returns a request without signatures.
func New(kind Kind, data []byte) Request {
	r := Request{Kind: kind, Data: data, Signatures: []dd.Signature{}}
	r.Version = r.leastVersion()
	return r
}

// Of returns the request for a transaction, with its signatures. If the transaction is a patch that asks for a merge, the
// request has the kind Merge.
func Of(t sqlcontract.Transaction) (Request, error) {
	r := New(Transaction, t.Data)
	if r.Blind, r.Arguments = t.Blind, t.Arguments; r.hasPatch() {
		r.Kind = Merge
	}
	if t.Seal == nil {
		return r, nil
	}
	h, err := sqlcontract.DecodeHeader(t.Data)
	if err != nil {
		return r, err
	}
	return r.sealed(h.Account, t.Seal)
}

// OfMerging returns the request for an automatic merge or a cherry-pick that a merge record has, with its signatures.
func OfMerging(data, seal []byte) (Request, error) {
	m, err := decodeMerging(data)
	if err != nil {
		return Request{}, err
	}
	return New(Merge, data).sealed(m.Account, seal)
}

// OfApproval returns the request for an approval, with its signatures.
func OfApproval(a dd.SignedApproval) (Request, error) {
	data, err := wire.Marshal(a.Approval)
	if err != nil {
		return Request{}, err
	}
	return New(Approval, data).sealed(a.Approval.Account, a.Seal)
}

// KindOf returns the kind of a request in its stored form, without reading all of it.
func KindOf(data []byte) Kind {
	if len(data) < 5 {
		return 0
	}
	return Kind(data[4]) // canonical CBOR begins with the map, and with the fields 1 and 2
}

// OfCall is Of for a call that is decoded already.
func OfCall(t sqlcontract.VerifiedTransaction) (Request, error) {
	raw := t.Raw()
	r := New(Transaction, raw.Data)
	r.Blind, r.Arguments = raw.Blind, raw.Arguments
	return r.sealed(t.Header().Account, raw.Seal)
}

// sealed returns the request with the signatures of a seal.
func (r Request) sealed(account objectstore.Account, data []byte) (Request, error) {
	seal, err := sign.ParseSeal(data)
	if err != nil {
		return r, err
	}
	for _, s := range seal.Signatures {
		r.Signatures = append(r.Signatures, dd.Signature{Account: account, Scheme: s.Scheme, Key: s.Key, Bytes: s.Bytes})
	}
	r.Signatures = dd.JoinSignatures(r.Signatures)
	return r, nil
}

// ID returns the id of the signed data. A unit has the id of its last member.
func (r Request) ID() objectstore.Hash {
	switch r.Kind {
	case Transaction:
		return r.transaction().ID()
	case Unit:
		return r.lastMember().ID()
	case Approval:
		return objectstore.Sum(objectstore.KindApproval, r.Data)
	case Merge:
		if r.hasPatch() {
			return r.transaction().ID()
		}
		return objectstore.Sum(objectstore.KindMergeRequest, r.Data)
	}
	return dd.SignedOperation{Data: r.Data}.ID()
}

// hasPatch tells whether the data are the header of a patch that asks for a merge.
func (r Request) hasPatch() bool {
	h, ok := patchIn(r.Data)
	return ok && len(h.Merge) > 0
}

func (r Request) transaction() sqlcontract.Transaction {
	return sqlcontract.Transaction{Data: r.Data, Blind: r.Blind, Arguments: r.Arguments}
}

// Encode returns the line of a request file, with its line end.
func (r Request) Encode() (string, error) {
	data, err := r.Bytes()
	return word + base64.StdEncoding.EncodeToString(data) + "\n", err
}

// Bytes returns the canonical encoding of a request.
func (r Request) Bytes() ([]byte, error) { return wire.Marshal(r) }

// Parse reads the bytes of one request and checks their form.
func Parse(data []byte) (Request, error) {
	var r Request
	if err := wire.UnmarshalVersion(data, &r, maxSize, latestVersion); err != nil {
		return r, err
	}
	switch {
	case r.Kind < Transaction || r.Kind > Unit:
		return r, fmt.Errorf("kind %d is not known", r.Kind)
	case r.Version != r.leastVersion():
		return r, fmt.Errorf("it has version %d instead of %d", r.Version, r.leastVersion())
	case r.Terms != nil && (r.Kind != Merge || *r.Terms == Terms{}):
		return r, errors.New("only a merge has terms, and they cannot be empty")
	case r.Kind == Unit && len(r.Signatures) > 0:
		return r, errors.New("the signatures of a unit belong to its members")
	case r.Kind != Merge && r.hasPatch(): // it would have the id of the merge, and its refusal would count for the merge
		return r, errors.New("a patch that asks for a merge must have the kind merge")
	case r.Kind != Transaction && len(r.Blind)+len(r.Arguments) > 0 && !r.hasPatch():
		return r, errors.New("only a transaction has arguments")
	case r.Signatures == nil || len(r.Signatures) > maxSignatures:
		return r, fmt.Errorf("%d signatures, at most %d are allowed", len(r.Signatures), maxSignatures)
	}
	if err := r.Refused.check(); err != nil {
		return r, err
	}
	if r.Kind == Unit {
		_, err := decodeMembers(r.Data)
		return r, err
	}
	return r, dd.CheckSignatures(r.Signatures)
}

// Decode reads a request file from another machine. It skips empty lines and lines that begin with
// #. If several lines have the same request, it returns one request with the signatures of all of
// them.
func Decode(file []byte) ([]Request, error) {
	var list []Request
	at := map[objectstore.Hash]int{}
	n := 0
	for line := range bytes.Lines(file) {
		n++
		text := strings.TrimRight(string(line), "\r\n")
		if text == "" || text[0] == '#' {
			continue
		}
		bad := func(err error) ([]Request, error) {
			return nil, fault.New(fault.InvalidRequest, "Ask the author for a new file: aergo request -o FILE COMMAND…. To take the blocks of a bundle: aergo fetch FILE", "line %d is not a valid request: %w", n, err)
		}
		coded, ok := strings.CutPrefix(text, word)
		if first, _, _ := strings.Cut(text, " "); slices.Contains(format0Words, first) {
			return bad(fault.Format0(fmt.Sprintf("line %d of the file", n)))
		} else if !ok {
			return bad(fmt.Errorf("it does not begin with %q", word))
		}
		data, err := base64.StdEncoding.Strict().DecodeString(coded)
		if err != nil {
			return bad(err)
		}
		r, err := Parse(data)
		if err != nil {
			return bad(err)
		}
		i, again := at[r.ID()]
		if !again || !list[i].same(r) {
			at[r.ID()] = len(list)
			list = append(list, r)
		} else if list[i] = list[i].And(r); len(list[i].Signatures) > maxSignatures {
			return bad(fmt.Errorf("this line and the lines before it have more than %d signatures", maxSignatures))
		}
		if len(list) > MaxRequests {
			return nil, fault.New(fault.InvalidChoice, "Split the file.", "the file has more than %d requests", MaxRequests)
		}
	}
	return list, nil
}

// same tells whether two requests with equal ids are equal, except for their signatures. The id
// covers only the hash of the arguments, so a copy can have wrong arguments, or as a unit other members.
// Such a copy must not spoil the other ones.
func (r Request) same(other Request) bool {
	return r.Kind == other.Kind && bytes.Equal(r.Data, other.Data) && bytes.Equal(r.Blind, other.Blind) && bytes.Equal(r.Arguments, other.Arguments)
}

// And returns the request with the signatures and the terms of another copy added. If one key has two
// different signatures, both stay until Look verifies them. Otherwise a forged signature could displace the
// valid one.
func (r Request) And(other Request) Request {
	r = r.With(other.terms())
	r.Signatures = slices.Clone(r.Signatures)
	for _, s := range other.Signatures {
		if !slices.ContainsFunc(r.Signatures, func(mine dd.Signature) bool {
			return mine.Account == s.Account && mine.Scheme == s.Scheme && bytes.Equal(mine.Key, s.Key) && bytes.Equal(mine.Bytes, s.Bytes)
		}) {
			r.Signatures = append(r.Signatures, s)
		}
	}
	return r
}

// Sign adds the signature of a key to a request, for the given account. An empty account means the
// one to which the key belongs. Sign fails if the request could not run even with all signatures.
func Sign(l *ledger.Ledger, key crypto.Signer, r Request, account objectstore.Account) (Status, error) {
	st, err := Look(l, r)
	if err != nil {
		return st, err
	}
	if st.Problem != nil {
		return st, st.Problem
	}
	if r.Kind == Unit {
		return st, fault.New(fault.SignatureNotNeeded, "To run it: aergo submit", "request %s is a unit, whose transactions are signed already", st.ID.Short())
	}
	s, err := l.DD().Head()
	if err != nil {
		return st, err
	}
	purpose := func(objectstore.Account) string { return st.Purpose() }
	if r.Kind == Change {
		if err := ledger.MayAsk(st.Change.Change); err != nil {
			return st, err
		}
		if s, err = l.StateFor(s, st.Change.Change); err != nil {
			return st, err
		}
		purpose = func(a objectstore.Account) string {
			if a == st.Account {
				return st.Purpose()
			}
			return string(sign.PurposeConsent)
		}
	}
	asked := append(slices.Clone(st.Signed), st.Missing...)
	if account == "" {
		if account, err = signsFor(s, key, asked); err != nil {
			return st, err
		}
	}
	if !slices.Contains(asked, account) {
		who := "The author and the admins of the whole ledger can sign it"
		if !st.Root {
			who = "The keys of " + l.Called(st.Account) + " can sign it"
		}
		return st, fault.New(fault.SignatureNotNeeded, who+". To see which signatures are missing: aergo request", "request %s does not need the signature of %s", st.ID.Short(), l.Called(account))
	}
	sig, err := s.SignFor(account, purpose(account), st.ID, key)
	if err != nil {
		return st, err
	}
	st.Request.Signatures = dd.JoinSignatures(st.Request.Signatures, sig)
	if r.Kind == Change {
		return Look(l, st.Request)
	}
	err = st.collect(s) // only the signatures have changed
	st.settle(true)
	return st, err
}

// signsFor finds the account for which a key signs, among the accounts that can sign the request:
// the key's own account, or else the only joint account that has the key.
func signsFor(s dd.State, key crypto.Signer, asked []objectstore.Account) (objectstore.Account, error) {
	own, _, err := s.Signer(nil, key)
	if err == nil && slices.Contains(asked, own) {
		return own, nil
	}
	pub, err := sign.KeyOf(key)
	if err != nil {
		return "", err
	}
	identities, err := s.Identities()
	if err != nil {
		return "", err
	}
	var found []objectstore.Account
	for _, i := range identities {
		if !slices.Contains(asked, i.Account) {
			continue
		}
		d, _, err := dd.PresentKeys(s, i)
		if err != nil {
			return "", err
		}
		if d.Has(pub) {
			found = append(found, i.Account)
		}
	}
	switch len(found) {
	case 0:
		return own, nil
	case 1:
		return found[0], nil
	}
	return "", fault.New(fault.AmbiguousKey, "Name the account: --as NAME", "the key belongs to %d accounts that can sign this request", len(found))
}
