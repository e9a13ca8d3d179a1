package decimal

import (
	"bytes"
	"database/sql/driver"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"math/big"
	"strconv"
)

// MarshalText returns the bytes of String. So a Decimal is a string in JSON, which no reader rounds.
func (d Decimal) MarshalText() ([]byte, error) { return []byte(d.String()), nil }

// UnmarshalText reads what Parse reads.
func (d *Decimal) UnmarshalText(text []byte) error { return d.Scan(text) }

// UnmarshalJSON reads a string or a number. null leaves d unchanged.
func (d *Decimal) UnmarshalJSON(data []byte) error {
	text := string(data)
	if text == "null" {
		return nil
	}
	if bytes.HasPrefix(data, []byte(`"`)) {
		if err := json.Unmarshal(data, &text); err != nil {
			return err
		}
	}
	return d.Scan(text)
}

// Value implements [driver.Valuer]. It returns the text of d.
func (d Decimal) Value() (driver.Value, error) { return d.String(), nil }

// Scan implements [database/sql.Scanner]. It reads a text, an int64, a float64 or a Decimal. Use sql.Null[Decimal] for a column
// that may be NULL.
func (d *Decimal) Scan(src any) error {
	var read Decimal
	var err error
	switch v := src.(type) {
	case Decimal:
		read = v
	case int64:
		read = FromInt(v)
	case float64:
		read, err = Parse(strconv.FormatFloat(v, 'e', -1, 64))
	case string:
		read, err = Parse(v)
	case []byte:
		read, err = Parse(string(v))
	case nil:
		err = errors.New("decimal: cannot scan NULL")
	default:
		err = fmt.Errorf("decimal: cannot scan a %T", src)
	}
	if err == nil {
		*d = read
	}
	return err
}

// The first bytes of CBOR items (RFC 8949).
const (
	cborUint     = 0x00
	cborNegint   = 0x20
	cborBytes    = 0x40
	cborPair     = 0x82
	cborBignum   = 0xc2 // the next tag is that of a negative bignum
	cborFraction = 0xc4
)

// MarshalCBOR returns d as a decimal fraction of RFC 8949: tag 4 with the negated scale and the coefficient, each in its shortest
// form. It fails if d has more than [MaxDigits] digits.
func (d Decimal) MarshalCBOR() ([]byte, error) { return d.AppendCBOR(make([]byte, 0, 16)) }

// AppendCBOR appends the result of [Decimal.MarshalCBOR] to dst.
func (d Decimal) AppendCBOR(dst []byte) ([]byte, error) {
	negative, whole, fraction := d.parts()
	scale := len(fraction)
	if max(len(whole), 1)+scale > MaxDigits {
		return nil, fmt.Errorf("decimal: cannot encode more than %d digits", MaxDigits)
	}
	data := appendInt(append(dst, cborFraction, cborPair), int64(-scale))
	if n, ok := d.small(scale); ok {
		return appendInt(data, n), nil
	}
	n, major, tag := d.big(scale), byte(cborUint), byte(cborBignum)
	if negative {
		n, major, tag = n.Not(n), cborNegint, cborBignum+1
	}
	if n.IsUint64() {
		return appendHead(data, major, n.Uint64()), nil
	}
	magnitude := n.Bytes()
	return append(appendHead(append(data, tag), cborBytes, uint64(len(magnitude))), magnitude...), nil
}

// UnmarshalCBOR reads exactly the bytes that MarshalCBOR writes.
func (d *Decimal) UnmarshalCBOR(data []byte) error {
	major, scale, rest := readHead(bytes.TrimPrefix(data, []byte{cborFraction, cborPair}))
	if major == cborNegint {
		scale++
	}
	if len(data) > MaxDigits || scale > MaxDigits || len(rest) == 0 {
		return errCBOR
	}
	var read Decimal
	if major, n, _ := readHead(rest); major == cborUint && n < 1<<63 {
		read = New(int64(n), int(scale))
	} else if major == cborNegint && n < 1<<63 {
		read = New(^int64(n), int(scale))
	} else {
		coefficient, negative := new(big.Int).SetUint64(n), major == cborNegint
		if rest[0]&^1 == cborBignum {
			_, _, magnitude := readHead(rest[1:])
			coefficient, negative = coefficient.SetBytes(magnitude), rest[0] != cborBignum
		}
		if negative {
			coefficient.Not(coefficient)
		}
		read = fromDigits(negative, coefficient.Abs(coefficient).Append(nil, 10), int(scale))
	}
	if again, err := read.MarshalCBOR(); err != nil || !bytes.Equal(again, data) {
		return errCBOR
	}
	*d = read
	return nil
}

var errCBOR = errors.New("decimal: not the canonical CBOR of a decimal fraction")

func appendInt(data []byte, n int64) []byte {
	if n < 0 {
		return appendHead(data, cborNegint, uint64(^n))
	}
	return appendHead(data, cborUint, uint64(n))
}

func appendHead(data []byte, major byte, n uint64) []byte {
	switch {
	case n < 24:
		return append(data, major|byte(n))
	case n < 1<<8:
		return append(data, major|24, byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(data, major|25), uint16(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(data, major|26), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(data, major|27), n)
}

// readHead reads what appendHead writes. Other bytes give some result, which the caller refuses when it encodes again.
func readHead(data []byte) (major byte, n uint64, rest []byte) {
	if len(data) == 0 {
		return 0, 0, nil
	}
	major, info, rest := data[0]&0xe0, data[0]&0x1f, data[1:]
	if info < 24 {
		return major, uint64(info), rest
	}
	size := min(1<<(info-24), len(rest))
	for _, b := range rest[:size] {
		n = n<<8 | uint64(b)
	}
	return major, n, rest[size:]
}
