package repo

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/sign"
	"github.com/aergo-git/aergo-git/internal/wire"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Kept says where a ledger is kept beyond this machine. The file store in the folder of the ledger has it. It has no
// credentials.
type Kept struct {
	Address string `json:"address"`          // s3://BUCKET/PREFIX, or a folder
	Ledger  string `json:"ledger,omitempty"` // its id
	Behind  bool   `json:"behind,omitempty"` // see objectstore.Remote
}

// keptName is the name of that file.
const keptName = "store"

func keptIn(dir string) (at Kept, ok bool, err error) {
	data, err := os.ReadFile(filepath.Join(dir, metaDir, keptName))
	if errors.Is(err, fs.ErrNotExist) {
		return at, false, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &at)
	}
	if err != nil {
		return at, false, fmt.Errorf("reading where the ledger is kept: %w", err)
	}
	return at, true, nil
}

func (at Kept) note(dir string) error {
	data, err := json.Marshal(at)
	path := filepath.Join(dir, metaDir, keptName)
	if err == nil {
		err = os.WriteFile(path+".new", append(data, '\n'), 0o600)
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		return fmt.Errorf("noting where the ledger is kept: %w", err)
	}
	return nil
}

// remote returns how the store reaches its bucket, or nil. kept tells whether it has one.
func (r *Repository) remote(o Options) (_ *objectstore.Remote, kept bool, err error) {
	if r.dir == "" {
		return nil, false, nil
	}
	at, kept, err := keptIn(r.dir)
	if err != nil || !kept || o.ReadOnly {
		return nil, kept, err
	}
	if o.Bucket == nil {
		return nil, true, fault.New("AG0113", "Set Options.Bucket to bucket.Open, or Options.ReadOnly.", "the ledger in %s is kept in %s, and this program cannot write there", r.dir, at.Address)
	}
	b, err := o.Bucket(at.Address)
	if err != nil {
		return nil, true, err
	}
	key, err := MachineKey(r.dir)
	if err != nil {
		return nil, true, err
	}
	host, err := sign.KeyOf(key)
	return &objectstore.Remote{
		Bucket: b, Name: at.Address, Behind: at.Behind, New: o.attaching, Host: host, Admit: at.admit,
		Sign: func(id objectstore.Hash) ([]byte, error) {
			s, err := sign.Sign(key, sign.PurposeStore, objectstore.Hash{}, id)
			return s.Bytes, err
		},
		Check: func(host, signature []byte, id objectstore.Hash) error {
			return sign.Verify(sign.Signature{Scheme: sign.SchemeEd25519, Key: host, Bytes: signature}, sign.PurposeStore, objectstore.Hash{}, id)
		},
	}, true, err
}

// grant is by whose right a machine writes to the bucket.
type grant struct {
	_       struct{} `cbor:",toarray"`
	Account objectstore.Account
	Seal    []byte // for the hash of the machine's key
}

// admit checks by the directory whether a machine may write. It verifies the directory first, because a stranger may
// have written to the bucket.
func (at Kept) admit(db *objectstore.DB, host, data []byte) error {
	var g grant
	if err := wire.Unmarshal(data, &g); err != nil {
		return err
	}
	d, err := dd.Open(db, db)
	if err != nil {
		return err
	}
	head, err := d.Head()
	if err != nil {
		return err
	}
	if id := head.Ledger(); at.Ledger != "" && at.Ledger != id.String() {
		return fmt.Errorf("it belongs to ledger %s, not to %s", id, at.Ledger)
	}
	state, err := dd.VerifyChain(db, head.Ledger(), head.Block().ID)
	if err != nil {
		return err
	}
	return state.CheckHost(g.Account, g.Seal, sha256.Sum256(host))
}

// Take begins the turn of this machine to write to the bucket, by the right of the key's account. Every other machine is
// refused from then on. Call it before anything else.
func (r *Repository) Take(key crypto.Signer) error {
	state, err := r.ledger.DD().Head()
	if err != nil {
		return err
	}
	by, err := partyOf(state, key)
	if err != nil {
		return err
	}
	machine, err := MachineKey(r.dir)
	if err != nil {
		return err
	}
	host, err := sign.KeyOf(machine)
	if err != nil {
		return err
	}
	id := objectstore.Hash(sha256.Sum256(host))
	signature, err := sign.Sign(key, sign.PurposeStore, r.ledger.ID(), id)
	if err != nil {
		return err
	}
	keys, err := sign.ParseDescriptor(by.keys)
	if err != nil {
		return err
	}
	seal, err := sign.MakeSeal(keys, signature)
	if err != nil {
		return err
	}
	g := grant{Account: by.account}
	if g.Seal, err = seal.Bytes(); err != nil {
		return err
	}
	if err := state.CheckHost(g.Account, g.Seal, id); err != nil {
		return err
	}
	data, err := wire.Marshal(g)
	if err != nil {
		return err
	}
	if err := r.ledger.Store().Take(data); err != nil {
		return err
	}
	if err := r.ledger.Load(); err != nil {
		return err
	}
	return errors.Join(r.wantFiles(), r.files.Send(context.Background(), false))
}

