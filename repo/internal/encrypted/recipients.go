package encrypted

import (
	"context"
	"crypto/rand"
	"errors"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Init makes the key file of a bucket that has no ledger. It replaces the key file of an interrupted attempt.
func (b *Bucket) Init(ctx context.Context, recipients []string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.checkNoPlaintext(ctx); err != nil {
		return describe(err)
	}
	old, err := b.stored(ctx)
	if err == nil && len(old) > 0 {
		_, err = b.download(ctx, last(old))
	}
	if errors.Is(err, b.Denied) {
		return fault.New(fault.StoreInUse, "Choose another name there.", "the store has the keys of another ledger")
	}
	if err == nil {
		err = b.publish(ctx, keyFile{Recipients: union(nil, recipients), Keys: [][]byte{newDataKey()}}, old)
	}
	return describe(err)
}

// checkNoPlaintext fails if an earlier ledger has left unencrypted objects, which would stay readable.
func (b *Bucket) checkNoPlaintext(ctx context.Context) error {
	inner := objectstore.WithRetry(b.Inner)
	for _, folder := range []string{"base/", "blob/", "file/"} {
		names, err := inner.List(ctx, folder, "")
		if err != nil {
			return err
		}
		for _, name := range names {
			start, err := inner.Part(ctx, name, 0, int64(len(magic)))
			if err != nil {
				return err
			}
			if string(start) != magic {
				return fault.New(fault.StoreInUse, "Choose another name there, and delete the old objects.", "the store still has unencrypted data, such as %s", name)
			}
		}
	}
	return nil
}

// Recipients returns the keys that can decrypt the bucket.
func (b *Bucket) Recipients(ctx context.Context) ([]string, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	f, _, err := b.refresh(ctx)
	return slices.Clone(f.Recipients), describe(err)
}

// Change adds and removes recipients. A new recipient can read all objects. A removed one cannot read those that are created from now on.
func (b *Bucket) Change(ctx context.Context, add, remove []string) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	f, old, err := b.refresh(ctx)
	if err != nil {
		return describe(err)
	}
	recipients := union(f.Recipients, add)
	for _, line := range remove {
		if !Contains(f.Recipients, line) {
			return fault.New(fault.NoSuchKey, "aergo store recipients", "%s is not a recipient of the store", line)
		}
	}
	if len(remove) > 0 {
		recipients = slices.DeleteFunc(recipients, func(line string) bool { return Contains(remove, line) })
		f.Keys = append(slices.Clone(f.Keys), newDataKey())
	}
	if slices.Equal(recipients, f.Recipients) {
		return nil
	}
	f.Recipients = recipients
	return describe(b.publish(ctx, f, old))
}

// Repair writes the key file again, in place of one that is lost, damaged or forged.
func (b *Bucket) Repair(ctx context.Context) error {
	b.mu.Lock()
	defer b.mu.Unlock()
	f, old, err := b.refresh(ctx)
	if err == nil || objectstore.IsAltered(err) && len(f.Keys) > 0 {
		err = b.publish(ctx, f, old)
	}
	return describe(err)
}

// Contains reports whether a key is among the recipients.
func Contains(recipients []string, line string) bool {
	return slices.ContainsFunc(recipients, func(r string) bool { return agefile.SameRecipient(r, line) })
}

func union(recipients, more []string) []string {
	recipients = slices.Clone(recipients)
	for _, line := range more {
		if !Contains(recipients, line) {
			recipients = append(recipients, strings.TrimSpace(line))
		}
	}
	return recipients
}

func newDataKey() []byte {
	key := make([]byte, keySize)
	rand.Read(key)
	return key
}

// describe gives a code to an error of the bucket.
func describe(err error) error {
	switch {
	case err == nil || fault.Of(err) != nil:
		return err
	case objectstore.IsAltered(err):
		return fault.New(fault.StoreDamaged, "On the machine that writes the ledger: aergo store mend", "the key file of the store is damaged or forged: %w", err)
	}
	return fault.New(fault.StoreUnreachable, "Check the network and the credentials, and try again.", "the key file of the store: %w", err)
}
