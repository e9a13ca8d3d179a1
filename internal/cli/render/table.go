package render

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sqlcontract"

	"github.com/mattn/go-runewidth"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

const (
	// TableSample is the number of rows that decide the widths of a table's columns. Later rows are printed as they come.
	TableSample = 1000
	// MaxCell is how many characters of a cell a table shows.
	MaxCell = 60
)

// RowWriter prints rows in one of the formats of --format. Close ends the output and prints the
// number of rows.
type RowWriter struct {
	p       *Printer
	format  string
	columns []string
	n       int

	sample [][]string // table: rows until the widths are decided
	right  []bool     // table: a column of numbers
	widths []int      // table: nil until decided
}

// RowFormat returns the format for rows: the one that was chosen, or json for JSON output, or table.
func (p *Printer) RowFormat() (string, error) {
	f := p.Format
	switch f {
	case "":
		if p.JSON {
			return "json", nil
		}
		return "table", nil
	case "table", "csv", "md", "json":
		if p.JSON && f != "json" {
			return "", fault.New(fault.UnsupportedFormat, "", "--json and --format %s cannot be used together", f)
		}
		return f, nil
	}
	return "", fault.New(fault.UnsupportedFormat, suggest.JoinHints(suggest.DidYouMean(f, []string{"table", "csv", "json"}), "--format table, csv, md or json"), "%q is not a format", f)
}

func (p *Printer) Rows(columns []string) (*RowWriter, error) {
	format, err := p.RowFormat()
	if err != nil {
		return nil, err
	}
	w := &RowWriter{p: p, format: format, columns: columns}
	switch format {
	case "csv":
		names := slicesx.Map(columns, func(c string) any { return c })
		return w, w.csvRow(names)
	case "md":
		names, rule := slicesx.Map(columns, markdown), slices.Repeat([]string{"---"}, len(columns))
		fmt.Fprintf(p.Out, "| %s |\n| %s |\n", strings.Join(names, " | "), strings.Join(rule, " | "))
	case "json":
		w.columns = distinct(columns)
		fmt.Fprint(p.Out, "[")
	case "table":
		w.right = slices.Repeat([]bool{true}, len(columns))
	}
	return w, nil
}

// distinct renames columns that have the same name, such as id and id_2, because most readers of
// JSON keep only one of them.
func distinct(columns []string) []string {
	list := slices.Clone(columns)
	for i, name := range list {
		for n := 2; slices.Contains(list[:i], list[i]) || n > 2 && slices.Contains(columns, list[i]); n++ {
			list[i] = fmt.Sprintf("%s_%d", name, n)
		}
	}
	return list
}

func (w *RowWriter) Row(values []any) error {
	w.n++
	switch w.format {
	case "json":
		return w.jsonRow(values)
	case "csv":
		return w.csvRow(values)
	}
	record := make([]string, len(values))
	if w.format == "md" {
		for i, v := range values {
			if s, ok := v.(string); ok {
				record[i] = markdown(s)
			} else {
				record[i] = human.Cell(v)
			}
		}
		_, err := fmt.Fprintf(w.p.Out, "| %s |\n", strings.Join(record, " | "))
		return err
	}
	for i, v := range values {
		var number bool
		if record[i], number = w.readable(i, v); !number && v != nil && w.widths == nil {
			w.right[i] = false
		}
	}
	for i := range record {
		record[i] = runewidth.Truncate(record[i], MaxCell, "…")
	}
	if w.widths != nil {
		w.line(record)
		return nil
	}
	if w.sample = append(w.sample, record); len(w.sample) >= TableSample {
		w.begin()
	}
	return nil
}

// readable formats a cell for people. Other formats print the stored value.
func (w *RowWriter) readable(i int, v any) (text string, number bool) {
	if text, ok := w.p.readableValue(w.columns[i], v); ok {
		return text, false
	}
	return human.Cell(v), jsonview.IsNumber(v)
}

func (w *RowWriter) jsonRow(values []any) error {
	var b strings.Builder
	if w.n > 1 {
		b.WriteString(",")
	}
	b.WriteString("\n  {")
	for i, v := range values {
		if i > 0 {
			b.WriteString(", ")
		}
		name, err := jsonview.Line(w.columns[i])
		if err != nil {
			return err
		}
		value, err := jsonview.Line(jsonview.Cell(v))
		if err != nil {
			return fmt.Errorf("writing column %s as JSON: %w", w.columns[i], err)
		}
		b.WriteString(name + ": " + value)
	}
	b.WriteString("}")
	_, err := w.p.Out.WriteString(b.String())
	return err
}

// csvRow writes a record, see record.CSV.
func (w *RowWriter) csvRow(values []any) error {
	if w.p.OutTerminal {
		values = slices.Clone(values)
		for i, v := range values {
			if s, ok := v.(string); ok {
				values[i] = human.Clean(s)
			}
		}
	}
	_, err := w.p.Out.WriteString(jsonview.CSV(values))
	return err
}