// Attach keeps the ledger in dir in a bucket, too, from now on. Nobody else may have it open. If an earlier Attach to the
// same address was cut off, it begins again.
func Attach(dir string, at Kept, key crypto.Signer, o Options) (_ *Repository, err error) {
	if dir, err = Find(dir); err != nil {
		return nil, err
	}
	was, kept, err := keptIn(dir)
	if err != nil {
		return nil, err
	}
	already := fault.New("AG0914", "aergo status shows the state of the store.", "the ledger is kept in %s already", was.Address)
	if at.Ledger = was.Ledger; kept && was != at {
		return nil, already
	}
	var r *Repository
	if !kept {
		if r, err = openOn(nil, dir, o); err == nil { // it must be in order, and closed
			at.Ledger = r.ledger.ID().String()
			err = errors.Join(r.files.Forget(), r.Close())
		}
		if err == nil {
			err = at.note(dir)
		}
		if err != nil {
			return nil, err
		}
	}
	o.attaching = true
	if r, err = openOn(nil, dir, o); err == nil {
		if err = r.Take(key); err == nil {
			return r, nil
		}
		err = errors.Join(err, r.Close())
	}
	if !kept {
		return nil, errors.Join(err, os.Remove(filepath.Join(dir, metaDir, keptName)))
	}
	if fault.Is(err, "AG0914") { // the bucket has more than the beginning of an Attach
		err = already
	}
	return nil, err
}

// Mend replaces what is in the bucket by what is on this disk.
func (r *Repository) Mend(ctx context.Context) error {
	return errors.Join(r.ledger.Store().Rebase(ctx), r.files.Send(ctx, true))
}

// Detach makes an attached ledger an ordinary copy, and returns of how many files only the bucket has all bytes. What is there stays there.
// Nobody may have the ledger open.
func Detach(dir string) (away int, err error) {
	if dir, err = Find(dir); err != nil {
		return 0, err
	}
	r, err := openOn(nil, dir, Options{ReadOnly: true})
	if err == nil {
		err = r.Close()
	}
	if err == nil {
		err = os.Remove(filepath.Join(dir, metaDir, keptName))
	}
	if errors.Is(err, fs.ErrNotExist) {
		return 0, fault.New("AG0914", "aergo store attach ADDRESS", "the ledger has no store: only this machine has it")
	}
	if err == nil {
		r, err = openOn(nil, dir, Options{})
	}
	if err != nil {
		return 0, err
	}
	err = r.wantFiles()
	wanted, e := r.ledger.WantedFiles()
	return len(wanted), errors.Join(err, e, r.Close())
}

// Restore copies a ledger from its bucket to dir. It believes only the ledger id; a zero id accepts any ledger. The copy
// follows the machine that writes, until Take.
func Restore(dir string, at Kept, ledger objectstore.Hash, o Options) (_ *Repository, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, fmt.Errorf("making a copy: %w", err)
	}
	meta := filepath.Join(dir, metaDir)
	if has, err := hasStore(dir); err != nil || has {
		return nil, cmp.Or[error](err, fault.New("AG0103", "Choose another folder.", "%s has a ledger already", dir))
	}
	if err := os.MkdirAll(meta, 0o700); err != nil {
		return nil, fmt.Errorf("making a copy: %w", err)
	}
	if err = at.note(dir); err == nil { // after this, Open goes on if the process dies
		err = os.Mkdir(filepath.Join(meta, "db"), 0o700)
	}
	var r *Repository
	if err == nil {
		r, err = openOn(nil, dir, o)
	}
	if err == nil {
		at.Ledger = r.ledger.ID().String()
		if err = at.note(dir); err == nil && !ledger.IsZero() && r.ledger.ID() != ledger {
			err = fault.New("AG0603", "Compare the ledger id with one that you got in another way.", "%s has ledger %s, not %s", at.Address, r.ledger.ID(), ledger)
		}
		if err != nil {
			err = errors.Join(err, r.Close())
		}
	}
	if err != nil {
		return nil, errors.Join(err, os.RemoveAll(meta))
	}
	return r, nil
}

// Elsewhere says how a ledger stands to its bucket.
type Elsewhere struct {
	Address string
	Writer  objectstore.Account // by whose right a machine writes there now
	Refused error               // why this machine does not write, or nil
	Behind  bool
	Waiting int // commits that are only on this disk
}

// Elsewhere returns nil if only this machine has the ledger.
func (r *Repository) Elsewhere() (*Elsewhere, error) {
	far, err := r.ledger.Store().Far()
	if far == nil || err != nil {
		return nil, err
	}
	var g grant
	if err := wire.Unmarshal(far.Grant, &g); err != nil {
		return nil, err
	}
	return &Elsewhere{Address: far.Name, Writer: g.Account, Refused: far.Refused, Behind: far.Behind, Waiting: far.Waiting}, nil
}
