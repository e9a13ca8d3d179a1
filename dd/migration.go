package dd

import (
	"bytes"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// migrationExtension is the key of a Migration in Genesis.Extensions. Only engine 2 has it.
const migrationExtension = 20

// Migration says in a genesis that the ledger continues one of format 0. Only such a ledger can have imported blocks, and the
// operation [Import]. The ledger id covers it, so no ledger can get one later.
type Migration struct {
	_         struct{}    `cbor:",toarray"`
	Ledger    object.Hash // the old ledger
	Directory object.Hash // its last directory block
	// Rotations are the operations of the old ledger by which the owner changed its own keys, in order. They prove that the last keys
	// may begin a ledger in the owner's name.
	Rotations []Rotation
}

// Rotation is a signed operation SetKeys or RevokeKey.
type Rotation struct {
	_          struct{} `cbor:",toarray"`
	Data, Seal []byte
}

// SetMigration makes g the genesis of a migrated ledger.
func (g *Genesis) SetMigration(m Migration) (err error) {
	g.Extensions, err = wire.Extensions(g.Extensions).With(migrationExtension, m)
	return err
}

// Signer verifies the rotations, and returns the descriptor with which the owner signs after them. first is the owner's first descriptor.
func (m Migration) Signer(first []byte) ([]byte, error) {
	d, err := m.signer(first)
	if err != nil {
		return nil, err
	}
	return d.Bytes(), nil
}

func (m Migration) signer(first []byte) (sign.Descriptor, error) {
	d, err := sign.ParseDescriptor(first)
	if err != nil {
		return d, err
	}
	owner, earlier := object.Account(sign.AccountOf(d)), []sign.Descriptor{d}
	for _, r := range m.Rotations {
		seal, err := sign.ParseSeal(r.Seal)
		if err != nil {
			return d, err
		}
		id := object.Sum(object.KindDirectoryOp, r.Data)
		if !slices.ContainsFunc(earlier, func(by sign.Descriptor) bool { return seal.CheckBy(by, sign.PurposeDirectory, m.Ledger, id) == nil }) {
			return d, fmt.Errorf("change %s of the owner's keys is not signed by an earlier key of the owner", id.Short())
		}
		if d, err = sign.ParseDescriptor(r.KeysOf(owner)); err != nil {
			return d, fmt.Errorf("change %s gives the owner no keys: %w", id.Short(), err)
		}
		earlier = append(earlier, d)
	}
	return d, nil
}

// KeysOf returns the descriptor that the operation gives to an account, or nil.
func (r Rotation) KeysOf(a object.Account) []byte {
	_, change, _ := DecodeOperation(r.Data) // what cannot be decoded gives no keys
	return keysGiven(change, a)
}

func keysGiven(change Change, a object.Account) []byte {
	if c, ok := change.(SetKeys); ok && c.Account == a {
		return c.Descriptor
	}
	if c, ok := change.(RevokeKey); ok && c.Account == a {
		return c.Keys
	}
	return nil
}

// signer returns the descriptor that signs block 0.
func (g Genesis) signer() (sign.Descriptor, error) {
	var m Migration
	if data := g.Extensions[migrationExtension]; data != nil {
		if err := wire.Unmarshal(data, &m); err != nil {
			return sign.Descriptor{}, fmt.Errorf("genesis: its migration: %w", err)
		}
	}
	return m.signer(g.Owner)
}

// migrationRecord is the progress of a ledger's migration.
type migrationRecord struct {
	Signer []byte `cbor:"1,keyasint"`           // the descriptor that signs imported transactions
	End    uint64 `cbor:"2,keyasint,omitempty"` // number of the directory block that ended it. Invariant: once set, it stays
}

func keyMigration() []any               { return []any{"migration"} }
func keyImported(old object.Hash) []any { return []any{"imported", old[:]} }

// withMigration completes the records of block 0, which begin with the ledger's.
func (g Genesis) withMigration(list []record, signer sign.Descriptor) []record {
	if g.Extensions[migrationExtension] == nil {
		return list
	}
	if !bytes.Equal(signer.Bytes(), g.Owner) {
		l := list[0].value.(ledgerRecord)
		l.Rotated = 1
		list[0].value = l
		list = append(list, record{keyKeys(l.Owner), Keys{Account: l.Owner, Descriptor: signer.Bytes(), Changes: 1}})
	}
	return append(list, record{keyMigration(), migrationRecord{Signer: signer.Bytes()}})
}

// Importing reports whether the ledger's migration was still going on at this state. A block that names such a state is imported.
func (s State) Importing() (bool, error) {
	m, ok, err := get[migrationRecord](s, keyMigration())
	return ok && m.End == 0, err
}

// MigrationEnd returns the number of the directory block that ended the ledger's migration, or 0.
func (s State) MigrationEnd() (uint64, error) {
	m, _, err := get[migrationRecord](s, keyMigration())
	return m.End, err
}

// isImporter reports whether a descriptor has signed the ledger's migration.
func (s State) isImporter(descriptor []byte) (bool, error) {
	m, ok, err := get[migrationRecord](s, keyMigration())
	return ok && bytes.Equal(m.Signer, descriptor), err
}

// Imported returns the block that the migration made from a block of the old ledger, or zero. For the id of a branch of
// this ledger, it returns the branch's head at the migration.
func (s State) Imported(old object.Hash) (object.Hash, error) {
	id, _, err := get[object.Hash](s, keyImported(old))
	return id, err
}
