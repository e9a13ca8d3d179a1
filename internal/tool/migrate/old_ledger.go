package migrate

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// oldLedger is a ledger of format 0 whose directory chain has valid signatures. Where both formats encode an object alike, it is
// decoded into today's type.
type oldLedger struct {
	oldStore
	nodes *prolly.Cache
	keys  *sign.KeyCache

	id        hash
	genesis   dd.Genesis
	owner     objectstore.Account
	head      hash          // the last directory block
	states    map[hash]hash // root of the directory's state, by directory block
	rotations []dd.Rotation // of the owner's keys
	origin    *oldOrigin    // nil unless the ledger is a private branch
}

// oldSettings is the directory's record "ledger".
type oldSettings struct {
	Ledger      hash                `cbor:"1,keyasint"`
	Owner       objectstore.Account `cbor:"2,keyasint"`
	Producer    objectstore.Account `cbor:"3,keyasint"`
	Threshold   uint64              `cbor:"4,keyasint"`
	StateFormat uint64              `cbor:"5,keyasint"`
	Created     int64               `cbor:"6,keyasint"`
	Public      bool                `cbor:"7,keyasint,omitempty"`
	Rotated     uint64              `cbor:"8,keyasint,omitempty"`
	Revoked     uint64              `cbor:"9,keyasint,omitempty"`
	Term        uint64              `cbor:"10,keyasint,omitempty"`
	Appointed   uint64              `cbor:"11,keyasint,omitempty"`
}

// directorySeal has the signatures of a directory block.
type directorySeal struct {
	Producer   []byte         `cbor:"1,keyasint"`
	Operations [][]byte       `cbor:"2,keyasint"`
	Consents   [][]dd.Consent `cbor:"3,keyasint,omitempty"`
}

func readLedger(ctx context.Context, s oldStore) (_ *oldLedger, err error) {
	l := &oldLedger{oldStore: s, nodes: prolly.NewCache(s, 32<<20), keys: sign.NewKeyCache(1024)}
	if l.id, err = s.ref("dd/ledger"); err != nil {
		return nil, err
	}
	if l.head, err = s.ref("dd/head"); err != nil {
		return nil, err
	}
	if _, err := s.value(spaceObject+string(l.head[:])+spaceSeal, ""); err == nil { // where format 1 has its seals
		return nil, fault.New(fault.InvalidArgument, "Use it as it is.", "ledger %s is not in format 0, and needs no migration", l.id.Short())
	}
	return l, l.load(ctx)
}

// load reads the genesis, and checks the directory chain up to head.
func (l *oldLedger) load(ctx context.Context) (err error) {
	if l.genesis, err = read[dd.Genesis](l.oldStore, l.id, objectstore.KindGenesis); err != nil {
		return err
	}
	owner, err := sign.ParseDescriptor(l.genesis.Owner)
	if err != nil {
		return damaged("its owner: %w", err)
	}
	l.owner = objectstore.Account(sign.AccountOf(owner))
	l.states = map[hash]hash{}
	var chain []dd.Block
	for id := l.head; len(chain) == 0 || !id.IsZero(); id = chain[len(chain)-1].Parent {
		h, err := read[dd.Header](l.oldStore, id, objectstore.KindDirectoryBlock)
		if err != nil {
			return err
		}
		chain, l.states[id] = append(chain, dd.Block{ID: id, Header: h}), h.State
	}
	for _, b := range slices.Backward(chain) {
		if err := cmp.Or(ctx.Err(), l.checkDirectoryBlock(b)); err != nil {
			return err
		}
	}
	if l.genesis.Origin != nil {
		l.origin, err = l.readOrigin(ctx)
	}
	return err
}

