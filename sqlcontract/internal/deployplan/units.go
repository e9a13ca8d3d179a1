package deployplan

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltext"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// units compares the unit comments of two versions. A comment decides how programs read the stored integers, but no deploy converts them.
func (p *Plan) units(old, new *ir.Contract) {
	was, is := aergosql.UnitsOf(old.Source), aergosql.UnitsOf(new.Source)
	if len(was)+len(is) == 0 {
		return
	}
	for _, t := range new.Tables {
		before := old.TableStoredAs(t.StoredAs())
		for i := 0; before != nil && i < len(t.Columns); i++ {
			c, earlier := &t.Columns[i], ir.ColumnStoredAs(before, t.Columns[i].StoredAs())
			if earlier == nil {
				continue
			}
			from, to := was.Scale(before.Name, earlier.Name), is.Scale(t.Name, c.Name)
			what := "unit of " + t.Name + "." + c.Name
			switch {
			case from == to:
			case p.Migration == nil || !ir.AccessOf(p.Migration).Writes[aergosql.Fold(t.Name)]:
				p.add(PlanBreaks, "~", what, "%s becomes %s, and no stored value is converted, so %s is now read as %s", unit(from), unit(to), sample(from), sample(to))
			default:
				p.add(PlanBreaks, "~", what, "%s becomes %s, so the MIGRATION must convert the values%s", unit(from), unit(to), usersOf(new, c))
			}
		}
	}
}

func unit(scale int) string {
	if scale == 0 {
		return "no unit"
	}
	return `"` + aergosql.Unit(scale) + `"`
}

// sample returns the number that a stored 1250 stands for.
func sample(scale int) string {
	digits := strings.Repeat("0", max(0, scale-3)) + "1250"
	return strings.TrimSuffix(digits[:len(digits)-scale]+"."+digits[len(digits)-scale:], ".")
}

// usersOf returns a remark about the declarations that use a column, or "".
func usersOf(c *ir.Contract, column *ir.Column) string {
	var users []string
	ed := sqltext.NewEditor(c.Name, c.Source)
	for _, d := range ed.Declarations() {
		uses := len(slices.DeleteFunc(slices.Clone(ir.Mentions(c, ed.Offset(d.From), ed.Offset(d.To))), func(m ir.Mention) bool { return m.Column != column }))
		if d.Kind == "table" {
			uses-- // its declaration
		}
		if uses > 0 && d.Name != "" && d.Kind != "index" {
			users = append(users, d.Kind+" "+d.Name)
		}
	}
	if users == nil {
		return ""
	}
	return "; check the numbers in " + strings.Join(users, ", ")
}
