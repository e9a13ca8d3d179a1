package merge

import (
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/lists"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Only restating can match the lines of a list without a key, or follow a renamed header, see package lists. This file finds the merges that
// need it.

// judgeLists returns a finding for each table whose rows the replay in s leaves wrong.
func (p *Planner) judgeLists(s *sqlcontract.Session) (findings []finding.Finding, err error) {
	if p.canOnlyReplay(s) {
		return nil, nil
	}
	found, err := lists.Find(p.sides, s)
	if err != nil {
		return nil, err
	}

	for _, list := range found {
		hasSettled := p.judge.NoteList(list) // a replay would report an equal deletion as a failure
		if hasSettled || list.NeedsRestating() {
			text := "has changed " + list.Contract + "." + list.Table.Name + ", whose lines or headers " + p.terms.Target + " has changed too"
			findings = append(findings, finding.Finding{Kind: Misplaced, Step: list.Step, Text: text})
		}
	}
	return findings, nil
}

// strandedByCell returns a finding if a merge by cell would leave an edit in a column that a renamed header has replaced.
func (p *Planner) strandedByCell(s *sqlcontract.Session, rows []Row) ([]finding.Finding, error) {
	isChecked := map[*sqlcontract.Table]bool{}
	for _, row := range rows {
		if row.isPlain || isChecked[row.Table] {
			continue
		}
		isChecked[row.Table] = true
		contract, err := tablerow.ContractIn(s, row.Contract)
		if err != nil {
			return nil, err
		}
		if contract == nil {
			continue
		}

		strands, err := lists.Strands(p.sides, s, contract, row.Table)
		if err != nil {
			return nil, err
		}
		if strands {
			text := "a header of " + row.Contract + "." + row.Table.Name + " was renamed, and a merge by cell would leave edits in its old column"
			return []finding.Finding{{Kind: Misplaced, Text: text}}, nil
		}
	}
	return nil, nil
}
