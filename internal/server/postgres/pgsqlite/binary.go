package pgsqlite

import (
	"encoding/binary"
	"fmt"
	"math"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// Package pgvalue has the binary formats. This file has only the cases in which SQLite's semantics differ from it.

// isText reports whether a type has one form for both formats.
func isText(typ *pgvalue.Type) bool { return typ.Category == pgvalue.Strings || typ == pgvalue.JSON }

// send writes a result of exactCell in binary format.
func send(cell any, typ *pgvalue.Type) ([]byte, error) {
	switch {
	case isText(typ):
		return textValue(cell), nil
	case typ == pgvalue.Numeric:
		return sendNumeric(cell)
	case typ == pgvalue.Float8: // SQLite also has infinities and a negative zero
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(cell.(float64))), nil
	}
	return typ.Plain().Send(cell)
}

// A binary numeric begins with four fields of two bytes: the number of its digits, their weight, the sign and the scale. Its digits have the base 10000.
const numericHeader = 8

// numericSigns has the beginning of the text for each sign of a finite number.
var numericSigns = map[uint16]string{0: "0", 0x4000: "-0"}

// sendNumeric gives the number 0 a digit, without which pgx reads 0.00 as 0. It also writes SQLite's infinities.
func sendNumeric(cell any) ([]byte, error) {
	switch cell {
	case math.Inf(1):
		return []byte{0, 0, 0, 0, 0xd0, 0, 0, 0}, nil
	case math.Inf(-1):
		return []byte{0, 0, 0, 0, 0xf0, 0, 0, 0}, nil
	}

	data, err := pgvalue.Numeric.Plain().Send(cell)
	if err != nil {
		return nil, err
	}
	if len(data) == numericHeader {
		binary.BigEndian.PutUint16(data, 1)
		data = append(data, 0, 0)
	}
	return data, nil
}

// jsonbVersion is the first byte of a jsonb in binary format. Its text follows.
const jsonbVersion = 1

// receive converts a parameter from binary format to text format. It leaves texts and JSON as they are written.
func receive(data []byte, oid uint32) (string, error) {
	typ := pgvalue.WithOID(oid)
	_, known := ledgerTypes[typ]
	switch {
	case !known:
		return "", unreadable(oid)
	case isText(typ):
		return string(data), nil
	case typ == pgvalue.JSONB:
		if len(data) == 0 || data[0] != jsonbVersion {
			return "", unreadable(oid)
		}
		return string(data[1:]), nil
	case typ == pgvalue.Numeric:
		return receiveNumeric(data)
	case len(data) != int(typ.Size):
		return "", unreadable(oid)
	}

	cell, err := receiveCell(data, typ)
	if err != nil {
		return "", outOfRange(data, typ)
	}
	return string(textValue(cell)), nil
}

// receiveCell reads a value that has the size of its type. Only a date, a time or an interval can be out of range.
func receiveCell(data []byte, typ *pgvalue.Type) (any, error) {
	switch typ { // SQLite also has infinite floats
	case pgvalue.Float4:
		return float64(math.Float32frombits(binary.BigEndian.Uint32(data))), nil
	case pgvalue.Float8:
		return math.Float64frombits(binary.BigEndian.Uint64(data)), nil
	}
	return typ.Plain().Receive(data)
}

// PostgreSQL's dates and timestamps lie in these ranges, of which the end is excluded. They count days or microseconds from the year 2000.
const (
	firstDate, endOfDates           = -2451545, 2145031949
	firstTimestamp, endOfTimestamps = -211813488000000000, 9223371331200000000
)

// outOfRange returns the error for a date, a time or an interval that a ledger cannot hold. For a value that PostgreSQL has, its SQLSTATE is that of
// the same value in text format.
func outOfRange(data []byte, typ *pgvalue.Type) error {
	refusal := func(state string) error {
		return pgclient.NewError(state, "a parameter is out of range for the type "+typ.SQL, "")
	}

	var n int64
	var infinite, valid bool
	switch typ {
	case pgvalue.Interval:
		return refusal("0A000")
	case pgvalue.Date:
		n = int64(int32(binary.BigEndian.Uint32(data)))
		infinite = n == math.MinInt32 || n == math.MaxInt32
		valid = firstDate <= n && n < endOfDates
	default:
		n = int64(binary.BigEndian.Uint64(data))
		infinite = n == math.MinInt64 || n == math.MaxInt64
		valid = firstTimestamp <= n && n < endOfTimestamps
	}

	switch {
	case typ == pgvalue.Time && n > 0:
		return refusal("22008")
	case typ == pgvalue.Time, infinite, valid && n < 0:
		return refusal("22007")
	case valid:
		return refusal("0A000")
	}
	return unreadable(typ.OID)
}

// receiveNumeric differs from pgvalue in two ways. It rounds a number that has more digits than its scale allows, where PostgreSQL cuts them off, and it
// leaves the limit on digits to the caller.
func receiveNumeric(data []byte) (string, error) {
	if len(data) < numericHeader {
		return "", unreadable(pgvalue.Numeric.OID)
	}
	field := func(at int) uint16 { return binary.BigEndian.Uint16(data[at:]) }
	count, weight, scale := int(field(0)), int(int16(field(2))), int(field(6))
	digits, finite := numericSigns[field(4)]
	if !finite || len(data) != numericHeader+2*count || scale > decimal.MaxDigits {
		return "", unreadable(pgvalue.Numeric.OID)
	}

	text := []byte(digits)
	for at := numericHeader; at < len(data); at += 2 {
		if field(at) > 9999 {
			return "", unreadable(pgvalue.Numeric.OID)
		}
		text = fmt.Appendf(text, "%04d", field(at))
	}
	number, err := decimal.Parse(fmt.Sprintf("%se%d", text, 4*(weight+1-count)))
	if err != nil {
		return "", unreadable(pgvalue.Numeric.OID)
	}
	return number.Round(scale).String(), nil
}

func unreadable(oid uint32) error {
	return pgclient.NewError("22P03", "a parameter of the type "+typeName(oid)+" cannot be read in binary format", "Send it in text format.")
}
