package merge

import (
	"errors"
	"fmt"
	"math"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell merges calls in the same way as cells. The value of a call in a state is its execution that is in effect
// there, or nothing. The side that differs from the merge base wins. If both differ, the cells of the call need a decision (see
// mark), and the choices for these cells decide.

// An execution is one execution of a transaction, at a position of a block's list.
type execution struct {
	block       objectstore.Hash
	position    int
	transaction objectstore.Hash
	account     objectstore.Account
	by          objectstore.Account // account whose first keys signed this execution; empty: account
	header      []byte              // encoded
	seal        []byte              // signatures of this execution
	reverts     []objectstore.Hash  // transactions that it reverts; nil: it is no revert, or does not name them
	status      sqlcontract.Status
	once        sqlcontract.Once
	ofMerge     bool
	keyed       bool
}

// executed makes an execution of an entry of a block's list.
func executed(block objectstore.Hash, position int, e Candidate) (execution, error) {
	of, err := revertOf(e)
	return execution{block: block, position: position, transaction: e.Transaction.ID(), account: e.account, by: e.by, seal: e.Transaction.Seal,
		header: e.Transaction.Data, reverts: of, status: e.status, once: e.once, ofMerge: e.ofMerge, keyed: e.keyed}, err
}

// pastCall is a transaction with its executions in all blocks of the store.
type pastCall struct {
	*Past
	places map[objectstore.Hash]execution
	is     execution                      // any one execution; all have the same account, salt and reverted ids
	lowest uint64                         // lowest generation of these blocks
	known  map[objectstore.Hash]execution // cache of at
}

func (p *Past) call(tx objectstore.Hash) (*pastCall, error) {
	if c, ok := p.calls[tx]; ok {
		return c, nil
	}
	blocks, err := p.Places(tx)
	if err != nil {
		return nil, err
	}
	c := &pastCall{Past: p, places: map[objectstore.Hash]execution{}, lowest: math.MaxUint64, known: map[objectstore.Hash]execution{}}
	for _, id := range blocks {
		b, err := p.History.Read(id)
		if err != nil {
			return nil, lacking(err)
		}
		if c.is, err = p.find(id, tx); err != nil {
			return nil, lacking(err)
		}
		c.places[id] = c.is
		c.lowest = min(c.lowest, b.Generation)
	}
	if p.calls == nil {
		p.calls = map[objectstore.Hash]*pastCall{}
	}
	p.calls[tx] = c
	return c, nil
}

// counts tells whether the transaction counts on the target, the block being built included.
// For the patch of a merge it tells whether the target's history lists the patch; the caller
// asks for the merged calls one by one.
func (c *pastCall) counts(s *sqlcontract.Session) (bool, error) {
	if len(c.places) == 0 {
		return false, nil
	}
	known := false
	for id := range c.places {
		behind, err := c.History.IsAncestor(id, c.Target)
		if err != nil {
			return false, lacking(err)
		}
		known = known || behind
	}
	seen, status, _, err := s.Seen(c.is.once)
	here := seen == c.is.transaction
	if err != nil || here && status == sqlcontract.StatusOK || c.is.ofMerge && (known || here) {
		return err == nil, err
	}
	e, err := c.at(c.Target)
	return !e.block.IsZero(), err
}

// at returns the execution of the transaction that is in effect in the state of block head; its block is zero if there is none.
// The nearest block of the first-parent chain that lists the transaction decides. A merge by cell does not list the calls whose
// rows it adds or removes; see merged.
func (c *pastCall) at(head objectstore.Hash) (execution, error) {
	if e, ok := c.known[head]; ok {
		return e, nil
	}
	var found execution
	lowest := c.lowest // generation of the nearest block of the chain that lists the transaction
	for id, e := range c.places {
		on, err := c.History.OnLine(id, head)
		if err != nil {
			return found, lacking(err)
		}
		if b, err := c.History.Read(id); err != nil {
			return found, lacking(err)
		} else if on && b.Generation >= lowest {
			found, lowest = e, b.Generation
		}
	}
	if found.status != sqlcontract.StatusOK {
		found = execution{}
	}
	for b, err := range c.History.Merges(head) {
		if err != nil {
			return found, lacking(err)
		}
		if _, lists := c.places[b.ID]; lists || b.Generation < lowest {
			break
		}
		record, err := branch.ReadMergeRecord(c.Store, b.MergeRecord)
		if err != nil {
			return found, lacking(err)
		}
		if record.Kind == branch.Consistent {
			if shallow, err := c.History.Shallow(b.Parents[1]); err != nil || shallow {
				return found, errors.Join(err, c.History.NotHere(b))
			}
			choices, err := c.choices(b)
			if err != nil {
				return found, err
			}
			if found, err = c.merged(b.Parents[0], b.Parents[1], record.Bases, choices, c.tables(b)); err != nil {
				return found, err
			}
			break
		}
	}
	c.known[head] = found
	return found, nil
}

// run returns the result of at as a comparable string. It is empty if the transaction is not in effect.
func (c *pastCall) run(head objectstore.Hash) (string, error) {
	e, err := c.at(head)
	if err != nil || e.block.IsZero() {
		return "", err
	}
	return string(e.block[:]), nil
}

// story returns a comparable string for the fate of the transaction in the state of a block: the execution that is in effect,
// and the reverts that undid it.
func (c *pastCall) story(head objectstore.Hash) (string, error) {
	story, err := c.run(head)
	if err != nil || story == "" {
		return "", err
	}
	reverts, err := c.revertsOf(c.is.transaction)
	if err != nil {
		return "", err
	}
	for _, r := range reverts {
		by, err := r.run(head)
		if err != nil {
			return "", err
		}
		if by != "" {
			story += string(r.is.transaction[:]) + by
		}
	}
	return story, nil
}

// merged returns the execution of the transaction that is in effect after a merge by cell of two blocks. table returns the
// tables in force after the merge.
func (c *pastCall) merged(ours, theirs objectstore.Hash, bases []objectstore.Hash, choices []Choice, table func(key []byte) (*layout, error)) (execution, error) {
	here, err := c.at(ours)
	if err != nil {
		return here, err
	}
	there, err := c.at(theirs)
	if err != nil || here.block == there.block {
		return here, err
	}
	base, err := c.join(bases, c.run)
	if err != nil {
		return here, err
	}
	is := here
	if a, b := text(here), text(there); b != base && (a == base || a == "") {
		is = there
	}
	if len(choices) == 0 {
		return is, nil
	}
	return c.chosenFrom(choices, table, here, there, is)
}

func text(e execution) string {
	if e.block.IsZero() {
		return ""
	}
	return string(e.block[:])
}

// chosenFrom returns the execution that is in effect after the choices for the cells that a transaction wrote. The transaction
// stays in effect if one of its cells keeps its value. The argument is applies to cells without a choice.
func (p *Past) chosenFrom(choices []Choice, table func(key []byte) (*layout, error), here, there, is execution) (execution, error) {
	cells, rows := Cells{}, sourceRows{Past: p}
	for _, e := range []execution{here, there} {
		if err := rows.wrote(cells, e, table); err != nil {
			return is, err
		}
	}
	by := indexChoices(choices).by
	open, ours, theirs := false, false, false
	for key, columns := range cells {
		l, err := table([]byte(key))
		if err != nil {
			return is, err
		}
		for i := range columns {
			if i == WholeRow && len(columns) > 1 {
				continue // the cells of the row decide
			}
			choice, ok := by[cellName{key, ""}]
			if !ok && i != WholeRow {
				choice, ok = by[cellName{key, l.Columns[l.Values[i]].Name}]
			}
			if choice.Take == ForceValue { // it says nothing about either side
				continue
			}
			open = open || !ok
			ours = ours || ok && choice.Take.plain() != Theirs
			theirs = theirs || ok && choice.Take.plain() != Ours
		}
	}
	switch {
	case (open || !ours && !theirs) && !is.block.IsZero():
		return is, nil
	case ours && !here.block.IsZero():
		return here, nil
	case theirs:
		return there, nil
	}
	return execution{}, nil
}

// choices returns the choices of a merge by cell. Erased choices are treated as no choices.
func (p *Past) choices(b branch.Block) ([]Choice, error) {
	if list, ok := p.chosen[b.ID]; ok {
		return list, nil
	}
	entries, err := readBlock(p.History, b)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	patch := entries[len(entries)-1].Transaction
	_, args, err := patch.Read()
	if err != nil {
		return nil, err
	}
	switch erased, err := p.erased(patch.ID()); {
	case err != nil:
		return nil, err
	case erased:
		args = nil
	case args == nil && p.Erased != nil:
		return nil, fmt.Errorf("the choices of block %s: %w", b.ID.Short(), wire.ErrErased)
	}
	list, err := ChoicesOf(args)
	if p.chosen == nil {
		p.chosen = map[objectstore.Hash][]Choice{}
	}
	p.chosen[b.ID] = list
	return list, err
}

// tables gives the tables after a block by the keys of their rows, and nil for a system contract.
func (p *Past) tables(b branch.Block) func(key []byte) (*layout, error) {
	return func(key []byte) (*layout, error) {
		contract, table, _, err := sqlcontract.RowKey(key)
		if err != nil || sqlcontract.IsSystem(contract) || sqlcontract.IsFeeTable(table) {
			return nil, err
		}
		t, err := p.tableIn(b.State, contract, table)
		if t == nil {
			return nil, err
		}
		l := &layout{contract: contract, Table: t}
		if b.Engine >= 2 {
			l.tableIn = p.tableIn
		}
		return l, nil
	}
}

// join combines the results of the function of for several merge bases, in the same way as cells are joined: a result that
// differs from their own merge base wins. If two results differ from it, join returns a string that matches no block.
func (p *Past) join(bases []objectstore.Hash, of func(block objectstore.Hash) (string, error)) (string, error) {
	is, err := of(bases[0])
	for i := 1; i < len(bases) && err == nil; i++ {
		var next, was string
		if next, err = of(bases[i]); err != nil || next == is {
			continue
		}
		var under []objectstore.Hash
		if under, err = commonBases(p.History.MergeBases, bases[:i], bases[i]); err != nil {
			continue
		}
		if was, err = p.join(under, of); err != nil {
			continue
		}
		switch was {
		case is:
			is = next
		case next:
		default:
			is = "both"
		}
	}
	return is, err
}
