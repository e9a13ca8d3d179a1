package mergechoice

import (
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Suspects finds the columns that look like undeclared references, on either side of an open merge.
type Suspects struct {
	ledger *ledger.Ledger
	heads  []objectstore.Hash
	found  map[string][]plainrules.Suspect // by contract
}

// NewSuspects returns the finder for a merge between some blocks, the target first. It skips a block that is zero.
func NewSuspects(l *ledger.Ledger, heads ...objectstore.Hash) *Suspects {
	heads = slices.DeleteFunc(slices.Clone(heads), objectstore.Hash.IsZero)
	return &Suspects{ledger: l, heads: heads, found: map[string][]plainrules.Suspect{}}
}

// Of returns the columns that may refer to a table, each once.
func (s *Suspects) Of(contract, table string) (suspects []plainrules.Suspect, err error) {
	if _, isKnown := s.found[contract]; !isKnown {
		if s.found[contract], err = s.find(contract); err != nil {
			return nil, err
		}
	}
	for _, suspect := range s.found[contract] {
		if suspect.MayReferTo(table) && !slices.Contains(suspects, suspect) {
			suspects = append(suspects, suspect)
		}
	}
	return suspects, nil
}

// Columns returns the names of some suspects, as TABLE.COLUMN.
func Columns(suspects []plainrules.Suspect) (names []string) {
	for _, suspect := range suspects {
		names = append(names, suspect.Column.String())
	}
	return names
}

func (s *Suspects) find(name string) (found []plainrules.Suspect, err error) {
	engine := s.ledger.Engine()
	var states []objectstore.Hash
	for _, head := range s.heads {
		state, err := s.ledger.StateOf(head.String())
		if err != nil {
			return nil, err
		}
		states = append(states, state)
	}
	rules, err := plainrules.Load(engine, name, states...)
	if err != nil {
		return nil, err
	}

	for _, state := range states {
		contract, err := engine.ContractAt(state, name)
		switch {
		case fault.Is(err, fault.NotDeployed):
		case err != nil:
			return nil, err
		case contract.Plain() != nil:
			found = append(found, plainrules.Suspects(contract.Plain(), rules)...)
		default:
			found = append(found, plainrules.SuspectsIn(contract)...)
		}
	}
	return found, nil
}
