// Package csvfile reads tables that spreadsheets, databases and scripts save as text: RFC 4180
// and its common variations. It detects the encoding and the separator of a file and does not
// change the text of any field.
//
//	text, err := csvfile.Decode(file, "orders.csv", "")
//	r, err := csvfile.NewReader(text, "orders.csv", 0)
//	for {
//		record, err := r.Read() // io.EOF at the end
//	}
//
// Accepted beyond the RFC:
//
//	text        UTF-8 and UTF-16, with or without a byte order mark; see OpenText for others
//	line ends   LF, CRLF and CR, also mixed; inside quotes they stay as they are
//	separators  , ; tab and |, or the character that a first line "sep=;" names; with a blank after them if the first line has it
//	quotes      only at the beginning of a field: 5" is a field with a quote in it
//
// An empty field without quotes is NULL, with quotes it is the empty text. PostgreSQL's COPY and the exports of this project
// follow the same rule. \N without quotes, which MySQL writes, is NULL too. So in a table of one column an empty line is a row.
//
// The standard library's encoding/csv cannot tell these two apart, changes CRLF inside quotes to
// LF, and does not accept CR as a line end.
package csvfile

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

const (
	// MaxRecord bounds a record in bytes. Without it, an unclosed quote would read the whole file
	// into one record.
	MaxRecord = 33 << 20
	// sampled is how many bytes NewReader examines to find the separator.
	sampled = 64 << 10
	// simpleLine is how far readSimple looks for the end of a line.
	simpleLine = 4 << 10
)

// A Record is one line of a table, valid until the next Read.
type Record struct {
	Line   int64 // line at which the record begins, from 1
	Fields []string
	Null   []bool // by field: NULL, whose text is empty

	AfterBlank bool // Read has skipped an empty line before it
}

// A Reader reads records. It must not be used concurrently. Its errors are for people and name the
// file and the line.
type Reader struct {
	Comma byte // what separates fields

	name   string
	in     *bufio.Reader
	line   int64
	width  int    // fields of the first record
	spaced bool   // a blank after a separator belongs to it
	last   byte   // the character before
	text   []byte // of the record, without separators and quotes
	record Record
}

// NewReader starts reading a table in UTF-8. name is the file's name in errors. comma separates the fields;
// with 0 the first lines decide.
func NewReader(from io.Reader, name string, comma byte) (*Reader, error) {
	r := &Reader{Comma: comma, name: name, line: 1}
	r.in = bufio.NewReaderSize(from, sampled)
	head, err := r.in.Peek(sampled)
	if err != nil && err != io.EOF {
		return nil, unreadable(name, err)
	}
	if said := sepLine().Find(head); said != nil {
		if comma == 0 {
			r.Comma = said[len("sep=")]
		}
		head = head[len(said):]
		_, _ = r.in.Discard(len(said))
		r.line++
	}
	if r.Comma == 0 {
		if r.Comma, err = separator(name, head); err != nil {
			return nil, err
		}
	}
	r.spaced = isSpaced(head, r.Comma)
	return r, nil
}

func unreadable(name string, err error) error {
	return fault.New(fault.FileAccess, "", "%s cannot be read: %w", name, err)
}

// Fail makes the error about a line.
func (r *Reader) Fail(line int64, what string, args ...any) error {
	return fault.New(fault.ImportRefused, "Correct the line; nothing was written.", "line %d of %s: %w", line, r.name, fmt.Errorf(what, args...))
}

// Errors in a record.
var (
	errQuote = errors.New("a quote is not closed")
	errAfter = errors.New("text follows the closing quote of a field; a quote inside quotes is written twice")
	errLong  = fmt.Errorf("the line is over %d bytes: perhaps a quote is not closed", MaxRecord)
)

// Read gives the next record. It skips empty lines, unless the first record has one field. At the end the error is io.EOF.
func (r *Reader) Read() (*Record, error) {
	for skipped := false; ; skipped = true {
		if err := r.read(); err != nil {
			return nil, err
		}
		if len(r.record.Fields) > 1 || !r.record.Null[0] || r.width == 1 {
			r.width, r.record.AfterBlank = cmp.Or(r.width, len(r.record.Fields)), skipped
			return &r.record, nil
		}
	}
}

// fieldState is the reader's state at the next character of a field.
type fieldState int

const (
	first    fieldState = iota // at the beginning
	unquoted                   // in a field without quotes
	quoted                     // after an opening quote
	closed                     // after a quote in quotes: the closing one, or the first of two
)

// read reads a line into the record, also an empty one.
func (r *Reader) read() error {
	r.record = Record{Line: r.line, Fields: r.record.Fields[:0], Null: r.record.Null[:0]}
	if r.readSimple() {
		return nil
	}
	r.text = r.text[:0]
	field, at := 0, first // where the field begins in the text
	for {
		c, err := r.in.ReadByte()
		end := err == io.EOF
		switch {
		case err != nil && !end:
			return unreadable(r.name, err)
		case end && at == quoted:
			return r.Fail(r.record.Line, "%w", errQuote)
		case end && at == first && len(r.record.Fields) == 0:
			return io.EOF
		case c == '\n' && r.last == '\r' && at != quoted, // the CR has ended the line
			c == ' ' && r.spaced && r.last == r.Comma && at == first:
			r.last = c
			continue
		case c == '\r', c == '\n' && r.last != '\r':
			r.line++
		}
		r.last = c
		switch {
		case at == quoted && c == '"':
			at = closed
			continue
		case at == quoted:
		case end, c == r.Comma, c == '\r', c == '\n':
			r.add(string(r.text[field:]), at == closed)
			if end || c != r.Comma {
				return nil
			}
			field, at = len(r.text), first
			continue
		case at == first && c == '"':
			at = quoted
			continue
		case at == closed && c == '"':
			at = quoted
		case at == closed:
			return r.Fail(r.record.Line, "%w", errAfter)
		default:
			at = unquoted
		}
		if r.text = append(r.text, c); len(r.text) > MaxRecord {
			return r.Fail(r.record.Line, "%w", errLong)
		}
	}
}

func (r *Reader) add(text string, quoted bool) {
	null := !quoted && (text == "" || text == `\N`)
	if null {
		text = ""
	}
	r.record.Fields, r.record.Null = append(r.record.Fields, text), append(r.record.Null, null)
}

// readSimple reads the next line with one allocation, if it is in the buffer and has no quotes.
func (r *Reader) readSimple() bool {
	buffered, _ := r.in.Peek(min(r.in.Buffered(), simpleLine)) // these bytes are there
	from := 0
	if r.last == '\r' && len(buffered) > 0 && buffered[0] == '\n' {
		from = 1
	}
	line, _, whole := bytes.Cut(buffered[from:], []byte("\n"))
	text := bytes.TrimSuffix(line, []byte("\r"))
	if !whole || r.spaced || bytes.IndexByte(text, '"') >= 0 || bytes.IndexByte(text, '\r') >= 0 {
		return false
	}
	rest := string(text)
	for i := strings.IndexByte(rest, r.Comma); i >= 0; i = strings.IndexByte(rest, r.Comma) {
		r.add(rest[:i], false)
		rest = rest[i+1:]
	}
	r.add(rest, false)
	r.line, r.last = r.line+1, '\n'
	_, err := r.in.Discard(from + len(line) + 1)
	return err == nil
}
