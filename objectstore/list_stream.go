package objectstore

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"iter"
	"os"
	"runtime"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/gcpace"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// longList is the size from which a list is neither held in memory, nor stored as one value.
const longList = 8 << 20

// A List is a list object whose leaves are read one at a time, so that it need not be in memory. The change list of a million rows has
// about 170 MB.
type List struct {
	leaves  iter.Seq2[Leaf, error]
	hashes  []Hash // of the leaves
	root    Hash
	body    int    // bytes of the encoded leaves
	data    []byte // the stored form, if it is at hand
	foreign bool   // it may lack data beside its leaves

	packed iter.Seq2[[]byte, error] // the pieces of the packed form, if they are at hand
}

// NewList reads leaves to compute their root. If they are large, it does not keep them, and each use of the list reads them again. The
// largest leaf does not count, because each use would have it in memory anyway.
func NewList(leaves iter.Seq2[Leaf, error]) (*List, error) {
	l := &List{leaves: leaves}
	var kept []Leaf
	largest, keeps := 0, true
	for leaf, err := range leaves {
		if err != nil {
			return nil, err
		}
		if l.count(leaf); l.long() {
			gcpace.Bulk()
		}
		largest = max(largest, len(leaf.Data)+len(leaf.Beside))
		if keeps = keeps && l.body-largest <= longList; keeps {
			kept = append(kept, leaf)
		} else {
			kept = nil
		}
	}
	if l.root = object.RootOf(l.hashes); keeps {
		l.leaves = each(kept)
	}
	return l, nil
}

// ListOf returns the list of leaves that are in memory.
func ListOf(leaves []Leaf) *List {
	l := &List{leaves: each(leaves), hashes: make([]Hash, 0, len(leaves))}
	for _, leaf := range leaves {
		l.count(leaf)
	}
	l.root = object.RootOf(l.hashes)
	return l
}

func parseList(data []byte) (*List, error) {
	leaves, err := DecodeList(data)
	if err != nil {
		return nil, err
	}
	l := ListOf(leaves)
	l.data, l.foreign = data, true
	return l, nil
}

func each(leaves []Leaf) iter.Seq2[Leaf, error] {
	return func(yield func(Leaf, error) bool) {
		for _, leaf := range leaves {
			if !yield(leaf, nil) {
				return
			}
		}
	}
}

func (l *List) count(leaf Leaf) {
	l.hashes = append(l.hashes, leaf.Hash())
	l.body += encodedSize(leaf)
}

// encodedSize returns the bytes that appendLeaf appends.
func encodedSize(leaf Leaf) int {
	return headSize(2) + headSize(len(leaf.Data)) + len(leaf.Data) + headSize(len(leaf.Beside)) + len(leaf.Beside)
}

// headSize returns the bytes before the n elements of a CBOR array or byte string.
func headSize(n int) int { return len(wire.AppendArray(make([]byte, 0, 9), n)) }

func (l *List) long() bool { return l.body > longList }

// Root returns the id of the list, see ListRoot.
func (l *List) Root() Hash { return l.root }

// Len returns the number of leaves.
func (l *List) Len() int { return len(l.hashes) }

// Size returns the length of the stored form. An empty list has none.
func (l *List) Size() int {
	if l.Len() == 0 {
		return 0
	}
	return headSize(l.Len()) + l.body
}

// Leaves yields the leaves in order, and ends after an error. The caller may keep them, but must not modify them.
func (l *List) Leaves() iter.Seq2[Leaf, error] {
	if !l.long() {
		return l.leaves
	}
	return func(yield func(Leaf, error) bool) {
		l.leaves(func(leaf Leaf, err error) bool {
			gcpace.Bulk()
			return yield(leaf, err)
		})
	}
}

// Metered returns the same list, but reading a leaf calls count with the size of the leaf in bytes.
func (l *List) Metered(count func(bytes int)) *List {
	metered := *l
	metered.leaves = func(yield func(Leaf, error) bool) {
		l.leaves(func(leaf Leaf, err error) bool {
			count(len(leaf.Data) + len(leaf.Beside))
			return yield(leaf, err)
		})
	}
	return &metered
}

