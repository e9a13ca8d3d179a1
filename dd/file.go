package dd

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// File is an exported directory: a proof file that says who may do what, without any
// branch. See docs/formats/directory.md.
type File struct {
	Version   uint64        `cbor:"1,keyasint"` // 1
	Genesis   []byte        `cbor:"2,keyasint"`
	Directory []SealedBlock `cbor:"3,keyasint"`
	// Other is a second chain, which continues from a block of Directory. It proves that
	// the producer made two chains, and the admins have not decided yet.
	Other []SealedBlock `cbor:"4,keyasint,omitempty"`
}

// Report summarizes a verified directory.
type Report struct {
	Ledger     object.Hash
	Owner      object.Account
	Producer   object.Account
	Blocks     int
	Operations int
	Block      object.Hash // the last block
	Time       time.Time   // of Block
	State      object.Hash // recomputed root of the state map
	// Fork proves that the producer made two chains, and the admins have not decided yet.
	// It is nil if no fork is known.
	Fork *Fork
}

func ReportOf(s State) Report {
	b := s.Block()
	return Report{
		Ledger: s.Ledger(), Owner: s.Owner(), Producer: s.Producer(), Blocks: int(b.Number) + 1,
		Block: b.ID, Time: time.UnixMilli(b.Time).UTC(), State: s.Root(),
	}
}

// VerifyFile verifies an exported directory. ledger is the expected ledger id. If it is
// nil, compare the id in the report with one that you got in another way.
func VerifyFile(data []byte, ledger *object.Hash) (Report, error) {
	rep, err := verifyDirectoryFile(data, ledger)
	if err != nil {
		return Report{}, fault.New(fault.InvalidProof, "Ask for a new file. This one proves nothing.", "the directory file is not valid: %w", err)
	}
	return rep, nil
}

func DecodeDirectoryFile(data []byte) (f File, err error) {
	if err := wire.UnmarshalVersion1(data, &f, MaxExport); err != nil {
		return f, err
	}
	if f.Version != 1 || len(f.Directory) == 0 {
		return f, fmt.Errorf("its version is not known, or it has no blocks")
	}
	return f, nil
}

func verifyDirectoryFile(data []byte, ledger *object.Hash) (rep Report, err error) {
	f, err := DecodeDirectoryFile(data)
	if err != nil {
		return rep, err
	}
	_, id, err := DecodeGenesis(f.Genesis)
	if err != nil {
		return rep, err
	}
	s, err := DirectoryOf(f.Genesis, f.Directory, nil)
	if ledger != nil && *ledger != id && !fault.Is(err, fault.EarlierFormat) {
		return rep, fmt.Errorf("it belongs to ledger %s, not to %s", id, *ledger)
	}
	if err != nil {
		return rep, err
	}
	rep = ReportOf(s)
	for _, sealed := range f.Directory {
		b, err := DecodeBlock(sealed.Data)
		if err != nil {
			return rep, err
		}
		rep.Operations += len(b.Operations)
	}
	if rep.Fork, err = ForkOf(f.Genesis, f.Directory, f.Other); err == nil && rep.Fork != nil && !s.Standing(*rep.Fork) {
		err = fmt.Errorf("its second chain does not prove a fork by the present producer")
	}
	return rep, err
}

// ForkOf checks the second chain of a file against the verified first chain, and returns
// the fork that both prove.
func ForkOf(genesis []byte, chain, other []SealedBlock) (*Fork, error) {
	if len(other) == 0 {
		return nil, nil
	}
	i, err := PartingOf(chain, other)
	if err != nil {
		return nil, err
	}
	from, err := DirectoryOf(genesis, chain[:i], nil)
	if err != nil {
		return nil, err
	}
	f, err := VerifyFork(from, chain[i:], other)
	if err != nil {
		return nil, fmt.Errorf("its second chain: %w", err)
	}
	return &f, nil
}

// PartingOf returns how many blocks of chain come before the first block of other.
func PartingOf(chain, other []SealedBlock) (int, error) {
	first, err := DecodeBlock(other[0].Data)
	if err != nil {
		return 0, err
	}
	for i, sealed := range chain {
		if object.Sum(object.KindDirectoryBlock, sealed.Data) == first.Parent {
			return i + 1, nil
		}
	}
	return 0, fault.New(fault.InvalidEvidence, "", "the second chain in the file does not branch off from the first chain: it follows block %s", first.Parent.Short())
}

const (
	// MaxExport is the largest size of an exported directory: some 300,000 members.
	MaxExport = 256 << 20
	// MaxDirectory is the largest directory in a file of format 0, and bounds the responses of a host: some 80,000 blocks with one operation each.
	MaxDirectory = 64 << 20
)

// ChainTo returns the directory's chain from block 0 to a block.
func ChainTo(d *Directory, id object.Hash) ([]SealedBlock, error) {
	var chain []SealedBlock
	for !id.IsZero() {
		sealed, err := d.Sealed(id)
		if err != nil {
			return nil, err
		}
		b, err := DecodeBlock(sealed.Data)
		if err != nil {
			return nil, err
		}
		chain, id = append(chain, sealed), b.Parent
	}
	slices.Reverse(chain)
	return chain, nil
}

// DirectoryOf verifies a directory's chain and returns the state at its end. If passed is
// not nil, DirectoryOf calls it with the state after each block, before the signatures
// are verified.
func DirectoryOf(genesis []byte, chain []SealedBlock, passed func(State)) (State, error) {
	state, err := Begin(genesis, chain[0])
	if err != nil {
		return State{}, err
	}
	if passed != nil {
		passed(state)
	}
	return state.Follow(each(chain[1:]), func(s State, _ SealedBlock) error {
		if passed != nil {
			passed(s)
		}
		return nil
	})
}

// OpenAt returns another ledger's directory, as it was at one block: for the origin of a
// private branch, which no ref names. Its head never moves, and it has no head
// statements. OpenAt reads nothing yet.
func OpenAt(store object.Store, ledger, block object.Hash) *Directory {
	return newDirectory(store, pinned{ledger, block}, ledger)
}

// pinned are the refs of a directory with a fixed head.
type pinned struct{ ledger, head object.Hash }

func (p pinned) Ref(name string) ([]byte, error) {
	switch name {
	case refLedger:
		return p.ledger[:], nil
	case RefHead:
		return p.head[:], nil
	}
	return nil, object.ErrNotFound
}

func (p pinned) Refs(string, func(name string, value []byte) error) error { return nil }

// AdoptOrigin verifies a directory chain of another ledger from the genesis on and adds
// it to a batch. It trusts only the ledger id. It writes no ref: the genesis of the
// private branch names the chain, and OpenAt opens it.
func AdoptOrigin(b object.Batch, ledger object.Hash, genesis []byte, chain []SealedBlock) (State, error) {
	if got := object.Sum(object.KindGenesis, genesis); got != ledger {
		return State{}, fault.New(fault.BadSignature, "Compare the ledger id with one that you got in another way.", "this is the genesis of ledger %s, not of %s, so the file belongs to another ledger", got, ledger)
	}
	if len(chain) == 0 {
		return State{}, errors.New("the directory has no blocks, so the ledger's accounts and rights are unknown")
	}
	s, err := Begin(genesis, chain[0])
	if err != nil {
		return State{}, err
	}
	if _, err := b.Put(object.KindGenesis, genesis); err != nil {
		return State{}, err
	}
	w := newWriter(b, uint64(len(chain)-1))
	if err := w.put(s, chain[0]); err != nil {
		return State{}, err
	}
	return s.Follow(each(chain[1:]), w.put)
}
