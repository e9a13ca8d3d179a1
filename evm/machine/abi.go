package machine

import (
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/big"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/holiman/uint256"
)

// This file converts between SQL values and Solidity's ABI. go-ethereum's own coder works on Go types by reflection, and reads
// JSON at each start; TestABI compares the two.

// abiType is a type of the ABI.
type abiType struct {
	kind   string   // uint, int, bool, address, bytes, string, array or tuple
	size   int      // bits of a number, bytes of bytesN, elements of T[N]; 0 if the length varies
	elem   *abiType // of an array
	fields []field  // of a tuple
	text   string   // as in a selector
}

type field struct {
	*abiType
	name    string
	indexed bool
}

// signature is a function, event or error, as in: transfer(address to, uint256 value) [view] [returns (bool)]
type signature struct {
	name            string
	inputs, outputs []field
	view            bool
}

func (f signature) String() string   { return f.name + tupleText(f.inputs) }
func (f signature) selector() []byte { return crypto.Keccak256([]byte(f.String()))[:4] }

func tupleText(fields []field) string {
	texts := make([]string, len(fields))
	for i, f := range fields {
		texts[i] = f.text
	}
	return "(" + strings.Join(texts, ",") + ")"
}

// scanner reads a signature.
type scanner struct{ all, rest string }

func parseSignature(text string) (f signature) {
	s := &scanner{text, text}
	f.name = s.word()
	f.inputs = s.fields()
	if f.view = s.take("view"); s.take("returns") {
		f.outputs = s.fields()
	}
	s.need(s.word() == "" && s.rest == "")
	return f
}

func (s *scanner) need(ok bool) {
	if !ok {
		refuse("%q is no signature such as f(address to, uint256 n) returns (bool)", s.all)
	}
}

func (s *scanner) take(prefix string) (ok bool) {
	s.rest, ok = strings.CutPrefix(strings.TrimLeft(s.rest, " "), prefix)
	return ok
}

func (s *scanner) word() (word string) {
	s.take("")
	n := 0
	for n < len(s.rest) && s.rest[n] != ' ' && s.rest[n] != ',' && s.rest[n] != '(' && s.rest[n] != ')' && s.rest[n] != '[' && s.rest[n] != ']' {
		n++
	}
	word, s.rest = s.rest[:n], s.rest[n:]
	return word
}

func (s *scanner) fields() (list []field) {
	s.need(s.take("("))
	for !s.take(")") {
		s.need(len(list) == 0 || s.take(","))
		f := field{abiType: s.abiType(), name: s.word()}
		if f.name == "indexed" {
			f.indexed, f.name = true, s.word()
		}
		list = append(list, f)
	}
	return list
}

func (s *scanner) abiType() *abiType {
	t := &abiType{text: s.word()}
	t.kind = strings.TrimRight(t.text, "0123456789")
	sized := t.kind != t.text
	if sized {
		t.size, _ = strconv.Atoi(t.text[len(t.kind):])
	}
	switch t.kind {
	case "uint", "int":
		s.need(t.size > 0 && t.size <= 256 && t.size%8 == 0)
	case "bytes":
		s.need(!sized || t.size > 0 && t.size <= 32)
	case "":
		t.kind, t.fields = "tuple", s.fields()
		t.text = tupleText(t.fields)
		s.need(!sized && len(t.fields) > 0)
	default:
		s.need(t.text == "bool" || t.text == "address" || t.text == "string")
	}
	for s.take("[") {
		length := s.word()
		n, _ := strconv.Atoi(length)
		t = &abiType{kind: "array", size: n, elem: t, text: t.text + "[" + length + "]"}
		s.need(s.take("]") && (length == "" || n > 0 && n <= maxHead && t.elem.head() <= maxHead/n))
	}
	return t
}

// maxHead bounds the bytes of an array of fixed length, so that no sum of lengths overflows.
const maxHead = 1 << 20

// word tells whether a value of the type is one word.
func (t *abiType) word() bool { return t.kind != "array" && t.kind != "tuple" && !t.dynamic() }

