package files

import (
	"encoding/binary"
	"fmt"
	"runtime"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/aergo-git/aergo-git/objectstore"
)

// A needle is a chunk or list in a volume: its id, kind, compression method, length and bytes.
const needleHead = objectstore.HashSize + 1 + 1 + 4

// How the bytes of a needle are stored.
const (
	plain      byte = 0
	compressed byte = 1 // with Zstandard
)

var compressor = sync.OnceValues(func() (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderConcurrency(runtime.GOMAXPROCS(0)), zstd.WithEncoderCRC(false))
})

var decompressor = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderConcurrency(0), zstd.WithDecoderMaxMemory(MaxList))
})

// sample is how many bytes of a long chunk are tested to decide whether compression helps.
const sample = 64 << 10

// encodeNeedle returns a needle. It compresses the bytes if that saves a twentieth.
func encodeNeedle(id objectstore.Hash, kind objectstore.Kind, data []byte) ([]byte, error) {
	z, err := compressor()
	if err != nil {
		return nil, err
	}
	head := append(make([]byte, 0, needleHead+len(data)), id[:]...)
	head = append(head, byte(kind), compressed, 0, 0, 0, 0)
	saves := func(n, of int) bool { return n < of-of/20 }
	needle := head
	if len(data) <= 2*sample || saves(len(z.EncodeAll(data[len(data)/2:len(data)/2+sample], nil)), sample) {
		needle = z.EncodeAll(data, head)
	}
	if len(needle) == len(head) || !saves(len(needle)-needleHead, len(data)) {
		head[objectstore.HashSize+1] = plain
		needle = append(head, data...)
	}
	binary.BigEndian.PutUint32(needle[needleHead-4:], uint32(len(needle)-needleHead))
	return needle, nil
}

// decodeNeedle returns the bytes of a needle, and checks that they have the id.
func decodeNeedle(id objectstore.Hash, needle []byte) (kind objectstore.Kind, data []byte, err error) {
	if len(needle) < needleHead || objectstore.Hash(needle[:objectstore.HashSize]) != id || int(binary.BigEndian.Uint32(needle[needleHead-4:])) != len(needle)-needleHead {
		return 0, nil, fmt.Errorf("other data is stored at its position")
	}
	kind, data = objectstore.Kind(needle[objectstore.HashSize]), needle[needleHead:]
	switch needle[objectstore.HashSize+1] {
	case plain:
	case compressed:
		z, err := decompressor()
		if err == nil {
			data, err = z.DecodeAll(data, nil)
		}
		if err != nil {
			return 0, nil, err
		}
	default:
		return 0, nil, fmt.Errorf("it is stored in an unknown way")
	}
	return kind, data, Check(id, kind, data)
}

// ID returns the id of a chunk or of a list. It fails if the bytes are neither.
func ID(kind objectstore.Kind, data []byte) (objectstore.Hash, error) {
	switch kind {
	case objectstore.KindChunk:
		if len(data) > MaxChunk {
			return objectstore.Hash{}, fmt.Errorf("the chunk has %d bytes", len(data))
		}
		return ChunkID(data), nil
	case objectstore.KindFile:
		l, err := DecodeList(data)
		return l.Name(), err
	}
	return objectstore.Hash{}, fmt.Errorf("a %s is not a part of a file", kind)
}

// Check checks that bytes are the chunk or list with an id.
func Check(id objectstore.Hash, kind objectstore.Kind, data []byte) error {
	is, err := ID(kind, data)
	if err == nil && is != id {
		err = fmt.Errorf("its bytes have the hash %s", is.Short())
	}
	return err
}
