package incoming

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge/internal/facts"
	"github.com/aergo-git/aergo-git/merge/internal/history"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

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

// Offer makes the steps of the source, and tells the target's reader from which blocks they come. positions has their places in their
// blocks, and may be nil.
func (s Sides) Offer(picks []model.Pick, positions []int) error {
	if len(picks) > 0 {
		s.Target.Source = cmp.Or(s.Target.Source, picks[len(picks)-1].Block)
		s.Target.Oldest = cmp.Or(s.Target.Oldest, picks[0].Block)
	}
	return s.Source.addSteps(picks, positions)
}

// ColumnChangedBy returns the name of one of some columns that an update of the target has changed, or "".
func (j Sides) ColumnChangedBy(write lineage.Write, contract string, table *sqlcontract.Table, columns ...sqlcontract.Column) (string, error) {
	versions, _, err := j.Blocks.VersionsIn(write.Block, write.Position, contract)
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

// UnchangedWritableContract returns a contract if both sides and the merge have the same version of it, and its owner may write rows
// with SQL, as a choice requires. Otherwise it returns nil.
func (j Sides) UnchangedWritableContract(s *sqlcontract.Session, name string) (*sqlcontract.Contract, error) {
	merged, err := tablerow.ContractIn(s, name)
	if merged == nil || merged.EVM != nil || !merged.OwnerMay("WRITE") {
		return nil, err
	}
	target, err := j.Past.History.Read(j.Past.Target)
	if err != nil {
		return nil, err
	}
	source, err := j.Blocks.Contracts(j.Target.Source)
	if err != nil {
		return nil, history.Lacking(err)
	}

	for _, state := range []objectstore.Hash{target.State, source} {
		side, err := j.Past.Engine.ContractAt(state, name)
		if fault.Is(err, fault.NotDeployed) {
			return nil, nil
		}
		if err != nil || side.Code != merged.Code {
			return nil, err
		}
	}
	return merged, nil
}

// RevertOnTarget returns the block in which the target has reverted an edit, its original, or a restatement of that. It is zero if there is
// none, or if the source has reverted one of them too.
func (j Sides) RevertOnTarget(e *Step) (block objectstore.Hash, err error) {
	if j.Terms.IsWaiting || !e.EditsRows() && e.Class != Tracked {
		return block, nil
	}
	return j.Past.RevertedOnlyOnTarget(e.ID, e.Header, j.Target.Source)
}