// small tells whether every number of the type fits an INTEGER.
func (t *abiType) small() bool { return t.size < 64 || t.size == 64 && t.kind == "int" }

func (t *abiType) dynamic() bool {
	switch t.kind {
	case "string", "bytes":
		return t.size == 0
	case "array":
		return t.size == 0 || t.elem.dynamic()
	}
	return slices.ContainsFunc(t.fields, func(f field) bool { return f.dynamic() })
}

// head returns the bytes that a value takes in the first part of a tuple.
func (t *abiType) head() (n int) {
	switch {
	case t.dynamic() || t.word():
		return 32
	case t.kind == "array":
		return t.size * t.elem.head()
	}
	for _, f := range t.fields {
		n += f.head()
	}
	return n
}

// parts returns the fields of a tuple, or of an array with n elements.
func (t *abiType) parts(n int) []field {
	if t.kind == "tuple" {
		return t.fields
	}
	return slices.Repeat([]field{{abiType: t.elem}}, n)
}

func wordOf(n int) []byte {
	word := uint256.NewInt(uint64(n)).Bytes32()
	return word[:]
}

// encodeRow encodes SQL values, or refuses them.
func (c *call) encodeRow(fields []field, values []any) []byte {
	if len(values) != len(fields) {
		refuse("%s needs %d values, not %d", tupleText(fields), len(fields), len(values))
	}
	var head, tail []byte
	size := 0
	for _, f := range fields {
		size += f.head()
	}
	for i, f := range fields {
		data, ok := c.encode(f.abiType, values[i])
		if !ok {
			refuse("%s must be %s, not %.100q", strings.TrimSpace(f.text+" "+f.name), f.form(), fmt.Sprint(readable(values[i])))
		}
		if f.dynamic() {
			data, tail = wordOf(size+len(tail)), append(tail, data...)
		}
		head = append(head, data...)
	}
	return append(head, tail...)
}

// form says how to write a value of the type.
func (t *abiType) form() string {
	switch t.kind {
	case "uint", "int":
		return "a whole number in its range, in plain digits such as 1500"
	case "address":
		return "an account (ag1…), the name of a contract, or 0x and 40 hexadecimal digits in lower case or with a correct checksum"
	case "bool":
		return "true, false, 1 or 0"
	case "bytes":
		return "a BLOB of its length"
	case "string":
		return "a text"
	case "tuple":
		if t.named() {
			return "a JSON object with exactly the fields " + strings.Join(t.names(), ", ") + ", or an array of their values"
		}
	}
	return "a JSON array of its length"
}

// encode encodes an SQL value, or a value of JSON.
func (c *call) encode(t *abiType, v any) (data []byte, ok bool) {
	text, isText := v.(string)
	switch t.kind {
	case "uint", "int":
		n, ok := number(v)
		if !ok || t.kind == "uint" && (n.Sign() < 0 || n.BitLen() > t.size) {
			return nil, false
		}
		if t.kind == "int" && (n.Sign() >= 0 && n.BitLen() >= t.size || n.Sign() < 0 && new(big.Int).Not(n).BitLen() >= t.size) {
			return nil, false
		}
		word := uint256.MustFromBig(n).Bytes32()
		return word[:], true
	case "bool":
		if v == true || v == int64(1) || v == json.Number("1") {
			return wordOf(1), true
		}
		return wordOf(0), v == false || v == int64(0) || v == json.Number("0")
	case "address":
		address, ok := c.address(text)
		return common.LeftPadBytes(address[:], 32), ok
	case "string", "bytes":
		if data, ok = v.([]byte); t.kind == "string" {
			data, ok = []byte(text), isText
		} else if digits, isHex := strings.CutPrefix(text, "0x"); isHex {
			var err error
			data, err = hex.DecodeString(digits)
			ok = err == nil
		}
		padded := common.RightPadBytes(data, (len(data)+31)/32*32)
		if t.size > 0 {
			return padded, ok && len(data) == t.size
		}
		return append(wordOf(len(data)), padded...), ok
	}
	list, ok := t.elements(v)
	if !ok || t.size > 0 && len(list) != t.size {
		return nil, false
	}
	if t.kind == "array" && t.size == 0 {
		data = wordOf(len(list))
	}
	return append(data, c.encodeRow(t.parts(len(list)), list)...), true
}

