package dd

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Genesis is the first object of a ledger. Its hash is the ledger id, which is part of
// every signature, so that a signature counts in one ledger only.
type Genesis struct {
	Version uint64 `cbor:"1,keyasint"` // 1
	// Owner is the canonical descriptor of the owner's account: one key, or m
	// of n. The owner has every right.
	Owner []byte `cbor:"2,keyasint"`
	// Threshold is how many admins must sign a root matter, 1 to MaxThreshold. While
	// there are fewer admins, all must sign: at first the owner alone.
	Threshold   uint64         `cbor:"3,keyasint"`
	Producer    object.Account `cbor:"4,keyasint"` // puts directory operations in order
	Engine      uint64         `cbor:"5,keyasint"`
	StateFormat uint64         `cbor:"6,keyasint"`
	Salt        object.Hash    `cbor:"7,keyasint"` // 32 random bytes, also the salt of main
	Created     int64          `cbor:"8,keyasint"` // ms since 1970
	// Origin is set for a private branch of another ledger.
	Origin *Origin `cbor:"9,keyasint,omitempty"`
	// Extensions: an unknown odd key is ignored, an unknown even key is an error.
	Extensions map[uint64]cbor.RawMessage `cbor:"10,keyasint,omitempty"`
}

// Origin is the block of another ledger from which this ledger continues. That ledger's directory
// verifies this block and its ancestors.
type Origin struct {
	Ledger    object.Hash `cbor:"1,keyasint"`
	Block     object.Hash `cbor:"2,keyasint"`
	Directory object.Hash `cbor:"3,keyasint"`
}

// Encode checks the genesis and returns its canonical bytes, an object of KindGenesis.
// The id of that object is the ledger id.
func (g Genesis) Encode() ([]byte, error) {
	if _, err := g.check(); err != nil {
		return nil, err
	}
	return wire.Marshal(g)
}

// DecodeGenesis reads a genesis from foreign bytes and returns it with the ledger id.
func DecodeGenesis(data []byte) (Genesis, object.Hash, error) {
	var g Genesis
	if err := wire.UnmarshalVersion1(data, &g, MaxGenesis); err != nil {
		return Genesis{}, object.Hash{}, fmt.Errorf("genesis: %w", err)
	}
	if _, err := g.check(); err != nil {
		return Genesis{}, object.Hash{}, err
	}
	return g, object.Sum(object.KindGenesis, data), nil
}

func (g Genesis) check() (owner object.Account, err error) {
	bad := func(what string, args ...any) (object.Account, error) {
		return "", fmt.Errorf("genesis: "+what, args...)
	}
	d, err := sign.ParseDescriptor(g.Owner)
	if err != nil {
		return bad("owner: %w", err)
	}
	_, _, producerErr := sign.ParseAccount(string(g.Producer))
	switch {
	case g.Version != 1:
		return bad("version %d is not known, only 1", g.Version)
	case d.Kind() == sign.KindContract:
		return bad("a contract cannot own a ledger: it cannot sign")
	case g.Threshold == 0 || g.Threshold > MaxThreshold:
		return bad("the threshold is %d, but must be 1 to %d", g.Threshold, MaxThreshold)
	case producerErr != nil:
		return bad("producer: %w", producerErr)
	case g.Engine == 0 || g.StateFormat == 0 || g.Engine > MaxTime || g.StateFormat > MaxTime:
		return bad("engine %d, state format %d: both must be at least 1", g.Engine, g.StateFormat)
	case g.StateFormat != prolly.StateFormat:
		return "", fault.Unknown("state format", g.StateFormat)
	case g.Salt.IsZero():
		return bad("the salt is zero, but must be 32 random bytes")
	case g.Created < 0 || g.Created > MaxTime:
		return bad("created %d is not a valid time", g.Created)
	case g.Origin != nil && (g.Origin.Ledger.IsZero() || g.Origin.Block.IsZero() || g.Origin.Directory.IsZero()):
		return bad("an origin needs a ledger, a block and a directory block")
	}
	if err := wire.Extensions(g.Extensions).Check(func(key uint64) bool { return key == migrationExtension && g.Engine >= 2 && g.Origin == nil }); err != nil {
		return bad("%w", err)
	}
	return object.Account(sign.AccountOf(d)), nil
}

// records returns the records of the state after block 0.
func (g Genesis) records(ledger object.Hash) ([]record, error) {
	owner, err := g.check()
	if err != nil {
		return nil, err
	}
	main, err := branchID(ledger, owner, g.Salt)
	if err != nil {
		return nil, err
	}
	list := []record{
		{keyLedger(), ledgerRecord{Ledger: ledger, Owner: owner, Producer: g.Producer, Threshold: g.Threshold,
			StateFormat: g.StateFormat, Created: g.Created}},
		{keyEngine(), g.Engine},
		{keyIdentity(ownerName), Identity{Name: ownerName, Account: owner, Descriptor: g.Owner, Added: g.Created}},
		{keyAccount(owner), ownerName},
		{keyBranch(main), Branch{ID: main, Name: mainBranch, Creator: owner, Salt: g.Salt, Producer: owner, Registered: g.Created}},
		{keyName(mainBranch), main},
	}
	for _, role := range []Role{Admin, Producer} {
		list = append(list, record{keyRole(role, "*", owner),
			RoleRecord{Role: role, Pattern: "*", Account: owner, By: owner, Since: g.Created}})
	}
	list = append(list, record{keyMember(owner), member{Admin: 1, Producer: 1}})
	d, err := g.signer()
	if err != nil {
		return nil, err
	}
	keys, err := indexKeys(owner, nil, d)
	return g.withMigration(append(list, keys...), d), err
}
