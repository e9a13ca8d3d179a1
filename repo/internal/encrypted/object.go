package encrypted

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/retry"
	"github.com/aergo-git/aergo-git/internal/base/wire"
)

const (
	// An object begins like a log entry without a signature, whose header is the CBOR map {1: 2}. So release 1.0 reports a newer
	// version, and not damage.
	beforeVersion = "aergo-store 1\n\x00\x00\x00\x00\x00\x00\x00\x03\xa1\x01"
	version       = 2
	magic         = beforeVersion + string(rune(version))

	// The offsets of the header's fields.
	keyOffset  = len(magic)
	sizeOffset = keyOffset + 4
	saltOffset = sizeOffset + 8
	headerSize = saltOffset + 24

	keySize   = 32
	chunkSize = 16 << 10 // a range is read in whole chunks
	tagSize   = 16
	maxSize   = 1 << 40 // more than one upload can have; it keeps offsets from overflowing

	segmentSize = 16 * chunkSize // what one goroutine encrypts; it is not part of the format
)

// header is the unencrypted start of an object. It is authenticated through the object's key, which is derived from it.
type header [headerSize]byte

func newHeader(key, size int) (h header) {
	copy(h[:], magic)
	binary.BigEndian.PutUint32(h[keyOffset:], uint32(key))
	binary.BigEndian.PutUint64(h[sizeOffset:], uint64(size))
	rand.Read(h[saltOffset:])
	return h
}

func parseHeader(name string, object []byte) (h header, err error) {
	if copy(h[:], object) < headerSize || !bytes.HasPrefix(object, []byte(beforeVersion)) {
		return h, altered(name)
	}
	v := h[len(beforeVersion)]
	if wire.Later(v, version) {
		return h, retry.Final.Mark(fault.Unknown("format version", v))
	}
	if v != version || uint64(h.size()) > maxSize {
		return h, altered(name)
	}
	return h, nil
}

// key returns the index of the data key, and size the length of the plaintext.
func (h header) key() int64  { return int64(binary.BigEndian.Uint32(h[keyOffset:])) }
func (h header) size() int64 { return int64(binary.BigEndian.Uint64(h[sizeOffset:])) }

// span finds the chunks with a range of the plaintext. It returns the number of the first, and their range in the object.
func (h header) span(offset, length int64) (first, begin, end int64) {
	first, next := offset/chunkSize, (offset+max(length, 1)-1)/chunkSize+1
	begin = int64(headerSize) + first*(chunkSize+tagSize)
	end = int64(headerSize) + min(next*chunkSize, h.size()) + next*tagSize
	return first, begin, end
}

// objectCipher encrypts one object. No other object has its key, so the number of a chunk serves as the nonce.
type objectCipher struct {
	header header
	aead   cipher.AEAD
}

func newCipher(dataKey []byte, h header, name string) (objectCipher, error) {
	key, err := hkdf.Key(sha256.New, dataKey, h[:], "aergo-git object "+name, keySize)
	if err != nil {
		return objectCipher{}, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return objectCipher{}, err
	}
	aead, err := cipher.NewGCM(block)
	return objectCipher{h, aead}, err
}

func nonce(chunk int64) []byte {
	return binary.BigEndian.AppendUint64(make([]byte, 4, 12), uint64(chunk))
}

// seal returns the whole object, in buffer if it fits. The upload waits for it, so all processors share the work.
func (c objectCipher) seal(buffer, data []byte) []byte {
	_, _, size := c.header.span(0, int64(len(data)))
	object := slices.Grow(buffer[:0], int(size))[:size]
	copy(object, c.header[:])
	var others sync.WaitGroup
	for offset := segmentSize; offset < len(data); offset += segmentSize {
		others.Go(func() { c.sealSegment(object, data, offset) })
	}
	c.sealSegment(object, data, 0)
	others.Wait()
	return object
}

// sealSegment encrypts the segment of data at an offset into its place in object. Empty data has one empty chunk, which authenticates
// the header.
func (c objectCipher) sealSegment(object, data []byte, offset int) {
	data = data[offset:min(offset+segmentSize, len(data))]
	first, begin, end := c.header.span(int64(offset), int64(len(data)))
	out := object[begin:begin:end]
	for number := first; number == 0 || len(data) > 0; number++ {
		n := min(len(data), chunkSize)
		out, data = c.aead.Seal(out, nonce(number), data[:n], nil), data[n:]
	}
}

// open decrypts consecutive chunks, given the number of the first.
func (c objectCipher) open(number int64, chunks []byte) (data []byte, err error) {
	data = make([]byte, 0, len(chunks))
	for chunk := range slices.Chunk(chunks, chunkSize+tagSize) {
		if data, err = c.aead.Open(data, nonce(number), chunk, nil); err != nil {
			return nil, err
		}
		number++
	}
	return data, nil
}
