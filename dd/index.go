package dd

import (
	"crypto/sha256"
	"encoding/binary"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// From engine 2 on, a block commits to a second map, the index. It repeats the records that the verifier of a proof reads,
// under hashed keys and without the fields that name other accounts. So its Merkle paths name nobody. See
// docs/formats/excerpt.md.

// The first byte of a key of the index is its zone. What most proofs read is in the first zones, and shares its paths.
const (
	zoneLedger byte = iota
	zoneOfficers
	zoneRevocations
	zoneBranches
	zoneMembers
	zoneBlocks
)

const (
	digestSize = 24 // bytes of a hash in a key
	groupSize  = 4  // bytes of an account's hash, which only keep its records together
)

// digest hashes a tuple, differently in each ledger.
func (s State) digest(tuple ...any) []byte {
	key, _ := encodeKey(tuple) // what cannot be encoded has no record
	h := sha256.Sum256(slices.Concat(s.block.Ledger[:], key))
	return h[:digestSize]
}

// indexKey returns the key under which the index repeats a record of the state map, or nil if it does not.
func (s State) indexKey(key []any) []byte {
	grouped := func(zone byte, account any, tuple []any) []byte {
		return slices.Concat([]byte{zone}, s.digest(account)[:groupSize], s.digest(tuple...))
	}
	switch kind, _ := key[0].(string); kind {
	case "ledger", "engine", "standbys", "migration", "admins":
		return append([]byte{zoneLedger}, kind...)
	case "branch", "name", "deleted":
		return append([]byte{zoneBranches}, s.digest(key...)...)
	case "past":
		return grouped(zoneMembers, key[1], key)
	case "revoked":
		return grouped(zoneRevocations, key[1], key)
	case "last": // the records of one revoked key are a range
		prefix := grouped(zoneRevocations, key[1], key[:min(3, len(key))])
		if len(key) <= 3 {
			return prefix
		}
		return append(prefix, s.digest(key...)...)
	case "role":
		switch key[1] {
		case string(Admin), string(Producer), string(Machine):
			return grouped(zoneOfficers, key[3], key)
		case string(Writer):
			return grouped(zoneMembers, key[3], key)
		}
	}
	return nil
}

// keyAdmins is the key of the number of Admins. Only the index has it.
func keyAdmins() []any { return []any{"admins"} }

func checkpointKey(number uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{zoneBlocks}, number)
}

func (s State) profileKey(zone byte, a object.Account) []byte {
	return append([]byte{zone}, s.digest(string(a))...)
}

// profile is the index's record of an account.
type profile struct {
	First  []byte    `cbor:"1,keyasint,omitempty"` // its first descriptor, if it has a name
	Roles  member    `cbor:"2,keyasint,omitzero"`
	Keys   *Keys     `cbor:"3,keyasint,omitempty"`
	Origin KeyOrigin `cbor:"4,keyasint,omitzero"`
}

// KeyOrigin says why an account's keys may be held by somebody else. It is zero if they follow from its first keys by changes
// that the account has signed.
type KeyOrigin struct {
	Replaced uint64 `cbor:"1,keyasint,omitempty"` // number of the last directory block in which admins replaced them, or 0
	Imported bool   `cbor:"2,keyasint,omitempty"` // the owner imported them from format 0
	Unknown  bool   `cbor:"3,keyasint,omitempty"` // they changed under engine 1, so only the whole directory shows who changed them
}

// KeyOrigin returns the origin of a descriptor with which an account signs in this state. An empty one means its first.
func (s State) KeyOrigin(a object.Account, descriptor []byte) (KeyOrigin, error) {
	if len(descriptor) == 0 {
		return KeyOrigin{}, nil
	}
	if first, err := isFirst(a, descriptor); first || err != nil {
		return KeyOrigin{}, err
	}
	if s.block.index().IsZero() {
		return KeyOrigin{Unknown: true}, nil
	}
	p, err := s.profile(a)
	return p.Origin, err
}

// profile returns the profile of an account, which is zero for a stranger.
func (s State) profile(a object.Account) (profile, error) {
	p, ok, err := fromIndex[profile](s, s.profileKey(zoneOfficers, a))
	if err == nil && !ok {
		p, _, err = fromIndex[profile](s, s.profileKey(zoneMembers, a))
	}
	return p, err
}

func fromIndex[T any](s State, key []byte) (value T, ok bool, err error) {
	var data []byte
	if s.excerpt != nil {
		data, ok, err = s.excerpt.paths.Get(s.block.index(), key)
	} else {
		data, ok, err = s.index.Get(key)
	}
	if ok {
		err = wire.Unmarshal(data, &value)
	}
	return value, ok, err
}

// readsIndex reports whether the state is an excerpt's, and has only the index in place of the state map.
func (s State) readsIndex() bool { return s.excerpt != nil && s.block.State.IsZero() }

// provenValue reads a record of the state map from an excerpt.
func (s State) provenValue(encoded []byte) (data []byte, ok bool, err error) {
	if !s.readsIndex() {
		return s.excerpt.paths.Get(s.block.State, encoded)
	}
	key, err := wire.DecodeKey(encoded)
	if err != nil {
		return nil, false, err
	}
	switch key[0] {
	case "seen": // a reused salt matters only beside a directory that knows it: see Excerpt.Newest
		return nil, false, nil
	case "keys", "member":
		p, err := s.profile(accountIn(key))
		if err == nil && key[0] == "keys" && p.Keys != nil {
			data, err = wire.Marshal(p.Keys)
		} else if err == nil && key[0] == "member" && p.Roles != (member{}) {
			data, err = wire.Marshal(p.Roles)
		}
		return data, data != nil, err
	}
	if at := s.indexKey(key); at != nil {
		return s.excerpt.paths.Get(s.block.index(), at)
	}
	return nil, false, prolly.ErrNotProven
}

// provenValues reads the records whose keys begin with from, and are below to, from an excerpt.
func (s State) provenValues(from, to []byte, fn func(key, value []byte) error) error {
	if !s.readsIndex() {
		return s.excerpt.paths.Scan(s.block.State, from, to, fn)
	}
	prefix, err := wire.DecodeKey(from)
	if err != nil || len(prefix) != 3 || prefix[0] != "last" {
		return prolly.ErrNotProven
	}
	at := s.indexKey(prefix)
	return s.excerpt.paths.Scan(s.block.index(), at, slices.Concat(at, slices.Repeat([]byte{0xff}, digestSize+1)), fn)
}

// accountIn returns the account that follows the kind in a record's key.
func accountIn(key []any) object.Account {
	a, _ := key[1].(string)
	return object.Account(a)
}
