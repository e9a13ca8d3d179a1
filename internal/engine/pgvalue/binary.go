package pgvalue

import (
	"encoding/hex"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

const (
	jsonbVersion = "\x01"
	negative     = 0x4000 // the sign of a numeric; higher ones are NaN and the infinities
	groupDigits  = 4      // a numeric has digits to the base 10000
)

// appendInts appends integers of size bytes each.
func appendInts(data []byte, size int, numbers ...int64) []byte {
	for _, n := range numbers {
		for i := size - 1; i >= 0; i-- {
			data = append(data, byte(n>>(8*i)))
		}
	}
	return data
}

func bit(b bool) int64 {
	if b {
		return 1
	}
	return 0
}

// Send is Output for the binary format.
func (t Sized) Send(v any) ([]byte, error) {
	cell, err := t.cell(v)
	if err != nil {
		return nil, err
	}
	size := int(t.Type.Size)
	switch x := cell.(type) {
	case bool:
		return appendInts(nil, 1, bit(x)), nil
	case int64:
		return appendInts(nil, size, x), nil
	case float64:
		if t.Type == Float4 {
			return appendInts(nil, size, int64(math.Float32bits(float32(x)))), nil
		}
		return appendInts(nil, size, int64(math.Float64bits(x))), nil
	case decimal.Decimal:
		return sendNumeric(x), nil
	case []byte:
		return append([]byte{}, x...), nil
	}
	switch text := stringOf(cell); {
	case t.Elem != nil:
		return t.sendArray(text)
	case t.Category == Moments:
		n, err := sqlvalue.Micros(text, t.Kind)
		if t.Type == Date {
			n /= day
		}
		return appendInts(nil, size, n), err
	case t.Type == Interval:
		months, days, micros, err := sqlvalue.IntervalParts(text)
		return appendInts(appendInts(nil, 8, micros), 4, days, months), err
	case t.Type == UUID:
		return parseHex(strings.ReplaceAll(text, "-", ""))
	case t.Type == JSONB:
		return []byte(jsonbVersion + text), nil
	case t.Type == Char:
		return []byte{parseChar(text)}, nil
	case t.Type == Inet:
		return sendInet(text)
	case t.Type == Record:
		return nil, Unsupported("a record in the binary format")
	}
	text, err := t.Output(cell, "")
	return []byte(text), err
}

// groupsOf returns the digits of a number to the base 10000, without zeros at the ends, and the exponent of the first.
func groupsOf(d decimal.Decimal) (groups []int64, weight int) {
	if d.Sign() == 0 {
		return nil, 0
	}
	whole, fraction, _ := strings.Cut(d.Abs().String(), ".")
	padding := func(s string) string { return "000"[:-len(s)&(groupDigits-1)] }
	for text := padding(whole) + whole + fraction + padding(fraction); text != ""; text = text[groupDigits:] {
		n, _ := strconv.ParseInt(text[:groupDigits], 10, 64) // it has only digits
		groups = append(groups, n)
	}
	for weight = (len(whole) - 1) / groupDigits; groups[0] == 0; weight-- {
		groups = groups[1:]
	}
	for groups[len(groups)-1] == 0 {
		groups = groups[:len(groups)-1]
	}
	return groups, weight
}

func sendNumeric(d decimal.Decimal) []byte {
	groups, weight := groupsOf(d)
	header := appendInts(nil, 2, int64(len(groups)), int64(weight), negative*bit(d.Sign() < 0), int64(d.Scale()))
	return appendInts(header, 2, groups...)
}

func (t Sized) sendArray(array string) ([]byte, error) {
	cells, err := t.Elements(array)
	if len(cells) == 0 && !t.isVector() || err != nil {
		return appendInts(nil, 4, 0, 0, int64(t.Elem.OID)), err
	}
	data := appendInts(nil, 4, 1, bit(slices.Contains(cells, nil)), int64(t.Elem.OID), int64(len(cells)), t.lowerBound(array))
	for _, cell := range cells {
		if cell == nil {
			data = appendInts(data, 4, -1)
			continue
		}
		element, err := t.element().Send(cell)
		if err != nil {
			return nil, err
		}
		if data = append(appendInts(data, 4, int64(len(element))), element...); len(data) > maxRows {
			return nil, tooLarge()
		}
	}
	return data, nil
}

// message is the unread part of a binary value.
type message struct {
	rest  []byte
	short bool // a read has gone beyond the end
}

func (m *message) take(n int) (data []byte) {
	if n < 0 || n > len(m.rest) {
		m.short = true
		return nil
	}
	data, m.rest = m.rest[:n], m.rest[n:]
	return data
}

// int reads a signed integer of size bytes.
func (m *message) int(size int) (n int64) {
	for _, b := range m.take(size) {
		n = n<<8 | int64(b)
	}
	return n << (64 - 8*size) >> (64 - 8*size)
}

func invalidBinary() error { return Errorf("22P03", "incorrect binary data format") }

// Receive is Input for the binary format.
func (t Sized) Receive(data []byte) (cell any, err error) {
	m := &message{rest: data}
	switch cell, err = m.value(t); {
	case m.short:
		return nil, Errorf("08P01", "insufficient data left in message")
	case err != nil:
		return nil, err
	case len(m.rest) > 0:
		return nil, invalidBinary()
	case t.Elem != nil:
		return cell, nil
	}
	return t.fit(cell, false)
}

func (m *message) value(t Sized) (any, error) {
	switch size := int(t.Type.Size); {
	case t.Elem != nil:
		return m.array(t)
	case t.Type == Bool:
		return m.int(size) != 0, nil
	case t.isOID():
		return int64(uint32(m.int(size))), nil
	case t.Kind == sqlvalue.Integer:
		return m.int(size), nil
	case t.Type == Float4:
		return finiteFloat(float64(math.Float32frombits(uint32(m.int(size)))))
	case t.Type == Float8:
		return finiteFloat(math.Float64frombits(uint64(m.int(size))))
	case t.Type == Numeric:
		return m.numeric()
	case t.Type == Date:
		return sqlvalue.MomentOf(max(math.MinInt64/day, min(m.int(size), math.MaxInt64/day))*day, t.Kind)
	case t.Category == Moments:
		micros := m.int(size)
		if t.Type == Time && (micros < 0 || micros > day) {
			return nil, Errorf("22008", "time out of range")
		}
		return sqlvalue.MomentOf(micros, t.Kind)
	case t.Type == Interval:
		micros, days, months := m.int(8), m.int(4), m.int(4)
		return sqlvalue.IntervalOf(months, days, micros)
	case t.Type == UUID:
		return t.parse(hex.EncodeToString(m.take(size)))
	case t.Type == Char:
		return formatChar(byte(m.int(size))), nil
	case t.Type == Inet:
		return m.inet()
	case t.Type == Bytea:
		return append([]byte{}, m.take(len(m.rest))...), nil
	case t.Type == Name && len(m.rest) > maxName:
		return nil, Errorf("42622", "identifier too long")
	case t.Type == JSONB && string(m.take(1)) != jsonbVersion:
		return nil, Unsupported("this version of the binary format of jsonb")
	}
	return t.Plain().Input(string(m.take(len(m.rest))), "")
}

func notFinite() error { return Unsupported("a number that is NaN or infinite") }

func finiteFloat(f float64) (any, error) {
	if math.IsNaN(f) || math.IsInf(f, 0) {
		return nil, notFinite()
	}
	return Float8.cell(f)
}

func (m *message) numeric() (any, error) {
	count, weight, sign, scale := int64(uint16(m.int(2))), m.int(2), m.int(2), m.int(2)
	if sign < 0 {
		return nil, notFinite()
	}
	text, valid := []byte("-0")[bit(sign == 0):], scale >= 0 && (sign == 0 || sign == negative)
	for i := int64(0); i < count && !m.short; i++ {
		group := m.int(2)
		text, valid = fmt.Appendf(text, "%04d", group), valid && group >= 0 && group <= 9999
	}
	if !valid {
		return nil, invalidBinary()
	}
	c := &call{}
	cell := c.apply("trunc", []*Type{Numeric, Int4}, fmt.Sprintf("%se%d", text, (weight+1-count)*groupDigits), scale)
	return cell, c.err
}

func (m *message) array(t Sized) (any, error) {
	dimensions, flags, oid := m.int(4), m.int(4), uint32(m.int(4))
	switch {
	case dimensions < 0 || flags&^1 != 0:
		return nil, invalidBinary()
	case dimensions > 1:
		return nil, multidimensional()
	case oid != t.Elem.OID && t.Elem.Category != Enums:
		return nil, Errorf("42804", "binary data has array element type %d instead of expected %d", oid, t.Elem.OID)
	case dimensions == 0:
		return t.formatArray(nil, "")
	}
	count, first := m.int(4), m.int(4)
	switch {
	case count < 0 || count > maxElements:
		return nil, tooManyElements()
	case count > 0 && first != t.lowerBound(""):
		return nil, Unsupported("an array with explicit bounds")
	}
	var cells []any
	for ; count > 0 && !m.short; count-- {
		var cell any
		if length := m.int(4); length != -1 {
			cell = m.take(int(length))
		}
		cells = append(cells, cell)
	}
	if t.isVector() && slices.Contains(cells, nil) {
		return nil, invalidBinary()
	}
	cells, err := mapElements(cells, func(data any) (any, error) { return t.element().Receive(data.([]byte)) })
	if err != nil {
		return nil, err
	}
	return t.Plain().formatArray(cells, "")
}
