package migrate

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// The size of one import, within dd.MaxOperation.
const (
	importBytes  = 24 << 10
	importBlocks = 450
)

// since replaces the numbers of old directory blocks in records. It is the first block that imports any.
const since = 1

func randomSalt() (salt hash) {
	_, _ = rand.Read(salt[:]) // it never fails
	return salt
}

// writeGenesis begins the new ledger. Its salt is new, so that two migrations of one ledger are not two histories under one id.
func (m *migration) writeGenesis() (err error) {
	from := dd.Migration{Ledger: m.old.id, Directory: m.old.head, Rotations: m.old.rotations}
	g := m.old.genesis
	g.Producer, g.Engine, g.Salt = m.old.owner, engine, randomSalt()
	if g.Origin != nil {
		m.note("The old ledger was a private branch of ledger %s. The new one includes that history, but has no origin "+
			"to pull from or give calls to.", g.Origin.Ledger.Short())
		g.Origin = nil
	}
	present, err := from.Signer(g.Owner)
	if err == nil {
		m.signer, err = sign.ParseDescriptor(present)
	}
	if err != nil {
		return cannot(keepOld, "the owner's present keys cannot begin a ledger in the owner's name: %v", err)
	}
	key, err := sign.KeyOf(m.key)
	if err := cmp.Or(err, g.SetMigration(from)); err != nil {
		return err
	}
	if !m.signer.Has(key) || m.signer.Threshold() > 1 {
		return fault.New(fault.PermissionDenied, "Choose the owner's present key with --key.", "only the ledger's owner can migrate it, and this key does not sign alone for %s", m.old.owner)
	}
	if data, _ := g.Encode(); len(data) > dd.MaxGenesis { // Create reports other errors
		return cannot(keepOld, "the owner's keys have changed %d times, which is more than a new ledger can prove", len(from.Rotations))
	}
	err = m.new.Store().Update(func(b objectstore.Batch) (err error) {
		m.first, err = dd.Create(b, g, m.key)
		return err
	})
	if err != nil {
		return err
	}
	m.salt = g.Salt
	return m.new.Load()
}

// writeDirectory imports the newest state of the old directory and the table of block ids, and ends the migration.
func (m *migration) writeDirectory() error {
	var part dd.Import
	size := 0
	add := func(key, value []byte) error {
		if size > importBytes {
			if err := m.writeImport(part); err != nil {
				return err
			}
			part, size = dd.Import{}, 0
		}
		part.Records, size = append(part.Records, [2][]byte{key, value}), size+len(key)+len(value)+8
		return nil
	}
	err := prolly.Load(m.old.nodes, m.old.states[m.old.head]).Scan(nil, nil, func(key, value []byte) error {
		key, value, err := m.convertRecord(key, value)
		if err != nil || key == nil {
			return err
		}
		return add(key, value)
	})
	if err != nil {
		return err
	}
	if err := m.inheritedTags(add); err != nil {
		return err
	}
	if err := m.writeImport(part); err != nil {
		return err
	}
	table := maps.Clone(m.blocks)
	maps.Copy(table, m.heads)
	for ids := range slices.Chunk(slices.SortedFunc(maps.Keys(table), compareIDs), importBlocks) {
		part = dd.Import{}
		for _, id := range ids {
			part.Blocks = append(part.Blocks, [2]hash{id, table[id]})
		}
		if err := m.writeImport(part); err != nil {
			return err
		}
	}
	s, _, err := record[oldSettings](m.old, m.old.head, "ledger")
	if err != nil {
		return err
	}
	return m.writeImport(dd.Import{End: &dd.ImportEnd{Producer: s.Producer, Threshold: s.Threshold, Public: s.Public, Rotated: s.Rotated, Revoked: s.Revoked}})
}

func (m *migration) writeImport(c dd.Import) error {
	state, err := m.new.DD().Head()
	if err != nil {
		return err
	}
	now := m.new.Now().UnixMilli()
	op, err := dd.Propose(state, c, now, randomSalt(), m.signer.Bytes(), m.key)
	if err != nil {
		return err
	}
	return m.new.Store().Update(func(b objectstore.Batch) error {
		_, err := m.new.DD().Append(b, now, []dd.SignedOperation{op}, m.signer.Bytes(), m.key)
		return err
	})
}

// renamer replaces old ids by new ones, and keeps the first error.
type renamer struct {
	*migration
	err error
}

func (r *renamer) block(id *hash) {
	if !id.IsZero() && r.blocks[*id].IsZero() {
		r.err = cmp.Or(r.err, cannot("Migrate the folder that has all branches.", "it names block %s, which the old folder lacks", id.Short()))
	}
	*id = r.blocks[*id]
}

// branch also returns the new id, as a part of a key. The id of a deleted branch that has left no trace stays.
func (r *renamer) branch(id *hash) []byte {
	*id = cmp.Or(r.branches[*id], *id)
	return id[:]
}

// convertRecord returns a record of the directory with new ids, or a nil key if the record only describes the old chain.
func (m *migration) convertRecord(key, value []byte) (_, _ []byte, err error) {
	tuple, err := wire.DecodeKey(key)
	if err != nil || len(tuple) == 0 {
		return nil, nil, damaged("%q is not a key of the directory", key)
	}
	r, last := renamer{migration: m}, &tuple[len(tuple)-1]
	switch kind, _ := tuple[0].(string); kind {
	case "ledger", "engine", "block", "seen", "resolved":
		return nil, nil, nil
	case "member": // it counts two more roles now
		value, err = edit(value, func(counts *[]uint64) { *counts = append(*counts, 0, 0) })
	case "keys":
		value, err = edit(value, func(k *dd.Keys) { k.Since = since })
	case "past":
		value, err = wire.Marshal(since - 1)
	case "revoked":
		value, err = edit(value, func(v *dd.Revocation) { v.Since = since })
	case "last":
		if id, _ := (*last).([]byte); len(id) == objectstore.HashSize {
			*last = r.branch(new(hash(id)))
		}
		value, err = edit(value, r.block)
	case "name":
		value, err = edit(value, func(id *hash) { r.branch(id) })
	case "deleted":
		value, err = edit(value, func(d *dd.Deleted) { *last, d.Since = r.branch(&d.ID), since })
	case "tag":
		value, err = edit(value, func(t *dd.Tag) {
			r.block(&t.Block)
			r.branch(&t.Branch)
		})
	case "branch":
		value, err = edit(value, func(b *dd.Branch) { *last = r.registered(b) })
	}
	if err := cmp.Or(err, r.err); err != nil {
		return nil, nil, fmt.Errorf("record %q of the directory: %w", tuple, err)
	}
	key, err = wire.AppendKey(nil, tuple...)
	return key, value, err
}

// registered converts the record of a branch, and returns its id.
func (r *renamer) registered(b *dd.Branch) []byte {
	r.block(&b.First)
	if p := b.Protection; p != nil {
		r.block(&p.From)
		p.Since = since
	}
	if a := b.Anchor; a != nil {
		r.block(&a.Block)
		a.Sequence, a.Since = 0, since // head statements begin anew
	}
	var err error
	b.ID, b.Salt, err = r.writeDescriptor(b.ID, b.Creator, b.Salt)
	r.err = cmp.Or(r.err, err)
	return b.ID[:]
}

func edit[T any](data []byte, change func(*T)) ([]byte, error) {
	value, err := decode[T](data, "its value")
	if err != nil {
		return nil, err
	}
	change(&value)
	return wire.Marshal(value)
}
