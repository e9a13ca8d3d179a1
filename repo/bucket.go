package repo

import (
	"cmp"
	"context"
	"crypto"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gitignore"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
)

// BucketConfig is the address of the bucket that stores a ledger. It is saved in the file .aergo/store and has no credentials.
type BucketConfig struct {
	Address string `json:"address"`          // s3://BUCKET/PREFIX, or a folder
	Ledger  string `json:"ledger,omitempty"` // ledger id
	Behind  bool   `json:"behind,omitempty"` // see objectstore.Remote
	Cache   int64  `json:"cache,omitempty"`  // see objectstore.Remote
	// Hosts is the public key, in hex, that the hosts of many ledgers share. If it is set, this key lets machines write, and the
	// directory does not: a host has no key of the ledger.
	Hosts string `json:"hosts,omitempty"`
	// Encrypted is set by Attach if it gets Options.Recipients, and by Restore if it finds the bucket encrypted.
	Encrypted bool `json:"encrypted,omitempty"`
}

// ErrNoStore says that an operation needs a bucket, and that the ledger has none.
var ErrNoStore error = fault.New(fault.StoreInUse, "To keep the ledger in a store (a bucket in object storage): aergo store attach ADDRESS", "the ledger has no store: only this machine has it")

// bucketFile is the name of the file that holds a BucketConfig.
const bucketFile = "store"

func readBucketConfig(dir string) (at BucketConfig, ok bool, err error) {
	data, err := os.ReadFile(filepath.Join(dir, metaDir, bucketFile))
	if errors.Is(err, fs.ErrNotExist) {
		return at, false, nil
	}
	if err == nil {
		err = json.Unmarshal(data, &at)
	}
	if err != nil {
		return at, false, fault.Mark(fmt.Errorf("reading .aergo/store, which says where the ledger is kept: %w", err), fault.LocalFailure, "Correct the file, or copy it from a backup.")
	}
	return at, true, nil
}

func (at BucketConfig) write(dir string) error {
	data, err := json.Marshal(at)
	if err == nil && at.Encrypted { // version 1 would ignore the field, and upload plaintext
		err = raiseFormat(dir, folderFormat)
	}
	if err == nil {
		err = atomicfile.Replace(filepath.Join(dir, metaDir, bucketFile), append(data, '\n'), 0o600)
	}
	if err != nil {
		return fmt.Errorf("recording where the ledger is kept: %w", err)
	}
	return nil
}

// connectBucket returns the connection to the ledger's bucket, or nil. kept reports whether the ledger has a bucket.
func (r *Repository) connectBucket(o Options) (_ *objectstore.Remote, kept bool, err error) {
	if r.dir == "" {
		return nil, false, nil
	}
	at, kept, err := readBucketConfig(r.dir)
	if err != nil || !kept {
		return nil, kept, err
	}
	if o.ReadOnly {
		cold := &objectstore.Remote{Name: at.Address}
		if o.Bucket != nil {
			cold.Bucket, _ = r.openBucket(at, o) // without it, what is on this disk can still be read
		}
		return cold, true, nil
	}
	if o.Bucket == nil {
		return nil, true, fault.New(fault.InvalidArgument, "Set Options.Bucket to bucket.Open, or Options.ReadOnly.", "the ledger in %s is kept in %s, and this program cannot write there", r.dir, at.Address)
	}
	b, err := r.openBucket(at, o)
	if err != nil {
		return nil, true, err
	}
	key, err := MachineKey(r.dir)
	if err != nil {
		return nil, true, err
	}
	host, err := sign.KeyOf(key)
	return &objectstore.Remote{
		Bucket: b, Name: at.Address, Behind: at.Behind, Cache: at.Cache, New: o.attaching, Host: host, Admit: at.admit,
		Sign: func(id objectstore.Hash) ([]byte, error) {
			s, err := sign.Sign(key, sign.PurposeStore, objectstore.Hash{}, id)
			return s.Bytes, err
		},
		Check: func(host, signature []byte, id objectstore.Hash) error {
			return sign.Verify(sign.Signature{Scheme: sign.SchemeEd25519, Key: host, Bytes: signature}, sign.PurposeStore, objectstore.Hash{}, id)
		},
	}, true, err
}

