package tenant

import (
	"bytes"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// Several hosts can share a store. Then each of them answers for every ledger there, and its folder is a cache. The hosts do not
// know each other. docs/formats/bucket.md lists the objects, and docs/decisions/servers.md has the reasons.

const (
	hostsName    = "hosts"    // the public key that the hosts share
	placesPrefix = "places/"  // + place: the name of the ledger's log
	logsPrefix   = "ledgers/" // + place + "/" + name of the log + "/": what an attached ledger has
	readerPrefix = "readers/" // + place + "/" + account or everybody: the key may read something of the ledger
	everybody    = "everybody"

	// encryptedSuffix follows the key in the object hostsName. So no host of an earlier version joins, and uploads plaintext.
	encryptedSuffix = " encrypted"
)

// keyFile has the key that the hosts share, in the folder with the ledgers.
var keyFile = filepath.Join(".aergo", "store.key")

// store is the bucket that several hosts share. It is safe for concurrent use.
type store struct {
	address string
	bucket  objectstore.Bucket
	key     crypto.Signer // lets a host write a ledger's log
	public  string        // of key, in hex
	secret  []byte        // seals the tokens of clients
	isLocal bool          // the bucket is a folder with the records of one host

	encrypted bool         // the ledgers are, but not the other objects
	identity  age.Identity // of key
}

// openStore opens the store of a host. The first host checks the engine and makes the key; all others must have this key.
func openStore(root, address string, encrypt bool) (*store, error) {
	address = strings.TrimRight(address, "/")
	b, err := bucket.Open(address)
	if err != nil {
		return nil, err
	}
	s, path := &store{address: address, bucket: b, encrypted: encrypt}, filepath.Join(root, keyFile)
	other := fault.New(fault.StoreKeyMismatch, "Copy the file "+keyFile+" from the folder of another host to "+path+".", "other hosts keep their ledgers in %s, and this host does not have their key, which it needs to write there", address)
	hosts, err := s.get(hostsName)
	first := errors.Is(err, objectstore.ErrNotFound)
	if first {
		err = bucket.Check(context.Background(), b)
	}
	if err != nil {
		return nil, fmt.Errorf("opening the store %s: %w", address, err)
	}
	if !first && bytes.HasSuffix(hosts, []byte(encryptedSuffix)) != encrypt {
		return nil, fault.New(fault.StoreKeyMismatch, "Correct the setting in config.toml, or use a new address.", "the store %s was created with encrypt = %v, which cannot be changed", address, !encrypt)
	}
	if _, err = os.Stat(path); !errors.Is(err, fs.ErrNotExist) {
		s.key, err = keys.Load(path, nil)
	} else if !first {
		return nil, other
	} else if s.key, err = keys.New(nil); err == nil {
		err = keys.Save(path, s.key, "hosts", nil)
	}
	if err != nil {
		return nil, err
	}
	private, ok := s.key.(ed25519.PrivateKey)
	if !ok {
		return nil, other
	}
	public, err := sign.KeyOf(private)
	if err != nil {
		return nil, err
	}
	s.public = hex.EncodeToString(public)
	claim := s.public
	if encrypt {
		claim += encryptedSuffix
	}
	if won, err := s.claim(hostsName, claim); err != nil {
		return nil, err
	} else if !won {
		return nil, other
	}
	if s.identity, err = agefile.IdentityOf(private); err != nil {
		return nil, err
	}
	s.secret, err = hkdf.Key(sha256.New, private.Seed(), nil, "aergo-git tokens of hosts", 32)
	return s, err
}

// retrying returns the bucket for the host's own requests.
func (s *store) retrying() objectstore.Bucket { return objectstore.WithRetry(s.bucket) }

// failure marks a failed request as local, so that no client takes it for a denial.
func (s *store) failure(err error) error {
	if err == nil || errors.Is(err, objectstore.ErrNotFound) || errors.Is(err, objectstore.ErrExists) {
		return err
	}
	err = fmt.Errorf("%s cannot be used: %w", s.address, err)
	if s.isLocal || fault.DiskFull(err) {
		return fault.MarkOS(err)
	}
	return fault.Mark(err, fault.StoreUnreachable, "Check the address, the network and the credentials.")
}

func (s *store) get(name string) (data []byte, err error) {
	data, err = s.retrying().Get(context.Background(), name)
	return data, s.failure(err)
}

// list returns the names below a prefix, without the prefix.
func (s *store) list(prefix string) (names []string, err error) {
	names, err = s.retrying().List(context.Background(), prefix, "")
	for i := range names {
		names[i] = strings.TrimPrefix(names[i], prefix)
	}
	return names, s.failure(err)
}

// claim creates an object, and reports whether the object has this text afterwards.
func (s *store) claim(name, text string) (won bool, err error) {
	err = s.failure(s.retrying().Create(context.Background(), name, []byte(text)))
	if !errors.Is(err, objectstore.ErrExists) {
		return err == nil, err
	}
	there, err := s.get(name)
	return bytes.Equal(there, []byte(text)), err
}

// logName matches the name of a log. After a rename it begins with the place at which the log was made.
var logName = lazyregexp.New(`^(([a-z0-9][a-z0-9._-]*/){2})?[a-z2-7]{26}$`)

// logPath returns where the log of a place is, below logsPrefix.
func logPath(place, log string) string {
	if strings.Contains(log, "/") {
		return log
	}
	return place + "/" + log
}

func newLogName() string { return strings.ToLower(rand.Text()[:26]) }

// logOf returns the name of the log of the ledger at a place, or "" if the place is empty.
func (s *store) logOf(place string) (string, error) {
	data, err := s.get(placesPrefix + place)
	if errors.Is(err, objectstore.ErrNotFound) {
		return "", nil
	}
	if err == nil && !logName().Match(data) {
		err = fault.New(fault.StoreDamaged, "Write the name of the ledger's folder below "+logsPrefix+place+" into it.", "%s in %s is damaged", placesPrefix+place, s.address)
	}
	return string(data), err
}

// addressOf returns the address of a log.
func (s *store) addressOf(place, log string) string {
	return s.address + "/" + logsPrefix + logPath(place, log)
}

// configOf returns how a ledger is attached to a log.
func (s *store) configOf(place, log string) repo.BucketConfig {
	return repo.BucketConfig{Address: s.addressOf(place, log), Hosts: s.public, Encrypted: s.encrypted}
}

// options returns the options with which the ledgers of the store are opened.
func (s *store) options() repo.Options {
	return repo.Options{Bucket: s.open, Identities: []age.Identity{s.identity}}
}

// open is repo.Options.Bucket. All ledgers of the store share its connections.
func (s *store) open(address string) (objectstore.Bucket, error) {
	if rest, ok := strings.CutPrefix(address, s.address+"/"); ok {
		return prefixedBucket{s.bucket, rest + "/"}, nil
	}
	return bucket.Open(address)
}

// discard deletes a log that no place names. What it cannot delete is only garbage.
func (s *store) discard(place, log string) {
	_ = s.removeAll(logsPrefix + logPath(place, log) + "/")
}

// remove deletes objects below a prefix.
func (s *store) remove(prefix string, names ...string) error {
	return s.failure(prefixedBucket{s.retrying(), prefix}.Delete(context.Background(), names...))
}

func (s *store) removeAll(prefix string) error {
	names, err := s.list(prefix)
	if err != nil {
		return err
	}
	return s.remove(prefix, names...)
}

// vacate makes a place empty, without deleting its log.
func (s *store) vacate(place string) error {
	if err := s.remove(placesPrefix, place); err != nil {
		return err
	}
	return s.removeAll(readerPrefix + place + "/")
}

func readerName(who objectstore.Account) string {
	if who == "" {
		return everybody
	}
	return string(who)
}

// readers is index.readers for a ledger that this host may not have seen yet, or not lately. It costs the same two requests for a
// hidden ledger as for an empty place. A yes only allows to open the ledger: the directory decides.
func (s *store) readers(place string, key []byte) (holder, all bool, err error) {
	has := func(who objectstore.Account) bool {
		_, e := s.get(readerPrefix + place + "/" + readerName(who))
		if e != nil && !errors.Is(e, objectstore.ErrNotFound) {
			err = e
		}
		return e == nil
	}
	return key != nil && has(accountOf(key)), has(""), err
}

// takesStrangers is index.takesStrangers, in the way of readers.
func (s *store) takesStrangers(place string) (bool, error) {
	return objectstore.Exists(s.get(readerPrefix + place + "/" + readerName(dd.Strangers)))
}

// publish notes the readers of a ledger. With only, it also removes all others; only the host that has the write lease knows them all.
func (s *store) publish(place string, readers []objectstore.Account, only bool) error {
	prefix := readerPrefix + place + "/"
	there, err := s.list(prefix)
	if err != nil {
		return err
	}
	wanted := map[string]bool{}
	for _, who := range readers {
		name := readerName(who)
		wanted[name] = true
		if _, found := slices.BinarySearch(there, name); !found {
			if _, err := s.claim(prefix+name, "1"); err != nil {
				return err
			}
		}
	}
	if there = slices.DeleteFunc(there, func(name string) bool { return wanted[name] }); !only || len(there) == 0 {
		return nil
	}
	return s.remove(prefix, there...)
}

// prefixedBucket is the part of a bucket below a prefix.
type prefixedBucket struct {
	all    objectstore.Bucket
	prefix string
}

func (b prefixedBucket) Create(ctx context.Context, name string, data []byte) error {
	return b.all.Create(ctx, b.prefix+name, data)
}

func (b prefixedBucket) Get(ctx context.Context, name string) ([]byte, error) {
	return b.all.Get(ctx, b.prefix+name)
}

func (b prefixedBucket) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	return b.all.Part(ctx, b.prefix+name, offset, length)
}

func (b prefixedBucket) List(ctx context.Context, prefix, after string) ([]string, error) {
	if after != "" {
		after = b.prefix + after
	}
	names, err := b.all.List(ctx, b.prefix+prefix, after)
	return slicesx.Map(names, b.relative), err
}

func (b prefixedBucket) relative(name string) string { return strings.TrimPrefix(name, b.prefix) }

func (b prefixedBucket) Delete(ctx context.Context, names ...string) error {
	whole := slicesx.Map(names, func(name string) string { return b.prefix + name })
	return b.all.Delete(ctx, whole...)
}

func (b prefixedBucket) Purge(ctx context.Context, folder string) ([]string, error) {
	all, ok := b.all.(objectstore.Purger)
	if !ok {
		return nil, nil
	}
	names, err := all.Purge(ctx, b.prefix+folder)
	return slicesx.Map(names, b.relative), err
}
