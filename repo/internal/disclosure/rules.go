package disclosure

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// CheckMergedRules returns the changes of read rules by which a merge into a branch with this head would uncover hidden data. If there
// are any, it fails with AG0730, unless allowed is set.
func CheckMergedRules(l *ledger.Ledger, source, head objectstore.Hash, target branch.Record, allowed bool) ([]string, error) {
	if ruled, err := decidesRules(l, target); !ruled || err != nil {
		return nil, err
	}
	if b, err := l.History().Read(source); err != nil || b.Branch == target.ID { // a pull brings rules that were deployed on main itself
		return nil, err
	}
	bases, err := l.History().MergeBases(source, head)
	if err != nil {
		return nil, err
	}
	var changes []change
	for _, base := range bases {
		changes = append(changes, change{base, source})
	}
	return checkRules(l, head, changes, allowed)
}

// CheckPickedRules is CheckMergedRules for a cherry-pick of the deploys in some blocks.
func CheckPickedRules(l *ledger.Ledger, blocks []objectstore.Hash, head objectstore.Hash, target branch.Record, allowed bool) ([]string, error) {
	if ruled, err := decidesRules(l, target); !ruled || err != nil {
		return nil, err
	}
	var changes []change
	for _, id := range blocks {
		b, err := l.History().Read(id)
		if err != nil {
			return nil, err
		}
		changes = append(changes, change{b.Parents[0], id})
	}
	return checkRules(l, head, changes, allowed)
}

func decidesRules(l *ledger.Ledger, target branch.Record) (bool, error) {
	if target.Name != branch.Main {
		return false, nil
	}
	return l.HasReadRules()
}

// A change leads from one block to a later one.
type change struct{ from, to objectstore.Hash }

func checkRules(l *ledger.Ledger, head objectstore.Hash, changes []change, allowed bool) ([]string, error) {
	var all []string
	for _, c := range changes {
		main, err1 := l.StateOf(head.String())
		before, err2 := l.StateOf(c.from.String())
		after, err3 := l.StateOf(c.to.String())
		if err := cmp.Or(err1, err2, err3); err != nil {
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
	return all, CheckUncovered(all, allowed)
}

// CheckUncovered fails with AG0730 if there are changes that uncover hidden data, unless allowed is set.
func CheckUncovered(changes []string, allowed bool) error {
	if len(changes) == 0 || allowed {
		return nil
	}
	return fault.New(fault.WouldDisclose, "To allow this add --disclose.", "this would uncover hidden data, also in the past: %s", strings.Join(changes, "; "))
}
