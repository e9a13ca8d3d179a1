package csvfile

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

var (
	// sepLine matches a first line such as "sep=;", which spreadsheets write and obey.
	sepLine = lazyregexp.New(`^(?i:sep=)[^\r\n](\r\n|\r|\n)`)
	// looseComma matches a comma that is no decimal point: it is not between digits.
	looseComma = lazyregexp.New(`(^|\D),|,(\D|$)`)
)

// separator finds the character that splits the first lines into equally many fields. If both semicolon and comma do, semicolon
// wins if the commas after the first line are decimal points. If none does, a line is malformed: separator then takes the most
// frequent candidate in the first line, and Read reports the malformed line.
func separator(name string, head []byte) (byte, error) {
	const separators = "\t;|,"
	end := max(bytes.IndexAny(head, "\r\n"), 0)
	if len(head) == sampled { // the last line may be cut
		head = head[:bytes.LastIndexAny(head, "\r\n")+1]
	}
	fit := slices.DeleteFunc([]byte(separators), func(c byte) bool { return !fits(head, c) })
	switch {
	case len(fit) == 0:
		count := func(c byte) int { return bytes.Count(head[:end], []byte{c}) }
		return slices.MaxFunc([]byte(","+separators), func(a, b byte) int { return count(a) - count(b) }), nil
	case fit[0] == ';' && slices.Contains(fit, ',') && looseComma().Match(head[end:]):
		return 0, fault.New(fault.ImportRefused, "Say which one separates the fields: --separator ';'", "%s: both ';' and ',' separate every line into equally many fields", name)
	}
	return fit[0], nil
}

// fits tells whether a character cuts all records of the sample into equally many fields. A quote may
// be open at its end.
func fits(head []byte, comma byte) bool {
	r := &Reader{Comma: comma, in: bufio.NewReader(bytes.NewReader(head))}
	for width := 0; ; {
		record, err := r.Read()
		switch {
		case err == io.EOF, errors.Is(err, errQuote):
			return width > 1
		case err != nil, width > 0 && len(record.Fields) != width:
			return false
		}
		width = len(record.Fields)
	}
}

// formats lists file formats that are not CSV: a pattern for the first bytes, a name, and advice.
var formats = []struct {
	begins   func(head []byte) bool
	is, next string
}{
	{with("PK\x03\x04"), "a workbook or a ZIP archive", "Open it in a spreadsheet program and save the sheet as CSV; unzip an archive first."},
	{with("\xd0\xcf\x11\xe0"), "a workbook of an old Excel", "Open it in a spreadsheet program and save the sheet as CSV."},
	{with("\x1f\x8b"), "compressed by gzip", "gunzip FILE, then import the unpacked file."},
	{with("BZh"), "compressed by bzip2", "bunzip2 FILE, then import the unpacked file."},
	{with("\xfd7zXZ"), "compressed by xz", "unxz FILE, then import the unpacked file."},
	{with("\x28\xb5\x2f\xfd"), "compressed by zstd", "unzstd FILE, then import the unpacked file."},
	{with("%PDF"), "a PDF", "Ask for the table as CSV, or copy it into a spreadsheet program."},
	{with("PGDMP"), "an archive of pg_dump", "Write it as SQL, and import that: pg_restore -f dump.sql FILE"},
	{with("PAR1"), "a Parquet file", `Save it as CSV: duckdb -c "COPY 'FILE' TO 'FILE.csv'"`},
	{with("SQLite format 3\x00"), "an SQLite database", "Import it as it is: aergo import FILE"},
	{like(`^[^\x00]\x00[^\x00]\x00`), "UTF-16 without a byte order mark", "Convert it: iconv -f UTF-16LE -t UTF-8 FILE > NEW.csv"},
	{like(`^\x00[^\x00]\x00`), "UTF-16 without a byte order mark", "Convert it: iconv -f UTF-16BE -t UTF-8 FILE > NEW.csv"},
	// psql, MySQL and Markdown draw the first or second line.
	{like(`^([^\n]*\n)?[-+|: ]*(--[-+|: ]*[+|]|[+|][-+|: ]*--)[-+|: ]*\r?(\n|$)`), "formatted text with drawn borders",
		"Let the program that printed it write CSV: psql --csv, or in the shells of MySQL and SQLite an option."},
	{like(`(?i)^\s*(<!doctype|<html|<head|<body|<table|<\?xml|<[a-z][a-z0-9:]*[ >])`), "a web page or XML",
		"Open it in a browser or spreadsheet program and save the table as CSV."},
	// A CSV file may begin with a name that is an SQL keyword.
	{like(`(?is)^(\s+|(--|\\(restrict|connect) )[^\n]*(\n|$)|/\*.*?\*/;?)*(create\s+(or\s+replace\s+)?(temp\w*\s+|unique\s+)?(table|database|schema|index|view|extension|type|sequence)\b|insert\s+(or\s+\w+\s+)?into\b|replace\s+into\b|begin(\s+transaction)?\s*;|start\s+transaction\s*;|pragma\s+\w+\s*[=;(]|drop\s+(table|database|schema|view)\b|set\s+[@\w.]+\s*(=|to\b)|use\s+\S+\s*;|copy\s+\S+\s*(\([^)]*\)\s*)?from\b)`),
		"SQL", "aergo import reads only the SQL that pg_dump and dolt dump write for one database. If this is the SQL of SQLite, import its database: sqlite3 dump.sqlite < FILE"},
	{like(`^\s*(\{\s*("|\})|\[\s*[\[{"\]])`), "JSON",
		"Save it as CSV: jq -r '[\"id\", \"name\"], (.[] | [.id, .name]) | @csv' FILE > NEW.csv. If the file has one call per line, run: aergo call --batch FILE"},
	{like(`^[^\n]*\x00`), "a binary file", "Save the table as CSV with the program that made the file."},
}

func with(begin string) func([]byte) bool {
	return func(head []byte) bool { return bytes.HasPrefix(head, []byte(begin)) }
}

func like(pattern string) func([]byte) bool {
	compiled := lazyregexp.New(pattern)
	return func(head []byte) bool { return compiled().Match(head) }
}

// toPlainUTF8 has the command that converts a file, by the encoding that its byte order mark announces.
var toPlainUTF8 = map[string]string{
	markedUTF8:  "tail -c +4 FILE > NEW",
	markedUTF16: "iconv -f UTF-16 -t UTF-8 FILE > NEW",
	markedUTF32: "iconv -f UTF-32 -t UTF-8 FILE > NEW",
}

// rejectOtherFormats refuses files whose first bytes show another format. head is decoded already, and encoding is as decode returns it.
func rejectOtherFormats(name string, head []byte, encoding string) error {
	refuse := func(next, is string) error {
		return fault.New(fault.ImportRefused, strings.ReplaceAll(next, "FILE", name), "%s is %s, not a table", name, is)
	}
	if encoding == markedUTF32 {
		return refuse("Convert it: "+toPlainUTF8[encoding], "text in "+encoding)
	}
	for _, f := range formats {
		switch {
		case !f.begins(head):
		case f.is == "SQL" && encoding != "": // a dump is recognized only in plain UTF-8
			return refuse("Convert it, and import the new file: "+toPlainUTF8[encoding], "SQL in "+encoding)
		default:
			return refuse(f.next, f.is)
		}
	}
	return nil
}
