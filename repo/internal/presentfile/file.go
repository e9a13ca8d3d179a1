// Package presentfile reads and writes the cache of provisional blocks.
//
// The file has a line with its version, a sequence of CBOR byte strings, and the CRC-32 of all that. The strings are the header as JSON, the
// blocks, and one for each node with its id, kind and data. Nothing is synced, because the checksum reveals an incomplete file.
package presentfile

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"os"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// version must change with the layout of the file, and with the content or the index entries of provisional blocks.
const version = "provisional blocks 1\n"

var errUnreadable = errors.New("the cache of provisional blocks is damaged, or has another version")

// A File has the provisional blocks of the first steps that wait for one branch.
type File struct {
	Header
	Blocks []byte               // see objectstore.DB.ExportHeld
	Nodes  []objectstore.Loaded // that the blocks have added to the state
}

// A Header says from what the blocks were made, and with which result.
type Header struct {
	Branch     objectstore.Hash
	Input      objectstore.Hash // a digest of the head, the directory and the steps
	Steps      int
	FirstSteps int // the steps of the first run; later runs have added the others

	Last   objectstore.Hash   // the newest block
	Omits  bool               // a transaction has not succeeded
	Failed []sqlcontract.Once // a transaction that needs one of these must not run

	StoredLists []objectstore.Hash // lists of the blocks that the file may lack, because the store had them
}

// Write replaces a file. It makes no temporary one, which could keep erased values after a crash.
func Write(path string, f *File) error {
	header, err := json.Marshal(f.Header)
	if err != nil {
		return err
	}
	data := wire.AppendBytes([]byte(version), header)
	data = wire.AppendBytes(data, f.Blocks)
	for _, n := range f.Nodes {
		data = wire.AppendBytes(data, slices.Concat(n.ID[:], []byte{byte(n.Kind)}, n.Data))
	}
	data = binary.BigEndian.AppendUint32(data, crc32.ChecksumIEEE(data))

	if err := os.RemoveAll(path); err != nil { // it may be a link
		return err
	}
	return os.WriteFile(path, data, 0o600)
}

// Read reads and checks a file.
func Read(path string) (*File, error) {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	end := len(data) - crc32.Size
	if end < 0 || binary.BigEndian.Uint32(data[end:]) != crc32.ChecksumIEEE(data[:end]) {
		return nil, errUnreadable
	}
	rest, hasVersion := bytes.CutPrefix(data[:end], []byte(version))
	if !hasVersion {
		return nil, errUnreadable
	}

	header, rest, err := wire.ReadBytes(rest)
	if err != nil {
		return nil, err
	}
	f := &File{}
	if err := json.Unmarshal(header, &f.Header); err != nil {
		return nil, err
	}
	if f.Blocks, rest, err = wire.ReadBytes(rest); err != nil {
		return nil, err
	}
	for len(rest) > 0 {
		var node []byte
		if node, rest, err = wire.ReadBytes(rest); err != nil {
			return nil, err
		}
		const kindAt = objectstore.HashSize
		if len(node) <= kindAt {
			return nil, errUnreadable
		}
		f.Nodes = append(f.Nodes, objectstore.Loaded{ID: objectstore.Hash(node), Kind: objectstore.Kind(node[kindAt]), Data: node[kindAt+1:]})
	}
	return f, nil
}
