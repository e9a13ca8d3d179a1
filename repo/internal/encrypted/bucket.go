// Package encrypted wraps a bucket so that its provider sees only the names and sizes of objects.
//
// Objects are encrypted with a symmetric data key, so a write needs no public-key operation, and a range can be read alone. The data
// keys are in the key file, an age file in the bucket that the recipients can open. Removing a recipient adds a new data key.
// docs/formats/bucket.md specifies both formats.
//
// # Invariants
//
//   - Anybody can make an age file for a recipient. So a replica keeps a copy of the key file, and accepts only a successor that has all
//     its data keys. Neither the provider nor a removed recipient can make one.
//   - Only the machine with the write lease changes the key file. The caller ensures that.
package encrypted

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	"filippo.io/age"

	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Bucket is an objectstore.Bucket that encrypts. Set its exported fields before the first use.
type Bucket struct {
	Inner    objectstore.Bucket
	Identity age.Identity // opens the key file
	Denied   error        // the error if it does not
	Copy     string       // path of the replica's copy of the key file
	ReadOnly bool         // the copy is not updated

	mu      sync.Mutex // held while keys is replaced
	keys    atomic.Pointer[keyFile]
	headers memo.Map[string, header] // by the names of objects; they save Part a request
}

// Is reports whether the ledger in a bucket is encrypted.
func Is(ctx context.Context, b objectstore.Bucket) (bool, error) {
	b = objectstore.WithRetry(b)
	bases, err := b.List(ctx, "base/", "")
	for _, name := range bases {
		var start []byte
		if start, err = b.Part(ctx, name, 0, int64(len(magic))); string(start) == magic {
			return true, nil
		}
	}
	return false, err
}

// Create implements objectstore.Bucket.
func (b *Bucket) Create(ctx context.Context, name string, data []byte) error {
	keys, err := b.keysUpTo(ctx, 0)
	if err != nil {
		return err
	}
	h := newHeader(len(keys)-1, len(data))
	c, err := newCipher(keys[h.key()], h, name)
	if err != nil {
		return err
	}
	if len(data) < segmentSize { // a stream of small objects must not hold a large buffer in memory
		return b.Inner.Create(ctx, name, c.seal(nil, data))
	}
	object := buffers.Get().(*[]byte)
	*object = c.seal(*object, data)
	if err := b.Inner.Create(ctx, name, *object); err != nil {
		return err // the failed request may still be reading the buffer
	}
	buffers.Put(object)
	return nil
}

// buffers has the memory of uploaded objects. For a large object, new memory costs more than the encryption.
var buffers = sync.Pool{New: func() any { return new([]byte) }}

// Get implements objectstore.Bucket.
func (b *Bucket) Get(ctx context.Context, name string) ([]byte, error) {
	object, err := b.Inner.Get(ctx, name)
	if err != nil {
		return nil, err
	}
	h, err := parseHeader(name, object)
	if err != nil {
		return nil, err
	}
	if _, _, end := h.span(0, h.size()); int64(len(object)) != end {
		return nil, altered(name)
	}
	return b.open(ctx, name, h, 0, object[headerSize:])
}

// Part implements objectstore.Bucket.
func (b *Bucket) Part(ctx context.Context, name string, offset, length int64) ([]byte, error) {
	if h, known := b.headers.Get(name); known {
		data, err := b.part(ctx, name, h, offset, length)
		if err == nil || errors.Is(err, objectstore.ErrNotFound) {
			return data, err
		} // the object may have been deleted and created again
	}
	start, err := b.Inner.Part(ctx, name, 0, int64(headerSize))
	if err != nil {
		return nil, err
	}
	h, err := parseHeader(name, start)
	if err != nil {
		return nil, err
	}
	b.headers.Put(name, h)
	return b.part(ctx, name, h, offset, length)
}

func (b *Bucket) part(ctx context.Context, name string, h header, offset, length int64) ([]byte, error) {
	if offset < 0 || length < 0 || length > h.size()-offset {
		return nil, retry.Final.Mark(fmt.Errorf("%s does not have the bytes %d to %d", name, offset, offset+length))
	}
	if length == 0 {
		return nil, nil
	}
	first, begin, end := h.span(offset, length)
	chunks, err := b.Inner.Part(ctx, name, begin, end-begin)
	if err != nil {
		return nil, err
	}
	if int64(len(chunks)) != end-begin {
		return nil, altered(name)
	}
	data, err := b.open(ctx, name, h, first, chunks)
	if err != nil {
		return nil, err
	}
	return data[offset%chunkSize:][:length], nil
}

// open decrypts consecutive chunks of an object.
func (b *Bucket) open(ctx context.Context, name string, h header, first int64, chunks []byte) ([]byte, error) {
	keys, err := b.keysUpTo(ctx, h.key())
	if err != nil {
		return nil, err
	}
	if h.key() >= int64(len(keys)) {
		return nil, altered(name)
	}
	c, err := newCipher(keys[h.key()], h, name)
	if err != nil {
		return nil, err
	}
	data, err := c.open(first, chunks)
	if err != nil {
		return nil, altered(name)
	}
	return data, nil
}

// List implements objectstore.Bucket.
func (b *Bucket) List(ctx context.Context, prefix, after string) ([]string, error) {
	return b.Inner.List(ctx, prefix, after)
}

// Delete implements objectstore.Bucket.
func (b *Bucket) Delete(ctx context.Context, names ...string) error {
	return b.Inner.Delete(ctx, names...)
}

// Purge implements objectstore.Purger.
func (b *Bucket) Purge(ctx context.Context, folder string) ([]string, error) {
	if p, ok := b.Inner.(objectstore.Purger); ok {
		return p.Purge(ctx, folder)
	}
	return nil, nil
}

func altered(name string) error { return retry.Final.Mark(&objectstore.AlteredError{Name: name}) }
