// Package headers reads and writes the comments in which a contract keeps the headers that its columns had in an imported file.
//
//	margin   INTEGER, -- "Margin %"
//	margin_2 INTEGER, -- "Margin $" -- in 1/100
//	gain     INTEGER, -- "Gain %" -- replaces "margin"
//
// Such a comment ends the line on which its column ends. It begins with the header in double quotes, with the escapes of Go, and only
// another comment may follow. It is a part of its column for ALTER TABLE and for the merge of two sources, and the engine gives it no meaning.
//
// If a file has renamed a header, its import adds a column and keeps the old one. The comment of the new column then has the stored name of the
// one that it replaces, so that a merge can bring the edits of the old column to it.
package headers

import (
	"cmp"
	"regexp"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// Table has the headers of one table, by the names of its columns in small letters.
type Table map[string]header

type header struct {
	text     string
	renamed  bool // ALTER TABLE has given the column another name since
	replaced string
}

// Shown returns what people call a column: its header, or its name if it has no header or was renamed.
func (t Table) Shown(column string) string {
	h := t[aergosql.Fold(column)]
	if h.text == "" || h.renamed {
		return column
	}
	return h.text
}

// Stored returns the header in the comment of a column, also if the column was renamed. For a renamed column without a comment, that is
// its first name. Otherwise it returns "".
func (t Table) Stored(column string) string { return t[aergosql.Fold(column)].text }

// IsRenamed reports whether ALTER TABLE has given a column another name.
func (t Table) IsRenamed(column string) bool { return t[aergosql.Fold(column)].renamed }

// Comment returns the comment that keeps a header, with a blank before it.
func Comment(header string) string { return " -- " + strconv.Quote(header) }

// Replaced returns the stored name of the column that a column replaces, or "".
func (t Table) Replaced(column string) string { return t[aergosql.Fold(column)].replaced }

const replacesMark = " -- replaces "

// ReplacesComment returns the comment that names a replaced column, with a blank before it. It follows the comment with the header.
func ReplacesComment(storedName string) string { return replacesMark + strconv.Quote(storedName) }

// MayReplace is false if no column of a source replaces another one. It is much faster than Of.
func MayReplace(source string) bool { return strings.Contains(source, replacesMark[1:]) }

var replacesComment = lazyregexp.New(`^(?:--\s*"(?:[^"\\]|\\.)*"\s*)?-- replaces ("(?:[^"\\]|\\.)*")`)

var headerComment = lazyregexp.New(`^--\s*("(?:[^"\\]|\\.)*")\s*(--.*)?$`)

// Of reads the headers of a table from the source of its contract.
func Of(source, table string) Table {
	headers := Table{}
	ed, columns := columnsOf(source, table)
	for _, d := range columns {
		name := aergosql.NameOf(ed.Val(d.From))
		former := formerName(ed, d)
		comment := commentAfter(ed, d)
		headers[name] = header{text: cmp.Or(quotedIn(comment, headerComment()), former), renamed: former != "", replaced: quotedIn(comment, replacesComment())}
	}
	return headers
}

// quotedIn returns the text in quotes that is the first group of a pattern in a comment, or "".
func quotedIn(comment string, pattern *regexp.Regexp) string {
	found := pattern.FindStringSubmatch(comment)
	if found == nil {
		return ""
	}
	text, err := strconv.Unquote(found[1])
	if err != nil { // somebody has written another comment in quotes
		return ""
	}
	return text
}

// Annotate returns a source in which comments follow some columns of a table that had none. comments has them by the names of the columns,
// and each begins with a blank and two hyphens.
func Annotate(source, table string, comments map[string]string) string {
	ed, columns := columnsOf(source, table)
	for _, d := range columns {
		comment := comments[aergosql.NameOf(ed.Val(d.From))]
		if comment == "" {
			continue
		}
		last := lastToken(ed, d)
		if end, hasComment := ed.LineEnd(last); end < 0 || hasComment {
			comment += "\n"
		}
		ed.Append(last, comment)
	}
	return ed.Edited()
}

// columnsOf returns the definitions of a table's columns, and an editor that has their tokens.
func columnsOf(source, table string) (ed *sqltext.Editor, columns []sqltext.Definition) {
	ed = sqltext.NewPartialEditor("", source, func(s sqltext.Section) bool { return s.Kind == "table" && s.Name == aergosql.Fold(table) })
	for _, d := range sqltext.Definitions(ed.Source, 0, len(ed.Tokens)) {
		if !d.Constraint {
			columns = append(columns, d)
		}
	}
	return ed, columns
}

// lastToken returns the comma after a column if that is on the column's line, and otherwise the last token of the column.
func lastToken(ed *sqltext.Editor, d sqltext.Definition) int {
	if end, _ := ed.LineEnd(d.To - 1); end < 0 && ed.Op(d.To, ",") {
		return d.To
	}
	return d.To - 1
}

// commentAfter returns what follows a column on its line, if no token does.
func commentAfter(ed *sqltext.Editor, d sqltext.Definition) string {
	last := lastToken(ed, d)
	end, _ := ed.LineEnd(last)
	if end < 0 {
		return ""
	}
	return strings.TrimSpace(ed.Text[ed.Tokens[last].End:end])
}

// formerName returns the first name of a column that was renamed, or "". A column that takes the name of a dropped one is stored under
// that name with a number, and was not renamed.
func formerName(ed *sqltext.Editor, d sqltext.Definition) string {
	for _, c := range sqltext.Clauses(ed.Source, d) {
		if c.Kind != sqltext.StoredAs {
			continue
		}
		name, stored := aergosql.NameOf(ed.Val(d.From)), aergosql.NameOf(ed.Val(c.From+2))
		number, hasName := strings.CutPrefix(stored, name+"_")
		if !hasName || strings.Trim(number, "0123456789") != "" {
			return stored
		}
	}
	return ""
}
