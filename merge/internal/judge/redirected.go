package judge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch makes the column number the primary key of customer in place of id, and main adds an order for customer 7. After the deploy,
// that 7 is read as a number, and may name another customer. Such a reference is called redirected. Deploy calls this check, which accepts
// it only if the migration writes the referring table, or if the parent has the same values in its old and its new key.

// judgeRedirected adds a finding if a deploy that has run redirects references that its author never saw, and does not convert them.
func (j *Judge) judgeRedirected(e *incoming.Step, deploy keyChange) error {
	before, after := deploy.before, deploy.after
	for _, t := range before.Tables {
		referring := sqlcontract.RedirectedColumns(before, after, t)
		if len(referring) == 0 || slices.Contains(incoming.NewMigration(before, after).Targets, aergosql.Fold(t.Name)) {
			continue
		}

		var rows []tablerow.Row
		err := j.Target.EachUnseenRow(e.Block, e.Contract(), t.StoredAs(), func(row tablerow.Row) error {
			if len(rows) == finding.MaxRows || !tablepair.SetsReference(row.Table, row.Base, row.Ours, referring) {
				return nil
			}
			isKept, err := deploy.keepsParents(row, referring)
			if tablerow.IgnoreUnreadable(err) != nil {
				return err
			}
			if !isKept {
				rows = append(rows, row)
			}
			return nil
		})
		if err != nil {
			return err
		}
		if len(rows) > 0 {
			text := fmt.Sprintf("would change the key to which %s.%s refers, so values that its author never saw on %s may name other rows",
				t.Name, referring[0].Name, j.Terms.Target)
			j.Add(e, finding.Finding{Kind: model.Dropped, Text: text, Rows: rows})
		}
	}
	return nil
}

// A keyChange is a deploy that has run in a session, and may have given tables other primary keys.
type keyChange struct {
	s             *sqlcontract.Session
	before, after *sqlcontract.Contract
	changes       []sqlcontract.RowChange
}

// keepsParents tells whether the referring columns of a row of the target still name the same parents after the deploy.
func (d keyChange) keepsParents(child tablerow.Row, referring []sqlcontract.Column) (bool, error) {
	isReferring := func(name string) bool {
		stored, _ := tablerow.StoredName(d.before, child.Table.Name, aergosql.Fold(name))
		return slices.ContainsFunc(referring, func(c sqlcontract.Column) bool { return c.StoredAs() == stored.Column })
	}
	checked := 0
	for _, k := range sqlcontract.ForeignKeys(child.Table) {
		if !slices.ContainsFunc(k.From, isReferring) {
			continue
		}
		if isKept, err := d.keepsKey(k, child.CellsOf(child.Ours, k.From)); err != nil || !isKept {
			return false, err
		}
		checked += len(k.From)
	}
	return checked == len(referring), nil // otherwise an earlier step has renamed one of them
}

// keepsKey tells whether the parent whose old primary key is cells had the same values in the columns of its new primary key. It is false
// whenever that cannot be shown.
func (d keyChange) keepsKey(k sqlcontract.ForeignKey, cells []any) (bool, error) {
	was := d.before.Table(k.Parent)
	if was == nil || !slices.EqualFunc(k.To, was.KeyNames(), strings.EqualFold) || slices.Contains(cells, nil) {
		return false, nil
	}
	is := d.after.TableStoredAs(was.StoredAs())
	if is == nil || slices.Equal(is.StoredNames(is.Key), was.StoredNames(was.Key)) { // the foreign key itself has changed
		return false, nil
	}

	prefix, err := tablerow.Prefix(d.before.Name, was)
	if err != nil {
		return false, err
	}
	key, err := wire.AppendKey(prefix, cells...)
	if err != nil {
		return false, err
	}

	value, err := d.s.Row(key)
	if err != nil {
		return false, tablerow.AsUnreadable(err)
	}
	if change := tablerow.ChangeOf(d.changes, key); change != nil {
		value = change.Old
	}
	values, err := tablerow.Decode(was, value)
	if values == nil {
		return false, err
	}
	return rowmigration.RowOf(was, cells, values).HasKey(is, cells), nil
}
