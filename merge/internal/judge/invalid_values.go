package judge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The branch removes the label 'draft' from an enum, and main inserts a row with that label. The engine accepts both, because only the
// PostgreSQL port enforces such types; labels.go reads them. So at the end of a merge, this file checks the rows that either side has
// written against the merged types.

// judgeInvalidValues adds a finding for each step that leaves an invalid value in the session. It blames the last step that has written the row,
// or that has deployed the contract without having seen the row.
func (j *Judge) judgeInvalidValues(s *sqlcontract.Session, outcomes []model.Outcome) error {
	if len(j.Source.Steps) == 0 {
		return nil
	}
	checks, err := j.typeChecks(s)
	if err != nil || len(checks) == 0 {
		return err
	}

	writers := map[string]*incoming.Step{} // the last step that has changed a row or its rules, by state key
	for _, o := range outcomes {
		e := j.Source.Steps[o.Transaction.ID()]
		if check := checks[e.Contract()]; check != nil && e.Class == incoming.Deployment && !o.IsExcluded() {
			if err := j.eachUnseenKey(check, e.Block, func(key []byte) { writers[string(key)] = e }); err != nil {
				return err
			}
		}
		for _, c := range o.Changes {
			writers[string(c.Key)] = e
		}
	}

	found := map[*incoming.Step]int{} // index into findings
	for _, key := range slices.Sorted(maps.Keys(writers)) {
		row, why, err := checkPresentRow(s, checks, []byte(key))
		if err != nil {
			return err
		}
		e := writers[key]
		at, known := found[e]
		switch {
		case why != "" && !known:
			found[e] = len(j.findings)
			j.Add(e, finding.Finding{Kind: model.Invalid, Text: "would leave an invalid value: " + why, Rows: []tablerow.Row{row}})
		case why != "" && len(j.findings[at].Rows) < finding.MaxRows:
			j.findings[at].Rows = append(j.findings[at].Rows, row)
		}
	}
	return nil
}

// invalidByCell returns a finding if a merge by cell with these changes would leave an invalid value.
func (j *Judge) invalidByCell(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]finding.Finding, error) {
	checks, err := j.typeChecks(s)
	if err != nil || len(checks) == 0 {
		return nil, err
	}
	values := map[string][]byte{} // nil: as the session has it
	for _, check := range checks {
		if err := j.eachUnseenKey(check, j.Target.Source, func(key []byte) { values[string(key)] = nil }); err != nil {
			return nil, err
		}
	}
	for _, c := range changes {
		values[string(c.Key)] = append([]byte{}, c.New...)
	}

	for _, key := range slices.Sorted(maps.Keys(values)) {
		contract, _, _, err := sqlcontract.RowKey([]byte(key))
		if err != nil {
			return nil, err
		}
		var row tablerow.Row
		var why string
		if value := values[key]; value == nil {
			row, why, err = checkPresentRow(s, checks, []byte(key))
		} else if checks[contract] != nil {
			row, why, err = checks[contract].invalid([]byte(key), value)
		}
		if err != nil {
			return nil, err
		}
		if why != "" {
			return []finding.Finding{{Kind: model.Invalid, Text: "the merge would leave an invalid value: " + why, Rows: []tablerow.Row{row}}}, nil
		}
	}
	return nil, nil
}

// typeCheck checks rows of one contract against the rules that it has after the merge.
type typeCheck struct {
	merged    *sqlcontract.Contract
	rules     labels
	sides     []*sqlcontract.Contract // the contract at both heads
	sideRules []labels                // the rules of sides
}

