package pgcopy

import (
	"bytes"
	"encoding/binary"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// Header returns what comes before the rows.
func (f *Format) Header() []byte {
	switch {
	case f.Binary:
		return append([]byte(signature), make([]byte, 8)...) // no flags and no extension
	case f.header:
		unforced := *f
		unforced.forceQuote = make([]bool, len(f.columns))
		return unforced.Row(slicesx.Map(f.columns, func(name string) []byte { return []byte(name) }))
	}
	return nil
}

// Trailer returns what comes after the rows.
func (f *Format) Trailer() []byte {
	if f.Binary {
		return []byte{0xff, 0xff}
	}
	return nil
}

// Row writes a row.
func (f *Format) Row(fields [][]byte) (line []byte) {
	if f.Binary {
		return binaryRow(fields)
	}
	for i, field := range fields {
		if i > 0 {
			line = append(line, f.delimiter)
		}
		switch {
		case field == nil:
			line = append(line, f.null...)
		case !f.csv:
			line = f.appendEscaped(line, field)
		case f.forceQuote[i] || f.needsQuotes(field):
			line = f.appendQuoted(line, field)
		default:
			line = append(line, field...)
		}
	}
	return append(line, '\n')
}

func binaryRow(fields [][]byte) []byte {
	row := binary.BigEndian.AppendUint16(nil, uint16(len(fields)))
	for _, field := range fields {
		length := len(field)
		if field == nil {
			length = -1
		}
		row = append(binary.BigEndian.AppendUint32(row, uint32(length)), field...)
	}
	return row
}

func (f *Format) appendEscaped(line, field []byte) []byte {
	for _, b := range field {
		if i := strings.IndexByte(controls, b); i >= 0 {
			line = append(line, '\\', letters[i])
		} else if b == '\\' || b == f.delimiter {
			line = append(line, '\\', b)
		} else {
			line = append(line, b)
		}
	}
	return line
}

func (f *Format) needsQuotes(field []byte) bool {
	return string(field) == f.null || len(f.columns) == 1 && string(field) == endMarker || bytes.ContainsAny(field, string([]byte{f.delimiter, f.quote, '\r', '\n'}))
}

func (f *Format) appendQuoted(line, field []byte) []byte {
	line = append(line, f.quote)
	for _, b := range field {
		if b == f.quote || b == f.escape {
			line = append(line, f.escape)
		}
		line = append(line, b)
	}
	return append(line, f.quote)
}
