package importer

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/decimal"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// toJSON gives a row as a JSON array.
func toJSON(row []any) []byte {
	cells := slices.Clone(row)
	for i, v := range cells {
		cells[i] = jsonCell(v)
	}
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false) // fewer bytes
	_ = e.Encode(cells)    // texts, numbers and null can always be written
	return bytes.TrimSpace(b.Bytes())
}

// jsonCell gives a cell as nil, an int64, a bool or a text. BLOBs are in hex. DECIMALs and REALs are texts, which no reader of JSON rounds.
func jsonCell(cell any) any {
	switch v := cell.(type) {
	case nil, int64, bool, string:
		return cell
	case []byte:
		return hex.EncodeToString(v)
	case decimal.Decimal:
		return v.String()
	}
	return sqlvalue.CellText(cell)
}

// appendJSON appends the result of toJSON to data. It is much quicker for a row in which no text needs an escape.
func appendJSON(data []byte, row []any) []byte {
	if len(row) == 0 {
		return append(data, toJSON(row)...)
	}

	start := len(data)
	data = append(data, '[')
	for i, cell := range row {
		if i > 0 {
			data = append(data, ',')
		}
		switch v := jsonCell(cell).(type) {
		case nil:
			data = append(data, "null"...)
		case int64:
			data = strconv.AppendInt(data, v, 10)
		case bool:
			data = strconv.AppendBool(data, v)
		case string:
			if !isPlainASCII(v) {
				return append(data[:start], toJSON(row)...)
			}
			data = append(data, '"')
			data = append(data, v...)
			data = append(data, '"')
		}
	}
	return append(data, ']')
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
