package objectstore

import (
	"bytes"
	"encoding/binary"
	"errors"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// A leaf of a change list has two hashes for each row, which do not compress, and a new value that mostly repeats the old one. Its short
// form has neither. docs/formats/objects.md describes it.

const (
	// maxShortened is the size in bytes of the largest leaf that has a short form.
	maxShortened = 4 << 20

	changeLeafFields = 2 // position, rows
	changeRowFields  = 5 // key, and the length and the hash of both values
)

var errShortLeaf = errors.New("the short form of a leaf is malformed")

// changedRow is a row of a change leaf. A value is empty if the row does not exist.
type changedRow struct {
	key []byte
	old []byte
	new []byte
}

// shortenLeaf appends the short form of a leaf. It fails unless expandLeaf would return exactly that leaf. So it refuses leaves of
// other lists, and leaves with an erased or a wrong value.
func shortenLeaf(short []byte, l Leaf) (_ []byte, ok bool) {
	if len(l.Data)+len(l.Beside) > maxShortened {
		return short, false
	}

	listed := leafScanner{rest: l.Data}
	if listed.array() != changeLeafFields {
		return short, false
	}
	position := listed.position()
	count := listed.array()
	values := leafScanner{rest: l.Beside}
	if values.array() != 2*count || count == 0 {
		return short, false
	}

	for _, n := range []uint64{uint64(len(l.Data)), uint64(len(l.Beside)), position, uint64(count)} {
		short = binary.AppendUvarint(short, n)
	}
	var previousKey, wanted []byte
	for range count {
		var row changedRow
		row.old = values.bytes()
		row.new = values.bytes()
		entry := listed.rest
		listed.array()
		row.key = listed.bytes()

		wanted = row.appendListed(wanted[:0])
		listed.rest, ok = bytes.CutPrefix(entry, wanted)
		if !ok || values.failed {
			return short, false
		}

		short = appendDifference(short, previousKey, row.key)
		short = appendSized(short, row.old)
		short = appendDifference(short, row.old, row.new)
		previousKey = row.key
	}
	return short, listed.isAtEnd() && values.isAtEnd()
}

// expandLeaf returns the leaf of a short form.
func expandLeaf(short []byte) (Leaf, error) {
	from := leafScanner{rest: short}
	dataSize := from.varint(maxShortened)
	besideSize := from.varint(maxShortened - dataSize)
	position := from.varint(MaxListLeaves)
	count := from.varint(dataSize)
	if from.failed {
		return Leaf{}, errShortLeaf
	}

	data := wire.AppendArray(make([]byte, 0, dataSize), changeLeafFields)
	data = wire.AppendUint(data, uint64(position))
	data = wire.AppendArray(data, count)
	beside := wire.AppendArray(make([]byte, 0, besideSize), 2*count)

	var row changedRow
	var previousKey []byte
	for range count {
		previousKey, row.key = row.key, previousKey
		row.key = from.difference(row.key[:0], previousKey)
		row.old = from.sized()
		row.new = from.difference(row.new[:0], row.old)

		data = row.appendListed(data)
		beside = wire.AppendBytes(beside, row.old)
		beside = wire.AppendBytes(beside, row.new)
		if from.failed || len(data) > dataSize || len(beside) > besideSize {
			return Leaf{}, errShortLeaf
		}
	}
	if !from.isAtEnd() || len(data) != dataSize || len(beside) != besideSize {
		return Leaf{}, errShortLeaf
	}
	return Leaf{Data: data, Beside: beside}, nil
}

// appendListed appends what the hashed part of a leaf says about the row.
func (r changedRow) appendListed(data []byte) []byte {
	data = wire.AppendArray(data, changeRowFields)
	data = wire.AppendBytes(data, r.key)
	data = appendListedValue(data, r.old)
	return appendListedValue(data, r.new)
}

func appendListedValue(data, value []byte) []byte {
	data = wire.AppendUint(data, uint64(len(value)))
	if len(value) == 0 {
		return wire.AppendBytes(data, nil)
	}
	hash := Sum(KindValue, value)
	return wire.AppendBytes(data, hash[:])
}

func appendSized(short, value []byte) []byte {
	short = binary.AppendUvarint(short, uint64(len(value)))
	return append(short, value...)
}

// appendDifference appends how many bytes a value shares with the beginning and with the end of base, and its bytes between them.
func appendDifference(short, base, value []byte) []byte {
	most := min(len(base), len(value))
	head := 0
	for head < most && base[head] == value[head] {
		head++
	}
	tail := 0
	for head+tail < most && base[len(base)-1-tail] == value[len(value)-1-tail] {
		tail++
	}

	short = binary.AppendUvarint(short, uint64(head))
	short = binary.AppendUvarint(short, uint64(tail))
	return appendSized(short, value[head:len(value)-tail])
}

// leafScanner reads items one after the other. After a malformed item, failed is set, and the results mean nothing.
type leafScanner struct {
	rest   []byte
	failed bool
}

func (s *leafScanner) isAtEnd() bool { return !s.failed && len(s.rest) == 0 }

func (s *leafScanner) advance(rest []byte, err error) {
	s.rest = rest
	s.failed = s.failed || err != nil
}

// array reads the head of a CBOR array.
func (s *leafScanner) array() int {
	n, rest, err := wire.ReadArray(s.rest)
	s.advance(rest, err)
	return n
}

// position reads a CBOR integer that can be the position of a transaction in its block.
func (s *leafScanner) position() uint64 {
	n, rest, err := wire.ReadUint(s.rest)
	s.advance(rest, err)
	s.failed = s.failed || n > MaxListLeaves
	return n
}

// bytes reads a CBOR byte string.
func (s *leafScanner) bytes() []byte {
	b, rest, err := wire.ReadBytes(s.rest)
	s.advance(rest, err)
	return b
}

// varint reads a number that is not greater than most.
func (s *leafScanner) varint(most int) int {
	n, size := binary.Uvarint(s.rest)
	if size <= 0 || n > uint64(most) {
		s.advance(nil, errShortLeaf)
		return 0
	}
	s.rest = s.rest[size:]
	return int(n)
}

// sized reads what appendSized has written.
func (s *leafScanner) sized() []byte {
	n := s.varint(maxShortened)
	if n > len(s.rest) {
		s.advance(nil, errShortLeaf)
		return nil
	}
	value := s.rest[:n]
	s.rest = s.rest[n:]
	return value
}

// difference reads what appendDifference has written, and appends the value.
func (s *leafScanner) difference(value, base []byte) []byte {
	head := s.varint(len(base))
	tail := s.varint(len(base) - head)
	value = append(value, base[:head]...)
	value = append(value, s.sized()...)
	return append(value, base[len(base)-tail:]...)
}
