package ledger

import (
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// HiddenCall is the text of a call that the reader may not see, although it has changed a visible row.
const HiddenCall = "(hidden)"

// A Filter applies read rules to history: to transactions and to changes of rows. A nil Filter hides nothing. It has the rules of
// one moment, so make one for each operation. It is not safe for concurrent use.
type Filter struct {
	access *sqlcontract.Access
	ledger *Ledger
	states *ContractStates

	// The following fields cache what is known about one block.
	block        objectstore.Hash
	transactions []objectstore.Leaf
	confidential map[string]bool // results of reachesHidden, by contract
}

// Filter returns the filter for the reader (see For), or nil if the reader is not restricted.
func (r *Ledger) Filter() (*Filter, error) {
	access, err := r.Access()
	if access == nil || err != nil {
		return nil, err
	}
	return &Filter{access: access, ledger: r, states: r.ContractStates()}, nil
}

// unfiltered returns the ledger without a reader. The caller must filter what it reads there.
func (r *Ledger) unfiltered() *Ledger {
	if r.asks == nil {
		return r
	}
	all := *r
	all.asks = nil
	return &all
}

// ShowsTransaction reports whether the transaction at a position of a block exists for the reader. Readers see their own
// transactions, and those of others that cannot have read or written hidden data. The result does not depend on what a transaction
// has really done, because that would reveal it.
func (f *Filter) ShowsTransaction(b branch.Block, position int) (bool, error) {
	if f == nil {
		return true, nil
	}
	if f.block != b.ID {
		list, err := f.ledger.history.Leaves(b, objectstore.KindTransactionList)
		if err != nil {
			return false, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
		f.block, f.transactions, f.confidential = b.ID, list, map[string]bool{}
	}
	if position >= len(f.transactions) {
		return false, fmt.Errorf("block %s has no transaction %d", b.ID.Short(), position)
	}
	h, err := sqlcontract.DecodeHeader(f.transactions[position].Data)
	switch {
	case err != nil:
		return false, err
	case h.Kind == sqlcontract.KindPatch: // its arguments have rows of any contract
		return false, nil
	case h.Account == f.access.Account():
		return true, nil
	case f.access.Restricts(h.Contract) || slices.ContainsFunc(h.Preconditions, f.testsHiddenRow):
		return false, nil
	}
	hidden, known := f.confidential[h.Contract]
	if !known {
		if hidden, err = f.reachesHidden(b, h.Contract); err != nil {
			return false, err
		}
		f.confidential[h.Contract] = hidden
	}
	return !hidden, nil
}

func (f *Filter) testsHiddenRow(p sqlcontract.Precondition) bool {
	if !testsRow(p) {
		return false
	}
	contract, _, _, err := sqlcontract.RowKey(p.Key)
	return err != nil || f.access.Restricts(contract)
}

// reachesHidden is usesRestricted for all versions of contracts that were active within the cached block.
func (f *Filter) reachesHidden(b branch.Block, contract string) (bool, error) {
	deploys := map[string]int{}
	for _, t := range f.transactions {
		h, err := sqlcontract.DecodeHeader(t.Data)
		if err != nil {
			return false, err
		}
		if h.Kind == sqlcontract.KindDeploy {
			deploys[h.Contract]++
		}
	}
	tree, err := f.states.Tree(b)
	if err != nil {
		return false, err
	}
	defer tree.Close()
	return usesRestricted(f.access, tree, contract, deploys)
}

// usesRestricted reports whether a contract, or one that it USEs directly or not, hides something from a reader. earlier says, by
// contract, how many versions before the active one count too.
func usesRestricted(access *sqlcontract.Access, state *sqlcontract.Tree, contract string, earlier map[string]int) (bool, error) {
	reached := []string{contract}
	for i := 0; i < len(reached); i++ {
		name := reached[i]
		if access.Restricts(name) {
			return true, nil
		}
		active, err := state.VersionOf(name)
		if err != nil {
			return false, err
		}
		for version := max(1, active-earlier[name]); version <= active; version++ {
			c, err := state.Deployed(name, version)
			if err != nil {
				return false, err
			}
			for _, use := range c.Uses {
				if !slices.Contains(reached, use.Contract) {
					reached = append(reached, use.Contract)
				}
			}
		}
	}
	return false, nil
}

// Positions returns the positions of the transactions of a block that exist for the reader.
func (f *Filter) Positions(b branch.Block) ([]int, error) {
	var positions []int
	for i := range int(b.Transactions.Count) {
		shown, err := f.ShowsTransaction(b, i)
		if err != nil {
			return nil, err
		}
		if shown {
			positions = append(positions, i)
		}
	}
	return positions, nil
}

// showsPlace is ShowsTransaction for a block that has not been read yet.
func (f *Filter) showsPlace(block objectstore.Hash, position int) (bool, error) {
	if f == nil {
		return true, nil
	}
	b, err := f.ledger.history.Read(block)
	if err != nil {
		return false, err
	}
	return f.ShowsTransaction(b, position)
}