// All returns all leaves at once.
func (l *List) All() (all []Leaf, _ error) {
	all = slices.Grow(all, l.Len())
	for leaf, err := range l.Leaves() {
		if err != nil {
			return nil, err
		}
		all = append(all, leaf)
	}
	return all, nil
}

// WriteTo writes the stored form of the list, see EncodeList.
func (l *List) WriteTo(w io.Writer) (written int64, _ error) {
	if l.data != nil {
		n, err := w.Write(l.data)
		return int64(n), err
	}
	data := wire.AppendArray(nil, l.Len())
	for leaf, err := range l.Leaves() {
		if err != nil {
			return written, err
		}
		data = appendLeaf(data, leaf)
		n, err := w.Write(data)
		if written, data = written+int64(n), data[:0]; err != nil {
			return written, err
		}
	}
	return written, nil
}

// Bytes returns the whole stored form. The caller must not modify it.
func (l *List) Bytes() ([]byte, error) {
	if l.data != nil {
		return l.data, nil
	}
	data := bytes.NewBuffer(make([]byte, 0, l.Size()))
	_, err := l.WriteTo(data)
	return data.Bytes(), err
}

// A ListBuffer takes the stored form of a list as it arrives. It moves a long one to a temporary file, which lives as long as the List.
// The zero value is empty.
type ListBuffer struct {
	parts [][]byte // until there is a file; one growing slice would be copied again and again
	file  *os.File
	size  int64
}

// Write implements io.Writer.
func (b *ListBuffer) Write(p []byte) (int, error) {
	if b.size <= longList && b.size+int64(len(p)) > longList {
		b.createFile()
	}
	b.size += int64(len(p))
	if b.file == nil {
		b.parts = append(b.parts, bytes.Clone(p))
		return len(p), nil
	}

	unwritten := append(b.parts, p)
	b.parts = nil
	for _, part := range unwritten {
		if _, err := b.file.Write(part); err != nil {
			return 0, fault.MarkOS(err)
		}
	}
	return len(p), nil
}

// joined returns the bytes that are in memory.
func (b *ListBuffer) joined() []byte {
	if len(b.parts) == 1 {
		return b.parts[0]
	}
	return bytes.Join(b.parts, nil)
}

func (b *ListBuffer) createFile() {
	file, err := tempdir.File()
	if err != nil {
		return // without a folder for temporary files, the list stays in memory
	}
	b.file = file
}

// List returns the list that was written. Like DecodeList, it accepts only the exact form.
func (b *ListBuffer) List() (*List, error) {
	if b.file == nil {
		return parseList(b.joined())
	}
	l, err := NewList(func(yield func(Leaf, error) bool) {
		defer runtime.KeepAlive(b)
		if err := scanList(io.NewSectionReader(b.file, 0, b.size), yield); err != nil {
			yield(Leaf{}, fmt.Errorf("read list: %w", err))
		}
	})
	if err == nil {
		l.foreign = true
	}
	return l, err
}

// scanList is DecodeList for a file.
func scanList(file io.Reader, yield func(Leaf, error) bool) error {
	var leaf Leaf
	var malformed error
	count, found := -1, -1 // the first token is the head of the array
	s := bufio.NewScanner(file)
	s.Buffer(make([]byte, 2*pieceOfList), MaxObject+1)
	s.Split(func(data []byte, _ bool) (int, []byte, error) {
		var rest []byte
		if len(data) == 0 {
			return 0, nil, nil
		} else if found < 0 {
			count, rest, malformed = wire.ReadArray(data)
		} else {
			leaf, rest, malformed = readLeaf(data)
		}
		if malformed != nil {
			return 0, nil, nil // more bytes may complete it
		}
		return len(data) - len(rest), data, nil
	})
	for s.Scan() {
		if found++; found > min(count, MaxListLeaves) {
			return errors.New("it has too many leaves")
		}
		if found > 0 && !yield(Leaf{Data: bytes.Clone(leaf.Data), Beside: bytes.Clone(leaf.Beside)}, nil) {
			return nil
		}
	}
	if err := cmp.Or(fault.MarkOS(s.Err()), malformed); err != nil || found == count {
		return err
	}
	return fmt.Errorf("it ends after %d of %d leaves", found, count)
}
