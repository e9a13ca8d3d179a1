package check

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// ShortVersion is the version of a short proof.
const ShortVersion = 2

// ShortFile is the content of a short proof. Without a row and a call, it is a consistency proof. The keys 2 and 3 are not used, so
// that it differs from every exported directory. See docs/formats/proof.md.
type ShortFile struct {
	Version   uint64             `cbor:"1,keyasint"`
	Directory []byte             `cbor:"4,keyasint"` // a dd.Excerpt
	Local     *LocalBranch       `cbor:"5,keyasint,omitempty"`
	Statement []byte             `cbor:"6,keyasint,omitempty"`
	Seal      []byte             `cbor:"7,keyasint,omitempty"` // of the statement, or else of the head
	Head      []byte             `cbor:"8,keyasint"`
	Rows      []StatePath        `cbor:"9,keyasint,omitempty"` // in place of Row for a link or a block of engine 1: the row and its contract's source
	Call      *CallProof         `cbor:"10,keyasint,omitempty"`
	Final     *Finality          `cbor:"11,keyasint,omitempty"`
	Steps     []Step             `cbor:"12,keyasint,omitempty"` // from the head to the block of the proof
	Row       *rowproof.Proof    `cbor:"13,keyasint,omitempty"`
	Stamps    [][]byte           `cbor:"14,keyasint,omitempty"` // of the head or the steps
	Earlier   *EarlierRow        `cbor:"15,keyasint,omitempty"`
	Sum       uint32             `cbor:"16,keyasint,omitempty"` // see checksum
	Contract  *rowproof.Contract `cbor:"17,keyasint,omitempty"` // beside Row, for a link
	Redacted  *rowproof.Redacted `cbor:"18,keyasint,omitempty"` // in place of Row for a restricted reader
}

// StatePath proves an entry of a state, or its absence.
type StatePath struct {
	_     struct{} `cbor:",toarray"`
	Key   []byte
	Proof []byte
}

// LocalBranch describes an unregistered branch.
type LocalBranch struct {
	_       struct{} `cbor:",toarray"`
	Creator object.Account
	Salt    object.Hash
	Name    string
}

// checksum covers what the prover chooses and nobody signs: the name of an unregistered branch, and the key in Rows. Otherwise a damaged
// key could prove the absence of its neighbour. Row has a checksum of its own.
func (f *ShortFile) checksum() uint32 {
	var chosen []byte
	if f.Local != nil {
		chosen = []byte(f.Local.Name)
	}
	if len(f.Rows) > 0 {
		chosen = append(chosen, f.Rows[0].Key...)
	}
	return crc32.ChecksumIEEE(chosen)
}

// IsShort reports whether a file begins like a short proof: a small map with the version, and then the key 4.
func IsShort(data []byte) bool {
	return len(data) > 3 && data[0]&0xf0 == 0xa0 && bytes.HasPrefix(data[1:], []byte{1, ShortVersion, 4})
}

// Short is a verified short proof that is not judged yet. File.Rows is not verified, because that needs the compiler.
type Short struct {
	*Head
	File *ShortFile
	Row  *rowproof.Row
	Call *Call

	stamps []stamp.Stamp
}

// Open verifies a short proof with nothing but the file. ledger is the expected id, or nil.
func Open(data []byte, ledger *object.Hash) (*Short, error) {
	var f ShortFile
	if err := wire.UnmarshalVersion(data, &f, MaxFileSize, ShortVersion); err != nil {
		return nil, err
	}
	if f.Version != ShortVersion || len(f.Steps) > MaxSteps || len(f.Stamps) > MaxStamps {
		return nil, errors.New("it has an unknown version, or too many parts")
	}
	if f.Sum != f.checksum() {
		return nil, errors.New("the name of its branch or the key of its row is damaged")
	}
	x, err := dd.OpenExcerpt(f.Directory)
	if err != nil {
		return nil, err
	}
	if err := OfLedger(x.State().Ledger(), ledger); err != nil {
		return nil, err
	}
	s, err := f.verify(x)
	if err != nil {
		return nil, err
	}
	return s, x.CheckUsed()
}

// Encode returns the file with those records of a prover's excerpt that a verifier will read.
func (f *ShortFile) Encode(x *dd.Excerpt) (data []byte, err error) {
	if _, err := f.verify(x); err != nil {
		return nil, err
	}
	if f.Directory, err = x.Encode(); err != nil {
		return nil, err
	}
	f.Sum = f.checksum()
	return wire.Marshal(f)
}

