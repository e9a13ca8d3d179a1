package tabletext

import (
	"cmp"
	"slices"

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
	return f.bytes(0), nil
}

// bytes returns the content of the file. sizeHint saves some copying.
func (f *storedFile) bytes(sizeHint int) []byte {
	facts, separator := f.layout[wholeFile], f.format.Separator
	text := append(make([]byte, 0, sizeHint), withSeparator(facts.get(preambleProperty), separator)...)

	headers := make([]any, len(f.columns))
	for i, c := range f.columns {
		headers[i] = c.header
	}
	text = f.appendLine(text, headers, f.layout[headerLine])
	lastFacts := f.layout[headerLine]

	values := make([]any, len(f.columns))
	for i := range f.rows {
		text = append(text, f.endOf(lastFacts)...)
		row := &f.rows[i]
		for j := range f.columns {
			values[j] = row.value(&f.columns[j])
		}
		text = f.appendLine(text, values, row.facts)
		lastFacts = row.facts
	}

	if tail := facts.get(tailProperty); tail != "" || facts.get(openEndProperty) != yes {
		text = append(text, f.endOf(lastFacts)...)
		text = append(text, withSeparator(tail, separator)...)
	}

	data, ok := f.format.Encode(text)
	if !ok {
		data, _ = csvfile.Format{Encoding: "utf-8", HasMark: true}.Encode(text) // UTF-8 has all characters
	}
	return data
}

func (f *storedFile) endOf(line properties) string {
	return cmp.Or(line.get(endProperty), f.layout[wholeFile].get(endProperty), "\n")
}

// appendLine appends a line without its end.
func (f *storedFile) appendLine(text []byte, values []any, facts properties) []byte {
	separator := f.format.Separator
	text = append(text, withSeparator(facts.get(beforeProperty), separator)...)

	start := len(text)
	for i := range f.columns {
		if i > 0 {
			text = append(text, separator)
		}
		text = f.columns[i].styleIn(facts).appendCell(text, values[i], separator)
	}

	isFilled := func(c byte) bool { return c != separator && c != ' ' && c != '\t' }
	if !slices.ContainsFunc(text[start:], isFilled) { // it would be read as a blank line
		return slices.Insert(text, start, '"', '"')
	}
	return text
}
