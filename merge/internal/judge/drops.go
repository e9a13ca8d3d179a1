package judge

import (
	"fmt"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablepair"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch drops the column phone, and main has entered a new phone number meanwhile. A deploy may drop the values that its author has
// seen, and those that its migration or an earlier step has copied to another place. This file judges each deploy that has run, and finds
// the other values that it would drop.

// Deploy judges a deploy that has run and made these changes.
func (j *Judge) Deploy(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	before, after, err := versionsAround(s, here)
	if err != nil {
		return err
	}
	if after == nil || before != nil && before.Code == after.Code {
		return j.noteNeedlessDeploy(e)
	}

	u := j.progressOfUnit(e.Unit)
	u.changesCode = true
	if u.changed == nil {
		u.changed = e
	}
	if before == nil { // a new contract drops nothing
		return nil
	}

	migrates := len(incoming.NewMigrations(before, after)) > 0
	j.progressOf(e).hasNoMigration = !migrates
	if migrates {
		j.traits.HasMigrated = true
		if err := j.judgeRetyped(s, e); err != nil {
			return err
		}
	}
	if err := j.judgeRedirected(e, keyChange{s, before, after, here}); err != nil {
		return err
	}

	migration := incoming.NewMigration(before, after)
	deleted, err := deletedRows(here)
	if err != nil {
		return err
	}
	for _, d := range dropsOf(before, after, migration, deleted) {
		if reader := j.missed.ReaderOf(d); reader != nil {
			j.AddDependent(e, reader, "drops "+d.String())
			continue
		}
		if err := j.judgeDrop(s, e, d, migration, deleted[d.Table.StoredAs()]); err != nil {
			return err
		}
	}
	return nil
}

// noteNeedlessDeploy is for the deploy of a migration that changes nothing here, which suggests that the migration runs a second time. If
// the deploy has changed nothing on the source either, an earlier merge has brought it there, and somebody has accepted the repetition.
func (j *Judge) noteNeedlessDeploy(e *incoming.Step) error {
	if !e.Unit.Migrates() {
		return nil
	}
	there, err := e.Changes()
	if err != nil {
		return err
	}
	_, hasDeployed, err := sqlcontract.DeploymentIn(there)
	j.progressOfUnit(e.Unit).isAcceptedRepeat = !hasDeployed
	return err
}

// versionsAround returns a contract before and after the last deploy of a session. before is nil for a new contract, and both are nil if the
// deploy has changed nothing.
func versionsAround(s *sqlcontract.Session, changes []sqlcontract.RowChange) (before, after *sqlcontract.Contract, err error) {
	d, ok, err := sqlcontract.DeploymentIn(changes)
	if err != nil || !ok {
		return nil, nil, err
	}
	if d.Before > 0 {
		if before, err = s.Deployed(d.Contract, d.Before); err != nil {
			return nil, nil, err
		}
	}
	after, err = tablerow.ContractIn(s, d.Contract)
	return before, after, err
}

// deletedRows returns the state keys of the rows that changes delete, by the stored name of their table.
func deletedRows(changes []sqlcontract.RowChange) (map[string]map[string]bool, error) {
	deleted := map[string]map[string]bool{}
	for _, c := range changes {
		if len(c.New) > 0 || !tablerow.IsData(c.Key) {
			continue
		}
		_, table, _, err := sqlcontract.RowKey(c.Key)
		if err != nil {
			return nil, err
		}
		if deleted[table] == nil {
			deleted[table] = map[string]bool{}
		}
		deleted[table][string(c.Key)] = true
	}
	return deleted, nil
}

// dropsOf returns the tables and columns that a deploy removes. A table that stays counts too if the deploy empties it without a migration
// of its rows.
func dropsOf(before, after *sqlcontract.Contract, migration *sqltype.Usage, deleted map[string]map[string]bool) []incoming.Drop {
	var drops []incoming.Drop
	for _, t := range before.Tables {
		next := after.TableStoredAs(t.StoredAs())
		startsEmpty := len(deleted[t.StoredAs()]) > 0 && !migration.Mentions(t.Name)
		if next == nil || startsEmpty {
			drops = append(drops, incoming.Drop{Contract: before.Name, Table: t})
			continue
		}
		for _, at := range t.Values {
			if kept, _ := tablerow.FindStored(after, tablerow.StoredColumn{Contract: before.Name, Table: t.StoredAs(), Column: t.Columns[at].StoredAs()}); kept == nil {
				drops = append(drops, incoming.Drop{Contract: before.Name, Table: t, Column: &t.Columns[at]})
			}
		}
	}
	return drops
}

// judgeDrop adds a finding if a drop loses unseen values. It looks at the rows that the target has written, and then at those into which
// earlier steps have copied the target's values. deleted has the rows of the table that the deploy deletes.
func (j *Judge) judgeDrop(s *sqlcontract.Session, e *incoming.Step, d incoming.Drop, migration *sqltype.Usage, deleted map[string]bool) error {
	var lost []tablerow.Row
	counted := map[string]bool{} // all rows with a loss; lost has only the first of them
	check := func(row tablerow.Row, isCopy bool) error {
		conflict, loses := j.lossIn(row, d, migration)
		if !loses || counted[string(row.Key)] {
			return nil
		}
		exists, err := s.HasRow(row.Key)
		if err != nil || !exists && !deleted[string(row.Key)] { // an earlier step has deleted the row, and was judged for that
			return err
		}
		if settled, err := j.Target.IsSettled(row, conflict); err != nil || settled {
			return err
		}
		if edited, err := j.Target.IsEdited(e.Block, false, row.Key); err != nil || !edited && !isCopy {
			return err
		}

		counted[string(row.Key)] = true
		if len(lost) < finding.MaxRows {
			row.Conflicts = []model.Conflict{conflict}
			lost = append(lost, row)
		}
		return nil
	}

	var gone []tablerow.Row // deleted by the target
	err := j.Target.EachUnseenRow(e.Block, d.Contract, d.Table.StoredAs(), func(row tablerow.Row) error {
		if row.Ours != nil {
			return check(row, false)
		}
		if d.Column == nil && !deleted[string(row.Key)] {
			gone = append(gone, row)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := j.judgeRevived(s, e, d, gone); err != nil {
		return err
	}

	copies := j.comparer.CopiesIn(d.Contract, d.Table)
	for _, key := range slices.Sorted(maps.Keys(copies)) {
		if err := check(copies[key].WithLayout(d.Table), true); err != nil {
			return err
		}
	}

	if len(counted) > 0 {
		text := fmt.Sprintf("would drop %s, but its author never saw the values that %s has in %s", d, j.Terms.Target, aergosql.Plural(len(counted), "row"))
		j.Add(e, finding.Finding{Kind: model.Dropped, Text: text, Rows: lost})
	}
	return nil
}

// lossIn tells whether a drop loses an unseen value of a row, and returns the conflict to report. A value is safe if an earlier step has
// copied it, or if the deploy's migration uses its column.
func (j *Judge) lossIn(row tablerow.Row, d incoming.Drop, migration *sqltype.Usage) (conflict model.Conflict, loses bool) {
	isLost := func(i int) bool {
		name := row.Table.Columns[row.Table.Values[i]].Name
		migrates := migration.Mentions(row.Table.Name) && (migration.Mentions(name) || migration.Reads(name))
		return !j.comparer.IsCarried(row, i) && !migrates
	}
	unseen := tablerow.UnseenCells(row)
	if d.Column != nil {
		i := tablerow.CellOf(row.Table, *d.Column)
		return model.Conflict{Kind: model.KindCell, Column: i}, slices.Contains(unseen, i) && isLost(i)
	}
	isLostRow := row.Base == nil && row.Ours != nil && !j.comparer.IsCarried(row, model.WholeRow) && !migration.Mentions(row.Table.Name)
	return model.Conflict{Kind: model.KindRow, Column: model.WholeRow}, isLostRow || slices.ContainsFunc(unseen, isLost)
}

// judgeRevived adds a finding if rows that the target has deleted from a dropped table are in the table that takes its name. That happens
// if the source has rebuilt the table, and has signed the rows instead of the statement that copies them.
func (j *Judge) judgeRevived(s *sqlcontract.Session, e *incoming.Step, d incoming.Drop, gone []tablerow.Row) error {
	if len(gone) == 0 {
		return nil
	}
	after, err := tablerow.ContractIn(s, d.Contract)
	if err != nil {
		return err
	}
	rebuilt := tablepair.NamesakeOf(after, d.Table)
	if rebuilt == nil {
		return nil
	}

	var revived []tablerow.Row
	for _, row := range gone {
		key, err := tablerow.KeyIn(d.Contract, d.Table, rebuilt, row.Key)
		if err != nil {
			return err
		}
		exists, err := s.HasRow(key)
		if err != nil {
			return err
		}
		if exists {
			row.Theirs = row.Base
			revived = append(revived, tablerow.InConflict(row, model.KindRow))
		}
	}
	if len(revived) > 0 {
		text := fmt.Sprintf("would replace %s by one with %s that %s has deleted", d, aergosql.Plural(len(revived), "row"), j.Terms.Target)
		j.Add(e, finding.Finding{Kind: model.Dropped, Text: text, Rows: revived})
	}
	return nil
}
