package dd

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Import carries a part of an old ledger's directory over, see [Migration]. Only the owner may sign it, and only until an Import
// has ended the migration.
type Import struct {
	Records [][2][]byte      `cbor:"1,keyasint,omitempty"` // keys and values of the state map
	Blocks  [][2]object.Hash `cbor:"2,keyasint,omitempty"` // an id, and what State.Imported returns for it
	End     *ImportEnd       `cbor:"3,keyasint,omitempty"`
}

// ImportEnd ends a migration. It has the settings of the old ledger.
type ImportEnd struct {
	_                struct{} `cbor:",toarray"`
	Producer         object.Account
	Threshold        uint64
	Public           bool
	Rotated, Revoked uint64 // changes of keys and revocations so far
}

func (Import) kind() OperationKind { return KindImport }

// HasKeysOf reports whether the import gives an account other keys than its first ones.
func (c Import) HasKeysOf(a object.Account) bool {
	present, _ := encodeKey(keyKeys(a)) // what cannot be encoded has no record
	past, _ := encodeKey([]any{"past", string(a)})
	return slices.ContainsFunc(c.Records, func(r [2][]byte) bool { return bytes.Equal(r[0], present) || bytes.HasPrefix(r[0], past) })
}

// Descriptors returns the first and the present keys of the accounts in the import, as changes that would set them.
func (c Import) Descriptors() (list []SetKeys) {
	for _, i := range importedRecords[Identity](c, "identity") {
		list = append(list, SetKeys{Account: i.Account, Descriptor: i.Descriptor})
	}
	for _, k := range importedRecords[Keys](c, "keys") {
		list = append(list, SetKeys{Account: k.Account, Descriptor: k.Descriptor})
	}
	return list
}

// Branches returns the registered branches in the import.
func (c Import) Branches() []Branch { return importedRecords[Branch](c, "branch") }

// Tags returns the tags in the import.
func (c Import) Tags() []Tag { return importedRecords[Tag](c, "tag") }

// importedRecords returns the records of a kind. A verified import has none that cannot be decoded.
func importedRecords[T any](c Import, kind string) (list []T) {
	prefix, _ := encodeKey([]any{kind})
	for _, r := range c.Records {
		var value T
		if bytes.HasPrefix(r[0], prefix) && wire.Unmarshal(r[1], &value) == nil {
			list = append(list, value)
		}
	}
	return list
}

func (c Import) text() string {
	if c.End != nil {
		return "end the migration from format 0"
	}
	return fmt.Sprintf("import %d records and %d ids from format 0", len(c.Records), len(c.Blocks))
}

func (c Import) records(s State, op Operation) (list []record, err error) {
	m, migrated, err := get[migrationRecord](s, keyMigration())
	if err != nil {
		return nil, err
	}
	if !migrated || m.End > 0 || op.Account != s.Owner() {
		return nil, fault.New(fault.PermissionDenied, "", "only the owner of a migrated ledger may import records, and only during the migration")
	}
	for _, pair := range c.Records {
		r, err := s.importRecord(pair[0], pair[1])
		if err != nil {
			return nil, fault.New(fault.InvalidValue, "", "imported record %q: %w", r.key, err)
		}
		list = append(list, r)
	}
	for _, ids := range c.Blocks {
		list = append(list, record{keyImported(ids[0]), ids[1]})
	}
	if c.End == nil {
		return list, nil
	}
	l := s.ledger
	l.Producer, l.Threshold, l.Public, l.Rotated, l.Revoked = c.End.Producer, c.End.Threshold, c.End.Public, c.End.Rotated, c.End.Revoked
	if l.Threshold == 0 || l.Threshold > MaxThreshold {
		return nil, fault.New(fault.InvalidValue, "", "the threshold is %d, but must be 1 to %d", l.Threshold, MaxThreshold)
	}
	m.End = s.block.Number + 1
	return append(list, record{keyLedger(), l}, record{keyMigration(), m}), checkAccount("producer", l.Producer)
}

// importRecord decodes a record, and checks what its readers rely on.
func (s State) importRecord(key, value []byte) (r record, err error) {
	if r.key, err = wire.DecodeKey(key); err != nil || len(r.key) < 2 {
		return r, errors.Join(err, errors.New("a migration cannot write it"))
	}
	under := func(tuple []any) error {
		if want, err := encodeKey(tuple); err != nil || !bytes.Equal(want, key) {
			return errors.New("its key does not match its value")
		}
		return nil
	}
	switch kind, _ := r.key[0].(string); kind {
	case "identity":
		r.value, err = decodeChecked(value, func(i Identity) error {
			return errors.Join(under(keyIdentity(i.Name)), CheckIdentityName(i.Name), checkFirst(i.Account, i.Descriptor))
		})
	case "account":
		r.value, err = decodeChecked(value, CheckIdentityName)
	case "keys":
		r.value, err = decodeChecked(value, func(k Keys) error {
			_, err := sign.ParseDescriptor(k.Descriptor)
			return errors.Join(err, under(keyKeys(k.Account)))
		})
	case "key":
		r.value, err = decodeChecked(value, func(a object.Account) error { return checkAccount("account", a) })
	case "role":
		r.value, err = decodeChecked(value, func(g RoleRecord) error {
			_, err := ParseRole(string(g.Role))
			return errors.Join(err, under(keyRole(g.Role, g.Pattern, g.Account)), CheckPattern(g.Pattern), checkAccount("account", g.Account))
		})
	case "revoked":
		r.value, err = decodeChecked(value, func(v Revocation) error { return under(keyRevoked(v.Account, append([]byte{}, v.Key...))) })
	case "branch":
		r.value, err = decodeChecked(value, func(b Branch) error { return errors.Join(under(keyBranch(b.ID)), s.checkImportedBranch(b)) })
	case "deleted":
		r.value, err = decodeChecked(value, func(d Deleted) error { return errors.Join(under(keyDeleted(d.ID)), checkName(d.Name)) })
	case "tag":
		r.value, err = decodeChecked(value, func(t Tag) error { return errors.Join(under(keyTag(t.Name)), checkName(t.Name)) })
	case "peer":
		r.value, err = decodeChecked(value, func(p Peer) error {
			err := errors.Join(under(keyPeer(p.Name)), checkName(p.Name), checkFirst(p.Account, p.Descriptor))
			for _, address := range p.Addresses {
				err = errors.Join(err, CheckAddress(address))
			}
			return err
		})
	case "name", "last":
		r.value, err = decodeChecked[object.Hash](value, nil)
	case "past":
		r.value, err = decodeChecked[uint64](value, nil)
	case "member":
		r.value, err = decodeChecked[member](value, nil)
	default:
		err = errors.New("a migration cannot write it")
	}
	return r, err
}

func decodeChecked[T any](data []byte, check func(T) error) (value T, err error) {
	if err = wire.Unmarshal(data, &value); err == nil && check != nil {
		err = check(value)
	}
	return value, err
}

func checkFirst(a object.Account, descriptor []byte) error {
	if first, err := isFirst(a, descriptor); first || err != nil {
		return err
	}
	return fmt.Errorf("its keys are not those of account %s", a)
}

func (s State) checkImportedBranch(b Branch) error {
	if id, err := branchID(s.Ledger(), b.Creator, b.Salt); err != nil || id != b.ID {
		return errors.New("its id does not follow from its creator")
	}
	if b.Price != nil || b.Together() || b.Anchor != nil && !b.Anchor.Before.IsZero() {
		return errors.New("it has a setting that format 0 lacks")
	}
	return errors.Join(checkName(b.Name), checkAccount("producer", b.Producer))
}
