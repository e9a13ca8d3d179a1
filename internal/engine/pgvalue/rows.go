package pgvalue

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"iter"
	"math"
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
)

// Rows returns a JSON array with an array for each row. An integer or boolean is a number, a bytea its hexadecimal digits, and any other cell its text.
func Rows(rows [][]any) (string, error) { return encodeRows(slices.Values(rows)) }

func encodeRows(rows iter.Seq[[]any]) (string, error) {
	text := []byte{'['}
	closeList := func() { text = append(bytes.TrimSuffix(text, []byte{','}), ']') }
	for row := range rows {
		text = append(text, '[')
		for _, cell := range row {
			text = append(appendCell(text, cell), ',')
		}
		closeList()
		if text = append(text, ','); len(text) > maxRows {
			return "", tooManyRows()
		}
	}
	closeList()
	return string(text), nil
}

func appendCell(text []byte, cell any) []byte {
	switch x := cell.(type) {
	case nil:
		return append(text, "null"...)
	case int64:
		return strconv.AppendInt(text, x, 10)
	case bool:
		return strconv.AppendInt(text, bit(x), 10)
	case []byte:
		return sqlvalue.AppendJSONString(text, hex.EncodeToString(x))
	case sqlvalue.Node: // a cell of other Rows
		return append(text, x.Source()...)
	}
	return sqlvalue.AppendJSONString(text, sqlvalue.CellText(cell))
}

// sideBySide returns the rows of columns, of which the shorter ones are padded with NULL.
func sideBySide(columns ...[]any) iter.Seq[[]any] {
	return func(yield func([]any) bool) {
		row := make([]any, len(columns))
		for n := 0; slices.ContainsFunc(columns, func(column []any) bool { return n < len(column) }); n++ {
			for i, column := range columns {
				if row[i] = nil; n < len(column) {
					row[i] = column[n]
				}
			}
			if !yield(row) {
				return
			}
		}
	}
}

func collectedRows(c *call) any { return sideBySide(slicesx.Map(c.args, c.collected)...) }

func zipRows(c *call) any {
	const maxColumns = 2000 // as in SQLite
	var columns [][]any
	for i := 0; i < len(c.args); i += 2 {
		width := c.int(i + 1)
		if width < 1 || width > int64(maxColumns-len(columns)) {
			return c.fail("22023", "%s takes rows and their width", c.Name)
		}
		added := make([][]any, width)
		for _, row := range c.parseJSON(arg(c, i, "[]")).Values() {
			for j, cell := range row.Values() {
				if j < len(added) {
					added[j] = append(added[j], cell)
				}
			}
		}
		columns = append(columns, added...)
	}
	return sideBySide(columns...)
}

// collector is the state of pg_collect. Each value is its sqlvalue.Kind in a byte, a varint, and for a text or a BLOB that many bytes.
type collector struct{ data []byte }

// Add implements [sqlite.Aggregate].
func (a *collector) Add(args []any) error {
	kind, n := sqlvalue.Any, int64(sizeOf(args[0]))
	switch x := args[0].(type) {
	case int64:
		kind, n = sqlvalue.Integer, x
	case float64:
		kind, n = sqlvalue.Real, int64(math.Float64bits(x))
	case string:
		kind = sqlvalue.Text
	case []byte:
		kind = sqlvalue.Blob
	}
	if a.data = append(binary.AppendVarint(append(a.data, byte(kind)), n), stringOf(args[0])...); len(a.data) > maxRows {
		return tooManyRows()
	}
	return nil
}

// Size returns the memory of the state, which counts against the budget of a client.
func (a *collector) Size() int { return cap(a.data) }

// Remove implements [sqlite.Aggregate]. Rows leave a frame in the order in which they have entered it.
func (a *collector) Remove([]any) error {
	_, a.data, _ = cutCollected(a.data)
	return nil
}

// Value implements [sqlite.Aggregate].
func (a *collector) Value() (any, error) {
	if len(a.data) == 0 {
		return nil, nil
	}
	return a.data, nil
}

func cutCollected(data []byte) (v any, rest []byte, ok bool) {
	n, size := binary.Varint(data[min(1, len(data)):])
	if size <= 0 {
		return nil, nil, false
	}
	switch kind, rest := sqlvalue.Kind(data[0]), data[1+size:]; {
	case kind == sqlvalue.Integer:
		return n, rest, true
	case kind == sqlvalue.Real:
		return math.Float64frombits(uint64(n)), rest, true
	case uint64(n) > uint64(len(rest)):
		return nil, nil, false
	case kind == sqlvalue.Text:
		return string(rest[:n]), rest[n:], true
	case kind == sqlvalue.Blob:
		return rest[:n], rest[n:], true
	default:
		return nil, rest, kind == sqlvalue.Any
	}
}

// collected returns the SQL values in a result of pg_collect.
func (c *call) collected(blob any) (list []any) {
	for data, _ := blob.([]byte); len(data) > 0 && c.spend(4*parseSteps); {
		v, rest, ok := cutCollected(data)
		if list, data = append(list, v), rest; !ok {
			c.fail("22023", "%s takes a result of %s", c.Name, CollectFunction)
		}
	}
	return list
}
