package gitstore

import (
	"bufio"
	"bytes"
	"compress/zlib"
	"crypto/sha1"
	"encoding/binary"
	"errors"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"

	"github.com/go-git/go-git/v5/plumbing"
	"github.com/go-git/go-git/v5/plumbing/format/idxfile"

	"github.com/aergo-git/aergo-git/internal/base/atomicfile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
)

// packHeader is the size of the signature, the version and the number of objects (https://git-scm.com/docs/gitformat-pack).
const packHeader = 12

// A newPack collects objects in a temporary file, because a pack begins with their number. go-git's encoder holds them all in memory.
type newPack struct {
	entries *os.File // nil until the first object
	size    uint64
	has     map[plumbing.Hash]bool
	index   idxfile.Writer

	entry      bytes.Buffer
	compressor *zlib.Writer
}

func (p *newPack) add(kind plumbing.ObjectType, content []byte) (id plumbing.Hash, err error) {
	if p.entries == nil {
		if p.entries, err = tempdir.File(); err != nil {
			return id, fault.MarkOS(err)
		}
		p.has = map[plumbing.Hash]bool{}
		p.compressor = zlib.NewWriter(nil)
	}
	id = plumbing.ComputeHash(kind, content)
	if p.has[id] {
		return id, nil
	}

	p.entry.Reset()
	p.entry.Write(entryHeader(kind, len(content)))
	p.compressor.Reset(&p.entry)
	if _, err := p.compressor.Write(content); err != nil {
		return id, err
	}
	if err := p.compressor.Close(); err != nil {
		return id, err
	}
	if _, err := p.entries.Write(p.entry.Bytes()); err != nil {
		return id, fault.MarkOS(err)
	}

	p.has[id] = true
	p.index.Add(id, packHeader+p.size, crc32.ChecksumIEEE(p.entry.Bytes()))
	p.size += uint64(p.entry.Len())
	return id, nil
}

// entryHeader encodes the type and the lowest four bits of the size in one byte, which the other bits follow.
func entryHeader(kind plumbing.ObjectType, size int) []byte {
	first := byte(kind)<<4 | byte(size&15)
	if size < 16 {
		return []byte{first}
	}
	return binary.AppendUvarint([]byte{first | 0x80}, uint64(size>>4))
}

// write is a PackWriter.
func (p *newPack) write(pack, index io.Writer) (sum plumbing.Hash, err error) {
	digest := sha1.New()
	header := binary.BigEndian.AppendUint32([]byte("PACK\x00\x00\x00\x02"), uint32(len(p.has)))
	content := io.MultiReader(bytes.NewReader(header), io.NewSectionReader(p.entries, 0, int64(p.size)))
	if _, err := io.Copy(io.MultiWriter(pack, digest), content); err != nil {
		return sum, err
	}
	digest.Sum(sum[:0])
	if _, err := pack.Write(sum[:]); err != nil {
		return sum, err
	}
	return sum, WriteIndex(index, &p.index, sum)
}

func (p *newPack) close() {
	if p.entries != nil {
		_ = p.entries.Close() // it is temporary
	}
}

// WriteIndex writes the index of a pack, whose entries were all added.
func WriteIndex(to io.Writer, entries *idxfile.Writer, sum plumbing.Hash) error {
	if err := entries.OnFooter(sum); err != nil {
		return err
	}
	all, err := entries.Index()
	if err != nil {
		return err
	}
	_, err = idxfile.NewEncoder(to).Encode(all)
	return err
}

// addPack adds a pack to a repository on this machine.
func addPack(dir string, write PackWriter) (err error) {
	packs := filepath.Join(dir, "objects", "pack")
	if err := os.MkdirAll(packs, 0o777); err != nil {
		return fault.MarkOS(err)
	}
	pack, err := os.CreateTemp(packs, "tmp_pack_")
	if err != nil {
		return fault.MarkOS(err)
	}
	defer os.Remove(pack.Name()) // after the rename there is nothing to remove

	var index bytes.Buffer
	sum, err := fillPack(pack, &index, write)
	if err := errors.Join(err, pack.Close()); err != nil {
		return fault.MarkOS(err)
	}
	name := filepath.Join(packs, "pack-"+sum.String())
	if err := atomicfile.Replace(name+".idx", index.Bytes(), 0o644); err != nil { // first, because go-git fails at a pack without one
		return fault.MarkOS(err)
	}
	if err := os.Rename(pack.Name(), name+".pack"); err != nil {
		return fault.MarkOS(err)
	}
	return fault.MarkOS(atomicfile.SyncFolder(packs))
}

func fillPack(pack *os.File, index io.Writer, write PackWriter) (plumbing.Hash, error) {
	buffered := bufio.NewWriterSize(pack, 1<<20)
	sum, err := write(buffered, index)
	if err != nil {
		return sum, err
	}
	if err := buffered.Flush(); err != nil {
		return sum, err
	}
	if err := pack.Chmod(0o644); err != nil {
		return sum, err
	}
	return sum, pack.Sync()
}
