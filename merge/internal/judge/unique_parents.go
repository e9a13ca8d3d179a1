package judge

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge/internal/finding"
	"github.com/aergo-git/aergo-git/merge/internal/incoming"
	"github.com/aergo-git/aergo-git/merge/internal/lineage"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Orders refer to customers by a UNIQUE email address. The branch adds an order for ann@example.com, and main has given that address to another
// customer. The reference is valid on main, but has the wrong parent. Arrive calls this check; taken_keys.go has the same case for primary keys.

// judgeUniqueParents adds a finding if a step refers to a value that the target has taken from the row which its author has meant.
func (j *Judge) judgeUniqueParents(s *sqlcontract.Session, e *incoming.Step, here []sqlcontract.RowChange) error {
	if !e.EditsRows() || e.Sweeps() {
		return nil
	}
	contract, err := tablerow.ContractIn(s, e.Contract())
	if contract == nil {
		return err
	}
	reached, err := lineage.NewUniqueReferences(contract, here)
	if err != nil || len(reached) == 0 {
		return err
	}
	isMeant, err := j.uniqueReferencesOnSource(e)
	if err != nil {
		return err
	}

	for _, ref := range reached {
		if !isMeant[ref] {
			continue
		}
		parent, err := j.Target.FormerParent(e.Block, ref)
		if err != nil {
			return err
		}
		if parent != nil {
			return j.addOtherParent(e, ref, parent)
		}
	}
	return nil
}

func (j *Judge) uniqueReferencesOnSource(e *incoming.Step) (map[lineage.UniqueReference]bool, error) {
	contract, err := e.ContractAfter(e.Contract())
	if contract == nil {
		return nil, err
	}
	there, err := e.Changes()
	if err != nil {
		return nil, err
	}
	references, err := lineage.NewUniqueReferences(contract, there)
	return slicesx.Set(references), err
}

func (j *Judge) addOtherParent(e *incoming.Step, ref lineage.UniqueReference, parent []byte) error {
	table, key, err := tablerow.SplitKey(parent)
	if err != nil {
		return err
	}
	text := "refers to the row " + tablerow.KeyText(key) + " of " + table + " by the value " + ref.Value + ", which " + j.Terms.Target + " has given to another row"
	j.traits.NeedsReplay, j.traits.ReusesKey = true, true
	j.Add(e, finding.Finding{Kind: model.Misplaced, Text: text})
	return nil
}
