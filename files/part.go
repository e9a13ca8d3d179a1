package files

import (
	"errors"
	"fmt"
	"sort"

	"github.com/aergo-git/aergo-git/objectstore"
)

// Part is a chunk of a file with a proof of its offset. Checking the proof needs only the name of the file.
type Part struct {
	Size   uint64             `cbor:"1,keyasint"`          // of the file
	Chunks uint64             `cbor:"2,keyasint"`          // of the file
	Index  uint64             `cbor:"3,keyasint"`          // of this chunk
	Offset uint64             `cbor:"4,keyasint"`          // of its first byte
	Root   objectstore.Hash   `cbor:"5,keyasint,omitzero"` // of the list of chunks; the name of the file covers it
	Path   []objectstore.Hash `cbor:"6,keyasint,omitempty"`
	Data   []byte             `cbor:"7,keyasint"`
}

// Part returns the chunk that has the byte at an offset.
func (f *File) Part(at int64) (Part, error) {
	if at < 0 || at >= max(f.Size, 1) {
		return Part{}, fmt.Errorf("the file has %d bytes", f.Size)
	}
	i := sort.Search(len(f.ends)-1, func(i int) bool { return f.ends[i] > at })
	data, err := f.chunk(i)
	if err != nil {
		return Part{}, err
	}
	p := Part{Size: uint64(f.Size), Chunks: uint64(len(f.list)), Index: uint64(i), Offset: uint64(f.ends[i]) - uint64(len(data)), Data: data}
	if len(f.list) > 1 {
		leaves := f.list.leaves()
		p.Root = objectstore.ListRoot(leaves)
		p.Path, err = objectstore.ProveLeaf(leaves, i)
	}
	return p, err
}

// Verify checks that the file with a name has these bytes at this offset.
func (p Part) Verify(name objectstore.Hash) error {
	if len(p.Data) > MaxChunk || p.Chunks > MaxChunks {
		return errors.New("the part is too large")
	}
	id := ChunkID(p.Data)
	if p.Chunks == 1 {
		if id != name || p.Index != 0 || p.Offset != 0 || p.Size != uint64(len(p.Data)) {
			return errors.New("the file has other bytes")
		}
		return nil
	}
	if named(p.Size, p.Chunks, p.Root) != name {
		return errors.New("it is a part of another file")
	}
	return objectstore.VerifyLeaf(p.Root, leaf(p.Offset, Chunk{uint32(len(p.Data)), id}), p.Index, p.Chunks, p.Path)
}
