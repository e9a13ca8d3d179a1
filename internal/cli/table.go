package cli

import (
	"fmt"
	"slices"
	"strings"

	"github.com/mattn/go-runewidth"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
)

// rowWriter prints rows in one of the formats of --format. Close ends the output and prints the
// number of rows.
type rowWriter struct {
	a       *app
	format  string
	columns []string
	n       int

	sample [][]string // table: rows until the widths are decided
	right  []bool     // table: a column of numbers
	widths []int      // table: nil until decided
}

// format returns the format for rows: that of .format in the shell, or --format, or json with
// --json, or table.
func (a *app) format() (string, error) {
	if a.rowsAs != "" {
		return a.rowsAs, nil
	}
	f := a.cmd.String("format")
	switch f {
	case "":
		if a.json {
			return "json", nil
		}
		return "table", nil
	case "table", "csv", "md", "json":
		if a.json && f != "json" {
			return "", usage(fault.UnsupportedFormat, "", "--json and --format %s cannot be used together", f)
		}
		return f, nil
	}
	return "", usage(fault.UnsupportedFormat, joinHints(didYouMean(f, []string{"table", "csv", "json"}), "--format table, csv, md or json"), "%q is not a format", f)
}

func (a *app) rows(columns []string) (*rowWriter, error) {
	format, err := a.format()
	if err != nil {
		return nil, err
	}
	w := &rowWriter{a: a, format: format, columns: columns}
	switch format {
	case "csv":
		names := slicesx.Map(columns, func(c string) any { return c })
		return w, w.csvRow(names)
	case "md":
		names, rule := slicesx.Map(columns, markdown), slices.Repeat([]string{"---"}, len(columns))
		fmt.Fprintf(a.out, "| %s |\n| %s |\n", strings.Join(names, " | "), strings.Join(rule, " | "))
	case "json":
		w.columns = distinct(columns)
		fmt.Fprint(a.out, "[")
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

func (w *rowWriter) Row(values []any) error {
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
				record[i] = cell(v)
			}
		}
		_, err := fmt.Fprintf(w.a.out, "| %s |\n", strings.Join(record, " | "))
		return err
	}
	for i, v := range values {
		var number bool
		if record[i], number = w.readable(i, v); !number && v != nil && w.widths == nil {
			w.right[i] = false
		}
	}
	for i := range record {
		record[i] = runewidth.Truncate(record[i], maxCell, "…")
	}
	if w.widths != nil {
		w.line(record)
		return nil
	}
	if w.sample = append(w.sample, record); len(w.sample) >= tableSample {
		w.begin()
	}
	return nil
}

// readable formats a cell for people. Other formats print the stored value.
func (w *rowWriter) readable(i int, v any) (text string, number bool) {
	if text, ok := w.a.known(w.columns[i], v); ok {
		return text, false
	}
	switch v.(type) {
	case string, []byte:
		return cell(v), false
	}
	return cell(v), true
}

func (w *rowWriter) jsonRow(values []any) error {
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
	_, err := w.a.out.WriteString(b.String())
	return err
}

// csvRow writes a record, see record.CSV.
func (w *rowWriter) csvRow(values []any) error {
	if w.a.outTerminal {
		values = slices.Clone(values)
		for i, v := range values {
			if s, ok := v.(string); ok {
				values[i] = clean(s)
			}
		}
	}
	_, err := w.a.out.WriteString(jsonview.CSV(values))
	return err
}

var markdownEscapes = strings.NewReplacer(`\`, `\\`, "|", `\|`, "<", `\<`, "*", `\*`, "`", "\\`", "[", `\[`, "&", `\&`)

// markdown escapes text for a cell of a Markdown table.
func markdown(s string) string {
	lines := strings.Split(strings.ReplaceAll(s, "\r\n", "\n"), "\n")
	for i, l := range lines {
		lines[i] = markdownEscapes.Replace(clean(l))
	}
	return strings.Join(lines, "<br>")
}

// begin computes the widths of the columns from the first rows, and prints these rows.
func (w *rowWriter) begin() {
	w.widths = make([]int, len(w.columns))
	if len(w.sample) == 0 {
		clear(w.right)
	}
	for i, c := range w.columns {
		w.widths[i] = runewidth.StringWidth(clean(c))
	}
	for _, r := range w.sample {
		for i, c := range r {
			w.widths[i] = max(w.widths[i], runewidth.StringWidth(c))
		}
	}
	w.line(slicesx.Map(w.columns, clean))
	w.line(slicesx.Map(w.widths, func(width int) string { return strings.Repeat("─", width) }))
	for _, r := range w.sample {
		w.line(r)
	}
	w.sample = nil
}

func (w *rowWriter) line(cells []string) {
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
	fmt.Fprintln(w.a.out, strings.TrimRight(b.String(), " "))
}

// Close ends the output.
func (w *rowWriter) Close() error {
	switch w.format {
	case "json":
		end := "]\n"
		if w.n > 0 {
			end = "\n]\n"
		}
		_, err := w.a.out.WriteString(end)
		return err
	case "table":
		if w.widths == nil {
			w.begin()
		}
		if w.a.outTerminal {
			_ = w.a.out.Flush() // flush standard output before the note on standard error
			w.a.note("%s", plural(w.n, "row"))
		}
	}
	return nil
}

// columns prints lines of cells in aligned columns, without a header.
func (a *app) columns(rows [][]string) { a.columnsAnd(rows, nil) }

// columnsAnd does the same, and prints more lines below some of them.
func (a *app) columnsAnd(rows [][]string, below map[int]string) {
	for n, line := range aligned(rows) {
		a.say("%s", line)
		if text := below[n]; text != "" {
			a.say("    %s", text)
		}
	}
}

// aligned makes a line of each row, with aligned columns.
func aligned(rows [][]string) []string {
	var widths []int
	for _, r := range rows {
		for i, c := range r {
			if i == len(widths) {
				widths = append(widths, 0)
			}
			widths[i] = max(widths[i], runewidth.StringWidth(c))
		}
	}
	lines := make([]string, len(rows))
	for n, r := range rows {
		var b strings.Builder
		for i, c := range r {
			b.WriteString(runewidth.FillRight(c, widths[i]+2))
		}
		lines[n] = strings.TrimRight(b.String(), " ")
	}
	return lines
}

// longList is how many lines of a list a terminal shows: nobody reads ten
// thousand. A file or pipe gets all of them.
const longList = 100

func allFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "all", Usage: "show all entries, also of a long list on a terminal"}
}

// fewer shortens a list that is too long for a terminal, and returns how many entries it removed.
// An entry for which must is true is kept.
func fewer[T any](a *app, c *ucli.Context, list []T, must func(T) bool) (shown []T, left int) {
	if !a.outTerminal || len(list) <= longList || c.Bool("all") {
		return list, 0
	}
	shown = slices.Clone(list[:longList])
	if must != nil {
		if i := slices.IndexFunc(list[longList:], must); i >= 0 {
			shown[longList-1] = list[longList+i]
		}
	}
	return shown, len(list) - longList
}

// more prints how many entries were left out, and the command that lists all.
func (a *app) more(left int, command string) {
	if left > 0 {
		a.say("… and %s more: %s", grouped(left), command)
	}
}
