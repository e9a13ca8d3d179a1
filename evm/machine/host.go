// Package machine runs go-ethereum's EVM on a ledger: it turns SQL values into a call, keeps the EVM's state in one table,
// and turns results, logs and reverts into SQL values again. docs/formats/evm.md has the questions that it asks the ledger.
//
// Everything in this package decides verdicts. A change gives a module with another hash, which no deployed contract names.
package machine

import (
	"encoding/binary"
	"fmt"
)

// Host answers a question of the machine. Question and answer are rows in the ledger's encoding: a CBOR array of null,
// integers, texts and byte strings. The first cell of a question says what is asked.
type Host func(question []byte) (answer []byte)

func (h Host) ask(question ...any) []any { return DecodeRow(h(EncodeRow(question))) }

// call runs an action, and returns its first row. The contract "" is the one that the machine runs for.
func (h Host) call(contract, action string, onlyReads bool, args ...any) []any {
	flag := int64(0)
	if onlyReads {
		flag = 1
	}
	return h.ask(append([]any{"call", contract, action, flag}, args...)...)
}

// get returns the value of a row of the table storage, or nil.
func (h Host) get(key string) (value []byte) {
	if row := h.call("", "evm_load", true, key); len(row) > 0 {
		value, _ = row[0].([]byte)
	}
	return value
}

// set writes a row of the table storage. An empty value deletes the row.
func (h Host) set(key string, value []byte) { h.call("", "evm_store", false, key, value) }

// A refusal is the panic that fails the transaction with a text.
type refusal string

func refuse(format string, args ...any) { panic(refusal(fmt.Sprintf(format, args...))) }

// The major types of CBOR, and its null.
const (
	cborUint, cborNegative, cborBytes, cborText, cborArray = 0, 1, 2, 3, 4
	cborNull                                               = 0xf6
)

// EncodeRow encodes cells of the types nil, int64, string and []byte.
func EncodeRow(cells []any) []byte {
	b := appendHead(make([]byte, 0, 128), cborArray, uint64(len(cells)))
	for _, cell := range cells {
		switch v := cell.(type) {
		case nil:
			b = append(b, cborNull)
		case int64:
			if v >= 0 {
				b = appendHead(b, cborUint, uint64(v))
			} else {
				b = appendHead(b, cborNegative, uint64(^v))
			}
		case string:
			b = append(appendHead(b, cborText, uint64(len(v))), v...)
		default:
			b = append(appendHead(b, cborBytes, uint64(len(v.([]byte)))), v.([]byte)...)
		}
	}
	return b
}

func appendHead(b []byte, major byte, n uint64) []byte {
	switch major <<= 5; {
	case n < 24:
		return append(b, major|byte(n))
	case n < 1<<8:
		return append(b, major|24, byte(n))
	case n < 1<<16:
		return binary.BigEndian.AppendUint16(append(b, major|25), uint16(n))
	case n < 1<<32:
		return binary.BigEndian.AppendUint32(append(b, major|26), uint32(n))
	}
	return binary.BigEndian.AppendUint64(append(b, major|27), n)
}

// DecodeRow decodes what the ledger or EncodeRow has encoded. It panics on other bytes.
func DecodeRow(b []byte) []any {
	head := func() (major byte, n uint64) {
		major, n, b = b[0]>>5, uint64(b[0]&31), b[1:]
		if n >= 24 {
			size := 1 << (n - 24)
			n = 0
			for _, x := range b[:size] {
				n = n<<8 | uint64(x)
			}
			b = b[size:]
		}
		return major, n
	}
	_, count := head()
	cells := make([]any, count)
	for i := range cells {
		switch major, n := head(); major {
		case cborUint:
			cells[i] = int64(n)
		case cborNegative:
			cells[i] = ^int64(n)
		case cborBytes:
			cells[i], b = b[:n:n], b[n:]
		case cborText:
			cells[i], b = string(b[:n]), b[n:]
		}
	}
	return cells
}