var markdownEscapes = strings.NewReplacer(`\`, `\\`, "|", `\|`, "<", `\<`, "*", `\*`, "`", "\\`", "[", `\[`, "&", `\&`)

// markdown escapes text for a cell of a Markdown table.
func markdown(s string) string {
	lines := strings.Split(strings.ReplaceAll(s, "\r\n", "\n"), "\n")
	for i, l := range lines {
		lines[i] = markdownEscapes.Replace(human.Clean(l))
	}
	return strings.Join(lines, "<br>")
}

// begin computes the widths of the columns from the first rows, and prints these rows.
func (w *RowWriter) begin() {
	w.widths = make([]int, len(w.columns))
	if len(w.sample) == 0 {
		clear(w.right)
	}
	for i, c := range w.columns {
		w.widths[i] = runewidth.StringWidth(human.Clean(c))
	}
	for _, r := range w.sample {
		for i, c := range r {
			w.widths[i] = max(w.widths[i], runewidth.StringWidth(c))
		}
	}
	w.line(slicesx.Map(w.columns, human.Clean))
	w.line(slicesx.Map(w.widths, func(width int) string { return strings.Repeat("─", width) }))
	for _, r := range w.sample {
		w.line(r)
	}
	w.sample = nil
}

func (w *RowWriter) line(cells []string) {
	var b strings.Builder
	for i, c := range cells {
		if i > 0 {
			b.WriteString("  ")
		}
		if w.right[i] {
			b.WriteString(runewidth.FillLeft(c, w.widths[i]))
		} else {
			b.WriteString(runewidth.FillRight(c, w.widths[i]))
		}
	}
	fmt.Fprintln(w.p.Out, strings.TrimRight(b.String(), " "))
}

// Close ends the output.
func (w *RowWriter) Close() error {
	switch w.format {
	case "json":
		end := "]\n"
		if w.n > 0 {
			end = "\n]\n"
		}
		_, err := w.p.Out.WriteString(end)
		return err
	case "table":
		if w.widths == nil {
			w.begin()
		}
		if w.p.OutTerminal {
			_ = w.p.Out.Flush() // flush standard output before the count on standard error
			w.p.Aside("%s", human.Plural(w.n, "row"))
		}
	}
	return nil
}

// Columns prints lines of cells in aligned columns, without a header.
func (p *Printer) Columns(rows [][]string) { p.ColumnsWithNotes(rows, nil) }

// ColumnsWithNotes does the same, and prints more lines below some of them.
func (p *Printer) ColumnsWithNotes(rows [][]string, below map[int]string) {
	for n, line := range human.Aligned(rows) {
		p.Say("%s", line)
		if text := below[n]; text != "" {
			p.Say("    %s", text)
		}
	}
}

// LongList is how many lines of a list a terminal shows: nobody reads ten
// thousand. A file or pipe gets all of them.
const LongList = 100

// Truncate shortens a list that is too long for a terminal, and returns how many entries it removed.
// all turns this off. An entry for which must is true is kept.
func Truncate[T any](p *Printer, all bool, list []T, must func(T) bool) (shown []T, left int) {
	if !p.OutTerminal || len(list) <= LongList || all {
		return list, 0
	}
	shown = slices.Clone(list[:LongList])
	if must != nil {
		if i := slices.IndexFunc(list[LongList:], must); i >= 0 {
			shown[LongList-1] = list[LongList+i]
		}
	}
	return shown, len(list) - LongList
}

// SayOmitted prints how many entries were left out, and the command that lists all.
func (p *Printer) SayOmitted(left int, command string) {
	if left > 0 {
		p.Say("… and %s more: %s", human.Grouped(left), command)
	}
}

func (p *Printer) PrintRows(columns []string, rows [][]any) error {
	w, err := p.Rows(columns)
	if err != nil {
		return err
	}
	for _, row := range rows {
		if err := w.Row(row); err != nil {
			return err
		}
	}
	return w.Close()
}

// PrintQuery prints the rows of a query as they come, and closes them.
func (p *Printer) PrintQuery(rows *sqlcontract.Rows) (err error) {
	defer func() { err = errors.Join(err, rows.Close()) }()
	w, err := p.Rows(rows.Columns())
	if err != nil {
		return err
	}
	for rows.Next() {
		if err := w.Row(jsonview.Values(rows)); err != nil {
			return err
		}
	}
	if err := rows.Err(); err != nil {
		return err
	}
	defer p.WarnErased(rows, "The query")
	return w.Close()
}

// WarnErased warns if a query has read an erased row. what is the sentence's subject.
func (p *Printer) WarnErased(rows *sqlcontract.Rows, what string) {
	if rows.SawErased() {
		p.WarnOfErasedRow(what)
	}
}

// WarnOfErasedRow prints the warning of WarnErased.
func (p *Printer) WarnOfErasedRow(what string) {
	_ = p.Out.Flush() // the command's last flush reports an error
	p.Warn("! %s has read an erased row. Its texts are (erased), and its other values NULL.", what)
}
