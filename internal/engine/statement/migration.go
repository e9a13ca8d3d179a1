package statement

import (
	"slices"
	"strconv"

	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
)

// A Migration is a MIGRATION block of a contract.
type Migration struct {
	*sqltype.Migration
	From int
	SQL  string // of its statements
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
		list = append(list, Migration{Migration: sqltype.MigrationOf(sql), From: from, SQL: sql})
		s = s[min(end+2, len(s)):]
	}
	return rest, list
}

// endsBlock tells whether a word is the END of a block, and not of a CASE, an IF or a loop.
func (s words) endsBlock(i int) bool {
	return s.is(i, "end") && s.is(i+1, ";") && (s.is(i-1, ";") || s.is(i-1, "begin"))
}
