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

// staleReferences are stored references that would name other rows, because their parent table has got another primary key. The deploy
// checks only that they name any row.
type staleReferences struct {
	child *ir.Table // in the active version
	ir.Redirect
}

// noteStaleReferences adds the stale references to a table to the draft. f computes the rows of after, which is the table after the statement.
func (s *ddl) noteStaleReferences(after *ir.Table, f fill) error {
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
				d.stale = append(slices.Clip(d.stale), staleReferences{child, r})
			}
		}
	}
	return nil
}

// CheckReferences fails if the draft gives a table a primary key with which stored references would name other rows, unless its
// transaction converts or drops them. last is the contract at the end of the transaction. isRewritten tells whether the transaction
// updates or deletes rows of the table with a storage name; it is nil if the draft is all that the transaction does.
func (d Draft) CheckReferences(last *ir.Contract, isRewritten func(table string) (bool, error)) error {
	for _, stale := range d.stale {
		if !d.keeps(stale, last) {
			continue
		}
		if isRewritten == nil {
			return stale.refusal()
		}
		isConverted, err := isRewritten(stale.child.StoredAs())
		if err != nil {
			return err
		}
		if !isConverted {
			return stale.refusal()
		}
	}
	return nil
}

// keeps tells whether last still has the foreign key of stale references, and no ALTER COLUMN of the draft computes other values for them.
func (d Draft) keeps(stale staleReferences, last *ir.Contract) bool {
	isSame := func(r ir.Redirect) bool { return slices.Equal(r.Old.From, stale.Old.From) }
	if !slices.ContainsFunc(ir.Redirects(d.base, last, stale.child), isSame) {
		return false
	}

	f, isFilled := d.fills[stale.child.StoredAs()]
	isConverted := func(c ir.Column) bool { return f.values[c.StoredAs()] != aergosql.Name(c.Name) }
	return !isFilled || !slices.ContainsFunc(stale.Columns, isConverted)
}

func (r staleReferences) refusal() error {
	const next = "Convert these references in the same transaction: docs/how-to/evolve-a-contract.md#change-a-referenced-key"
	return fault.New(fault.DeployBreaksConstraint, next,
		"(%s) cannot be the primary key of %s, because rows of %s have its old key (%s) in (%s), and would lose their parents",
		strings.Join(r.New.To, ", "), r.New.Parent, r.child.Name, strings.Join(r.Old.To, ", "), strings.Join(r.Old.From, ", "))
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
