package csvfile

import (
	"bytes"
	"cmp"
	"io"
	"path"
	"strings"

	"golang.org/x/text/encoding/htmlindex"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// A Format says how the cells of a file become bytes.
type Format struct {
	Encoding  string // a name that IsEncoding knows
	HasMark   bool   // the file begins with a byte order mark
	Separator byte
}

// A Document has every byte of a file, so that it can be written again. Unlike a Reader, it has the cells as they are spelled.
type Document struct {
	Format
	Preamble string // a first line such as "sep=;", with its end
	Lines    []Line // the header comes first
	Tail     string // the blank lines at the end
}

// A Line is a record, which a quoted cell may spread over several lines of the file. A line with nothing but blanks and separators is none.
type Line struct {
	Number  int      // from 1
	Before  string   // the blank lines before it
	Text    string   // its cells and their separators
	Cells   []string // with their quotes and padding, see ReadCell
	End     string   // empty if the file ends without a line break
	Problem error    // why the cells are not reliable, or nil
}

// Parse reads a whole file. What stated has is taken for granted. What likely has, as from an earlier version of the file, is tried first.
func Parse(name string, data []byte, stated, likely Format) (*Document, error) {
	text, format, err := decodeAll(name, data, stated.Encoding, likely.Encoding)
	if err != nil {
		return nil, err
	}
	d := &Document{Format: format}

	head := []byte(text[:min(len(text), sampled)])
	d.Preamble = string(sepLine().Find(head))
	switch {
	case d.Preamble != "":
		d.Separator = d.Preamble[len("sep=")]
	case stated.Separator != 0:
		d.Separator = stated.Separator
	case likely.Separator != 0 && splitsFirstLine(string(head), likely.Separator):
		d.Separator = likely.Separator
	case strings.EqualFold(path.Ext(name), ".tsv"):
		d.Separator = '\t'
	default:
		if d.Separator, err = separator(name, head); err != nil {
			return nil, err
		}
	}
	if !IsSeparator(d.Separator) {
		return nil, fault.New(fault.ImportRefused, "Save the file with commas, semicolons or tabs.", "%q cannot separate the fields of %s", d.Separator, name)
	}

	d.split(text[len(d.Preamble):])
	return d, nil
}

// IsSeparator tells whether a Document can have a separator, which no number, quote or line break may contain.
func IsSeparator(c byte) bool { return strings.IndexByte(",;\t|:^~", c) >= 0 }

func splitsFirstLine(head string, separator byte) bool {
	s := splitter{rest: head, separator: separator}
	s.cutBlankLines()
	return len(s.cutLine().Cells) > 1
}

func (d *Document) split(text string) {
	s := splitter{rest: text, separator: d.Separator, number: 1 + countBreaks(d.Preamble)}
	d.Lines = make([]Line, 0, strings.Count(text, "\n")+1)
	for {
		blank := s.cutBlankLines()
		if s.rest == "" {
			d.Tail = blank
			return
		}
		line := s.cutLine()
		line.Before = blank
		d.Lines = append(d.Lines, line)
	}
}

// decodeAll returns the text of a file in UTF-8. It fails unless that text gives the same bytes again.
func decodeAll(name string, data []byte, stated, likely string) (string, Format, error) {
	if strings.HasPrefix(likely, "utf-") { // its first bytes show that
		likely = ""
	}
	t, err := OpenText(bytes.NewReader(data), name, stated, likely)
	if err != nil {
		return "", Format{}, err
	}
	shown, mark := announced(data)
	format := Format{Encoding: cmp.Or(shown, canonical(t.encoding), "utf-8"), HasMark: mark > 0}
	if format.Encoding == "utf-8" {
		text := string(data[mark:])
		if likely != "" && stated == "" && mark == 0 && isASCII(text) {
			format.Encoding = likely
		}
		return text, format, nil
	}

	decoded, err := t.Start()
	if err != nil {
		return "", format, err
	}
	text, err := io.ReadAll(decoded)
	if err != nil {
		return "", format, unreadable(name, err)
	}
	if again, ok := format.Encode(text); !ok || !bytes.Equal(again, data) {
		return "", format, fault.New(fault.ImportRefused, "Save the file as CSV UTF-8.", "%s could not be written again as it is, because %s has several forms of its characters", name, format.Encoding)
	}
	return string(text), format, nil
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r > 0x7f })
}

// Encode returns the bytes of a file with a text in UTF-8. ok is false if the encoding is unknown, or lacks one of the characters.
func (f Format) Encode(text []byte) (data []byte, ok bool) {
	if f.HasMark {
		text = append([]byte("\ufeff"), text...)
	}
	if f.Encoding == "utf-8" {
		return text, true
	}
	encoding, err := htmlindex.Get(f.Encoding)
	if err != nil {
		return nil, false
	}
	data, err = encoding.NewEncoder().Bytes(text)
	return data, err == nil
}
