package objectstore

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"iter"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

// The packed form of a list has its leaves one after the other, each in its short form if it has one. These bytes are cut into pieces of
// pieceOfList bytes, and each piece is compressed by itself. A list is packed once: replicas send and store the pieces as they are.

const (
	// leastPacked is the size in bytes from which a list is packed, and leastPackedLeaf the average size that its leaves must have. A
	// stored packed list has a hash for each leaf, which outweighs the gain for small leaves.
	leastPacked     = 64 << 10
	leastPackedLeaf = 4 << 10

	// maxPackedPiece bounds a compressed piece. Zstandard adds a few bytes to data that does not compress.
	maxPackedPiece = pieceOfList + 64
	// pieceWindow is the largest Zstandard window of a piece.
	pieceWindow = 64 << 10

	// sizeBytes is the length of a count or a size in an outline, and in the output of WritePacked.
	sizeBytes = 4

	// cborMajorShift and cborBytes tell a CBOR byte string by its first byte.
	cborMajorShift = 5
	cborBytes      = 2
)

var pieceEncoder = sync.OnceValues(func() (*zstd.Encoder, error) {
	return zstd.NewWriter(nil, zstd.WithEncoderLevel(zstd.SpeedFastest), zstd.WithWindowSize(pieceWindow), zstd.WithEncoderCRC(false))
})

var pieceDecoder = sync.OnceValues(func() (*zstd.Decoder, error) {
	return zstd.NewReader(nil, zstd.WithDecoderMaxMemory(pieceWindow))
})

// IsWorthPacking reports whether the list is large enough to be stored and sent in its packed form.
func (l *List) IsWorthPacking() bool {
	return l.body >= max(leastPacked, l.Len()*leastPackedLeaf)
}

// packedPieces yields the compressed pieces of the list. It packs the list unless they are at hand.
func (l *List) packedPieces() iter.Seq2[[]byte, error] {
	if l.packed != nil {
		return l.packed
	}
	return func(yield func([]byte, error) bool) {
		if err := l.pack(func(piece []byte) bool { return yield(piece, nil) }); err != nil {
			yield(nil, err)
		}
	}
}

// pack calls yield for each compressed piece, until it returns false.
func (l *List) pack(yield func(piece []byte) bool) error {
	encoder, err := pieceEncoder()
	if err != nil {
		return err
	}

	var pending, short []byte
	size := 0
	for leaf, err := range l.Leaves() {
		if err != nil {
			return err
		}
		size += encodedSize(leaf)
		var isShortened bool
		if short, isShortened = shortenLeaf(short[:0], leaf); isShortened && len(short) < len(leaf.Beside)+len(leaf.Data) {
			pending = wire.AppendBytes(pending, short)
		} else {
			pending = appendLeaf(pending, leaf)
		}

		done := 0
		for ; len(pending)-done > pieceOfList; done += pieceOfList {
			if !yield(encoder.EncodeAll(pending[done:done+pieceOfList], nil)) {
				return nil
			}
		}
		pending = slices.Delete(pending, 0, done)
	}

	if size != l.body {
		return fmt.Errorf("pack list %s: its leaves have changed since they were hashed", l.root.Short())
	}
	yield(encoder.EncodeAll(pending, nil))
	return nil
}

// unpackLeaves calls yield for each leaf in some pieces, until it returns false. The leaves must have the given number and encoded size.
// It returns an error of pieces as it is, and any other one as a malformedError.
func unpackLeaves(pieces iter.Seq2[[]byte, error], count, body int, yield func(Leaf) bool) error {
	decoder, err := pieceDecoder()
	if err != nil {
		return err
	}

	var rest, plain []byte
	room := body // a short form is smaller than its leaf
	for piece, err := range pieces {
		if err != nil {
			return err
		}
		if plain != nil && len(plain) != pieceOfList {
			return malformed("a piece follows its last one")
		}
		plain, err = decoder.DecodeAll(piece, plain[:0])
		if err != nil {
			return malformed("a piece cannot be decompressed: %w", err)
		}
		room -= len(plain)
		if len(plain) == 0 || len(plain) > pieceOfList || room < 0 {
			return malformed("a piece has a wrong size")
		}

		if isLargeLeaf := len(rest) > 4*pieceOfList; isLargeLeaf && cap(rest) < len(rest)+len(plain) {
			rest = slices.Grow(rest, min(3*len(rest), room+len(plain))) // append would copy it again after each quarter
		}
		rest = append(rest, plain...)
		for {
			leaf, size, err := readPackedLeaf(rest)
			if err != nil {
				return malformed("%w", err)
			}
			if size == 0 {
				break
			}
			rest = rest[size:]
			count--
			body -= encodedSize(leaf)
			if count < 0 || body < 0 {
				return malformed("it is longer than it says")
			}
			if !yield(leaf) {
				return nil
			}
		}
	}

	if len(rest) > 0 || count > 0 || body > 0 {
		return malformed("it is cut off, or has a malformed leaf")
	}
	return nil
}

