package importer

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// csvSource reads a CSV file whose first line has the column names.
type csvSource struct {
	Options // Separator is 0 until the file was opened
	file    *os.File
	name    string
}

func openCSV(path string, o Options) (source, error) {
	if len(o.Tables) > 1 {
		return nil, fault.New(fault.InvalidArgument, "", "a CSV is one table: give --table once")
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", path, err)
	}
	return &csvSource{o, file, filepath.Base(path)}, nil
}

func (s *csvSource) close() error { return s.file.Close() }

// begin reads the line of names.
func (s *csvSource) begin() (r *csvfile.Reader, first *csvfile.Record, err error) {
	if _, err = s.file.Seek(0, io.SeekStart); err != nil {
		return nil, nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", s.name, err)
	}
	if r, err = csvfile.NewReader(s.file, s.name, s.Separator); err != nil {
		return nil, nil, err
	}
	s.Separator = r.Comma
	if first, err = r.Read(); err == io.EOF {
		err = fault.New(fault.ImportRefused, "The first line names the columns.", "%s is empty", s.name)
	}
	return r, first, err
}

func (s *csvSource) tables(d *Draft) error {
	r, first, err := s.begin()
	if err != nil {
		return err
	}
	if most := limitsOf(d.Dialect).columns; len(first.Fields) > most {
		return r.Fail(first.Line, "it has %d columns, but a table can have at most %d", len(first.Fields), most)
	}
	if isNumber(first.Fields[0]) {
		return fault.New(fault.ImportRefused, "Add a first line that names the columns.",
			"line %d of %s begins with the number %s, not with the name of a column", first.Line, s.name, short(first.Fields[0]))
	}
	name := strings.TrimSuffix(s.name, filepath.Ext(s.name))
	if len(s.Tables) > 0 {
		name = s.Tables[0]
	}
	t := &Table{From: s.name, Name: rename("table", name)[0], chosen: len(s.Tables) > 0, line: "line"}
	for i, name := range rename("column", first.Fields...) {
		if bad := badText(first.Fields[i]); bad != "" {
			return r.Fail(first.Line, "the name of column %d %s", i+1, bad)
		}
		c := Column{From: first.Fields[i], Name: name, Type: "TEXT", field: i, guess: d.newGuess(sqlvalue.Type{})}
		c.seen.unlikeThousands = s.Separator == ';'
		t.Columns = append(t.Columns, c)
	}
	d.Tables = []*Table{t}
	if len(s.Key) == 0 {
		t.guessKey()
		return nil
	}
	t.fixed, t.KeyNote = true, "is what you asked for"
	for _, name := range s.Key {
		i := slices.IndexFunc(t.Columns, func(c Column) bool { return c.From == name || c.Name == name })
		if i < 0 || slices.Contains(t.Key, t.Columns[i].Name) {
			return fault.New(fault.InvalidArgument, "Its columns: "+strings.Join(names(t.Columns), ", "), "there is no column %q for the key, or it is named twice", name)
		}
		t.Key = append(t.Key, t.Columns[i].Name)
	}
	return nil
}

func (s *csvSource) scan(t *Table, fn func(at int64, row []cell) error) error {
	r, first, err := s.begin()
	if err != nil {
		return err
	}
	width := len(first.Fields)
	row := make([]cell, len(t.Columns))
	for n := int64(1); ; n++ {
		record, err := r.Read()
		if err == io.EOF {
			return nil
		}
		if err != nil {
			return err
		}
		if len(record.Fields) != width {
			return fault.New(fault.ImportRefused, "Correct the line, or delete the lines above the names of the columns; nothing was written. If another character separates the fields, add --separator C.",
				"%s: it has %s, but the first line has %d", t.place(record.Line), aergosql.Plural(len(record.Fields), "field"), width)
		}
		for i := range t.Columns {
			switch field := t.Columns[i].field; {
			case field == numberOfRow:
				row[i] = cell{whole, strconv.FormatInt(n, 10)}
			case record.Null[field]:
				row[i] = cell{}
			default:
				row[i] = read(record.Fields[field], s.Separator != ',')
			}
		}
		if err := fn(record.Line, row); err != nil {
			return err
		}
	}
}

// isAmount tells whether the column has numbers with decimals, which are unique only by chance.
func (c *Column) isAmount() bool { return c.Scale > 0 || c.kind() == sqlvalue.Decimal }

// complete chooses the key, and says what looks like a table without names or of one column.
func (s *csvSource) complete(_ context.Context, d *Draft) error {
	t := d.Tables[0]
	for _, c := range t.Columns {
		if isNumber(c.From) || c.From == "" && !c.empty() {
			d.note(t.Name+"."+c.Name, "the first line calls it %q: does it name the columns?", c.From)
		}
	}
	if len(t.Columns) == 1 && strings.ContainsFunc(t.Columns[0].From, func(r rune) bool { return !unicode.IsLetter(r) && !unicode.IsDigit(r) }) {
		d.note("", "each line is one field; if a character separates several, add --separator C")
	}
	if t.Key == nil || !t.fixed && (t.Rows < t.sureAfter || t.Columns[t.index(t.Key[0])].isAmount()) {
		t.numberRows("counts the rows; --primary-key COL,COL names a key of the file")
	}
	return nil
}
