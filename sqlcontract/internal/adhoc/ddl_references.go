package adhoc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// tryReferences fails if stored references to a table would name other rows, because it has got another primary key. The deploy
// checks only that they name any row. f computes the rows of after, which is the table after the statement.
func (s *ddl) tryReferences(after *ir.Table, f fill) error {
	d := &s.draft
	for _, child := range d.base.Tables {
		for _, r := range ir.Redirects(d.base, d.edited, child) {
			if d.edited.Table(r.New.Parent) != after {
				continue
			}
			isMisled, err := s.hasMisledRow(child, r, f)
			if err != nil {
				return err
			}
			if isMisled {
				return fault.New(fault.DeployBreaksConstraint, "Convert these references first: docs/how-to/evolve-a-contract.md#change-a-referenced-key",
					"(%s) cannot be the primary key of %s, because rows of %s have its old key (%s) in (%s), and would lose their parents",
					strings.Join(r.New.To, ", "), after.Name, child.Name, strings.Join(r.Old.To, ", "), strings.Join(r.Old.From, ", "))
			}
		}
	}
	return nil
}

// hasMisledRow tells whether a stored row refers to a parent whose new key has other values than its old one.
func (s *ddl) hasMisledRow(child *ir.Table, r ir.Redirect, f fill) (isMisled bool, err error) {
	var old, new []string
	for _, c := range r.From {
		old = append(old, cmp.Or(f.values[c.StoredAs()], aergosql.Name(c.Name)))
	}
	for _, c := range r.To {
		new = append(new, cmp.Or(f.value(c), "NULL"))
	}
	oldKey := strings.Join(old, ", ")
	selected := oldKey + ", " + strings.Join(new, ", ")
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE (%s) IN (SELECT %s FROM %s.%s)",
		selected, f.from(s.contract), oldKey, aergosql.Names(r.Old.From...), aergosql.Name(s.contract), aergosql.Name(child.Name))

	isEqual := func(a, b any) bool { return sqlvalue.CellText(a) == sqlvalue.CellText(b) }
	err = s.state.Query(sql, func() {}, func(row []any) bool {
		isMisled = !slices.EqualFunc(row[:len(old)], row[len(old):], isEqual)
		return !isMisled
	})
	return isMisled, err
}
