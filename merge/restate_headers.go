package merge

import (
	"cmp"
	"fmt"
	"strings"
	"unicode"

	"github.com/aergo-git/aergo-git/internal/base/fault"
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

// judgeHeaders adds a finding if a deploy has a headerClash with the head of the target.
func (j *judge) judgeHeaders(s *sqlcontract.Session, e *step) error {
	if e.class != deployment || !e.unit.imports() || !s.MergesSchemas() {
		return nil
	}
	if err := j.locate(e); err != nil {
		return err
	}
	v, err := j.versionsOfDeploy(s, e)
	if v == nil {
		return err
	}
	target, err := j.History.Read(j.Target)
	if err != nil {
		return err
	}
	ours, err := j.Engine.ContractAt(target.State, e.contract())
	if fault.Is(err, fault.NotDeployed) {
		return nil
	}
	if err != nil {
		return err
	}

	if clash := v.headerClash(ours); clash != "" {
		const advice = "; leave the import out, and import its file after the merge, with another name for that column unless the table has its header"
		j.add(e, Finding{Kind: Misplaced, Text: clash + advice})
	}
	return nil
}

// headerClash describes a column that both sides have added under one name, but for different headers, such as "Margin %" and "Margin $".
// It returns "" if there is none.
func (v *deployVersions) headerClash(ours *sqlcontract.Contract) string {
	theirs := v.after.Contract()
	for _, t := range theirs.Tables {
		table := ours.TableStoredAs(t.StoredAs())
		if table == nil {
			continue
		}
		here, there := headers.Of(ours.Source, table.Name), headers.Of(theirs.Source, t.Name)
		for _, c := range t.Columns {
			name := storedColumn{ours.Name, t.StoredAs(), c.StoredAs()}
			has, at := findStored(ours, name)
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

func (v *deployVersions) hadColumn(name storedColumn) bool {
	if v.before.Number == 0 {
		return false
	}
	table, _ := findStored(v.before.Contract(), name)
	return table != nil
}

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
