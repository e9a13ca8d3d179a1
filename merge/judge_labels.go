package merge

import (
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The engine checks constraints on every row that a merge writes. The PostgreSQL port has further rules, such as the labels of an enum,
// see labels. If one side changes such a rule and the other writes a value, only the plan can notice that they do not fit.

// labelCheck checks rows of one contract against the rules that it has after the merge.
type labelCheck struct {
	merged *sqlcontract.Contract
	rules  labels
	sides  []*sqlcontract.Contract // the contract at both heads
	their  []labels                // the rules of sides
}

// labelChecks returns the checks for the contracts that have such rules, and that the two sides have in different versions.
func (j *judge) labelChecks(s *sqlcontract.Session) (map[string]*labelCheck, error) {
	target, err := j.History.Read(j.Target)
	if err != nil {
		return nil, err
	}
	source, err := j.guard.sources.Contracts(j.target.source)
	if err != nil {
		return nil, err
	}
	ours, err := j.Engine.Contracts(target.State)
	if err != nil {
		return nil, err
	}
	theirs, err := j.Engine.Contracts(source)
	if err != nil {
		return nil, err
	}

	checks := map[string]*labelCheck{}
	for name := range ours {
		if _, both := theirs[name]; !both {
			continue
		}
		check, err := j.newLabelCheck(s, name, target.State, source)
		if err != nil {
			return nil, err
		}
		if check != nil {
			checks[name] = check
		}
	}
	return checks, nil
}

func (j *judge) newLabelCheck(s *sqlcontract.Session, name string, states ...objectstore.Hash) (*labelCheck, error) {
	merged, err := contractIn(s, name)
	if merged == nil {
		return nil, err
	}
	check := &labelCheck{merged: merged}
	if check.rules, err = labelsOf(merged); err != nil || !slices.ContainsFunc(merged.Tables, check.rules.guards) {
		return nil, err
	}
	for _, state := range states {
		side, err := j.Engine.ContractAt(state, name)
		if err != nil {
			return nil, err
		}
		rules, err := labelsOf(side)
		if err != nil {
			return nil, err
		}
		check.sides, check.their = append(check.sides, side), append(check.their, rules)
	}
	if check.sides[0].Code == check.sides[1].Code {
		return nil, nil
	}
	return check, nil
}

// invalid checks the value of a row. It returns the row with a conflict and the reason, or "". A value that neither side allows was invalid
// before the merge.
func (c *labelCheck) invalid(key, value []byte) (Row, string, error) {
	_, name, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return Row{}, "", err
	}
	table := c.merged.TableStoredAs(name)
	if table == nil || !c.rules.guards(table) {
		return Row{}, "", nil
	}
	cells, err := decodeCells(table, value)
	if err != nil {
		return Row{}, "", ignoreUnreadable(err)
	}
	for i, cell := range cells {
		column := table.Columns[table.Values[i]]
		if why := c.rules.refusal(table, column, cell); why != "" && c.oneSideAllows(storedColumn{c.merged.Name, name, column.StoredAs()}, cell) {
			return Row{Key: key, Contract: c.merged.Name, Table: table, Theirs: cells, Conflicts: []Conflict{{Kind: KindCell, Column: i}}}, why, nil
		}
	}
	return Row{}, "", nil
}

func (c *labelCheck) oneSideAllows(name storedColumn, cell any) bool {
	for i, side := range c.sides {
		table, at := findStored(side, name)
		if table != nil && c.their[i].refusal(table, table.Columns[at], cell) == "" {
			return true
		}
	}
	return false
}

// judgeLabels finds the steps after which the session has an invalid value.
func (j *judge) judgeLabels(s *sqlcontract.Session, outcomes []Outcome) error {
	if len(j.steps) == 0 {
		return nil
	}
	checks, err := j.labelChecks(s)
	if err != nil || len(checks) == 0 {
		return err
	}

	writers := map[string]*step{} // the last step that has changed a row or its rules, by state key
	for _, o := range outcomes {
		e := j.steps[o.Transaction.ID()]
		if check := checks[e.contract()]; check != nil && e.class == deployment && !o.excluded() {
			if err := j.eachUnseenKey(check, e.Block, func(key []byte) { writers[string(key)] = e }); err != nil {
				return err
			}
		}
		for _, c := range o.Changes {
			writers[string(c.Key)] = e
		}
	}

	found := map[*step]int{} // index into findings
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
			j.add(e, Finding{Kind: Invalid, Text: "would leave an invalid value: " + why, Rows: []Row{row}})
		case why != "" && len(j.findings[at].Rows) < listedRows:
			j.findings[at].Rows = append(j.findings[at].Rows, row)
		}
	}
	return nil
}

// eachUnseenKey calls fn for the rows with rules that the target has written since the author of a block has seen it.
func (j *judge) eachUnseenKey(check *labelCheck, block objectstore.Hash, fn func(key []byte)) error {
	for _, t := range check.merged.Tables {
		if !check.rules.guards(t) {
			continue
		}
		err := j.target.eachUnseenRow(block, check.merged.Name, t.StoredAs(), func(row Row) error {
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

func checkPresentRow(s *sqlcontract.Session, checks map[string]*labelCheck, key []byte) (Row, string, error) {
	contract, _, _, err := sqlcontract.RowKey(key)
	if err != nil || checks[contract] == nil || !isData(key) {
		return Row{}, "", err
	}
	value, err := s.Row(key)
	if err != nil {
		return Row{}, "", ignoreUnreadable(asUnreadable(err))
	}
	return checks[contract].invalid(key, value)
}

// invalidByCell returns a finding if a merge by cell with these changes would leave an invalid value.
func (j *judge) invalidByCell(s *sqlcontract.Session, changes []sqlcontract.RowChange) ([]Finding, error) {
	checks, err := j.labelChecks(s)
	if err != nil || len(checks) == 0 {
		return nil, err
	}
	values := map[string][]byte{} // nil: as the session has it
	for _, check := range checks {
		if err := j.eachUnseenKey(check, j.target.source, func(key []byte) { values[string(key)] = nil }); err != nil {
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
		var row Row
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
			return []Finding{{Kind: Invalid, Text: "the merge would leave an invalid value: " + why, Rows: []Row{row}}}, nil
		}
	}
	return nil, nil
}