// readPackedLeaf returns the first leaf in data, and the bytes that it takes there. They are 0 if more bytes may complete the leaf.
func readPackedLeaf(data []byte) (_ Leaf, size int, _ error) {
	if len(data) == 0 {
		return Leaf{}, 0, nil
	}
	if isShort := data[0]>>cborMajorShift == cborBytes; !isShort {
		leaf, rest, err := readLeaf(data)
		if err != nil {
			return Leaf{}, 0, nil
		}
		return leaf, len(data) - len(rest), nil
	}

	short, rest, err := wire.ReadBytes(data)
	if err != nil {
		return Leaf{}, 0, nil
	}
	leaf, err := expandLeaf(short)
	return leaf, len(data) - len(rest), err
}

// malformedError says that some bytes are not the packed form of a list.
type malformedError struct{ error }

func malformed(what string, args ...any) error {
	return malformedError{fmt.Errorf("unpack list: "+what, args...)}
}

// WritePacked writes the packed form of a list that is not empty, for UnpackList. Unlike WriteTo, it does not check the leaves of a
// list that is stored in this form.
func (l *List) WritePacked(w io.Writer) error {
	data := binary.BigEndian.AppendUint32(nil, uint32(l.Len()))
	data = binary.BigEndian.AppendUint32(data, uint32(l.body))
	for piece, err := range l.packedPieces() {
		if err != nil {
			return err
		}
		data = binary.BigEndian.AppendUint32(data, uint32(len(piece)))
		data = append(data, piece...)
		if _, err := w.Write(data); err != nil {
			return err
		}
		data = data[:0]
	}
	return nil
}

// UnpackList reads the output of WritePacked, and keeps data. Before it unpacks anything, it calls admit with the size that the list
// will have. The caller compares the root of the list with the one that it expects.
func UnpackList(data []byte, admit func(size int) error) (*List, error) {
	count, data, err := cutSize(data, MaxListLeaves)
	if err != nil {
		return nil, err
	}
	body, data, err := cutSize(data, MaxObject-headSize(count))
	if err != nil {
		return nil, err
	}
	if err := admit(headSize(count) + body); err != nil {
		return nil, err
	}

	pieces := piecesIn(data)
	var plain ListBuffer
	var unwritten error
	encoded := wire.AppendArray(nil, count)
	err = unpackLeaves(pieces, count, body, func(leaf Leaf) bool {
		encoded = appendLeaf(encoded, leaf)
		_, unwritten = plain.Write(encoded)
		encoded = encoded[:0]
		return unwritten == nil
	})
	if err := errors.Join(err, unwritten); err != nil {
		return nil, err
	}

	l, err := plain.List()
	if err != nil {
		return nil, err
	}
	l.packed = pieces
	return l, nil
}

// piecesIn yields the pieces in data, where each follows its length.
func piecesIn(data []byte) iter.Seq2[[]byte, error] {
	return func(yield func([]byte, error) bool) {
		for rest := data; len(rest) > 0; {
			size, after, err := cutSize(rest, min(maxPackedPiece, len(rest)-sizeBytes))
			if !yield(after[:size], err) || err != nil {
				return
			}
			rest = after[size:]
		}
	}
}

// cutSize reads a number from 1 to most.
func cutSize(data []byte, most int) (size int, rest []byte, _ error) {
	if len(data) < sizeBytes {
		return 0, nil, malformed("it is cut off")
	}
	n := binary.BigEndian.Uint32(data)
	if n == 0 || int64(n) > int64(most) {
		return 0, nil, malformed("it has the size %d, but only 1 to %d are possible", n, most)
	}
	return int(n), data[sizeBytes:], nil
}
