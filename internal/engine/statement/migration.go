package statement

import (
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// A Migration is a MIGRATION block of a contract.
type Migration struct {
	*sqltype.Usage
	From int
	SQL  string // of its statements

	words words
}

// Migrations returns the MIGRATION blocks of a contract's source.
func Migrations(source string) []Migration {
	_, list := cutMigrations(source)
	return list
}

// HasStatementsOf tells whether two migrations differ only in their versions, their layout and their comments.
func (m Migration) HasStatementsOf(other Migration) bool { return SameSchema(m.SQL, other.SQL) }

// SameSchema tells whether two sources differ only in their layout, their comments and their MIGRATION blocks.
func SameSchema(a, b string) bool {
	first, _ := cutMigrations(a)
	second, _ := cutMigrations(b)
	return slices.Equal(first, second)
}

// cutMigrations separates the MIGRATION blocks of a source from its other tokens.
func cutMigrations(source string) (rest []string, list []Migration) {
	const head = 5 // MIGRATION FROM n AS BEGIN
	s := wordsOf(source)
	for len(s) > 0 {
		from, err := strconv.Atoi(s.at(2))
		if err != nil || len(s) <= head || !s.is(0, "migration") || !s.is(head-1, "begin") {
			rest = append(rest, source[s[0].start:s[0].end])
			s = s[1:]
			continue
		}

		end := head
		for end < len(s)-1 && !s.endsBlock(end) {
			end++
		}
		sql := source[s[head-1].end:s[end].start]
		list = append(list, Migration{Usage: sqltype.UsageOf(sql), From: from, SQL: sql, words: wordsOf(sql)})
		s = s[min(end+2, len(s)):]
	}
	return rest, list
}

// endsBlock tells whether a word is the END of a block, and not of a CASE, an IF or a loop.
func (s words) endsBlock(i int) bool {
	return s.is(i, "end") && s.is(i+1, ";") && (s.is(i-1, ";") || s.is(i-1, "begin"))
}

// KeepsValues tells whether the migration only checks rows and copies them, at most with a cast to another type.
func (m Migration) KeepsValues() bool {
	for _, s := range m.words.split(";") {
		if !s.is(0, "require") && !s.copiesRows() {
			return false
		}
	}
	return true
}

// copiesRows tells whether a statement is INSERT INTO t (a, b) SELECT a, CAST(b AS type) FROM old.t.
func (s words) copiesRows() bool {
	if !s.is(0, "insert") {
		return false
	}
	columns, values, _, ok := s[1:].insertSelect()
	for i := 0; ok && i < len(columns); i++ {
		column, plain := values[i].withoutCasts().column()
		ok = plain && column == columns[i]
	}
	return ok
}

// withoutCasts returns the operand of an expression that only casts it, once or several times. The cast to a type that has no empty
// value may turn the empty text into NULL first.
func (s words) withoutCasts() words {
	for s.is(0, "cast") && len(s) > 3 && s[2:].closesAtEnd() {
		inner := s[2 : len(s)-1]
		as := inner.find("as")
		s = inner[:as]
		if s.isNullIfEmpty() && !inner.is(as+1, "text") && !inner.is(as+1, "varchar") {
			return s[2:3]
		}
	}
	return s
}

// isNullIfEmpty tells whether the words are a call of nullif with a column and the empty text.
func (s words) isNullIfEmpty() bool {
	return len(s) == 6 && s.is(0, "nullif") && s[4].end-s[4].start == len("''") && strings.Trim(s[4].text, "'") == ""
}

// closesAtEnd tells whether only the last word is outside the parentheses in which the words begin.
func (s words) closesAtEnd() bool {
	return slices.IndexFunc(s, func(w word) bool { return w.depth < s[0].depth }) == len(s)-1
}
