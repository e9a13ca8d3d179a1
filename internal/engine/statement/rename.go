package statement

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
)

// Renamed returns SQL with other names. It leaves the names of functions, actions and their arguments alone.
func Renamed(sql string, names map[string]string) string {
	all := wordsOf(sql)
	var renamed strings.Builder
	done := 0
	for i, w := range all {
		name, ok := names[w.text]
		isFunction := all.is(i+1, "(") && !all.is(i-1, "into")
		isArgument := strings.HasPrefix(strings.TrimSpace(sql[w.end:]), "=>")
		if !ok || isFunction || isArgument {
			continue
		}
		renamed.WriteString(sql[done:w.start])
		renamed.WriteString(aergosql.Name(name))
		done = w.end
	}
	renamed.WriteString(sql[done:])
	return renamed.String()
}
