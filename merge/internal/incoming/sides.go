package incoming

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/rules"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Sides is the one value that every stage of a plan receives. This file builds it, fills it with the steps of the source, and has two
// questions about the target that several stages ask.

// Sides has the terms of a merge and the readers of its two sides. The stages of a plan share it. They change nothing in it but caches.
type Sides struct {
	Terms  model.Terms
	Past   *history.Past
	Blocks *history.Blocks
	Facts  *facts.Reader
	Source *Work
	Target *lineage.Side
}

// NewSides returns the sides of a merge into the target of past. The source has no steps yet.
func NewSides(terms model.Terms, past *history.Past, blocks *history.Blocks, reader *facts.Reader) Sides {
	source := &Work{
		past: past, blocks: blocks, facts: reader, terms: terms,
		Steps: map[objectstore.Hash]*Step{}, texts: Texts{}, generated: ImportedTables{},
	}
	target := lineage.NewSide(past, blocks, reader, terms.Source, terms.IsPick())
	return Sides{Terms: terms, Past: past, Blocks: blocks, Facts: reader, Source: source, Target: target}
}

// Offer makes the steps for the transactions of the source, and tells the reader of the target from which blocks they come. positions has
// their places in these blocks, and may be nil.
func (sides Sides) Offer(picks []model.Pick, positions []int) error {
	if len(picks) > 0 {
		sides.Target.Source = cmp.Or(sides.Target.Source, picks[len(picks)-1].Block)
		sides.Target.Oldest = cmp.Or(sides.Target.Oldest, picks[0].Block)
	}
	return sides.Source.addSteps(picks, positions)
}

// ColumnChangedBy returns the name of one of some columns that an update of the target has changed, or "".
func (sides Sides) ColumnChangedBy(write lineage.Write, contract string, table *sqlcontract.Table, columns ...sqlcontract.Column) (string, error) {
	versions, _, err := sides.Blocks.VersionsIn(write.Block, write.Position, contract)
	if err != nil || len(versions) == 0 {
		return "", err
	}
	t := versions[0].Contract().TableStoredAs(table.StoredAs())
	if t == nil {
		return "", nil
	}
	old, err := tablerow.Decode(t, write.Old)
	if old == nil {
		return "", err
	}
	new, err := tablerow.Decode(t, write.New)
	if new == nil {
		return "", err
	}

	for _, column := range columns {
		if i := tablerow.CellOf(t, column); i >= 0 && !sqlcontract.SameCell(old[i], new[i]) {
			return column.Name, nil
		}
	}
	return "", nil
}

// RuleOf returns the rule that the head of the target declares for the i-th cell of a row. It is zero if there is none.
func (sides Sides) RuleOf(row tablerow.Row, i int) (rules.Rule, error) {
	table, err := sides.Target.TableAtHead(row.Contract, row.Table.StoredAs())
	if table == nil {
		return rules.Rule{}, err
	}
	column := row.Table.Columns[row.Table.Values[i]]
	at := tablerow.CellOf(table, column)
	if at < 0 || table.Columns[table.Values[at]].Type != column.Type { // the source has added it, or has given it another type
		return rules.Rule{}, nil
	}

	head, err := sides.Target.Head()
	if err != nil {
		return rules.Rule{}, err
	}
	return rules.Of(head, row.Contract, table, table.Columns[table.Values[at]])
}

// UnchangedWritableContract returns a contract if both sides and the merge have the same version of it, and its owner may write rows
// with SQL, as a choice requires. Otherwise it returns nil.
func (sides Sides) UnchangedWritableContract(s *sqlcontract.Session, name string) (*sqlcontract.Contract, error) {
	merged, err := tablerow.ContractIn(s, name)
	if merged == nil || merged.EVM != nil || !merged.OwnerMay("WRITE") {
		return nil, err
	}
	target, err := sides.Past.History.Read(sides.Past.Target)
	if err != nil {
		return nil, err
	}
	source, err := sides.Blocks.Contracts(sides.Target.Source)
	if err != nil {
		return nil, history.Lacking(err)
	}

	for _, state := range []objectstore.Hash{target.State, source} {
		side, err := sides.Past.Engine.ContractAt(state, name)
		if fault.Is(err, fault.NotDeployed) {
			return nil, nil
		}
		if err != nil || side.Code != merged.Code {
			return nil, err
		}
	}
	return merged, nil
}
