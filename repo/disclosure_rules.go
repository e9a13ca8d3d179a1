package repo

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// checkMergedRules returns the changes of read rules by which a merge into a branch with this head would uncover hidden data. If there
// are any, it fails with AG0730, unless allowed is set.
func checkMergedRules(l *ledger.Ledger, source, head objectstore.Hash, target branch.Record, allowed bool) ([]string, error) {
	if ruled, err := decidesReadRules(l, target); !ruled || err != nil {
		return nil, err
	}
	if b, err := l.History().Read(source); err != nil || b.Branch == target.ID { // a pull brings rules that were deployed on main itself
		return nil, err
	}
	bases, err := l.History().MergeBases(source, head)
	if err != nil {
		return nil, err
	}
	var ranges []blockRange
	for _, base := range bases {
		ranges = append(ranges, blockRange{base, source})
	}
	return checkRulesChangedIn(l, head, ranges, allowed)
}

// checkPickedRules is checkMergedRules for a cherry-pick of the deploys in some blocks.
func checkPickedRules(l *ledger.Ledger, blocks []objectstore.Hash, head objectstore.Hash, target branch.Record, allowed bool) ([]string, error) {
	if ruled, err := decidesReadRules(l, target); !ruled || err != nil {
		return nil, err
	}
	var ranges []blockRange
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		ranges = append(ranges, blockRange{b.Parents[0], id})
	}
	return checkRulesChangedIn(l, head, ranges, allowed)
}

func decidesReadRules(l *ledger.Ledger, target branch.Record) (bool, error) {
	if target.Name != branch.Main {
		return false, nil
	}
	return l.HasReadRules()
}

// A blockRange leads from one block to a later one.
type blockRange struct{ from, to objectstore.Hash }

func checkRulesChangedIn(l *ledger.Ledger, head objectstore.Hash, ranges []blockRange, allowed bool) ([]string, error) {
	var all []string
	for _, c := range ranges {
		main, err := l.StateOf(head.String())
		if err != nil {
			return nil, err
		}
		before, err := l.StateOf(c.from.String())
		if err != nil {
			return nil, err
		}
		after, err := l.StateOf(c.to.String())
		if err != nil {
			return nil, err
		}
		list, err := l.Engine().Uncovered(main, before, after)
		if err != nil {
			return nil, err
		}
		all = append(all, list...)
	}
	slices.Sort(all)
	all = slices.Compact(all)
	return all, checkUncovered(all, allowed)
}

// checkUncovered fails with AG0730 if there are changes that uncover hidden data, unless allowed is set.
func checkUncovered(changes []string, allowed bool) error {
	if len(changes) == 0 || allowed {
		return nil
	}
	return fault.New(fault.WouldDisclose, "To allow this add --disclose.", "this would uncover hidden data, also in the past: %s", strings.Join(changes, "; "))
}
