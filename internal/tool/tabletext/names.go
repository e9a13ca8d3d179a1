package tabletext

import (
	"path"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// lineIDColumn is the key of a file that has none.
const lineIDColumn = "row_id"

// IsTableName tells whether a file has the name of a table file.
func IsTableName(name string) bool {
	return slices.Contains([]string{".csv", ".tsv"}, strings.ToLower(filepath.Ext(name)))
}

// IsHiddenName tells whether a file or a folder is left out of a tracked folder. A spreadsheet program marks an open file with "~$".
func IsHiddenName(name string) bool {
	return strings.HasPrefix(name, ".") || strings.HasPrefix(name, "~$")
}

// IsValidPath tells whether a path with slashes can be that of a file in a tracked folder.
func IsValidPath(p string) bool {
	_, err := filepath.Localize(p)
	return err == nil && IsTableName(p) && !slices.ContainsFunc(strings.Split(p, "/"), IsHiddenName)
}

// DatabaseName returns a valid name for the database of a file or a folder: "Country codes.csv" gives country_codes.
func DatabaseName(name string) string {
	if IsTableName(name) {
		name = strings.TrimSuffix(name, filepath.Ext(name))
	}
	return identifier(name, aergosql.MaxName, func(r rune) bool { return r < utf8.RuneSelf })
}

// tableName returns the name for the table of a file, before it is made unique.
func tableName(file string) string {
	const maxBytes = 100
	return identifier(strings.TrimSuffix(file, path.Ext(file)), maxBytes, func(rune) bool { return true })
}

// identifier joins the words of a text with underscores.
func identifier(text string, maxBytes int, isAllowed func(rune) bool) string {
	words := strings.FieldsFunc(strings.ToLower(text), func(r rune) bool {
		return !isAllowed(r) || !unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark)
	})
	name := strings.Join(words, "_")

	first, _ := utf8.DecodeRuneInString(name)
	if !unicode.IsLetter(first) || strings.HasPrefix(name, "aergo_") || strings.HasPrefix(name, "sqlite_") {
		name = strings.TrimSuffix("t_"+name, "_")
	}
	return strings.ToValidUTF8(name[:min(len(name), maxBytes)], "")
}

// A nameSet has the names that are taken, as SQLite compares them.
type nameSet map[string]bool

// take returns a name, with a number if that is needed to make it unique.
func (s nameSet) take(name string) string {
	unique := name
	for n := 2; s[aergosql.Fold(unique)]; n++ {
		unique = name + "_" + strconv.Itoa(n)
	}
	s[aergosql.Fold(unique)] = true
	return unique
}

// columnNames returns the names of the columns with some headers. A name differs only from a header that is empty, repeated, or has
// control characters.
func columnNames(headers []string) []string {
	taken := nameSet{}
	names := make([]string, len(headers))
	for i, header := range headers {
		name := strings.Join(strings.FieldsFunc(header, unicode.IsControl), " ")
		if name == "" {
			name = "column_" + strconv.Itoa(i+1)
		}
		names[i] = taken.take(name)
	}
	return names
}