// checkDirectoryBlock checks the signatures of a block whose parent was checked, and collects the owner's rotations.
func (l *oldLedger) checkDirectoryBlock(b dd.Block) error {
	data, err := l.seal(b.ID)
	if err != nil {
		return err
	}
	seal, err := decode[directorySeal](data, "the signature of "+b.ID.Short())
	if err != nil {
		return err
	}
	if b.Ledger != l.id || len(seal.Operations) != len(b.Operations) || seal.Consents != nil && len(seal.Consents) != len(b.Operations) {
		return damaged("directory block %s belongs to another ledger, or lacks signatures", b.ID.Short())
	}
	if b.Parent.IsZero() {
		_, err := l.signed(hash{}, l.owner, seal.Producer, sign.PurposeDirectory, b.ID)
		return err
	}
	settings, _, err1 := record[oldSettings](l, b.Parent, "ledger")
	_, err2 := l.signed(b.Parent, b.Producer, seal.Producer, sign.PurposeDirectory, b.ID)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	entitled := b.Producer == settings.Producer
	for i, data := range b.Operations {
		id := objectstore.Sum(objectstore.KindDirectoryOp, data)
		op, err := decode[dd.Operation](data, "operation "+id.Short())
		if err != nil {
			return err
		}
		at := b.ID // an earlier operation of the block may have brought the keys
		if i == 0 {
			at = b.Parent
		}
		_, err = l.signed(at, op.Account, seal.Operations[i], sign.PurposeDirectory, id)
		for j := 0; err == nil && seal.Consents != nil && j < len(seal.Consents[i]); j++ {
			_, err = l.signed(at, seal.Consents[i][j].Account, seal.Consents[i][j].Seal, sign.PurposeConsent, id)
		}
		if err == nil && !entitled && i == 0 {
			entitled, err = l.appoints(b, op)
		}
		if err != nil {
			return err
		}
		if r := (dd.Rotation{Data: data, Seal: seal.Operations[i]}); r.KeysOf(l.owner) != nil {
			l.rotations = append(l.rotations, r)
		}
	}
	if !entitled {
		return damaged("directory block %s is signed by %s, who was not the directory's producer", b.ID.Short(), b.Producer)
	}
	return nil
}

// appoints reports whether an admin makes the signer of a block the directory's producer with this operation.
func (l *oldLedger) appoints(b dd.Block, op dd.Operation) (bool, error) {
	if op.Kind != dd.KindProducer {
		return false, nil
	}
	c, err1 := decode[dd.SetProducer](op.Body, "directory block "+b.ID.Short())
	_, admin, err2 := record[dd.RoleRecord](l, b.Parent, "role", string(dd.Admin), "*", string(op.Account))
	return admin && c.Account == b.Producer, cmp.Or(err1, err2)
}

// record reads a record from the state of a directory block.
func record[T any](l *oldLedger, block hash, tuple ...any) (value T, ok bool, err error) {
	root, known := l.states[block]
	key, err := wire.AppendKey(nil, tuple...)
	if !known || err != nil {
		return value, false, err
	}
	data, ok, err := prolly.Load(l.nodes, root).Get(key)
	if ok && err == nil {
		value, err = decode[T](data, "a record of the directory")
	}
	return value, ok, err
}

// signed checks that an account has signed an object with keys that it had up to a directory block. It returns their descriptor, or nil for the
// account's first one.
func (l *oldLedger) signed(directory hash, a objectstore.Account, data []byte, p sign.Purpose, id hash) ([]byte, error) {
	bad := func(err error) ([]byte, error) {
		return nil, damaged("%s %s is not signed by %s: %v", p, id.Short(), a, err)
	}
	seal, err := sign.ParseSeal(data)
	if err != nil {
		return bad(err)
	}
	d, err := seal.Describe()
	if err != nil {
		return bad(err)
	}
	err = seal.Satisfies(d)
	for _, s := range seal.Signatures {
		err = cmp.Or(err, l.keys.Verify(s, p, l.id, id))
	}
	if err != nil {
		return bad(err)
	}
	if sign.AccountOf(d) == string(a) {
		return nil, nil
	}
	sum := sha256.Sum256(d.Bytes())
	present, _, err1 := record[dd.Keys](l, directory, "keys", string(a))
	_, past, err2 := record[uint64](l, directory, "past", string(a), sum[:])
	if err := cmp.Or(err1, err2); err != nil || past || bytes.Equal(present.Descriptor, d.Bytes()) {
		return d.Bytes(), err
	}
	return bad(errors.New("the account never had these keys"))
}
