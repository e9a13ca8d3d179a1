package wire

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
)

// appendKeyFloat appends the bits of f with the sign bit flipped, or all bits flipped if f is negative.
func appendKeyFloat(dst []byte, f float64) []byte {
	bits := math.Float64bits(f) ^ 1<<63
	if f < 0 {
		bits = ^math.Float64bits(f)
	}
	return binary.BigEndian.AppendUint64(append(dst, tagFloat), bits)
}

// readKeyFloat reads the float at key[at], after its tag, and returns the index after it.
func readKeyFloat(key []byte, at int) (any, int, error) {
	if len(key)-at < 8 {
		return nil, 0, errShort(at - 1)
	}
	bits := binary.BigEndian.Uint64(key[at:]) ^ 1<<63
	if bits>>63 == 1 {
		bits ^= 1<<63 - 1
	}
	f := math.Float64frombits(bits)
	return f, at + 8, checkFloat(f)
}

// The first two bytes of a decimal in a key.
const (
	keyZero = 0x8000
	keyBias = 0xc000 // plus e, for the number 0.d… × 10^e
)

// appendKeyDecimal appends the exponent, the significant digits in pairs and an end, all inverted if d is negative, and then the
// scale.
func appendKeyDecimal(dst []byte, d decimal.Decimal) ([]byte, error) {
	whole, fraction, _ := strings.Cut(d.Abs().String(), ".")
	if len(whole)+len(fraction) > decimal.MaxDigits {
		return nil, fmt.Errorf("a decimal has more than %d digits", decimal.MaxDigits)
	}
	digits, head := strings.TrimLeft(whole+fraction, "0"), keyZero
	if digits != "" {
		head = keyBias + len(digits) - len(fraction)
	}
	start := len(dst) + 1
	dst = binary.BigEndian.AppendUint16(append(dst, tagDecimal), uint16(head))
	for digits = strings.TrimRight(digits, "0"); digits != ""; digits = digits[min(2, len(digits)):] {
		pair := 1 + 10*(digits[0]-'0')
		if len(digits) > 1 {
			pair += digits[1] - '0'
		}
		dst = append(dst, pair)
	}
	dst = append(dst, keyEnd)
	if d.Sign() < 0 {
		for i := start; i < len(dst); i++ {
			dst[i] = ^dst[i]
		}
	}
	return binary.BigEndian.AppendUint16(dst, uint16(len(fraction))), nil
}

// readKeyDecimal reads the decimal at key[at], after its tag, and returns the index after it.
func readKeyDecimal(key []byte, at int) (any, int, error) {
	if len(key)-at < 5 {
		return nil, 0, errShort(at - 1)
	}
	text, invert := []byte("+0."), byte(0)
	if key[at] < keyZero>>8 {
		text[0], invert = '-', 0xff
	}
	pairs := bytes.IndexByte(key[at+2:], keyEnd^invert)
	next := at + 2 + pairs + 3
	if pairs < 0 || next > len(key) {
		return nil, 0, errShort(at - 1)
	}
	for _, b := range key[at+2:][:pairs] {
		pair := (b ^ invert) - 1
		text = append(text, '0'+pair/10, '0'+pair%10)
	}
	if pairs > 0 {
		exponent := int64(key[at]^invert)<<8 + int64(key[at+1]^invert) - keyBias
		text = strconv.AppendInt(append(bytes.TrimRight(text, "0"), 'e'), exponent, 10)
	}
	scale := int(binary.BigEndian.Uint16(key[next-2:]))
	if d, err := decimal.Parse(string(text)); err == nil && scale <= decimal.MaxDigits {
		d = d.Round(scale)
		if again, err := appendKeyDecimal(nil, d); err == nil && bytes.Equal(again, key[at-1:next]) {
			return d, next, nil
		}
	}
	return nil, 0, fmt.Errorf("%w: the decimal at byte %d of a key", ErrNotCanonical, at-1)
}
