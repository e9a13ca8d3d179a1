package tabletext

import (
	"cmp"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/tool/csvfile"
)

// Write returns the bytes of the file that one of the Tables of a version has. If SQL or a merge has brought a character that the encoding of
// the file lacks, the bytes are UTF-8 with a byte order mark.
func Write(v plaindb.Version, t *plaindb.Table) ([]byte, error) {
	f, err := readFile(v, t)
	if err != nil {
		return nil, err
	}
	return f.bytes(), nil
}

// bytes returns the content of the file.
func (f *storedFile) bytes() []byte {
	facts, separator := f.layout[wholeFile], f.format.Separator
	text := make([]byte, 0, 1024+slicesx.Sum(f.rows, func(r storedRow) int { return len(r.line) + len("\r\n") }))
	text = append(text, withSeparator(facts.get(preambleProperty), separator)...)

	text = append(text, withSeparator(f.layout[headerLine].get(beforeProperty), separator)...)
	text = append(text, f.header()...)
	usualEnd := f.usualEnd()
	end := cmp.Or(f.layout[headerLine].get(endProperty), usualEnd)
	blanks := blankRunsOf(facts)
	for i := range f.rows {
		row := &f.rows[i]
		text = append(text, end...)
		for ; len(blanks) > 0 && blanks[0].position <= row.position; blanks = blanks[1:] {
			text = append(text, withSeparator(blanks[0].text, separator)...)
		}
		text = append(text, row.line...)
		end = cmp.Or(row.facts.get(endProperty), usualEnd)
	}

	tail := ""
	for _, run := range blanks {
		tail += run.text
	}
	if tail += facts.get(tailProperty); tail != "" || facts.get(openEndProperty) != yes {
		text = append(text, end...)
		text = append(text, withSeparator(tail, separator)...)
	}

	data, ok := f.format.Encode(text)
	if !ok {
		data, _ = csvfile.Format{Encoding: "utf-8", HasMark: true}.Encode(text) // UTF-8 has all characters
	}
	return data
}

func (f *storedFile) usualEnd() string { return cmp.Or(f.layout[wholeFile].get(endProperty), "\n") }

// header returns the first line without its end.
func (f *storedFile) header() string {
	return string(f.appendLine(nil, func(c *storedColumn) any { return c.header }, f.layout[headerLine]))
}

// appendLine appends the cells of a line.
func (f *storedFile) appendLine(text []byte, valueOf func(*storedColumn) any, facts properties) []byte {
	separator := f.format.Separator
	start := len(text)
	for i := range f.columns {
		if i > 0 {
			text = append(text, separator)
		}
		c := &f.columns[i]
		value := valueOf(c)
		text = c.styleIn(facts, value).appendCell(text, value, separator)
	}

	isFilled := func(c byte) bool { return c != separator && c != ' ' && c != '\t' }
	if !slices.ContainsFunc(text[start:], isFilled) { // it would be read as a blank line
		return slices.Insert(text, start, '"', '"')
	}
	return text
}
