package adhoc

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// staleReferences are stored references that would name other rows, because their parent table has got another primary key. The deploy
// checks only that they name any row.
type staleReferences struct {
	child *ir.Table // in the active version
	rows  int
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
			rows, err := s.countMisledRows(child, r, f)
			if err != nil {
				return err
			}
			if rows > 0 {
				d.stale = append(slices.Clip(d.stale), staleReferences{child, rows, r})
			}
		}
	}
	return nil
}

// CheckReferences fails if the draft gives a table a primary key with which stored references would name other rows, unless its
// transaction converts or drops them. last is the contract at the end of the transaction. countConverted counts the rows
// in which it changes some columns of the table with a storage name; it is nil if the draft is all that the transaction does.
func (d Draft) CheckReferences(last *ir.Contract, countConverted func(table string, columns []ir.Column) (int, error)) error {
	for _, stale := range d.stale {
		if !d.keeps(stale, last) {
			continue
		}
		if countConverted == nil {
			return stale.refusal()
		}
		converted, err := countConverted(stale.child.StoredAs(), stale.Columns)
		if err != nil {
			return err
		}
		if converted < stale.rows {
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
	const next = "Convert all these references in the same transaction: docs/how-to/evolve-a-contract.md#change-a-referenced-key"
	return fault.New(fault.DeployBreaksConstraint, next,
		"(%s) cannot be the primary key of %s, because rows of %s have its old key (%s) in (%s), and would lose their parents",
		strings.Join(r.New.To, ", "), r.New.Parent, r.child.Name, strings.Join(r.Old.To, ", "), strings.Join(r.Old.From, ", "))
}

// countMisledRows counts the stored rows that refer to a parent whose new key has other values than its old one.
func (s *ddl) countMisledRows(child *ir.Table, r ir.Redirect, f fill) (int, error) {
	references := fmt.Sprintf("SELECT %s FROM %s.%s", aergosql.Names(r.Old.From...), aergosql.Name(s.contract), aergosql.Name(child.Name))
	changed, err := s.changedKeys(references, r, f)
	if err != nil || len(changed) == 0 {
		return 0, err
	}

	rows := 0
	err = s.state.Query(references, func() {}, func(row []any) bool {
		if changed[referenceText(row)] {
			rows++
		}
		return true
	})
	return max(rows, len(changed)), err // a reference may have another spelling than its key
}

// changedKeys returns those of the old keys that a query selects whose rows get a new key with other values.
func (s *ddl) changedKeys(references string, r ir.Redirect, f fill) (map[string]bool, error) {
	var old, new []string
	for _, c := range r.From {
		old = append(old, cmp.Or(f.values[c.StoredAs()], aergosql.Name(c.Name)))
	}
	for _, c := range r.To {
		new = append(new, cmp.Or(f.value(c), "NULL"))
	}
	oldKey := strings.Join(old, ", ")
	selected := oldKey + ", " + strings.Join(new, ", ")
	sql := fmt.Sprintf("SELECT %s FROM %s WHERE (%s) IN (%s)", selected, f.from(s.contract), oldKey, references)

	changed := map[string]bool{}
	err := s.state.Query(sql, func() {}, func(row []any) bool {
		if key := referenceText(row[:len(old)]); key != referenceText(row[len(old):]) {
			changed[key] = true
		}
		return true
	})
	return changed, err
}

func referenceText(cells []any) string {
	return fmt.Sprintf("%q", slicesx.Map(cells, sqlvalue.CellText))
}
