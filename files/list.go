package files

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Chunk is a part of a file.
type Chunk struct {
	Length uint32
	ID     objectstore.Hash // ChunkID of its bytes
}

// List has the chunks of a file that has more than one, in their order.
type List []Chunk

// entrySize is the size of a chunk in a stored List.
const entrySize = 4 + objectstore.HashSize

// ChunkID returns the id of a chunk. It is also the name of a file that has only this chunk.
func ChunkID(data []byte) objectstore.Hash { return objectstore.Sum(objectstore.KindChunk, data) }

// Size returns the size of the file.
func (l List) Size() (size int64) {
	for _, c := range l {
		size += int64(c.Length)
	}
	return size
}

// Name returns the name of the file.
func (l List) Name() objectstore.Hash {
	return named(uint64(l.Size()), uint64(len(l)), objectstore.ListRoot(l.leaves()))
}

// named returns the name of a file of several chunks. root is the root of a list as in RFC 6962.
func named(size, chunks uint64, root objectstore.Hash) objectstore.Hash {
	head := binary.BigEndian.AppendUint64(binary.BigEndian.AppendUint64(nil, size), chunks)
	return objectstore.Sum(objectstore.KindFile, head, root[:])
}

// leaves returns the leaves under the root: for each chunk its offset, length and id.
func (l List) leaves() []objectstore.Leaf {
	leaves, at := make([]objectstore.Leaf, len(l)), uint64(0)
	for i, c := range l {
		leaves[i].Data = leaf(at, c)
		at += uint64(c.Length)
	}
	return leaves
}

func leaf(at uint64, c Chunk) []byte {
	data := binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(make([]byte, 0, 8+entrySize), at), c.Length)
	return append(data, c.ID[:]...)
}

// Encode returns the stored form: length and id of each chunk.
func (l List) Encode() []byte {
	data := make([]byte, 0, len(l)*entrySize)
	for _, c := range l {
		data = append(binary.BigEndian.AppendUint32(data, c.Length), c.ID[:]...)
	}
	return data
}

// DecodeList reads the stored form of a list.
func DecodeList(data []byte) (List, error) {
	n := len(data) / entrySize
	if len(data)%entrySize != 0 || n < 2 || n > MaxChunks {
		return nil, fmt.Errorf("a list of chunks has %d bytes", len(data))
	}
	l := make(List, n)
	for i := range l {
		entry := data[i*entrySize:]
		l[i] = Chunk{binary.BigEndian.Uint32(entry), objectstore.Hash(entry[4:entrySize])}
		if l[i].Length == 0 || l[i].Length > MaxChunk {
			return nil, fmt.Errorf("a chunk has %d bytes", l[i].Length)
		}
	}
	return l, nil
}

// NameOf reads a file and returns its name and size, without storing anything.
func NameOf(from io.Reader) (f Info, err error) {
	var l List
	err = cut(from, func(data []byte) error {
		l = append(l, Chunk{uint32(len(data)), ChunkID(data)})
		return nil
	})
	if err != nil {
		return f, err
	}
	return l.info()
}

// Info is a file without its bytes.
type Info struct {
	Name objectstore.Hash
	Size int64
}

var errTooLong = errors.New("the file has more than a million chunks")

func (l List) info() (Info, error) {
	switch {
	case len(l) > MaxChunks:
		return Info{}, errTooLong
	case len(l) == 1:
		return Info{l[0].ID, int64(l[0].Length)}, nil
	}
	return Info{l.Name(), l.Size()}, nil
}
