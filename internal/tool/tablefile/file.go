package tablefile

import (
	"bytes"
	"cmp"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
)

// A Field is a value as the file has it.
type Field struct {
	Kind Kind
	Text string
	unit string // that the format of a cell shows beside its Number
}

// Kind is what the file says about the type of a field.
type Kind uint8

// The kinds.
const (
	Null    Kind = iota // no value: in a CSV, an empty field without quotes
	Untyped             // a field of a CSV
	String              // a text in a format that also has numbers; it may still spell a date or an amount
	Literal             // a cell that is formatted as text
	Number              // digits, with a sign and a decimal point if it needs them
	Clock               // a time of day
	Nested              // a JSON object or array

	Error      // a cell with an error such as #N/A, or with a number that cannot be read
	NoDate     // a number that is formatted as a date, but is none
	Uncomputed // a formula without a real result; the text is the formula
)

// Blank tells whether the field has nothing but spaces.
func (f Field) Blank() bool { return strings.TrimSpace(f.Text) == "" }

// record is a line of a file, valid until the next one is read.
type record struct {
	line       int64
	fields     []Field
	afterBlank bool // an empty line comes before it
}

// nextRecord returns the next record of a sheet, or io.EOF.
type nextRecord func() (record, error)

// A Sheet is a part of a file that holds one table.
type Sheet struct {
	Name  string   // "" if the format has no sheets
	Alone bool     // the file has no other sheet with content
	From  string   // names the sheet and the file in messages
	Unit  string   // what the numbers of the lines count: line, row or record
	Notes []string // what the user should know about how the file is read

	// EncodingNote says which encoding was assumed, and how to choose another. It is empty if the encoding is certain.
	EncodingNote fault.Advice

	start     func() (nextRecord, error)
	keys      []string       // of JSON objects, which need no header
	separator byte           // of a CSV, once it was started
	declared  *declaredTable // to whose columns the records of a workbook are limited, or nil
}

// Open returns the sheets of a file that the options choose. name is the file's name in messages. The sheets read from in, one at a time.
func Open(in io.ReadSeeker, name string, o Options) ([]*Sheet, error) {
	head, err := readHead(in, name)
	if err != nil {
		return nil, err
	}
	if bytes.HasPrefix(head, []byte("PK\x03\x04")) {
		if o.Separator != 0 || o.Encoding != "" {
			return nil, fault.New(fault.InvalidArgument, "", "%s is a workbook, which has no separator and no encoding", name)
		}
		return openWorkbook(in, name, o)
	}
	text, err := csvfile.OpenText(in, name, o.Encoding, o.Earlier.Encoding)
	if err != nil {
		return nil, err
	}
	var sheets []*Sheet
	if isJSON(text.Head, name) {
		sheets, err = openJSON(text, name, o)
	} else {
		sheets = []*Sheet{csvSheet(text, name, o.Separator)}
	}
	if err != nil {
		return nil, err
	}
	if o.Sheet != "" && sheets[0].Name == "" {
		next := fault.Advise(fault.Plain, "To read the whole file, %s.", importoption.Of(importoption.NoSheet))
		return nil, fault.Advised(fault.InvalidArgument, next, "%s has no sheets", name)
	}
	sheets[0].EncodingNote = text.Note
	return sheets, nil
}

// readHead returns the first bytes of a file, and rewinds it.
func readHead(in io.ReadSeeker, name string) ([]byte, error) {
	_, err1 := in.Seek(0, io.SeekStart)
	head, err2 := io.ReadAll(io.LimitReader(in, 4))
	_, err3 := in.Seek(0, io.SeekStart)
	if err := cmp.Or(err1, err2, err3); err != nil {
		return nil, fault.New(fault.FileAccess, "", "%s cannot be read: %w", name, err)
	}
	return head, nil
}

// chooseSheet returns the sheet that the options name, or "" for all.
func chooseSheet(names []string, file string, o Options) (string, error) {
	find := func(want string) string {
		return slicesx.Find(names, func(name string) bool { return strings.EqualFold(name, want) })
	}
	if o.Sheet == "" {
		return find(o.Earlier.Sheet), nil
	}
	if find(o.Sheet) == "" {
		return "", fault.New(fault.NoSuchTable, "Its sheets: "+strings.Join(names, ", "), "%s has no sheet %q", file, o.Sheet)
	}
	return find(o.Sheet), nil
}

// One returns the only sheet of a list, or an error that names them all.
func One(sheets []*Sheet, file string) (*Sheet, error) {
	if len(sheets) > 1 {
		names := slicesx.Map(sheets, func(s *Sheet) string { return s.Name })
		next := fault.Advise(fault.Plain, "Choose one: %s.", importoption.Of(importoption.Sheet))
		return nil, fault.Advised(fault.ImportRefused, next, "%s has several sheets: %s", file, strings.Join(names, ", "))
	}
	return sheets[0], nil
}

func csvSheet(text *csvfile.Text, name string, separator byte) *Sheet {
	s := &Sheet{Alone: true, From: name, Unit: "line", separator: separator}
	s.start = func() (nextRecord, error) {
		in, err := text.Start()
		if err != nil {
			return nil, err
		}
		r, err := csvfile.NewReader(in, name, s.separator)
		if err != nil {
			return nil, err
		}
		s.separator = r.Comma
		var fields []Field
		return func() (record, error) {
			read, err := r.Read()
			if err != nil {
				return record{}, err
			}
			fields = slices.Grow(fields[:0], len(read.Fields))[:len(read.Fields)]
			for i, text := range read.Fields {
				if fields[i] = (Field{Kind: Untyped, Text: text}); read.Null[i] {
					fields[i].Kind = Null
				}
			}
			return record{read.Line, fields, read.AfterBlank}, nil
		}, nil
	}
	return s
}