// typeChecks returns the checks for the contracts that have such rules, and that the two sides have in different versions.
func (j *Judge) typeChecks(s *sqlcontract.Session) (map[string]*typeCheck, error) {
	target, err := j.Past.History.Read(j.Past.Target)
	if err != nil {
		return nil, err
	}
	source, err := j.Blocks.Contracts(j.Target.Source)
	if err != nil {
		return nil, err
	}
	ours, err := j.Past.Engine.Contracts(target.State)
	if err != nil {
		return nil, err
	}
	theirs, err := j.Past.Engine.Contracts(source)
	if err != nil {
		return nil, err
	}

	checks := map[string]*typeCheck{}
	for name := range ours {
		if _, both := theirs[name]; !both {
			continue
		}
		isSame, err := j.Past.Engine.SameSource(target.State, source, name)
		if err != nil {
			return nil, err
		}
		if isSame {
			continue
		}

		check, err := j.newTypeCheck(s, name, target.State, source)
		if err != nil {
			return nil, err
		}
		if check != nil {
			checks[name] = check
		}
	}
	return checks, nil
}

// newTypeCheck returns the check for a contract, or nil if it needs none. states has the states of the two heads.
func (j *Judge) newTypeCheck(s *sqlcontract.Session, name string, states ...objectstore.Hash) (*typeCheck, error) {
	merged, err := tablerow.ContractIn(s, name)
	if merged == nil {
		return nil, err
	}
	check := &typeCheck{merged: merged}
	if check.rules, err = labelsOf(merged); err != nil || !slices.ContainsFunc(merged.Tables, check.rules.guards) {
		return nil, err
	}
	for _, state := range states {
		side, err := j.Past.Engine.ContractAt(state, name)
		if err != nil {
			return nil, err
		}
		rules, err := labelsOf(side)
		if err != nil {
			return nil, err
		}
		check.sides = append(check.sides, side)
		check.sideRules = append(check.sideRules, rules)
	}
	return check, nil
}

// eachUnseenKey calls fn for the rows with rules that the target has written since the author of a block has seen it.
func (j *Judge) eachUnseenKey(check *typeCheck, block objectstore.Hash, fn func(key []byte)) error {
	for _, t := range check.merged.Tables {
		if !check.rules.guards(t) {
			continue
		}
		err := j.Target.EachUnseenRow(block, check.merged.Name, t.StoredAs(), func(row tablerow.Row) error {
			if row.Ours != nil {
				fn(row.Key)
			}
			return nil
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// checkPresentRow is typeCheck.invalid for the value that a row has in the session.
func checkPresentRow(s *sqlcontract.Session, checks map[string]*typeCheck, key []byte) (tablerow.Row, string, error) {
	contract, _, _, err := sqlcontract.RowKey(key)
	if err != nil || checks[contract] == nil || !tablerow.IsData(key) {
		return tablerow.Row{}, "", err
	}
	value, err := s.Row(key)
	if err != nil {
		return tablerow.Row{}, "", tablerow.IgnoreUnreadable(tablerow.AsUnreadable(err))
	}
	return checks[contract].invalid(key, value)
}

// invalid checks the value of a row. It returns the row with a conflict and the reason, or "". A value that neither side allows was invalid
// before the merge.
func (c *typeCheck) invalid(key, value []byte) (tablerow.Row, string, error) {
	_, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return tablerow.Row{}, "", err
	}
	table := c.merged.TableStoredAs(name)
	if table == nil || !c.rules.guards(table) {
		return tablerow.Row{}, "", nil
	}
	cells, err := tablerow.Decode(table, value)
	if err != nil {
		return tablerow.Row{}, "", tablerow.IgnoreUnreadable(err)
	}
	for i, cell := range cells {
		column := table.Columns[table.Values[i]]
		stored := tablerow.StoredColumn{Contract: c.merged.Name, Table: name, Column: column.StoredAs()}
		why := c.rules.refusal(table, column, cell)
		if why != "" && c.oneSideAllows(stored, cell) {
			return tablerow.Row{Key: key, Contract: c.merged.Name, Table: table, Theirs: cells, Conflicts: []model.Conflict{{Kind: model.KindCell, Column: i}}}, why, nil
		}
	}
	return tablerow.Row{}, "", nil
}

func (c *typeCheck) oneSideAllows(name tablerow.StoredColumn, cell any) bool {
	for i, side := range c.sides {
		table, at := tablerow.FindStored(side, name)
		if table != nil && c.sideRules[i].refusal(table, table.Columns[at], cell) == "" {
			return true
		}
	}
	return false
}
