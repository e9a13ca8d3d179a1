package pgcopy

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"io"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

// maxRow is the length of a row in bytes. It has room for the longest value in hexadecimal digits.
const maxRow = 64 << 20

// usualRow is the length of a row in bytes up to which reading it needs no new buffer.
const usualRow = 4 << 10

var errTooLong = pgvalue.Errorf("54000", "a row of COPY can have at most %d bytes", maxRow)

func malformed(format string, args ...any) error { return pgvalue.Errorf("22P04", format, args...) }

// Reader reads rows from a stream.
type Reader struct {
	Line int // the number of the last row, which counts a header

	format  *Format
	in      *bufio.Reader
	newline string // how the first line has ended
	ended   bool   // by the end marker

	special [256]bool // the bytes that readLine must look at
	line    []byte    // a buffer that readLine uses again
}

// NewReader returns a reader of the format.
func (f *Format) NewReader(in io.Reader) *Reader {
	r := &Reader{format: f, in: bufio.NewReader(in), line: make([]byte, 0, usualRow)}
	for _, b := range []byte{'\n', '\r', '\\', f.quote, f.escape} {
		r.special[b] = true
	}
	return r
}

// Read returns the next row. It returns io.EOF when it has read the whole stream. If fields are missing, it returns the others with the error.
func (r *Reader) Read() ([][]byte, error) {
	f := r.format
	if r.Line++; f.Binary {
		return r.readBinary()
	}
	line, err := r.readLine()
	if err != nil {
		return nil, err
	}
	isHeader := f.header && r.Line == 1
	if isHeader && !f.matchHeader {
		return r.Read()
	}
	fields, err := f.split(line)
	if !isHeader {
		return fields, err
	} else if err != nil {
		return nil, err
	}
	for i, name := range f.columns {
		if string(fields[i]) != name {
			return nil, malformed("column name mismatch in header line field %d: got %.80q, expected %q", i+1, fields[i], name)
		}
	}
	return r.Read()
}

// readLine returns the text of a row without its line break. It is valid until the next call.
func (r *Reader) readLine() (line []byte, err error) {
	f, quoted, escaped := r.format, false, false
	line = r.line
	for !r.ended {
		if !escaped {
			line = r.appendOrdinary(line)
		}
		b, err := r.in.ReadByte()
		switch {
		case err == io.EOF && len(line) > 0:
			return line, nil
		case err != nil:
			return nil, err
		case len(line) == maxRow:
			return nil, errTooLong
		case escaped && !f.csv && b == '.':
			if b, err = r.in.ReadByte(); b != '\n' && b != '\r' {
				return nil, orMalformed(err, "end-of-copy marker corrupt")
			} else if r.ended = true; len(line) > 1 {
				return line[:len(line)-1], nil
			}
		case escaped:
			escaped = false
		case f.csv && b == f.quote:
			quoted = !quoted
		case !f.csv && b == '\\', quoted && b == f.escape:
			escaped = true
		case !quoted && (b == '\n' || b == '\r'):
			if r.ended = string(line) == endMarker; !r.ended {
				return line, r.endLine(b)
			}
		}
		line = append(line, b)
	}
	_, err = io.Copy(io.Discard, r.in)
	return nil, cmp.Or(err, io.EOF)
}

// appendOrdinary moves the buffered bytes before the next special one to a line, as far as that has room.
func (r *Reader) appendOrdinary(line []byte) []byte {
	buffered, _ := r.in.Peek(min(r.in.Buffered(), maxRow-len(line))) // these bytes are there
	n := 0
	for n < len(buffered) && !r.special[buffered[n]] {
		n++
	}
	line = append(line, buffered[:n]...)
	_, _ = r.in.Discard(n)
	return line
}

// endLine reads the rest of a line break. All lines must end alike.
func (r *Reader) endLine(first byte) error {
	newline := string(first)
	if first == '\r' {
		if next, _ := r.in.Peek(1); string(next) == "\n" { // the next read repeats an error
			newline = "\r\n"
			_, _ = r.in.Discard(1)
		}
	}
	if r.newline = cmp.Or(r.newline, newline); newline != r.newline {
		return malformed("literal newline or carriage return found in data")
	}
	return nil
}

// orMalformed returns an error of the stream other than its end, or else one about the data.
func orMalformed(err error, what string) error {
	if err != nil && err != io.EOF && err != io.ErrUnexpectedEOF {
		return err
	}
	return malformed("%s", what)
}

