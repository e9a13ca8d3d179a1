package wire

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/decimal"
)

// The tag bytes of key elements. As in SQLite, INTEGER sorts before TEXT and TEXT before
// BLOB. All tags are below 0xff; see [KeyPrefixEnd].
const (
	tagInt  = 0x01
	tagText = 0x02
	tagBlob = 0x03

	// A column has one type, so these are never compared with another tag.
	tagBool    = 0x04
	tagFloat   = 0x05
	tagDecimal = 0x06
)

const (
	keyEnd    = 0x00 // ends a text or blob
	keyEscape = 0xff // follows a 0x00 inside a blob
)

var errKeyLong = fmt.Errorf("key is longer than %d bytes", MaxKey)

// AppendKey appends the elements vals, which are cells, to the key dst. Comparing
// two keys with bytes.Compare is the same as comparing their elements in SQLite's BINARY
// order. AppendKey refuses nil, text with a NUL or invalid UTF-8, and a result longer
// than [MaxKey].
//
// An int64 is 0x01 and 8 bytes, big-endian, with the sign bit flipped. Text is 0x02, the
// text, and 0x00. A blob is 0x03, the bytes, and 0x00; each 0x00 inside the blob is
// followed by 0xff. Booleans, floats and decimals sort by value, and equal decimals by scale.
func AppendKey(dst []byte, vals ...any) ([]byte, error) {
	if dst == nil && len(vals) > 0 {
		dst = make([]byte, 0, keySize(vals))
	}
	for i, v := range vals {
		switch v := v.(type) {
		case int64:
			dst = AppendKeyInt(dst, v)
		case string:
			if strings.IndexByte(v, 0) >= 0 || !utf8.ValidString(v) {
				return nil, fmt.Errorf("key element %d: text is not valid UTF-8 or has a NUL", i)
			}
			dst = append(dst, tagText)
			dst = append(dst, v...)
			dst = append(dst, keyEnd)
		case []byte:
			dst = appendKeyBlob(dst, v)
		case bool:
			if dst = append(dst, tagBool, 0); v {
				dst[len(dst)-1] = 1
			}
		case float64:
			if err := checkFloat(v); err != nil {
				return nil, fmt.Errorf("key element %d: %w", i, err)
			}
			dst = appendKeyFloat(dst, v)
		case decimal.Decimal:
			var err error
			if dst, err = appendKeyDecimal(dst, v); err != nil {
				return nil, fmt.Errorf("key element %d: %w", i, err)
			}
		case nil:
			return nil, fmt.Errorf("key element %d is NULL, which a key cannot contain", i)
		default:
			// With %T, the elements of all keys would escape to the heap.
			return nil, fmt.Errorf("key element %d is a %v; a key can contain int64, string, []byte, bool, float64 and decimal.Decimal", i, reflect.TypeOf(v))
		}
	}
	if len(dst) > MaxKey {
		return nil, errKeyLong
	}
	return dst, nil
}

// keySize estimates the bytes of a key.
func keySize(vals []any) (size int) {
	for _, v := range vals {
		switch v := v.(type) {
		case string:
			size += len(v) + 2
		case []byte:
			size += len(v) + 2
		default:
			size += 9
		}
	}
	return size
}

// AppendKeyInt is AppendKey for one integer. It cannot fail, so the caller checks MaxKey.
func AppendKeyInt(dst []byte, v int64) []byte {
	return binary.BigEndian.AppendUint64(append(dst, tagInt), uint64(v)^1<<63)
}

func appendKeyBlob(dst, v []byte) []byte {
	dst = append(dst, tagBlob)
	for {
		i := bytes.IndexByte(v, 0)
		if i < 0 {
			return append(append(dst, v...), keyEnd)
		}
		dst = append(append(dst, v[:i+1]...), keyEscape)
		v = v[i+1:]
	}
}

// KeyPrefixEnd returns the upper bound for a scan of all keys that begin with the
// elements of prefix: the first key after them.
func KeyPrefixEnd(prefix []byte) []byte {
	end := make([]byte, len(prefix)+1)
	copy(end, prefix)
	end[len(prefix)] = 0xff
	return end
}

// DecodeKey returns the elements of a key as cells. They do not share
// memory with key. It accepts only keys that AppendKey writes, and no empty key.
func DecodeKey(key []byte) ([]any, error) { return DecodeKeyInto(make([]any, 0, 4), key) }

// DecodeKeyInto is DecodeKey that overwrites buf, if the cells fit.
func DecodeKeyInto(buf []any, key []byte) ([]any, error) {
	if len(key) == 0 {
		return nil, errors.New("key is empty")
	}
	if len(key) > MaxKey {
		return nil, errKeyLong
	}
	vals := buf[:0]
	for at := 0; at < len(key); {
		tag := key[at]
		at++
		if tag == tagInt {
			if len(key)-at < 8 {
				return nil, errShort(at - 1)
			}
			vals = append(vals, int64(binary.BigEndian.Uint64(key[at:])^1<<63))
			at += 8
			continue
		}
		if tag != tagText && tag != tagBlob {
			cell, next, err := readKeyTyped(key, at)
			if err != nil {
				return nil, err
			}
			vals, at = append(vals, cell), next
			continue
		}
		end := bytes.IndexByte(key[at:], keyEnd)
		if end < 0 {
			return nil, errShort(at - 1)
		}
		if tag == tagText {
			if !utf8.Valid(key[at : at+end]) {
				return nil, fmt.Errorf("%w: key text at byte %d is not valid UTF-8", ErrNotCanonical, at)
			}
			vals = append(vals, string(key[at:at+end]))
			at += end + 1
			continue
		}
		blob, next, err := readKeyBlob(key, at)
		if err != nil {
			return nil, err
		}
		vals = append(vals, blob)
		at = next
	}
	return vals, nil
}

// readKeyTyped reads the boolean, float or decimal at key[at], after its tag, and returns the index after it.
func readKeyTyped(key []byte, at int) (any, int, error) {
	switch key[at-1] {
	case tagBool:
		if at == len(key) || key[at] > 1 {
			return nil, 0, fmt.Errorf("%w: the boolean at byte %d of a key", ErrNotCanonical, at-1)
		}
		return key[at] == 1, at + 1, nil
	case tagFloat:
		return readKeyFloat(key, at)
	case tagDecimal:
		return readKeyDecimal(key, at)
	}
	return nil, 0, fmt.Errorf("key element at byte %d has the unknown tag 0x%02x", at-1, key[at-1])
}

// readKeyBlob reads the escaped blob at key[at] and returns the index after it.
func readKeyBlob(key []byte, at int) ([]byte, int, error) {
	start := at
	blob := []byte{}
	for {
		i := bytes.IndexByte(key[at:], 0)
		if i < 0 {
			return nil, 0, errShort(start - 1)
		}
		blob = append(blob, key[at:at+i]...)
		at += i + 1
		if at == len(key) || key[at] != keyEscape {
			return blob, at, nil
		}
		blob = append(blob, 0)
		at++
	}
}
