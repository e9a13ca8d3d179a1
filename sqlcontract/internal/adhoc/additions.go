package adhoc

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
)

// Additions gives the statements for Engine.Alter that lead from one source of a contract to another: ALTER TABLE … ADD COLUMN,
// and CREATE. It gives nil if the sources differ in any other way than by new columns and by new objects at the end.
func Additions(contract, before, after string) (list []string) {
	was, is := sqltext.NewEditor(contract, before), sqltext.NewEditor(contract, after)
	for i, j := 0, 0; i < len(was.Tokens) || j < len(is.Tokens); {
		if j == len(is.Tokens) {
			return nil
		}
		_, end := is.Statement(j)
		table := is.Has(j, "CREATE", "TABLE") && j+2 < end
		if i == len(was.Tokens) {
			text := is.Between(j, end)
			if table {
				text = "CREATE TABLE " + contract + "." + is.Between(j+2, end)
			} else if !is.Has(j, "CREATE") {
				return nil
			}
			list, j = append(list, text), end
			continue
		}
		_, to := was.Statement(i)
		old, now := compact(was.Between(i, to)), compact(is.Between(j, end))
		if table {
			for _, column := range newColumns(was.ColumnTexts(i, to), is.ColumnTexts(j, end)) {
				list = append(list, "ALTER TABLE "+contract+"."+is.Val(j+2)+" ADD COLUMN "+column)
				now = strings.Replace(now, compact(", "+column), "", 1)
			}
		}
		if now != old {
			return nil
		}
		i, j = to, end
	}
	return list
}

// compact returns SQL with one blank before each token, because a new column may get a line of its own.
func compact(sql string) string { return " " + strings.Join(sqltext.Significant(sql), " ") }

func newColumns(before, after []string) []string { return after[min(len(before), len(after)):] }
