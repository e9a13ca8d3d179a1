package wire

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"math"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// AppendRow appends the canonical CBOR array of cells (see [IsCell]) to dst. Text must be
// valid UTF-8, and a float finite and no negative zero. On an error, the first len(dst) bytes are unchanged.
func AppendRow(dst []byte, cells []any) ([]byte, error) {
	if len(cells) > MaxCells {
		return nil, fmt.Errorf("row of %d cells, at most %d are allowed", len(cells), MaxCells)
	}
	dst = appendHead(dst, majorArray, uint64(len(cells)))
	for i, cell := range cells {
		switch v := cell.(type) {
		case nil:
			dst = append(dst, cborNull)
		case int64:
			if v >= 0 {
				dst = appendHead(dst, majorUint, uint64(v))
			} else {
				dst = appendHead(dst, majorNegint, uint64(^v))
			}
		case string:
			if !utf8.ValidString(v) {
				return nil, fmt.Errorf("cell %d: text is not valid UTF-8", i)
			}
			dst = append(appendHead(dst, majorText, uint64(len(v))), v...)
		case []byte:
			dst = append(appendHead(dst, majorBytes, uint64(len(v))), v...)
		case bool:
			if v {
				dst = append(dst, cborTrue)
			} else {
				dst = append(dst, cborFalse)
			}
		case float64:
			if err := checkFloat(v); err != nil {
				return nil, fmt.Errorf("cell %d: %w", i, err)
			}
			dst = binary.BigEndian.AppendUint64(append(dst, cborDouble), math.Float64bits(v))
		case decimal.Decimal:
			var err error
			if dst, err = v.AppendCBOR(dst); err != nil {
				return nil, fmt.Errorf("cell %d: %w", i, err)
			}
		default:
			return nil, fmt.Errorf("cell %d is a %T; a cell can contain nil, int64, string, []byte, bool, float64 or decimal.Decimal", i, cell)
		}
	}
	return dst, nil
}

// DecodeRow returns the cells of a row. It accepts only rows that AppendRow writes, and
// returns ErrErased for the mark of an erased value. []byte cells share memory with data,
// which must not change afterwards.
func DecodeRow(data []byte) ([]any, error) { return DecodeRowInto([]any{}, data) }

// DecodeRowInto is DecodeRow that overwrites buf, if the cells fit.
func DecodeRowInto(buf []any, data []byte) ([]any, error) {
	if _, erased := ErasedHash(data); erased {
		return nil, ErrErased
	}
	major, n, at, err := readHead(data, 0)
	if err != nil {
		return nil, err
	}
	if major != majorArray || n > MaxCells {
		return nil, fmt.Errorf("a row is an array of at most %d cells", MaxCells)
	}
	// A cell has at least one byte, so a short input cannot ask for much memory.
	if n > uint64(len(data)-at) {
		return nil, errShort(0)
	}
	cells := buf[:0]
	if n > uint64(cap(buf)) {
		cells = make([]any, 0, n)
	}
	for range n {
		start := at
		var arg uint64
		if major, arg, at, err = readHead(data, at); err != nil {
			return nil, err
		}
		switch major {
		case majorUint, majorNegint:
			if arg > math.MaxInt64 {
				return nil, fmt.Errorf("integer at byte %d does not fit in 64 bits with a sign", start)
			}
			v := int64(arg)
			if major == majorNegint {
				v = ^v
			}
			cells = append(cells, v)
		case majorBytes, majorText:
			if arg > uint64(len(data)-at) {
				return nil, errShort(start)
			}
			body := data[at : at+int(arg) : at+int(arg)]
			at += int(arg)
			if major == majorBytes {
				cells = append(cells, body)
				continue
			}
			if !utf8.Valid(body) {
				return nil, fmt.Errorf("%w: text at byte %d is not valid UTF-8", ErrNotCanonical, start)
			}
			cells = append(cells, string(body))
		default:
			var cell any
			switch data[start] {
			case cborNull:
			case cborFalse, cborTrue:
				cell = data[start] == cborTrue
			case cborDouble, cborFraction:
				if cell, at, err = readNumber(data, start); err != nil {
					return nil, err
				}
			default:
				return nil, fmt.Errorf("%w: byte 0x%02x at %d does not begin a cell", ErrNotCanonical, data[start], start)
			}
			cells = append(cells, cell)
		}
	}
	if at != len(data) {
		return nil, fmt.Errorf("%w: %d bytes after the row", ErrNotCanonical, len(data)-at)
	}
	return cells, nil
}

// ErrErased is returned when a value that was erased is read. Its hash is still stored
// and can be proven.
var ErrErased error = fault.New(fault.Erased, "A replica of the ledger from before the erasure may still have the value.", "the value was erased")

// erasedHead is the first byte of an erased value's mark: CBOR's "undefined", which
// neither Marshal nor AppendRow ever writes.
const erasedHead = 0xf7

// Erased returns the mark that replaces an erased value. It has the value's hash in the
// state map. DecodeRow returns ErrErased for the mark, so code that does not decode rows
// can treat the mark like any value.
func Erased(hash [sha256.Size]byte) []byte {
	return append([]byte{erasedHead}, hash[:]...)
}

// ErasedHash returns the hash in the mark of an erased value; ok is false for any other
// value.
func ErasedHash(value []byte) (hash [sha256.Size]byte, ok bool) {
	if len(value) != 1+len(hash) || value[0] != erasedHead {
		return hash, false
	}
	return [sha256.Size]byte(value[1:]), true
}