// grant is an account's signed permission for a machine to write to the bucket.
type grant struct {
	_       struct{} `cbor:",toarray"`
	Account objectstore.Account
	Seal    []byte // signs the hash of the machine's key
}

// admit checks by the directory whether a machine may write. It verifies the directory first, because a stranger may
// have written to the bucket.
func (at BucketConfig) admit(db *objectstore.DB, host, data []byte) error {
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
	if at.Hosts != "" {
		key, err := hex.DecodeString(at.Hosts)
		if err != nil {
			return err
		}
		return sign.Verify(sign.Signature{Scheme: sign.SchemeEd25519, Key: key, Bytes: g.Seal}, sign.PurposeStore, head.Ledger(), sha256.Sum256(host))
	}
	state, err := dd.VerifyChain(db, head.Ledger(), head.Block().ID)
	if err != nil {
		return err
	}
	return state.CheckHost(g.Account, g.Seal, sha256.Sum256(host))
}

// TakeStore makes this machine the only writer of the bucket, authorised by the node's key. Writes of
// other machines are refused from then on. Call TakeStore before any other method. Only with BucketConfig.Hosts may other goroutines
// read meanwhile.
func (s Node) TakeStore() error {
	if err := s.admitWrite(context.Background()); err != nil {
		return err
	}

	at, kept, err := readBucketConfig(s.dir)
	if err != nil {
		return err
	}
	if !kept {
		return ErrNoStore
	}
	g, err := s.grant(at)
	if err != nil {
		return err
	}
	data, err := wire.Marshal(g)
	if err != nil {
		return err
	}
	if err := s.ledger.Store().Take(data); err != nil {
		return err
	}
	if at.Hosts != "" { // a host fetches no files, and sends each one when it arrives
		return nil
	}
	if err := s.ledger.Load(); err != nil {
		return err
	}
	return errors.Join(s.replica().WantMissingFiles(), s.files.Send(context.Background(), false))
}

// grant signs with the node's key that this machine may write to the bucket.
func (s Node) grant(at BucketConfig) (g grant, err error) {
	machine, err := MachineKey(s.dir)
	if err != nil {
		return g, err
	}
	host, err := sign.KeyOf(machine)
	if err != nil {
		return g, err
	}
	id := objectstore.Hash(sha256.Sum256(host))
	signature, err := sign.Sign(s.key, sign.PurposeStore, s.ledger.ID(), id)
	if err != nil {
		return g, err
	}
	if at.Hosts != "" {
		if hex.EncodeToString(signature.Key) != at.Hosts {
			return g, fault.New(fault.PermissionDenied, "The store is the ledger's bucket in object storage. Start aergo serve --root, which takes over the store when it writes.", "this ledger belongs to a server that hosts many ledgers, and writing to its store needs the key of those hosts")
		}
		return grant{Account: keys.Account(s.key), Seal: signature.Bytes}, nil
	}
	state, err := s.ledger.DD().Head()
	if err != nil {
		return g, err
	}
	by, err := identityOf(state, s.key)
	if err != nil {
		return g, err
	}
	descriptor, err := sign.ParseDescriptor(by.keys)
	if err != nil {
		return g, err
	}
	g.Account = by.account
	if g.Seal, err = sign.SealBytes(descriptor, signature); err != nil {
		return g, err
	}
	return g, state.CheckHost(g.Account, g.Seal, id)
}

