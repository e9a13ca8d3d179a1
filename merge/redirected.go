package merge

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/rowmigration"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// If one side gives a table another primary key, a reference that the other side has written may name another row afterwards.

// setsReference tells whether the change of a row gives a value to one of some referring columns.
func setsReference(t *sqlcontract.Table, old, new []any, referring []sqlcontract.Column) bool {
	return new != nil && slices.ContainsFunc(referring, func(column sqlcontract.Column) bool {
		i := cellOf(t, column)
		if isInKey := i < 0; isInKey {
			return old == nil
		}
		return new[i] != nil && (old == nil || !equalCell(old[i], new[i]))
	})
}

// isRedirected tells whether the change of a row of the source sets a redirected reference, or finds its row by one.
func (p *tablePair) isRedirected(old, new []any) bool {
	isInKey := func(column sqlcontract.Column) bool { return cellOf(p.there, column) < 0 }
	return slices.ContainsFunc(p.redirected, isInKey) || setsReference(p.there, old, new, p.redirected)
}

// usesRedirected tells whether isRedirected holds for any change of a step.
func (r *restater) usesRedirected(e *step) (uses bool, err error) {
	err = r.eachChangeOnSource(r.s, e, func(c sourceChange) error {
		pair, err := r.pairOf(r.s, e, c.key)
		if err != nil {
			return err
		}
		uses = uses || pair.isRedirected(c.old, c.new)
		return nil
	})
	return uses, err
}

// errRedirected is the errUnreadable of a reference of the source that the target has redirected.
var errRedirected = fmt.Errorf("a foreign key refers to other columns: %w", errUnreadable)

// judgeRedirected adds a finding if a deploy that has run redirects references that its author never saw, and does not convert them.
func (j *judge) judgeRedirected(e *step, deploy keyChange) error {
	before, after := deploy.before, deploy.after
	for _, t := range before.Tables {
		referring := sqlcontract.RedirectedColumns(before, after, t)
		if len(referring) == 0 || slices.Contains(newMigration(before, after).Targets, aergosql.Fold(t.Name)) {
			continue
		}

		var rows []Row
		err := j.target.eachUnseenRow(e.Block, e.contract(), t.StoredAs(), func(row Row) error {
			if len(rows) == listedRows || !setsReference(row.Table, row.Base, row.Ours, referring) {
				return nil
			}
			isKept, err := deploy.keepsParents(row, referring)
			if ignoreUnreadable(err) != nil {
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
				t.Name, referring[0].Name, j.terms.Target)
			j.add(e, Finding{Kind: Dropped, Text: text, Rows: rows})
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

// keepsParents tells whether the rows to which some columns of Ours refer have the same values in their old and their new key.
func (d keyChange) keepsParents(child Row, referring []sqlcontract.Column) (bool, error) {
	isReferring := func(name string) bool {
		stored, _ := storedName(d.before, child.Table.Name, aergosql.Fold(name))
		return slices.ContainsFunc(referring, func(c sqlcontract.Column) bool { return c.StoredAs() == stored.column })
	}
	checked := 0
	for _, k := range sqlcontract.ForeignKeys(child.Table) {
		if !slices.ContainsFunc(k.From, isReferring) {
			continue
		}
		if isKept, err := d.keepsKey(k, child.cellsOf(child.Ours, k.From)); err != nil || !isKept {
			return false, err
		}
		checked += len(k.From)
	}
	return checked == len(referring), nil // otherwise an earlier step has renamed one of them
}

// keepsKey tells whether the parent with some cells as its old primary key has had these in the columns of its new one, too.
func (d keyChange) keepsKey(k sqlcontract.ForeignKey, cells []any) (bool, error) {
	was := d.before.Table(k.Parent)
	if was == nil || !slices.EqualFunc(k.To, was.KeyNames(), strings.EqualFold) || slices.Contains(cells, nil) {
		return false, nil
	}
	is := d.after.TableStoredAs(was.StoredAs())
	if is == nil || slices.Equal(is.StoredNames(is.Key), was.StoredNames(was.Key)) { // the foreign key itself has changed
		return false, nil
	}
	prefix, err := tablePrefix(d.before.Name, was)
	if err != nil {
		return false, err
	}
	key, err := wire.AppendKey(prefix, cells...)
	if err != nil {
		return false, err
	}

	value, err := d.s.Row(key)
	if err != nil {
		return false, asUnreadable(err)
	}
	if change := changeOf(d.changes, key); change != nil {
		value = change.Old
	}
	values, err := decodeCells(was, value)
	if values == nil {
		return false, err
	}
	return rowmigration.RowOf(was, cells, values).HasKey(is, cells), nil
}
