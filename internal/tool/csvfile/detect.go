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
	"github.com/aergo-git/aergo-git/internal/tool/importoption"
)

var (
	// sepLine matches a first line such as "sep=;", which spreadsheets write and obey.
	sepLine = lazyregexp.New(`^(?i:sep=)[^\r\n](\r\n|\r|\n)`)
	// looseComma matches a comma that is no decimal point: it is not between digits.
	looseComma = lazyregexp.New(`(^|\D),|,(\D|$)`)
)

// separator finds the character that splits the first lines into equally many fields. If both semicolon and comma do, semicolon
// wins if the commas after the first line are decimal points. If none does, the file has titles or a malformed line: separator then
// takes the one that splits the most lines alike.
func separator(name string, head []byte) (byte, error) {
	const separators = "\t;|,"
	end := max(bytes.IndexAny(head, "\r\n"), 0)
	if len(head) == sampled { // the last line may be cut
		head = head[:bytes.LastIndexAny(head, "\r\n")+1]
	}
	var fit []byte
	best, most := byte(','), 0
	for _, c := range []byte(separators) {
		alike, all := split(head, c)
		if all {
			fit = append(fit, c)
		}
		if alike > most {
			best, most = c, alike
		}
	}
	switch {
	case len(fit) == 0:
		return best, nil
	case fit[0] == ';' && slices.Contains(fit, ',') && looseComma().Match(head[end:]):
		next := fault.Advise(fault.Plain, "To say which one separates the fields, %s.", importoption.Change{Kind: importoption.Separator, Name: "';'"})
		return 0, fault.Advised(fault.ImportRefused, next, "%s: both ';' and ',' separate every line into equally many fields", name)
	}
	return fit[0], nil
}

// split returns the largest number of records that a character cuts into equally many fields, and whether these are all records of the
// sample. A quote may be open at its end.
func split(head []byte, comma byte) (alike int, all bool) {
	r := &Reader{Comma: comma, spaced: isSpaced(head, comma), in: bufio.NewReader(bytes.NewReader(head))}
	byWidth := map[int]int{}
	for {
		record, err := r.Read()
		if err != nil {
			return alike, alike > 0 && len(byWidth) == 1 && (err == io.EOF || errors.Is(err, errQuote))
		}
		width := len(record.Fields)
		if byWidth[width]++; width > 1 {
			alike = max(alike, byWidth[width])
		}
	}
}

// isSpaced tells whether a blank follows each separator of the first line, as in "id, name".
func isSpaced(head []byte, comma byte) bool {
	line := head[:max(bytes.IndexAny(head, "\r\n"), 0)]
	n := bytes.Count(line, []byte{comma})
	return n > 0 && n == bytes.Count(line, []byte{comma, ' '})
}

// format is a file format that is not CSV: a test of the first bytes, a name, and advice.
type format struct {
	begins   func(head []byte) bool
	is, next string
}

// formats lists the other formats but for dumps.
var formats = []format{
	{with("PK\x03\x04"), "a workbook or a ZIP archive", "Open it in a spreadsheet program and save the sheet as CSV; unzip an archive first."},
	{with("\xd0\xcf\x11\xe0"), "a workbook of an old Excel, or one with a password", "Open it in a spreadsheet program, and save it as xlsx without a password."},
	{with("\x1f\x8b"), "compressed by gzip", "gunzip FILE, then import the unpacked file."},
	{with("BZh"), "compressed by bzip2", "bunzip2 FILE, then import the unpacked file."},
	{with("\xfd7zXZ"), "compressed by xz", "unxz FILE, then import the unpacked file."},
	{with("\x28\xb5\x2f\xfd"), "compressed by zstd", "unzstd FILE, then import the unpacked file."},
	{with("%PDF"), "a PDF", "Ask for the table as CSV, or copy it into a spreadsheet program."},
	{with("PAR1"), "a Parquet file", `Save it as CSV: duckdb -c "COPY 'FILE' TO 'FILE.csv'"`},
	{with("SQLite format 3\x00"), "an SQLite database", "Import it as it is: aergo import FILE"},
	{with("```"), "a code block of Markdown", "Delete its first and last line."},
	// psql, MySQL and Markdown draw the first or second line.
	{like(`^([^\n]*\n)?[-+|: ]*(--[-+|: ]*[+|]|[+|][-+|: ]*--)[-+|: ]*\r?(\n|$)`), "formatted text with drawn borders",
		"Let the program that printed it write CSV: psql --csv, or in the shells of MySQL and SQLite an option."},
	{like(`(?i)^\s*(<!doctype|<html|<head|<body|<table|<\?xml|<[a-z][a-z0-9:]*[ >])`), "a web page or XML",
		"Open it in a browser or spreadsheet program and save the table as CSV."},
	{like(`^[^\n]*\x00`), "a binary file", "Save the table as CSV with the program that made the file."},
}

func with(begin string) func([]byte) bool {
	return func(head []byte) bool { return bytes.HasPrefix(head, []byte(begin)) }
}

func like(pattern string) func([]byte) bool {
	compiled := lazyregexp.New(pattern)
	return func(head []byte) bool { return compiled().Match(head) }
}

// rejectOtherFormats refuses files whose first bytes show another format. head is decoded already.
func rejectOtherFormats(name string, head []byte) error {
	for _, f := range slices.Concat(dumps, formats) {
		if f.begins(head) {
			return fault.New(fault.ImportRefused, strings.ReplaceAll(f.next, "FILE", name), "%s is %s, not a table", name, f.is)
		}
	}
	return nil
}
