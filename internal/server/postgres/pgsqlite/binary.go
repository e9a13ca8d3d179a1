package pgsqlite

import (
	"encoding/binary"
	"fmt"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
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
	case typ.Elem != nil:
		return sendArray(fmt.Sprint(cell), typ)
	case typ == pgvalue.Numeric:
		return sendNumeric(cell)
	case typ == pgvalue.Float8: // SQLite also has infinities and a negative zero
		return binary.BigEndian.AppendUint64(nil, math.Float64bits(cell.(float64))), nil
	}
	return typ.Plain().Send(cell)
}

// sendArray writes an array of the catalog, which is a text in the form {1,2} or 1 2.
func sendArray(text string, typ *pgvalue.Type) ([]byte, error) {
	cells := slicesx.Map(elements(text), func(x string) any { return x })
	array, err := pgvalue.ArrayOf(typ.Elem, cells)
	if err != nil {
		return nil, err
	}
	return typ.Plain().Send(array)
}

// A binary numeric begins with four fields of two bytes: the number of its digits, their weight, the sign and the scale.
const (
	numericScaleAt = 6
	numericHeader  = 8
)

// sendNumeric gives the number 0 a digit, without which pgx reads 0.00 as 0.
func sendNumeric(cell any) ([]byte, error) {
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
		return "", pgclient.NewError("22007", "a parameter is out of range for the type "+typ.SQL, "")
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

// receiveNumeric rounds a number that has more digits than its scale allows, where PostgreSQL cuts them off.
func receiveNumeric(data []byte) (string, error) {
	if len(data) < numericHeader {
		return "", unreadable(pgvalue.Numeric.OID)
	}
	scale := binary.BigEndian.Uint16(data[numericScaleAt:])
	if scale > decimal.MaxDigits {
		return "", unreadable(pgvalue.Numeric.OID)
	}

	withNextDigit := slices.Clone(data)
	binary.BigEndian.PutUint16(withNextDigit[numericScaleAt:], min(scale+1, decimal.MaxDigits))
	cell, err := pgvalue.Numeric.Plain().Receive(withNextDigit)
	if err != nil {
		return "", unreadable(pgvalue.Numeric.OID)
	}
	return cell.(decimal.Decimal).Round(int(scale)).String(), nil
}

func unreadable(oid uint32) error {
	return pgclient.NewError("22P03", "a parameter of the type "+typeName(oid)+" cannot be read in binary format", "Send it in text format.")
}
