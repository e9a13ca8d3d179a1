package repo

import (
	"context"
	"crypto/rand"
	"encoding/hex"
	"slices"

	"filippo.io/age"
	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/encrypted"
)

// bucketKeysFile is the name of the file with the keys of an encrypted bucket.
const bucketKeysFile = "store.keys"

// openBucket opens the bucket of the ledger, through its encryption if it has any.
func (r *Repository) openBucket(at BucketConfig, o Options) (objectstore.Bucket, error) {
	b, err := o.Bucket(at.Address)
	if err != nil || !at.Encrypted {
		return b, err
	}
	given := slices.Clone(o.Identities)
	identity := agefile.Lazy(func() ([]age.Identity, error) {
		key, err := MachineKey(r.dir)
		if err != nil {
			return nil, err
		}
		machine, err := agefile.IdentityOf(key)
		return append([]age.Identity{machine}, given...), err
	})
	denied := fault.New(fault.CannotDecrypt, "Name the key of a recipient with --decrypt-with KEY, or have yours added on the machine that writes the ledger: aergo store recipients --add KEY",
		"the store %s is encrypted for other keys than yours", at.Address)
	if at.Ledger != "" { // a replica follows with the key of its machine, even if its user is a recipient
		denied = fault.New(fault.CannotDecrypt, "Print the key of this machine: aergo key show .aergo/machine --public\n"+
			"Then, on the machine that writes the ledger: aergo store recipients --add KEY\nTo stop following, and keep what is here: aergo store detach",
			"the store %s is encrypted, and this machine is not one of its current recipients", at.Address)
	}
	return &encrypted.Bucket{Inner: b, Identity: identity, Denied: denied, Copy: r.metaPath(bucketKeysFile), ReadOnly: o.ReadOnly}, nil
}

// isEncrypted reports whether the ledger at an address is encrypted.
func isEncrypted(address string, o Options) (bool, error) {
	b, err := o.Bucket(address)
	if err != nil {
		return false, err
	}
	return encrypted.Is(context.Background(), b)
}

// encryption returns the bucket if it is encrypted, and otherwise nil.
func encryption(l *ledger.Ledger) *encrypted.Bucket {
	b, _ := l.Store().Bucket().(*encrypted.Bucket)
	return b
}

// ownRecipient returns the key with which this replica decrypts its bucket: that of the machine, or the one that its hosts share.
func (r *Repository) ownRecipient() (string, error) {
	at, _, err := readBucketConfig(r.dir)
	if err != nil {
		return "", err
	}
	if at.Hosts != "" {
		key, err := hex.DecodeString(at.Hosts)
		return keys.PublicLine(keys.Public(key), "hosts"), err
	}
	key, err := MachineKey(r.dir)
	if err != nil {
		return "", err
	}
	return keys.PublicLine(key, "machine"), nil
}

// initEncryption makes the keys of a new bucket, if that is to be encrypted.
func (r *Repository) initEncryption(recipients []string) error {
	if encryption(r.ledger) == nil {
		return nil
	}
	own, err := r.ownRecipient()
	if err != nil {
		return err
	}
	return encryption(r.ledger).Init(context.Background(), append(slices.Clone(recipients), own))
}

func notEncrypted() error {
	return fault.New(fault.StoreInUse, "Detach the present store, if there is one. Then: aergo store attach ADDRESS --encrypt", "the ledger has no encrypted store")
}

// Recipients returns the public keys that can decrypt the ledger's bucket.
func (s Node) Recipients(ctx context.Context) ([]string, error) {
	if err := s.checkOpen(); err != nil {
		return nil, err
	}

	if encryption(s.ledger) == nil {
		return nil, notEncrypted()
	}
	return encryption(s.ledger).Recipients(ctx)
}

// ChangeRecipients adds and removes recipients of an encrypted bucket, in the form of Options.Recipients. This machine must have the
// write lease, and becomes a recipient too. After a removal, new objects get a new key; a removed recipient may have kept the old ones.
func (s Node) ChangeRecipients(ctx context.Context, add, remove []string) error {
	if err := s.admitWrite(ctx); err != nil {
		return err
	}

	if encryption(s.ledger) == nil {
		return notEncrypted()
	}
	own, err := s.ownRecipient()
	if err != nil {
		return err
	}
	if encrypted.Contains(remove, own) {
		return fault.New(fault.InvalidArgument, "On another machine, run aergo store take, and remove the key there.", "the machine that writes the store cannot remove its own key")
	}
	// The first log entry proves that this machine has the lease. The second has the new key, so no later writer can miss that.
	writeEntry := func() error {
		return s.ledger.Store().Update(func(b objectstore.Batch) error { return b.SetIndex([]byte("recipients-changed"), []byte(rand.Text())) })
	}
	if err := writeEntry(); err != nil {
		return err
	}
	if err := encryption(s.ledger).Change(ctx, append(slices.Clone(add), own), remove); err != nil {
		return err
	}
	return writeEntry()
}
