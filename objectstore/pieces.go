package objectstore

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
)

// The object of a large file has the bytes of the file, and then the SHA-256 of each piece of the file. The signed base has the
// hash of this list. So a reader can verify any range of the file without the rest.

const (
	pieceBytes = 64 << 10
	// piecesAhead is how many pieces one request reads while a file is read in order, as compactions do.
	piecesAhead = 32
	// cachedPieces is how many pieces all stores of a process keep in memory.
	cachedPieces = 1024
	// maxFile is the largest size of a file of a base. Pebble's files have some tens of MB, or the size of one batch.
	maxFile = 1 << 36
)

var errOtherBytes = errors.New("its contents differ from what its writer signed")

// hashPieces returns the hashes of the pieces of a file, one after another, and the hash of them all.
func hashPieces(data []byte) (list []byte, sum Hash) {
	for piece := range slices.Chunk(data, pieceBytes) {
		h := sha256.Sum256(piece)
		list = append(list, h[:]...)
	}
	return list, sha256.Sum256(list)
}

// valid checks the description of a file that has an object.
func (f baseFile) valid() error {
	if name, ok := strings.CutPrefix(f.Object, filePrefix); !ok || len(name) != 32 || strings.Trim(name, "0123456789abcdef") != "" || f.Size > maxFile {
		return fmt.Errorf("%q with %d bytes cannot be the object of a file", f.Object, f.Size)
	}
	return nil
}

// within verifies the object of a file, and returns the bytes of the file.
func (f baseFile) within(object []byte) ([]byte, error) {
	if uint64(len(object)) >= f.Size {
		if list, sum := hashPieces(object[:f.Size]); sum == f.Hash && bytes.Equal(list, object[f.Size:]) {
			return object[:f.Size], nil
		}
	}
	return nil, errOtherBytes
}

var errNoBucket = errors.New("this program has opened the ledger without its store")

// whole reads all of a cold file.
func (c *coldFS) whole(ctx context.Context, f baseFile) ([]byte, error) {
	if c.remote.Bucket == nil {
		return nil, c.unread(f, errNoBucket)
	}
	data, err := c.remote.bucket().Get(ctx, f.Object)
	if err == nil {
		data, err = f.within(data)
	}
	if err != nil {
		return nil, c.unread(f, err)
	}
	return data, nil
}

// farFile reads a cold file by ranges. It is safe for concurrent use.
type farFile struct {
	baseFile
	fs   *coldFS
	list opaque.Pointer[[]byte] // hashes of the pieces; nil: not read yet
	next atomic.Int64           // the piece after the last request; 0: there was no request
}

// ReadAt implements io.ReaderAt.
func (f *farFile) ReadAt(p []byte, offset int64) (n int, err error) {
	for n < len(p) {
		at := offset + int64(n)
		if at >= int64(f.Size) {
			return n, io.EOF
		}
		piece, err := f.piece(at/pieceBytes, (offset+int64(len(p))-1)/pieceBytes)
		if err != nil {
			err = f.fs.unread(f.baseFile, err)
			f.fs.failures.noteCold(err, func() error { return f.readAgain(at / pieceBytes) })
			return n, err
		}
		n += copy(p[n:], piece[at%pieceBytes:])
	}
	return n, nil
}

// readAgain repeats the read of a piece, unless the file has been deleted or is no longer cold.
func (f *farFile) readAgain(piece int64) error {
	if cold, _ := f.fs.tables(); !slices.ContainsFunc(cold, func(c baseFile) bool { return c.Object == f.Object }) {
		return nil
	}
	if _, err := f.piece(piece, piece); err != nil {
		return f.fs.unread(f.baseFile, err)
	}
	return nil
}

func (f *farFile) part(offset, length int64) ([]byte, error) {
	if f.fs.remote.Bucket == nil {
		return nil, errNoBucket
	}
	data, err := f.fs.remote.bucket().Part(context.Background(), f.Object, offset, length)
	if err == nil && int64(len(data)) != length {
		err = errOtherBytes
	}
	return data, err
}

// piece returns a verified piece. If that needs a request, the request also brings the pieces up to last.
func (f *farFile) piece(i, last int64) ([]byte, error) {
	size := int64(f.Size)
	if opaque.Load(&f.list) == nil {
		list, err := f.part(size, (size+pieceBytes-1)/pieceBytes*HashSize)
		if err != nil {
			return nil, err
		}
		if sha256.Sum256(list) != f.Hash {
			return nil, errOtherBytes
		}
		opaque.Store(&f.list, &list)
	}
	if piece := pieces.get(pieceName{f.Object, f.Hash, i}); piece != nil {
		return piece, nil
	}
	if i > 0 && i == f.next.Load() {
		last = max(last, i+piecesAhead-1)
	}
	last = min(last, i+cachedPieces/4)
	f.next.Store(last + 1)
	data, err := f.part(i*pieceBytes, min((last+1)*pieceBytes, size)-i*pieceBytes)
	if err != nil {
		return nil, err
	}
	list, n := *opaque.Load(&f.list), i
	for piece := range slices.Chunk(data, pieceBytes) {
		if sha256.Sum256(piece) == Hash(list[n*HashSize:]) {
			pieces.put(pieceName{f.Object, f.Hash, n}, bytes.Clone(piece))
		} else if n == i { // damage further on concerns only those who read there
			return nil, errOtherBytes
		}
		n++
	}
	return data[:min(len(data), pieceBytes)], nil
}

// pieceName names a piece for all stores. It has the hash of the file, because a forged base can take the name of any object.
type pieceName struct {
	object string
	file   Hash
	number int64
}

// pieceCache keeps the pieces that were read last.
type pieceCache struct {
	mu       sync.Mutex
	new, old map[pieceName][]byte
}

var pieces pieceCache

func (c *pieceCache) get(name pieceName) []byte {
	c.mu.Lock()
	defer c.mu.Unlock()
	if piece := c.new[name]; piece != nil {
		return piece
	}
	return c.old[name]
}

func (c *pieceCache) put(name pieceName, piece []byte) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.new == nil || len(c.new) >= cachedPieces/2 {
		c.new, c.old = map[pieceName][]byte{}, c.new
	}
	c.new[name] = piece
}
