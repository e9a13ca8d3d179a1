package encrypted

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

const keysPrefix = "keys/"

func keyFileName(number uint64) string { return fmt.Sprintf("%s%016x", keysPrefix, number) }

// keyFile is the plaintext of a key file. It is not modified once a Bucket has it.
type keyFile struct {
	Version    int      `json:"version"`
	Number     uint64   `json:"number"` // as in its name, so that an old file cannot be passed off as a new one
	Recipients []string `json:"recipients"`
	Keys       [][]byte `json:"keys"` // the data keys; the last one encrypts new objects
}

func parseKeyFile(data []byte) (f keyFile, err error) {
	err = json.Unmarshal(data, &f)
	if f.Version > 1 {
		return f, fault.Unknown("key file version", f.Version)
	}
	if err == nil && (f.Version != 1 || len(f.Keys) == 0 || slices.ContainsFunc(f.Keys, func(key []byte) bool { return len(key) != keySize })) {
		err = errors.New("it has no valid keys")
	}
	return f, err
}

// succeeds reports whether the author of f knew all data keys of old.
func (f keyFile) succeeds(old keyFile) bool {
	return len(f.Keys) >= len(old.Keys) && slices.EqualFunc(f.Keys[:len(old.Keys)], old.Keys, bytes.Equal)
}

// keysUpTo returns the data keys, at least one. It asks the bucket only if the replica lacks the key with an index.
func (b *Bucket) keysUpTo(ctx context.Context, index int64) ([][]byte, error) {
	if f := b.keys.Load(); f != nil && index < int64(len(f.Keys)) {
		return f.Keys, nil
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	f, err := b.known()
	if err == nil && index >= int64(len(f.Keys)) {
		f, _, err = b.refresh(ctx)
	}
	return f.Keys, err
}

// known returns the replica's copy of the key file, or the zero value. The copy is read at the first use, because another process may
// change it until this one has locked the repository. The caller holds mu.
func (b *Bucket) known() (f keyFile, err error) {
	if loaded := b.keys.Load(); loaded != nil {
		return *loaded, nil
	}
	data, err := os.ReadFile(b.Copy)
	if errors.Is(err, fs.ErrNotExist) {
		return f, nil
	}
	if err == nil {
		f, err = parseKeyFile(data)
	}
	if err != nil {
		return f, retry.Final.Mark(fault.New(fault.CannotDecrypt, "Copy the file from a backup, or clone the store again.", "reading the keys of the store in %s: %w", b.Copy, err))
	}
	b.keys.Store(&f)
	return f, nil
}

// adopt makes f the replica's key file. The caller holds mu.
func (b *Bucket) adopt(f keyFile) error {
	data, err := json.Marshal(f)
	if err == nil && !b.ReadOnly {
		err = atomicfile.Replace(b.Copy, data, 0o600)
	}
	if err != nil {
		return retry.Final.Mark(fault.MarkOS(fmt.Errorf("saving the keys of the store: %w", err)))
	}
	b.keys.Store(&f)
	return nil
}

// stored returns the numbers of the key files in the bucket, in order.
func (b *Bucket) stored(ctx context.Context) (numbers []uint64, err error) {
	names, err := objectstore.WithRetry(b.Inner).List(ctx, keysPrefix, "")
	for _, name := range names {
		if n, err := strconv.ParseUint(strings.TrimPrefix(name, keysPrefix), 16, 63); err == nil && name == keyFileName(n) {
			numbers = append(numbers, n)
		}
	}
	return numbers, err
}

func last(numbers []uint64) uint64 {
	if len(numbers) == 0 {
		return 0
	}
	return numbers[len(numbers)-1]
}

// refresh adopts the newest key file of the bucket. Even if that is invalid, it returns the replica's key file and the numbers of those
// in the bucket. The caller holds mu.
func (b *Bucket) refresh(ctx context.Context) (f keyFile, numbers []uint64, err error) {
	if f, err = b.known(); err != nil {
		return f, nil, err
	}
	if numbers, err = b.stored(ctx); err != nil {
		return f, nil, err
	}
	if last(numbers) <= f.Number {
		if len(f.Keys) == 0 {
			err = retry.Final.Mark(fault.New(fault.CannotDecrypt, "On the machine that writes the ledger: aergo store mend", "the store is encrypted, and has lost its key file in %s", keysPrefix))
		}
		return f, numbers, err
	}
	next, err := b.download(ctx, last(numbers))
	if err != nil {
		return f, numbers, err
	}
	if !next.succeeds(f) {
		return f, numbers, altered(keyFileName(next.Number))
	}
	return next, numbers, b.adopt(next)
}

func (b *Bucket) download(ctx context.Context, number uint64) (f keyFile, err error) {
	name := keyFileName(number)
	file, err := objectstore.WithRetry(b.Inner).Get(ctx, name)
	if errors.Is(err, objectstore.ErrNotFound) { // no caller may conclude that the object which it reads is absent
		return f, retry.Passing.Mark(fmt.Errorf("%s has just been replaced", name))
	}
	if err != nil {
		return f, err
	}
	data, err := agefile.Decrypt(file, b.Identity)
	if err == nil {
		f, err = parseKeyFile(data)
	}
	switch {
	case agefile.IsWrongKey(err):
		return f, retry.Final.Mark(b.Denied)
	case fault.Of(err) != nil: // of the identity, such as a wrong passphrase
		return f, retry.Final.Mark(fault.New(fault.CannotDecrypt, fault.Of(err).Next, "the store is encrypted: %w", err))
	case err != nil || f.Number != number:
		return f, altered(name)
	}
	return f, nil
}

// publish replaces the key files with the given numbers by f. The caller holds mu.
func (b *Bucket) publish(ctx context.Context, f keyFile, old []uint64) error {
	f.Version, f.Number = 1, max(f.Number, last(old))+1
	data, err := json.Marshal(f)
	if err != nil {
		return err
	}
	file, err := agefile.Encrypt(data, f.Recipients)
	if err != nil {
		return err
	}
	bucket, name := objectstore.WithRetry(b.Inner), keyFileName(f.Number)
	if err = bucket.Create(ctx, name, file); errors.Is(err, objectstore.ErrExists) { // perhaps from an attempt whose response was lost
		var there []byte
		if there, err = bucket.Get(ctx, name); err == nil && !bytes.Equal(there, file) {
			return fault.New(fault.StoreInUse, "Run the command again.", "another machine has just changed the keys of the store")
		}
	}
	if err != nil {
		return err
	}
	if err := b.adopt(f); err != nil {
		return err
	}
	return bucket.Delete(ctx, slicesx.Map(old, keyFileName)...)
}
