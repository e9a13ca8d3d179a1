package restate

import (
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import keeps the header of a column, such as "Margin %", and its unit in a comment of the contract's text. A restated deploy adds its columns
// with ALTER TABLE, which writes no comments. So this file copies them from the branch's version of the contract.

// withCommentsOfNewColumns returns the source of altered with the headers and units that theirs has for the columns that ours lacks.
func withCommentsOfNewColumns(altered, ours, theirs *sqlcontract.Contract) string {
	source, units := altered.Source, aergosql.UnitsOf(theirs.Source)
	for _, t := range theirs.Tables {
		table := altered.TableStoredAs(t.StoredAs())
		if table == nil {
			continue
		}
		stored, comments := headers.Of(theirs.Source, t.Name), map[string]string{}
		for _, c := range t.Columns {
			if has, _ := tablerow.FindStored(ours, tablerow.StoredColumn{Contract: ours.Name, Table: t.StoredAs(), Column: c.StoredAs()}); has != nil {
				continue
			}
			name := aergosql.Fold(c.Name)
			if header := stored.Shown(c.Name); header != c.Name {
				comments[name] = headers.Comment(header)
			}
			if old := stored.Replaced(c.Name); old != "" {
				comments[name] += headers.ReplacesComment(old)
			}
			if scale := units.Scale(t.Name, c.Name); scale > 0 {
				comments[name] += " -- " + aergosql.Unit(scale)
			}
		}
		source = headers.Annotate(source, table.Name, comments)
	}
	return source
}