// split returns the fields of a line.
func (f *Format) split(line []byte) (fields [][]byte, err error) {
	fields, buffer, at := make([][]byte, len(f.columns)), make([]byte, 0, len(line)), 0
	for i, name := range f.columns {
		var n int
		if at > len(line) {
			return fields[:i], malformed("missing data for column %q", name)
		} else if !f.csv {
			buffer, n = f.cutEscaped(buffer, line[at:])
		} else if buffer, n, err = f.cutQuoted(buffer, line[at:]); err != nil {
			return nil, err
		}
		isNull := f.forceNull[i] && string(buffer) == f.null
		if string(line[at:at+n]) == f.null {
			isNull = !f.forceNotNull[i]
		}
		if !isNull {
			fields[i] = buffer
		}
		buffer, at = buffer[len(buffer):], at+n+1
	}
	if at <= len(line) {
		return nil, malformed("extra data after last expected column")
	}
	return fields, nil
}

var numericEscape = lazyregexp.New(`^([0-7]{1,3}|x[[:xdigit:]]{1,2})`)

// cutEscaped appends the first field of a line of text, and returns how long it is in the line.
func (f *Format) cutEscaped(field, line []byte) (_ []byte, n int) {
	for ; n < len(line) && line[n] != f.delimiter; n++ {
		if line[n] != '\\' {
			field = append(field, line[n])
		} else if n++; n == len(line) {
			break
		} else if i := strings.IndexByte(letters, line[n]); i >= 0 {
			field = append(field, controls[i])
		} else if digits := numericEscape().Find(line[n:min(n+3, len(line))]); digits != nil {
			code, _ := strconv.ParseUint("0"+string(digits), 0, 16)
			field, n = append(field, byte(code)), n+len(digits)-1
		} else {
			field = append(field, line[n])
		}
	}
	return field, n
}

// cutQuoted is cutEscaped for CSV.
func (f *Format) cutQuoted(field, line []byte) (_ []byte, n int, err error) {
	quoted := false
	for ; n < len(line) && (quoted || line[n] != f.delimiter); n++ {
		switch b := line[n]; {
		case quoted && b == f.escape && n+1 < len(line) && (line[n+1] == f.quote || line[n+1] == f.escape):
			n++
			field = append(field, line[n])
		case b == f.quote:
			quoted = !quoted
		default:
			field = append(field, b)
		}
	}
	if quoted {
		err = malformed("unterminated CSV quoted field")
	}
	return field, n, err
}

const truncated = "unexpected EOF in COPY data"

func (r *Reader) readSignature() error {
	var head struct {
		Signature        [len(signature)]byte
		CriticalFlags, _ uint16
		Extension        int32
	}
	if err := binary.Read(r.in, binary.BigEndian, &head); err != nil || string(head.Signature[:]) != signature || head.CriticalFlags != 0 || head.Extension < 0 {
		return orMalformed(err, "COPY file signature not recognized")
	} else if _, err := r.in.Discard(int(head.Extension)); err != nil {
		return orMalformed(err, truncated)
	}
	return nil
}

func (r *Reader) readBinary() ([][]byte, error) {
	if r.Line == 1 {
		if err := r.readSignature(); err != nil {
			return nil, err
		}
	}
	var count int16
	switch err := binary.Read(r.in, binary.BigEndian, &count); {
	case err == io.EOF:
		return nil, err
	case err != nil:
		return nil, orMalformed(err, truncated)
	case count == -1:
		_, err := r.in.ReadByte()
		return nil, cmp.Or(err, malformed("received copy data after EOF marker"))
	case int(count) != len(r.format.columns):
		return nil, malformed("row field count is %d, expected %d", count, len(r.format.columns))
	}
	fields, room := make([][]byte, count), int32(maxRow)
	for i := range fields {
		var length int32
		if err := binary.Read(r.in, binary.BigEndian, &length); err != nil || length < -1 {
			return nil, orMalformed(err, "invalid field size")
		} else if length == -1 {
			continue
		} else if room -= length; room < 0 {
			return nil, errTooLong
		}
		fields[i] = make([]byte, length)
		if _, err := io.ReadFull(r.in, fields[i]); err != nil {
			return nil, orMalformed(err, truncated)
		}
	}
	return fields, nil
}
