package importer

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"strconv"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// toJSON gives a row as a JSON array, with BLOBs in hex. DECIMALs and REALs are texts, which no reader of JSON rounds.
func toJSON(row []any) []byte { return appendJSON(nil, row) }

// appendJSON appends the result of toJSON to data.
func appendJSON(data []byte, row []any) []byte {
	if row == nil {
		return append(data, "null"...)
	}
	data = append(data, '[')
	for i, v := range row {
		if i > 0 {
			data = append(data, ',')
		}
		data = appendJSONCell(data, v)
	}
	return append(data, ']')
}

func appendJSONCell(data []byte, cell any) []byte {
	switch v := cell.(type) {
	case nil:
		return append(data, "null"...)
	case int64:
		return strconv.AppendInt(data, v, 10)
	case bool:
		return strconv.AppendBool(data, v)
	case string:
		return appendJSONText(data, v)
	case []byte:
		data = hex.AppendEncode(append(data, '"'), v)
		return append(data, '"')
	case decimal.Decimal:
		return appendJSONText(data, v.String())
	}
	return appendJSONText(data, sqlvalue.CellText(cell))
}

func appendJSONText(data []byte, text string) []byte {
	if isPlainASCII(text) {
		data = append(append(data, '"'), text...)
		return append(data, '"')
	}
	b := bytes.NewBuffer(data)
	e := json.NewEncoder(b)
	e.SetEscapeHTML(false) // fewer bytes
	_ = e.Encode(text)     // a text can always be written
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// isPlainASCII reports whether a text has only characters of ASCII that JSON does not escape.
func isPlainASCII(text string) bool {
	for i := range len(text) {
		if c := text[i]; c < ' ' || c > '~' || c == '"' || c == '\\' {
			return false
		}
	}
	return true
}
