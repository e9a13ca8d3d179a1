package merge

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/headers"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A comment keeps the header and the unit of an imported column. ALTER TABLE writes no comments, so a restated deploy adds them itself.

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
			if has, _ := findStored(ours, storedColumn{ours.Name, t.StoredAs(), c.StoredAs()}); has != nil {
				continue
			}
			name := aergosql.Fold(c.Name)
			if header := stored.Shown(c.Name); header != c.Name {
				comments[name] = headers.Comment(header)
			}
			if scale := units.Scale(t.Name, c.Name); scale > 0 {
				comments[name] += " -- " + aergosql.Unit(scale)
			}
		}
		source = headers.Annotate(source, table.Name, comments)
	}
	return source
}

// headersDiffer reports whether both sides have added a column under one name, but for different headers, such as "Margin %" and "Margin $".
func (v *deployVersions) headersDiffer() bool {
	ours, theirs := v.ours.Contract(), v.after.Contract()
	for _, t := range theirs.Tables {
		table := ours.TableStoredAs(t.StoredAs())
		if table == nil {
			continue
		}
		here, there := headers.Of(ours.Source, table.Name), headers.Of(theirs.Source, t.Name)
		for _, c := range t.Columns {
			if v.before.Number > 0 {
				if had, _ := findStored(v.before.Contract(), storedColumn{ours.Name, t.StoredAs(), c.StoredAs()}); had != nil {
					continue
				}
			}
			mine, yours := here.Shown(c.Name), there.Shown(c.Name)
			if mine != c.Name && yours != c.Name && !isSameHeader(mine, yours) {
				return true
			}
		}
	}
	return false
}

// isSameHeader reports whether two headers differ at most in letter case and blanks.
func isSameHeader(a, b string) bool {
	return strings.EqualFold(strings.Join(strings.Fields(a), ""), strings.Join(strings.Fields(b), ""))
}
