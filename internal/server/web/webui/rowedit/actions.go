package rowedit

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Arguments tells which columns of a row fill in which parameters of an action: those that it writes as column = :parameter, in a
// statement that names the table. A column fills only its first parameter, so a transfer is from the row, and not also to it.
//
// The result is nil unless the action takes the whole key in this way.
func Arguments(c *sqlcontract.Contract, t *sqlcontract.Table, a *sqlcontract.Action) (columnByParam map[string]string) {
	equated := map[[2]string]bool{}
	for s := range a.Statements() {
		list := words(c.Source[s.Offset:])
		if !slices.Contains(list, aergosql.Fold(t.Name)) {
			continue
		}
		for i := 1; i+1 < len(list); i++ {
			if list[i] == "=" {
				equated[[2]string{list[i-1], list[i+1]}] = true
			}
		}
	}
	columnByParam = map[string]string{}
	for i, column := range t.Columns {
		first := slices.IndexFunc(a.Params, func(p sqlcontract.Param) bool {
			return equated[[2]string{aergosql.Fold(column.Name), ":" + p.Name}]
		})
		if first >= 0 {
			columnByParam[a.Params[first].Name] = column.Name
		} else if slices.Contains(t.Key, i) {
			return nil
		}
	}
	return columnByParam
}

// words returns the tokens of SQL up to its first semicolon, in lower case, and without the quotes of names.
func words(sql string) (list []string) {
	for token := range aergosql.Scan(sql) {
		text := sql[token.Start:token.End]
		if text == ";" {
			break
		}
		if token.Kind != aergosql.Space {
			list = append(list, aergosql.NameOf(text))
		}
	}
	return list
}
