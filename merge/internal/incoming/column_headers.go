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

// An import derives the name of a column from the header that it has in the file. So main can import "Margin %" and a branch "Margin $",
// and both get a column with the same name. Merging the two deploys would put amounts among percentages. This file detects that.

// HeaderClash describes a column that both sides have added under one name, but for different headers, such as "Margin %" and "Margin $".
// It returns "" if there is none.
func (v *DeployVersions) HeaderClash(ours *sqlcontract.Contract) string {
	theirs := v.After.Contract()
	for _, t := range theirs.Tables {
		table := ours.TableStoredAs(t.StoredAs())
		if table == nil {
			continue
		}
		ourHeaders, theirHeaders := headers.Of(ours.Source, table.Name), headers.Of(theirs.Source, t.Name)
		for _, c := range t.Columns {
			name := tablerow.StoredColumn{Contract: ours.Name, Table: t.StoredAs(), Column: c.StoredAs()}
			ourTable, at := tablerow.FindStored(ours, name)
			if ourTable == nil || v.hadColumn(name) {
				continue
			}
			ourHeader, theirHeader := ourHeaders.Stored(ourTable.Columns[at].Name), theirHeaders.Stored(c.Name)
			if areOtherHeaders(ourHeader, theirHeader) {
				return fmt.Sprintf("would put the values of %q into the column for %q", cmp.Or(theirHeader, c.Name), cmp.Or(ourHeader, c.Name))
			}
		}
	}
	return ""
}

// hadColumn tells whether the source had a column before the deploy, so that the deploy has not added it.
func (v *DeployVersions) hadColumn(name tablerow.StoredColumn) bool {
	if v.Before.Number == 0 {
		return false
	}
	table, _ := tablerow.FindStored(v.Before.Contract(), name)
	return table != nil
}

// areOtherHeaders tells whether two columns with one name mean different things. A column without a header matches any header that has no
// unit of measure, such as % or $.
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
