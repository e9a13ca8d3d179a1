package judge

import (
	"fmt"
	"slices"
	"sync"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/merge/internal/effects"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/lists"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// An import numbers the rows of a table without a key, and each branch has numbers of its own. So no key collides in these two cases, which
// this file finds by the values of the rows:
//
//   - Both sides import the same CSV file. The merge would have each row twice.
//   - Both sides correct the same line and import the file again. Each import deletes the old row and inserts a new one, so the merge would
//     have both versions.

// NoteList takes what package lists has found about a table after the last step. If it has matched the lines, none is doubled. hasSettled
// tells that this has ended a finding.
func (j *Judge) NoteList(list lists.List) (hasSettled bool) {
	if list.Unfit != "" {
		text := "meets a renamed header, but the edits of the old column cannot be brought to " + list.Contract + "." + list.Table.Name + "." + list.Unfit
		j.Add(list.Step, finding.Finding{Kind: model.Dropped, Text: text})
	}
	j.findings = slices.DeleteFunc(j.findings, func(f finding.Finding) bool {
		isSettled := list.IsMatched && f.Kind == model.Doubled && f.Step.Contract() == list.Contract && f.Step.Table == aergosql.Fold(list.Table.Name)
		if isSettled {
			hasSettled = true
		}
		return isSettled
	})
	return hasSettled
}

// judgeImport is the part of Arrive for a step of an import.
func (j *Judge) judgeImport(s *sqlcontract.Session, e *incoming.Step, x *effects.Effect) error {
	if err := j.judgeDoubles(s, e, x.Here); err != nil {
		return err
	}
	if !x.ChangesRows() && len(x.Troubled) == 0 {
		if err := j.judgeNeedlessRemoval(s, e); err != nil {
			return err
		}
	}
	j.judgeContestedRemoval(e, x)
	return nil
}

// judgeDoubles finds the new rows of an import that equal unseen rows of the target. It also records in the unit to which tables the
// import adds rows, for the removals that follow. here has the changes of the step.
func (j *Judge) judgeDoubles(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	u := j.progressOfUnit(e.Unit)
	doubles := 0
	var unseen tablerow.Counts
	for _, change := range here {
		if len(change.Old) > 0 {
			continue
		}
		table, _, cells, err := tablerow.DecodeChange(s, change)
		if err != nil {
			return tablerow.IgnoreUnreadable(err)
		}
		if table == nil || !tablerow.IsNumbered(table) { // the call of an import writes one table
			return nil
		}

		if unseen == nil {
			u.numberedTables = append(u.numberedTables, e.Table)
			if unseen, err = j.unseenInserts(e.Block, e.Contract(), table); err != nil {
				return err
			}
		}
		if len(unseen) == 0 {
			u.noteOwnRow(e.Table, unseen)
			return nil
		}
		if digest := tablerow.Digest(table, cells); unseen[digest] > 0 {
			unseen[digest]--
			doubles++
		} else {
			u.noteOwnRow(e.Table, unseen)
		}
	}

	if doubles > 0 {
		text := fmt.Sprintf("would add %s with the same values as rows that %s has got meanwhile", aergosql.Plural(doubles, "row"), j.Terms.Target)
		j.Add(e, finding.Finding{Kind: model.Doubled, Text: text})
	}
	return nil
}

// noteOwnRow notes that an import adds a row that the target lacks to a table without a key. unseen has the target's new rows.
func (u *unitProgress) noteOwnRow(table string, unseen tablerow.Counts) {
	if u.hasOtherRows[table] != nil {
		return
	}
	if u.hasOtherRows == nil {
		u.hasOtherRows = map[string]func() bool{}
	}
	u.hasOtherRows[table] = sync.OnceValue(unseen.HasAny)
}

// judgeNeedlessRemoval judges an import's removal of a row that the target has removed too. The step changes nothing, but either side may have
// meant to replace the row. So it adds a finding if the import, the target or both have new rows in that table that the other side lacks.
func (j *Judge) judgeNeedlessRemoval(s *sqlcontract.Session, e *incoming.Step) error {
	if e.Class != incoming.Imported || !e.Removes() {
		return nil
	}
	hasOtherRows, addsRows := j.progressOfUnit(e.Unit).hasOtherRows[e.Table]
	if addsRows && hasOtherRows() {
		j.Add(e, finding.Finding{Kind: model.Doubled, Text: "replaces a row that " + j.Terms.Target + " has replaced too, so both versions would stay"})
		return nil
	}
	if addsRows {
		text := "may replace a row that " + j.Terms.Target + " has deleted, and its new version would arrive"
		j.Add(e, finding.Finding{Kind: model.Doubled, Text: text})
		return nil
	}

	contract, err := tablerow.ContractIn(s, e.Contract())
	if contract == nil {
		return err
	}
	table := contract.Table(e.Table)
	if table == nil || !tablerow.IsNumbered(table) || slices.Contains(j.progressOfUnit(e.Unit).numberedTables, e.Table) {
		return nil
	}
	unseen, err := j.unseenInserts(e.Block, e.Contract(), table)
	if err != nil || !unseen.HasAny() {
		return err
	}
	text := "deletes a row that " + j.Terms.Target + " may have replaced, and its new version would stay"
	j.Add(e, finding.Finding{Kind: model.Doubled, Text: text})
	return nil
}

// judgeContestedRemoval judges the removal of a row that stays because the target has changed it. A new row of the import may be its other version.
func (j *Judge) judgeContestedRemoval(e *incoming.Step, x *effects.Effect) {
	stays := func(row tablerow.Row) bool { return len(row.Conflicts) > 0 && row.Merged != nil }
	if e.Removes() && slices.Contains(j.progressOfUnit(e.Unit).numberedTables, e.Table) && slices.ContainsFunc(x.Rows, stays) {
		j.Add(e, finding.Finding{Kind: model.Doubled, Text: "may replace a row that " + j.Terms.Target + " has changed, so keeping that row would keep both versions"})
	}
}

// doublesByCell is judgeDoubles for a merge by cell that has not been compared with a replay.
func (j *Judge) doublesByCell(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]finding.Finding, error) {
	if j.Terms.CanRestate {
		return nil, nil
	}
	for _, change := range changes {
		if len(change.Old) > 0 || !tablerow.IsData(change.Key) {
			continue
		}
		table, _, cells, err := tablerow.DecodeChange(s, change)
		if tablerow.IgnoreUnreadable(err) != nil {
			return nil, err
		}
		if cells == nil || !tablerow.IsNumbered(table) {
			continue
		}
		contract, _, _, err := sqlcontract.RowKey(change.Key)
		if err != nil {
			return nil, err
		}
		unseen, err := j.unseenInserts(j.Terms.Source, contract, table)
		if err != nil {
			return nil, err
		}
		if unseen[tablerow.Digest(table, cells)] > 0 {
			text := "both sides have added equal rows to " + contract + "." + table.Name + ", and a merge by cell would keep both"
			return []finding.Finding{{Kind: model.Doubled, Text: text}}, nil
		}
	}
	return nil, nil
}

// unseenInserts counts the rows that the target has inserted into a table, and that the author of a block has not seen. The steps share the
// result, so that each row of the target stands for one row of the source.
func (j *Judge) unseenInserts(block objectstore.Hash, contract string, t *sqlcontract.Table) (tablerow.Counts, error) {
	seen, _, err := j.Target.States(block)
	if err != nil || seen == nil {
		return nil, err
	}
	name := lineage.NumberedTable{Contract: contract, Table: t.StoredAs(), Seen: seen.Root()}
	if counts, isKnown := j.numbered[name]; isKnown {
		return counts, nil
	}

	counts := tablerow.Counts{}
	j.numbered[name] = counts
	err = j.Target.EachUnseenRow(block, name.Contract, name.Table, func(row tablerow.Row) error {
		if row.Base == nil && row.Ours != nil {
			counts[tablerow.Digest(row.Table, row.Ours)]++
		}
		return nil
	})
	return counts, err
}