// Attach stores the ledger in dir in a bucket, too, from now on. The ledger must not be open. If an
// earlier Attach to the same address was interrupted, Attach starts over.
func Attach(dir string, at BucketConfig, key crypto.Signer, o Options) (_ *Repository, err error) {
	if dir, err = Find(dir); err != nil {
		return nil, err
	}
	at.Encrypted = at.Encrypted || len(o.Recipients) > 0
	was, kept, err := readBucketConfig(dir)
	if err != nil {
		return nil, err
	}
	if kept && at.Hosts != "" && was.Hosts == at.Hosts { // a host tries again under a new address
		if err := forgetBucket(dir, o); err != nil {
			return nil, err
		}
		kept = false
	}
	already := fault.New(fault.StoreInUse, "aergo status shows the state of the store.", "the ledger is kept in %s already, and can have only one store (bucket)", was.Address)
	if at.Ledger, at.Cache = was.Ledger, cmp.Or(at.Cache, was.Cache); kept && was != at {
		return nil, already
	}
	var r *Repository
	if !kept {
		if r, err = openOn(nil, dir, o); err == nil { // check that the ledger opens
			at.Ledger = r.ledger.ID().String()
			err = errors.Join(r.files.Forget(), r.Close())
		}
		if err == nil {
			err = at.write(dir)
		}
		if err != nil {
			return nil, err
		}
	}
	o.attaching = true
	if r, err = openOn(nil, dir, o); err == nil {
		if err = r.initEncryption(o.Recipients); err == nil {
			err = r.Node(key).TakeStore()
		}
		if err == nil && at.Hosts != "" {
			err = r.files.Send(context.Background(), false)
		}
		if err == nil {
			return r, nil
		}
		err = errors.Join(err, r.Close())
	}
	if !kept {
		return nil, errors.Join(err, forgetBucket(dir, o))
	}
	if fault.Is(err, fault.StoreInUse) { // the bucket holds more than an interrupted Attach
		err = already
	}
	return nil, err
}

// RepairStore replaces the content of the bucket with the ledger on this disk.
func (s Node) RepairStore(ctx context.Context) error {
	if err := s.admitWrite(ctx); err != nil {
		return err
	}

	if err := s.ledger.Store().Rebase(ctx); err != nil {
		return err
	}
	err := s.files.Send(ctx, true)
	if b := encryption(s.ledger); b != nil && err == nil {
		return b.Repair(ctx)
	}
	return err
}

// forgetBucket is leaveBucket, and also removes the keys of an encrypted bucket.
func forgetBucket(dir string, o Options) error {
	if err := leaveBucket(dir, o, false); err != nil {
		return err
	}
	return os.RemoveAll(filepath.Join(dir, metaDir, bucketKeysFile))
}

// leaveBucket reads the cold parts of a ledger back to this disk, and then removes the address of the bucket. With needsFiles, it
// changes nothing unless the bucket has the contents of files that this disk lacks.
func leaveBucket(dir string, o Options, needsFiles bool) error {
	r, err := openOn(nil, dir, Options{ReadOnly: true, Bucket: o.Bucket, Wait: o.Wait})
	if err != nil {
		return err
	}
	if needsFiles {
		err = r.checkBucketHasFiles()
	}
	if err == nil {
		err = r.ledger.Store().Recall(context.Background())
	}
	if err := errors.Join(err, r.Close()); err != nil {
		return err
	}
	return os.Remove(filepath.Join(dir, metaDir, bucketFile))
}

func (r *Repository) checkBucketHasFiles() error {
	canRecall, err := r.files.CanRecall(context.Background())
	if err != nil || canRecall {
		return err
	}
	return fault.New(fault.WouldBeIncomplete, "Make the store reachable. If it has lost them: aergo store detach --no-files",
		"the ledger stays attached, because the contents of some files are neither on this disk nor to be found in the store")
}

// SetCache sets BucketConfig.Cache of the ledger in dir, and drops what is beyond that from this disk. With zero, it reads all cold parts
// back. It returns the open ledger. The ledger must not be open before.
func SetCache(ctx context.Context, dir string, bytes int64, o Options) (_ *Repository, err error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	if dir, err = Find(dir); err != nil {
		return nil, err
	}
	at, kept, err := readBucketConfig(dir)
	if err != nil || !kept {
		return nil, cmp.Or(err, ErrNoStore)
	}
	at.Cache = bytes
	if err := at.write(dir); err != nil {
		return nil, err
	}
	r, err := openOn(nil, dir, o)
	if err != nil {
		return nil, err
	}
	if bytes == 0 {
		err = r.ledger.Store().Recall(ctx)
	} else {
		err = r.ledger.Store().Trim(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, r.Close())
	}
	return r, nil
}

