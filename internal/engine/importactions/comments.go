package importactions

import (
	"regexp"
	"strings"
)

// An import writes two comments above a table: where its rows and its key come from, and the flags with which its files are read.

// FormatPrefix returns the beginning of the comment that remembers the flags for the files of a table.
func FormatPrefix(table string) string { return "-- Files for " + table + " are read with" }

// FormatComment returns the line of a source that begins with FormatPrefix, or "".
func FormatComment(source, table string) string {
	return regexp.MustCompile(`(?m)^` + regexp.QuoteMeta(FormatPrefix(table)) + `.*\n?`).FindString(source)
}

// originComment matches the comment about the origin of a table. Its groups are the file, the sentence about the key, and what follows.
func originComment(table string) *regexp.Regexp {
	return regexp.MustCompile(`(?m)^(-- \d+ rows? of .*?\.)( The key .*)?\n((?:--.*\n)*CREATE TABLE "?` + regexp.QuoteMeta(table) + `"? \()`)
}

// OriginOf returns what the comment of an import names as the origin of a table's rows, such as client.csv, or "".
func OriginOf(source, table string) string {
	match := originComment(table).FindStringSubmatch(source)
	if match == nil {
		return ""
	}
	_, origin, _ := strings.Cut(match[1], " of ")
	return strings.TrimSuffix(origin, ".")
}

// RenameInComments returns a source that remembers the flags of a table under its new name.
func RenameInComments(source, from, to string) string {
	return strings.Replace(source, "\n"+FormatPrefix(from), "\n"+FormatPrefix(to), 1)
}

// WithoutKeyComment returns a source that no longer says why the import has chosen the key of a table.
func WithoutKeyComment(source, table string) string {
	return originComment(table).ReplaceAllString(source, "$1\n$3")
}

// WithoutComments returns a source without the comments that an import has written about a table.
func WithoutComments(source, table string) string {
	source = strings.Replace(source, FormatComment(source, table), "", 1)
	return originComment(table).ReplaceAllString(source, "$3")
}
