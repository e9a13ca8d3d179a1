package incoming

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// areOtherHeaders compares the headers of two columns with one name. A column without a header matches any that names no unit.
func areOtherHeaders(a, b string) bool {
	if a == "" || b == "" {
		return strings.ContainsFunc(a+b, func(r rune) bool { return r == '%' || unicode.IsSymbol(r) })
	}
	return !isSameHeader(a, b)
}

// isSameHeader reports whether two headers differ at most in letter case and blanks.
func isSameHeader(a, b string) bool {
	return strings.EqualFold(strings.Join(strings.Fields(a), ""), strings.Join(strings.Fields(b), ""))
}

// HeaderClash describes a column that both sides have added under one name, but for different headers, such as "Margin %" and "Margin $".
// It returns "" if there is none.
func (v *DeployVersions) HeaderClash(ours *sqlcontract.Contract) string {
	theirs := v.After.Contract()
	for _, t := range theirs.Tables {
		table := ours.TableStoredAs(t.StoredAs())
		if table == nil {
			continue
		}
		here, there := headers.Of(ours.Source, table.Name), headers.Of(theirs.Source, t.Name)
		for _, c := range t.Columns {
			name := tablerow.StoredColumn{Contract: ours.Name, Table: t.StoredAs(), Column: c.StoredAs()}
			has, at := tablerow.FindStored(ours, name)
			if has == nil || v.hadColumn(name) {
				continue
			}
			mine, yours := here.Stored(has.Columns[at].Name), there.Stored(c.Name)
			if areOtherHeaders(mine, yours) {
				return fmt.Sprintf("would put the values of %q into the column for %q", cmp.Or(yours, c.Name), cmp.Or(mine, c.Name))
			}
		}
	}
	return ""
}

func (v *DeployVersions) hadColumn(name tablerow.StoredColumn) bool {
	if v.Before.Number == 0 {
		return false
	}
	table, _ := tablerow.FindStored(v.Before.Contract(), name)
	return table != nil
}
