package merge

import (
	"bytes"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// In a contract, a choice to keep both rows can give a row of a branch another key on main. That row then has two keys until the branch
// has merged main. This file chooses the way for the merges in between:
//
//   - If the branch is merged again, its edits that use the row are restated, and follow it.
//   - If main is merged into the branch, a merge by cell gives the branch the keys of main.
//   - A merge by cell cannot follow the row, so it stops if the branch has used it again.
//
// A branch can also give another key to a row that main has or gets later, and that key then reaches main with the branch. Every other branch
// or clone that still has the old key is then in the position of the first branch above.

// decideByPlacedRows returns the decision for a replay if the two sides have a row under different keys. d has the findings so far.
func (p *Planner) decideByPlacedRows(s *sqlcontract.Session, d Decision) (_ Decision, isDecided bool, err error) {
	if !s.MergesSchemas() || !p.judgesEdits() || p.guard.Skip {
		return d, false, nil
	}
	twice, err := p.insertedUnderBothKeys()
	if err != nil {
		return d, false, err
	}
	if twice != nil {
		return Decision{Findings: []Finding{*twice}}, true, nil
	}

	edits, err := p.editsOfPlacedRows(s)
	if err != nil {
		return d, false, err
	}
	if len(edits) > 0 {
		d.Findings = slices.Concat(publish(edits), d.Findings)
		if !p.canOnlyReplay(s) {
			d.Ways = []Way{Restate}
		}
		return d, true, nil
	}

	if p.terms.Source.IsZero() || p.terms.Restart || p.terms.IsWaiting {
		return d, false, nil
	}
	rows, err := p.sides.Target.RowsPlacedOnSource()
	if err != nil || len(rows) == 0 {
		return d, false, err
	}
	used, err := p.usedAgain(s, rows, p.past.Target)
	if err != nil {
		return d, false, err
	}
	if used != nil {
		return Decision{Findings: []Finding{*used}}, true, nil
	}

	d.Findings = slices.Insert(d.Findings, 0, twoKeysFinding(rows[0], ""))
	if !p.canOnlyReplay(s) && !p.terms.UnitChoices {
		d.Ways = []Way{ByCell}
	}
	return d, true, nil
}

// insertedUnderBothKeys returns a finding if the source has inserted a row, and has then merged a branch which had placed that row. A replay
// would insert it under each of its keys. That does not happen once the target has the placement.
func (p *Planner) insertedUnderBothKeys() (*Finding, error) {
	if p.terms.Source.IsZero() {
		return nil, nil
	}
	rows, err := p.sides.Target.ClaimsOfSource()
	if err != nil || len(rows) == 0 {
		return nil, err
	}
	blocks, err := p.past.History.Only(p.terms.Source, p.past.Target)
	if err != nil {
		return nil, err
	}

	position := map[objectstore.Hash]int{} // in the replay
	for i, block := range blocks {
		position[block] = i
	}
	for _, row := range slices.Backward(rows) {
		original := p.sides.Source.Steps[row.By]
		if original == nil || p.judge.IsKnown(original) || position[original.Block] > position[row.ClaimedIn] {
			continue
		}
		f := twoKeysFinding(row, ", and the source has had it under both keys")
		f.MergeFirst, err = p.endOfLine(blocks[position[row.ClaimedIn]:])
		return &f, err
	}
	return nil, nil
}

// endOfLine returns the last of some blocks, in the order of a replay, that follows the first one by first parents.
func (p *Planner) endOfLine(blocks []objectstore.Hash) (objectstore.Hash, error) {
	end := blocks[0]
	for _, id := range blocks[1:] {
		block, err := p.past.History.Read(id)
		if err != nil {
			return end, err
		}
		if len(block.Parents) > 0 && block.Parents[0] == end {
			end = id
		}
	}
	return end, nil
}

// editsOfPlacedRows returns a finding for each edit of the source that uses a row which an earlier merge has placed.
func (p *Planner) editsOfPlacedRows(s *sqlcontract.Session) (findings []finding.Finding, err error) {
	source := p.sides.Source
	if len(source.InOrder) == 0 {
		return nil, nil
	}
	if err := p.comparer.RecallPlacements(); err != nil {
		return nil, err
	}
	for _, step := range source.InOrder {
		if p.judge.IsKnown(step) {
			continue
		}
		if err := p.comparer.NotePlacedRows(s, step); err != nil {
			return nil, err
		}
		usesLostRow, err := p.comparer.UsesLostRow(s, step)
		if err != nil {
			return nil, err
		}
		if usesLostRow || p.comparer.UsesPlacedRow(step) {
			findings = append(findings, finding.Finding{Kind: Misplaced, Step: step, Text: "uses a row that an earlier merge has kept under another key"})
		}
	}
	return findings, nil
}

// placedRowsByCell returns a finding if a merge by cell would take the two keys of a row for two rows, or two rows for one.
func (p *Planner) placedRowsByCell(s *sqlcontract.Session) (*Finding, error) {
	if !s.MergesSchemas() || p.terms.AllowChanged {
		return nil, nil
	}
	onTarget, err := p.sides.Target.PlacedRows()
	if err != nil {
		return nil, err
	}
	used, err := p.usedAgain(s, onTarget, p.terms.Source)
	if err != nil {
		return nil, err
	}
	if used != nil {
		return used, nil
	}

	onSource, err := p.sides.Target.RowsPlacedOnSource()
	if err != nil {
		return nil, err
	}
	return p.usedAgain(s, onSource, p.past.Target)
}

// errFound ends a search.
var errFound = errors.New("the search has found a row")

// usedAgain returns a finding if one side has changed its placed rows or their children since the merge base, or has a new row in their places.
// head is the head of that side.
func (p *Planner) usedAgain(s *sqlcontract.Session, rows []lineage.PlacedRow, head objectstore.Hash) (*Finding, error) {
	byContract := map[string][]lineage.PlacedRow{}
	var contracts []string
	for _, row := range rows {
		contract, _, _, err := sqlcontract.RowKey(row.Key)
		if err != nil {
			return nil, err
		}
		if bytes.Equal(row.Key, row.KeyThere) {
			continue
		}
		if byContract[contract] == nil {
			contracts = append(contracts, contract)
		}
		byContract[contract] = append(byContract[contract], row)
	}

	for _, contract := range contracts {
		key, err := p.changeOfPlaced(s, contract, byContract[contract], head)
		if err != nil {
			return nil, err
		}
		if key == nil {
			continue
		}

		table, cells, err := tablerow.SplitKey(key)
		if err != nil {
			return nil, err
		}
		written := fmt.Sprintf(", and its side has since written the row %s of %s", tablerow.KeyText(cells), table)
		f := twoKeysFinding(byContract[contract][0], written)
		return &f, nil
	}
	return nil, nil
}

// changeOfPlaced returns the state key of a row of a contract because of which usedAgain has a finding, or nil.
func (p *Planner) changeOfPlaced(s *sqlcontract.Session, contract string, rows []lineage.PlacedRow, head objectstore.Hash) ([]byte, error) {
	placements := tablerow.NewPlacements()
	isPlace := map[string]bool{}
	for _, row := range rows {
		if err := placements.Add(row.KeyThere, row.Placement); err != nil {
			return nil, err
		}
		isPlace[string(row.Key)] = true
	}
	base, _, err := p.sides.Target.States(p.terms.Source)
	if err != nil {
		return nil, err
	}
	side, err := p.past.History.Read(head)
	if err != nil {
		return nil, err
	}
	prefix, err := wire.AppendKey(nil, contract)
	if err != nil {
		return nil, err
	}

	present := prolly.Load(prolly.Shared(p.past.Engine), side.State)
	var found []byte
	err = prolly.Diff(base, present, prefix, wire.KeyPrefixEnd(prefix), func(key, old, new []byte) error {
		_, name, _, err := sqlcontract.RowKey(key)
		if err != nil {
			return err
		}
		if !tablerow.IsData(key) {
			return nil
		}

		table, err := p.sides.Past.TableIn(side.State, contract, name)
		if err != nil {
			return err
		}
		if table == nil {
			return nil
		}

		change := sqlcontract.RowChange{Key: key, Old: old, New: new}
		isConcerned, err := placements.Concern(s, table, change)
		if err != nil {
			return err
		}
		if !isConcerned && !isPlace[string(key)] {
			return nil
		}
		found = bytes.Clone(key)
		return errFound
	})
	if errors.Is(err, errFound) {
		return found, nil
	}
	return nil, err
}

// twoKeysFinding names a placed row. more continues the sentence.
func twoKeysFinding(row lineage.PlacedRow, more string) Finding {
	table, _, _ := tablerow.SplitKey(row.Key) // the claim was checked
	text := fmt.Sprintf("an earlier merge has kept the row %s of %s under the key %s",
		tablerow.PrimaryKeyText(row.KeyThere), table, tablerow.PrimaryKeyText(row.Key))
	return Finding{Kind: TwoKeys, Text: text + more}
}