// number reads a whole number. It takes only one spelling, because SQL reads others differently: CAST('1e18' AS INTEGER) is 1.
func number(v any) (*big.Int, bool) {
	var text string
	switch v := v.(type) {
	case int64:
		return big.NewInt(v), true
	case string:
		text = v
	case json.Number:
		text = string(v)
	}
	if len(text) > 256 {
		return nil, false
	}
	n, ok := new(big.Int).SetString(text, 10)
	return n, ok && n.String() == text
}

// decodeRow decodes data into SQL values. Arrays and tuples become JSON. ok is false if the data does not fit the types.
func (c *call) decodeRow(fields []field, data []byte, structs structForm) (row []any, ok bool) {
	budget := len(data)
	row, ok = c.decodeAll(fields, data, &budget)
	for i, v := range row {
		switch v := v.(type) {
		case bool:
			if row[i] = int64(0); v {
				row[i] = int64(1)
			}
		case []any:
			row[i] = string(fields[i].appendJSON(nil, v, structs))
		}
	}
	return row, ok
}

// decodeAll decodes a tuple. budget is the number of bytes that may still be read: offsets that point at the same bytes again and
// again would make a result of any size.
func (c *call) decodeAll(fields []field, data []byte, budget *int) ([]any, bool) {
	values, at := make([]any, len(fields)), 0
	for i, f := range fields {
		start, ok := at, at+f.head() <= len(data)
		if ok && f.dynamic() {
			start, ok = length(data[at:], len(data))
		}
		if ok {
			values[i], ok = c.decode(f.abiType, data[start:], budget)
		}
		if !ok {
			return nil, false
		}
		at += f.head()
	}
	return values, true
}

// length reads a word that must not exceed most.
func length(data []byte, most int) (int, bool) {
	if len(data) < 32 {
		return 0, false
	}
	n := new(uint256.Int).SetBytes32(data)
	return int(n.Uint64()), !n.GtUint64(uint64(most))
}

func (c *call) decode(t *abiType, data []byte, budget *int) (v any, ok bool) {
	n := t.size
	if t.kind == "tuple" || t.kind == "array" && n > 0 {
		return c.decodeAll(t.parts(n), data, budget)
	}
	if *budget -= 32; *budget < 0 {
		return nil, false
	}
	if t.word() {
		return c.decodeWord(t, data[:32])
	}
	if t.kind == "array" {
		if n, ok = length(data, *budget/32); !ok {
			return nil, false
		}
		return c.decodeAll(t.parts(n), data[32:], budget)
	}
	if n, ok = length(data, *budget); !ok || 32+n > len(data) {
		return nil, false
	}
	*budget -= n
	if data = data[32 : 32+n]; t.kind == "string" {
		return string(data), utf8.Valid(data) && !slices.Contains(data, 0) // as the ledger's texts
	}
	return data, true
}

func (c *call) decodeWord(t *abiType, word []byte) (any, bool) {
	n := new(uint256.Int).SetBytes32(word)
	switch {
	case t.kind == "bool":
		return !n.IsZero(), n.LtUint64(2)
	case t.kind == "address":
		return c.name(common.BytesToAddress(word)), n.BitLen() <= 160
	case t.kind == "bytes":
		return word[:t.size], true
	}
	fits := n.BitLen() <= t.size
	if t.kind == "int" {
		fits = new(uint256.Int).ExtendSign(n, uint256.NewInt(uint64(t.size/8-1))).Eq(n)
	}
	switch {
	case t.small():
		return int64(n.Uint64()), fits
	case t.kind == "int" && n.Sign() < 0:
		return "-" + n.Neg(n).Dec(), fits
	}
	return n.Dec(), fits
}
