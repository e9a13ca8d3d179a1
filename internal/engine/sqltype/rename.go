package sqltype

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Renamed returns the statements that OutlineOf accepts with other names for tables and columns. names has the new names by the old ones,
// which are in lower case. An alias that is spelt like one of them changes too. ok is false if the parser refuses the statements.
func Renamed(sql string, names map[string]string) (renamed string, ok bool) {
	if len(names) == 0 {
		return sql, true
	}

	var text strings.Builder
	done := 0
	p := newOutlineParser(sql)
	p.onName = func(old name) { // the parser notes the names in the order of the text
		newName, isRenamed := names[old.text]
		if !isRenamed || old.start == old.end {
			return
		}
		text.WriteString(sql[done:old.start])
		text.WriteString(aergosql.Name(newName))
		done = old.end
	}
	p.steps()
	if p.failed {
		return "", false
	}
	return text.String() + sql[done:], true
}
