package places

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A bundle in a bucket is cut into the objects UPLOAD/00000000, UPLOAD/00000001 and so on, where UPLOAD is random. The object
// manifestName is written last, and has UPLOAD and the number of pieces. So an interrupted upload does not take the place.
const (
	manifestName   = "manifest"
	manifestFormat = "aergo-bundle-pieces 1 %x %d\n"
	pieceSize      = 8 << 20
)

type bucketPlace struct {
	ctx     context.Context
	bucket  objectstore.Bucket
	address string
}

func (p bucketPlace) String() string { return p.address }

func (p bucketPlace) Create(write func(io.Writer) error) error {
	if taken, err := objectstore.Exists(p.bucket.Get(p.ctx, manifestName)); err != nil || taken {
		return cmp.Or(p.failed(err), fs.ErrExist)
	}
	w := &bucketPieces{bucketPlace: p, upload: make([]byte, 8)}
	rand.Read(w.upload)
	buffered := bufio.NewWriterSize(w, pieceSize)
	if err := write(buffered); err != nil {
		return err
	}
	if err := buffered.Flush(); err != nil {
		return err
	}
	return p.put(manifestName, fmt.Appendf(nil, manifestFormat, w.upload, w.count))
}

// put creates an object. One with the same bytes stems from an earlier attempt, whose response was lost.
func (p bucketPlace) put(name string, data []byte) error {
	err := p.bucket.Create(p.ctx, name, data)
	if errors.Is(err, objectstore.ErrExists) {
		var stored []byte
		if stored, err = p.bucket.Get(p.ctx, name); err == nil && !bytes.Equal(stored, data) {
			return fs.ErrExist
		}
	}
	return p.failed(err)
}

// failed gives a code to an error of the bucket, so that nobody takes it for a forgery or for damage to the ledger.
func (p bucketPlace) failed(err error) error {
	switch {
	case err == nil || fault.Of(err) != nil:
		return err
	case errors.Is(err, objectstore.ErrNotFound):
		return fault.New(fault.Unreachable, "Check the address, and the lifecycle rules of the bucket.", "there is no complete bundle at %s", p.address)
	}
	return fault.New(fault.StoreUnreachable, "Check the address and the credentials, and try again.", "the bundle at %s: %w", p.address, err)
}

func (p bucketPlace) Open() (io.ReadSeekCloser, error) {
	manifest, err := p.bucket.Get(p.ctx, manifestName)
	if err != nil {
		return nil, p.failed(err)
	}
	r := &bucketPieces{bucketPlace: p}
	if _, err := fmt.Sscanf(string(manifest), manifestFormat, &r.upload, &r.count); err != nil {
		return nil, p.failed(objectstore.ErrNotFound)
	}
	return r, nil
}

// bucketPieces writes or reads the pieces of one upload in order.
type bucketPieces struct {
	bucketPlace
	upload      []byte
	count, next int
	unread      []byte // of the piece before next
}

func (p *bucketPieces) name(n int) string { return fmt.Sprintf("%x/%08d", p.upload, n) }

func (p *bucketPieces) Write(data []byte) (n int, err error) {
	for piece := range slices.Chunk(data, pieceSize) {
		if err := p.put(p.name(p.count), piece); err != nil {
			return n, err
		}
		p.count, n = p.count+1, n+len(piece)
	}
	return n, nil
}

func (p *bucketPieces) Read(to []byte) (n int, err error) {
	for ; len(p.unread) == 0; p.next++ {
		if p.next >= p.count {
			return 0, io.EOF
		}
		if p.unread, err = p.bucket.Get(p.ctx, p.name(p.next)); err != nil {
			return 0, p.failed(err)
		}
	}
	n = copy(to, p.unread)
	p.unread = p.unread[n:]
	return n, nil
}

// Seek can only go back to the start.
func (p *bucketPieces) Seek(offset int64, whence int) (int64, error) {
	if offset != 0 || whence != io.SeekStart {
		return 0, errors.ErrUnsupported
	}
	p.next, p.unread = 0, nil
	return 0, nil
}

func (p *bucketPieces) Close() error { return nil }