func (f *ShortFile) verify(x *dd.Excerpt) (*Short, error) {
	s := &Short{File: f}
	if err := s.checkHeaders(x); err != nil {
		return nil, err
	}
	var err error
	switch {
	case f.Row != nil && f.Call != nil, f.Rows != nil && (f.Row != nil || f.Call != nil), f.Contract != nil && f.Row == nil,
		f.Redacted != nil && (f.Row != nil || f.Rows != nil || f.Call != nil):
		err = errors.New("it has parts that are not needed")
	case f.Call != nil:
		err = s.checkCall()
	case s.Merged():
		err = errors.New("its block is not in the first-parent history of its head")
	case f.Row != nil:
		err = s.checkRow(f.Row.Verify)
	case f.Redacted != nil:
		err = s.checkRow(f.Redacted.Verify)
	case len(f.Rows) > 0:
		err = s.readKeysForRows()
	}
	if err != nil {
		return nil, err
	}
	// This only marks the records that judging reads. The verdict comes later, when a replica may add what the file cannot show.
	trial := *s.Head
	_ = trial.judge(s.State, nil, time.Time{})
	return s, s.readStamps()
}

// checkHeaders checks the way from the directory to the block of the proof.
func (s *Short) checkHeaders(x *dd.Excerpt) (err error) {
	f := s.File
	signed := SignedHead{Header: f.Head, Statement: f.Statement, Seal: f.Seal, Final: f.Final}
	if l := f.Local; l != nil {
		signed.Local = dd.Question{Name: l.Name, Creator: l.Creator, Salt: l.Salt}
	}
	if s.Head, err = signed.Verify(x.State(), x.At); err != nil {
		return err
	}
	if s.excerpt = x; s.Registered != (f.Local == nil) {
		return errors.New("it must describe its branch if, and only if, that is not registered")
	}
	for _, step := range f.Steps {
		if err := s.Descend(step); err != nil {
			return err
		}
	}
	engine, err := s.State.Engine()
	if err != nil {
		return err
	}
	if b := s.Block; b.Engine > engine || b.Engine < engine && b.Directory == s.State.Block().ID {
		return fmt.Errorf("its block was made with engine %d, but engine %d is current", b.Engine, engine)
	}
	return s.Arrive(x.Genesis(), func(who string, a object.Account, descriptor []byte) error {
		return s.noteKeys(s.State, who, a, descriptor)
	})
}

func (s *Short) checkRow(verify func(header.Header) (rowproof.Row, error)) error {
	row, err := verify(s.Block.Header)
	if err != nil {
		return err
	}
	s.Row = &row
	return cmp.Or(s.checkContract(), s.readHolder(row.Table, row.Cell("holder")))
}

func (s *Short) checkContract() error {
	if s.File.Contract == nil {
		return nil
	}
	return cmp.Or(s.File.Contract.Verify(s.Block.Header, s.File.Row), s.readSignerKeys())
}

// readSignerKeys makes the excerpt show the keys of all whom a link has to trust.
func (s *Short) readSignerKeys() error {
	for _, a := range slices.Concat(s.Validators.Members, s.Validators.Standbys, []object.Account{s.Statement.Producer}) {
		if _, err := s.State.Described(a); err != nil {
			return err
		}
	}
	return nil
}

// readKeysForRows makes the excerpt show the keys that a link or a licence needs. The columns are not known here, so any cell may be
// the holder.
func (s *Short) readKeysForRows() error {
	if err := s.readSignerKeys(); err != nil {
		return err
	}
	key, err1 := wire.DecodeKey(s.File.Rows[0].Key)
	path, err2 := prolly.DecodeProof(s.File.Rows[0].Proof)
	if err := cmp.Or(err1, err2); err != nil || len(key) < 2 || !path.Present {
		return err
	}
	cells, err := wire.DecodeRow(path.Value)
	return cmp.Or(err, s.readHolder(key[1], cells...))
}

func (s *Short) checkCall() error {
	c, err := s.File.Call.verify(s.Block, s.State)
	if err != nil {
		return err
	}
	then, err := s.excerpt.KeysAt(s.Block.Directory, c.Account)
	if err != nil {
		return err
	}
	if err := s.CheckCaller(then, c, s.File.Call.Seal); err != nil {
		return err
	}
	if s.Call = &c; s.Merged() {
		s.MergedInto, s.Branch, s.BranchID = s.Branch, "", object.Hash{}
		s.Note("", "the transaction ran on another branch, which %s merged in block %d: the proof does not show its effect on %[1]s", s.MergedInto, s.Headers[len(s.Headers)-1].Number)
	}
	return s.noteKeys(then, "the signer", c.Account, c.Keys)
}

// noteKeys adds a notice unless an account has chosen these keys itself.
func (s *Short) noteKeys(state dd.State, who string, a object.Account, descriptor []byte) error {
	origin, err := state.KeyOrigin(a, descriptor)
	switch {
	case origin.Imported:
		s.Note("", "the owner imported keys of %s from format 0: the proof does not show who holds them", who)
	case origin.Replaced != 0:
		s.Note("", "an admin replaced the keys of %s in directory block %d: the proof does not show who holds the new keys", who, origin.Replaced)
	case origin.Unknown:
		s.Note("", "the keys of %s changed under engine 1: only a full proof shows whether an admin replaced them", who)
	}
	return err
}