// Detach turns an attached ledger into an ordinary replica and leaves the bucket unchanged. It needs Options.Bucket only to read back
// what this disk lacks: cold parts and, with files, the contents of files. The ledger must not be open.
func Detach(dir string, files bool, o Options) (err error) {
	if dir, err = Find(dir); err != nil {
		return err
	}
	at, kept, err := readBucketConfig(dir)
	if err != nil || !kept {
		return cmp.Or(err, ErrNoStore)
	}
	if err := leaveBucket(dir, o, files); err != nil {
		return err
	}

	// Only a detached replica can write without the bucket's turn, so the files come last.
	r, err := openOn(nil, dir, Options{})
	if err != nil {
		return err
	}
	if files {
		err = r.files.Recall(func() (objectstore.Bucket, error) { return r.openBucket(at, o) })
	}
	if err != nil {
		err = fault.New(fault.PartlyDone, "Clone the store to another folder, and then run here: aergo fetch --files FOLDER",
			"the ledger is detached, but the contents of some files are only in the store: %w", err)
	}
	return errors.Join(err, r.replica().WantMissingFiles(), r.Close(), os.RemoveAll(filepath.Join(dir, metaDir, bucketKeysFile)))
}

// Restore copies a ledger from its bucket to dir. It trusts only the ledger id; a zero id accepts any ledger. The replica
// follows the machine that writes, until Node.TakeStore.
func Restore(dir string, at BucketConfig, ledger objectstore.Hash, o Options) (*Repository, error) {
	r, err := restoreBucket(dir, at, ledger, o)
	if at.Encrypted || !fault.Is(err, fault.NewerFormat) { // an encrypted object looks like one of a later version
		return r, err
	}
	if is, failed := isEncrypted(at.Address, o); !is {
		return nil, cmp.Or(failed, err)
	}
	at.Encrypted = true
	return restoreBucket(dir, at, ledger, o)
}

func restoreBucket(dir string, at BucketConfig, ledger objectstore.Hash, o Options) (_ *Repository, err error) {
	if dir, err = filepath.Abs(dir); err != nil {
		return nil, fmt.Errorf("making a copy: %w", err)
	}
	meta := filepath.Join(dir, metaDir)
	if has, err := hasStore(dir); err != nil || has {
		return nil, cmp.Or[error](err, fault.New(fault.AlreadyExists, "Choose another folder.", "%s has a ledger already", dir))
	}
	if err := gitignore.MakeFolder(meta); err != nil {
		return nil, fmt.Errorf("making a copy: %w", err)
	}
	if err = at.write(dir); err == nil { // after this, Open goes on if the process dies
		err = os.Mkdir(filepath.Join(meta, "db"), 0o700)
	}
	var r *Repository
	if err == nil {
		r, err = openOn(nil, dir, o)
	}
	if err == nil {
		at.Ledger = r.ledger.ID().String()
		if err = at.write(dir); err == nil && !ledger.IsZero() && r.ledger.ID() != ledger {
			err = fault.New(fault.VerificationFailed, "Compare the ledger id with one that you got from a source you trust.", "%s has ledger %s, not %s, the ledger that you asked for", at.Address, r.ledger.ID(), ledger)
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

// BucketStatus is the status of a ledger's bucket.
type BucketStatus struct {
	Address string
	Writer  objectstore.Account // account that authorised the present writer
	Refused error               // why this machine does not write, or nil
	Behind  bool
	Waiting int   // commits that are only on this disk
	Cold    int64 // bytes of blocks and states that are only in the bucket

	Encrypted bool
}

// BucketStatus returns nil if only this machine has the ledger.
func (s Node) BucketStatus() (*BucketStatus, error) {
	if err := s.checkOpen(); err != nil {
		return nil, err
	}

	status, err := s.ledger.Store().BucketStatus()
	if status == nil || err != nil {
		return nil, err
	}
	var g grant
	if err := wire.Unmarshal(status.Grant, &g); err != nil {
		return nil, err
	}
	return &BucketStatus{Address: status.Name, Writer: g.Account, Refused: status.Refused, Behind: status.Behind, Waiting: status.Waiting, Cold: status.Cold, Encrypted: encryption(s.ledger) != nil}, nil
}
