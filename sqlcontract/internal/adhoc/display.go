package adhoc

import (
	"errors"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/guard"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// NamesWithValues gives the names of columns that ad-hoc statements return as they were typed.
func NamesWithValues(columns []string, args map[string]any) []string {
	names := make([]string, len(columns))
	for i, name := range columns {
		names[i] = strings.NewReplacer("count(1)", "count(*)", "COUNT(1)", "COUNT(*)").Replace(WithValues(guard.Strip(name), args)) // see countsAll
	}
	return names
}

// WithValues gives the text of ad-hoc statements with the values of its parameters in their places,
// for people. Long values are cut.
func WithValues(text string, args map[string]any) string {
	var b strings.Builder
	for _, t := range aergosql.Lex(text) {
		word := text[t.Start:t.End]
		if v, ok := args[strings.TrimPrefix(word, ":")]; ok && t.Kind == aergosql.Variable {
			word = ir.ShowValue(v)
		}
		b.WriteString(word)
	}
	return b.String()
}

// locate shows the place of an error in the statement as it was typed. cuts has pairs of corresponding offsets in the
// rewritten text and in the typed statement.
func locate(s *aergosql.Source, cuts [][2]int, err error) error {
	var at *aergosql.Place
	f := fault.Of(err)
	if f == nil || !errors.As(err, &at) {
		return err
	}
	off := at.Off
	for _, c := range cuts {
		if at.Off >= c[0] {
			off = c[1] + at.Off - c[0]
		}
	}
	return fault.New(f.ID, f.Next, "%s\n%s", at.What, s.Excerpt(min(off, len(s.Text))))
}
