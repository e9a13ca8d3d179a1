package aergosql

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
)

// Units has the INTEGER columns that count fractions, by table and column in small letters. The value is the number of
// decimals: with 2, the stored 1250 stands for 12.50.
type Units map[[2]string]int

// Scale returns the number of decimals that the values of a column stand for, or 0.
func (u Units) Scale(table, column string) int { return u[[2]string{Fold(table), Fold(column)}] }

// Unit returns the text of the comment that gives a column this number of decimals, such as "in 1/100".
func Unit(scale int) string { return "in 1/1" + strings.Repeat("0", scale) }

// unitComment matches a whole comment that names a unit. An import that renames a column writes the old name first, as a
// comment of its own on the same line.
var unitComment = lazyregexp.New(`^--\s*(?:"(?:[^"\\]|\\.)*"\s*--\s*)?in 1/1(0{1,18})\s*$`)

var integerType = lazyregexp.New(`^(integer|(tiny|small|medium|big)?int|int[248])$`)

// UnitsOf reads the unit comments in the CREATE TABLE statements of a text. A comment names a unit only if "in 1/100" is all
// that it says, and only for the INTEGER column that comes directly before it on its line.
func UnitsOf(source string) Units {
	units := Units{}
	if !strings.Contains(source, "/10") { // a search is fast if it begins with a rare byte
		return units
	}
	var (
		head   []string // the statement so far, until its first parenthesis
		table  string   // set inside the parentheses of a CREATE TABLE
		depth  int
		item   []string  // the first two tokens of the current column or constraint
		before [2]string // the column that a comment here would belong to
	)
	for _, t := range Lex(source) {
		text := source[t.Start:t.End]
		switch {
		case t.Kind == Space:
			if found := unitComment().FindStringSubmatch(text); found != nil && before[1] != "" {
				units[before] = len(found[1])
			}
			if strings.Contains(text, "\n") {
				before = [2]string{}
			}
		case text == ";":
			head, table, depth, item = nil, "", 0, nil
		case depth == 0 && text == "(":
			if depth++; len(head) > 2 && head[0] == "create" && head[1] == "table" {
				table = head[len(head)-1]
			}
			head = []string{text}
		case depth == 0:
			head, before = append(head, NameOf(text)), [2]string{}
		case depth == 1 && text == ",":
			item = nil
		case depth == 1 && text == ")":
			table, depth, item = "", 0, nil
		default:
			if text == "(" {
				depth++
			} else if text == ")" {
				depth--
			}
			if len(item) < 2 {
				item = append(item, NameOf(text))
			}
			if before = [2]string{}; table != "" && len(item) == 2 && integerType().MatchString(item[1]) {
				before = [2]string{table, item[0]}
			}
		}
	}
	return units
}
