package dd

import (
	"bytes"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// indexUpdate collects the changes of the index in one block.
type indexUpdate struct {
	before, after State
	edits         map[string][]byte       // nil deletes
	accounts      map[object.Account]bool // those whose profile may have changed
	admins        bool                    // their number may have changed
}

// nextIndex returns the index of the block after s's own. Its operations have made these edits, which lead to the state after.
func (s State) nextIndex(after State, edits []prolly.Edit, ops []SignedOperation) (*prolly.Map, error) {
	u := indexUpdate{before: s, after: after, edits: map[string][]byte{}, accounts: map[object.Account]bool{}}
	index := s.index
	if index == nil {
		index = prolly.Empty(prolly.Shared(nothing{}))
		if err := s.m.Scan(nil, nil, u.record); err != nil {
			return nil, err
		}
	}
	for _, e := range edits {
		if err := u.record(e.Key, e.Value); err != nil {
			return nil, err
		}
	}
	for a := range u.accounts {
		if err := u.profile(a, ops); err != nil {
			return nil, err
		}
	}
	if u.admins {
		n, err := after.countAdmins()
		if err == nil {
			err = u.set(s.indexKey(keyAdmins()), n)
		}
		if err != nil {
			return nil, err
		}
	}
	list := make([]prolly.Edit, 0, len(u.edits))
	for key, value := range u.edits {
		list = append(list, prolly.Edit{Key: []byte(key), Value: value})
	}
	return index.Advance(list)
}

func (u *indexUpdate) set(key []byte, value any) (err error) {
	u.edits[string(key)], err = wire.Marshal(value)
	return err
}

// record takes in a record of the state map. A nil value means that it was deleted.
func (u *indexUpdate) record(encoded, value []byte) error {
	key, err := wire.DecodeKey(encoded)
	if err != nil {
		return err
	}
	switch key[0] {
	case "account", "keys", "member", "past":
		u.accounts[accountIn(key)] = true
	case "identity": // an import may bring it later than the account's name
		if value != nil {
			i, err := decodeChecked[Identity](value, nil)
			u.accounts[i.Account] = true
			return err
		}
	case "revoked":
		u.admins = true
	case "role":
		u.admins = u.admins || key[1] == string(Admin)
	case "block":
		c := checkpoint{Block: object.Hash(key[1].([]byte))}
		if c.Block == u.before.block.ID {
			c = u.before.block.checkpoint()
		} else if err := wire.Unmarshal(value, &c.Number); err != nil {
			return err
		}
		return u.set(checkpointKey(c.Number), c)
	}
	if at := u.after.indexKey(key); at != nil {
		u.edits[string(at)], err = redacted(key[0], value)
	}
	return err
}

// redacted returns the value of a record without the fields that a proof must not reveal.
func redacted(kind any, value []byte) ([]byte, error) {
	if value == nil {
		return nil, nil
	}
	switch kind {
	case "ledger":
		return rewritten(value, func(l *ledgerRecord) {
			l.Coin, l.CoinOwner, l.Rotated, l.Revoked = "", "", min(l.Rotated, 1), min(l.Revoked, 1)
		})
	case "branch":
		return rewritten(value, func(b *Branch) { b.Creator, b.Salt, b.Price = "", object.Hash{}, nil })
	case "deleted":
		return rewritten(value, func(d *Deleted) { d.By = "" })
	case "revoked":
		return rewritten(value, func(r *Revocation) { r.Reason = "" })
	case "role":
		return wire.Marshal(true)
	}
	return bytes.Clone(value), nil
}

func rewritten[T any](data []byte, change func(*T)) ([]byte, error) {
	var value T
	if err := wire.Unmarshal(data, &value); err != nil {
		return nil, err
	}
	change(&value)
	return wire.Marshal(value)
}

// profile writes the profile of an account into its zone.
func (u *indexUpdate) profile(a object.Account, ops []SignedOperation) (err error) {
	s := u.after
	var p profile
	if p.First, err = s.firstDescriptor(a); err != nil {
		return err
	}
	if p.Roles, _, err = get[member](s, keyMember(a)); err != nil {
		return err
	}
	keys, changed, err := get[Keys](s, keyKeys(a))
	if changed {
		p.Keys = &keys
		p.Origin, err = u.before.originAfter(a, ops)
	}
	if err != nil {
		return err
	}
	officer, other := s.profileKey(zoneOfficers, a), s.profileKey(zoneMembers, a)
	u.edits[string(officer)], u.edits[string(other)] = nil, nil
	switch {
	case p.Roles.Admin+p.Roles.Producer+p.Roles.Machine > 0:
		return u.set(officer, p)
	case p.First != nil || p.Roles != member{} || changed:
		return u.set(other, p)
	}
	return nil
}

// originAfter returns the origin of an account's keys after the operations of the next block.
func (s State) originAfter(a object.Account, ops []SignedOperation) (origin KeyOrigin, err error) {
	if s.index != nil {
		var p profile
		p, err = s.profile(a)
		origin = p.Origin
	} else if s.block.Number > 0 {
		origin.Unknown, err = s.hasRecord(keyKeys(a))
	}
	if err != nil {
		return origin, err
	}
	for _, o := range ops {
		if !bytes.Contains(o.Data, []byte(a)) { // saves decoding every operation for every account
			continue
		}
		op, change, err := DecodeOperation(o.Data)
		if err != nil {
			return origin, err
		}
		if c, ok := change.(Import); ok && c.HasKeysOf(a) {
			origin.Imported = true
		} else if op.Account != a && len(keysGiven(change, a)) > 0 {
			origin.Replaced = s.block.Number + 1
		}
	}
	return origin, nil
}
