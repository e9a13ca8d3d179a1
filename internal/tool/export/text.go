package export

import (
	"bufio"
	"bytes"
	"cmp"
	"encoding/json"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// csv writes the values raw, for programs: a text that begins like a formula is not escaped. An original header is, because it is for people.
func (e *exporter) csv(out *bufio.Writer, t table) error {
	write := func(row []any) error {
		_, err := out.Write(jsonview.AppendCSV(out.AvailableBuffer(), row))
		return err
	}
	header := slicesx.Map(t.columnNames(), func(name string) any {
		if shown := t.headers.Shown(name); shown != name {
			return jsonview.EscapeFormula(shown)
		}
		return name
	})
	if err := write(header); err != nil {
		return err
	}
	return e.rows(t, write)
}

// jsonLines writes an object for each row, with the columns in their order.
func (e *exporter) jsonLines(out *bufio.Writer, t table) error {
	var line bytes.Buffer
	encoder := json.NewEncoder(&line)
	encoder.SetEscapeHTML(false)
	add := func(before byte, v any) error {
		line.WriteByte(before)
		err := encoder.Encode(v)
		line.Truncate(line.Len() - len("\n"))
		return err
	}
	return e.rows(t, func(row []any) error {
		for i, v := range row {
			if err := cmp.Or(add("{,"[min(i, 1)], t.Columns[i].Name), add(':', jsonview.Cell(v))); err != nil {
				return err
			}
		}
		line.WriteString("}\n")
		_, err := line.WriteTo(out)
		return err
	})
}
