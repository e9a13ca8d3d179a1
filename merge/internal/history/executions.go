package history

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/merge/internal/tablerow"
	"github.com/aergo-git/aergo-git/merge/model"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A merge by cell merges calls in the same way as cells. The value of a call in a state is its execution that is in effect
// there, or nothing. The side that differs from the merge base wins. If both differ, the cells of the call need a decision (see
// mark), and the choices for these cells decide.

// An Execution is one execution of a transaction, at a position of a block's list.
type Execution struct {
	Block       objectstore.Hash
	Position    int
	Transaction objectstore.Hash
	Account     objectstore.Account
	By          objectstore.Account // account whose first keys signed this execution; empty: account
	Header      []byte              // encoded
	Seal        []byte              // signatures of this execution
	reverts     []objectstore.Hash  // transactions that it reverts; nil: it is no revert, or does not name them
	Status      sqlcontract.Status
	Once        sqlcontract.Once
	ofMerge     bool
	Keyed       bool
}

// Executed makes an execution of an entry of a block's list.
func Executed(block objectstore.Hash, position int, e Entry) (Execution, error) {
	of, err := RevertOf(e)
	return Execution{Block: block, Position: position, Transaction: e.Transaction.ID(), Account: e.Account, By: e.by, Seal: e.Transaction.Seal,
		Header: e.Transaction.Data, reverts: of, Status: e.Status, Once: e.Once, ofMerge: e.OfMerge, Keyed: e.Keyed}, err
}

// PastCall is a transaction with its executions in all blocks of the store.
type PastCall struct {
	*Past
	Places map[objectstore.Hash]Execution
	Is     Execution                      // any one execution; all have the same account, salt and reverted ids
	lowest uint64                         // lowest generation of these blocks
	known  map[objectstore.Hash]Execution // cache of at
}

// Call returns a transaction with its executions.
func (p *Past) Call(tx objectstore.Hash) (*PastCall, error) {
	if c, ok := p.calls[tx]; ok {
		return c, nil
	}
	blocks, err := p.Places(tx)
	if err != nil {
		return nil, err
	}
	c := &PastCall{Past: p, Places: map[objectstore.Hash]Execution{}, lowest: math.MaxUint64, known: map[objectstore.Hash]Execution{}}
	for _, id := range blocks {
		b, err := p.History.Read(id)
		if err != nil {
			return nil, Lacking(err)
		}
		if c.Is, err = p.Find(id, tx); err != nil {
			return nil, Lacking(err)
		}
		c.Places[id] = c.Is
		c.lowest = min(c.lowest, b.Generation)
	}
	if p.calls == nil {
		p.calls = map[objectstore.Hash]*PastCall{}
	}
	p.calls[tx] = c
	return c, nil
}

// counts tells whether the transaction counts on the target, the block being built included.
// For the patch of a merge it tells whether the target's history lists the patch; the caller
// asks for the merged calls one by one.
func (c *PastCall) counts(s *sqlcontract.Session) (bool, error) {
	if len(c.Places) == 0 {
		return false, nil
	}
	known := false
	for id := range c.Places {
		behind, err := c.History.IsAncestor(id, c.Target)
		if err != nil {
			return false, Lacking(err)
		}
		known = known || behind
	}
	seen, status, _, err := s.Seen(c.Is.Once)
	here := seen == c.Is.Transaction
	if err != nil || here && status == sqlcontract.StatusOK || c.Is.ofMerge && (known || here) {
		return err == nil, err
	}
	e, err := c.At(c.Target)
	return !e.Block.IsZero(), err
}

// At returns the execution of the transaction that is in effect in the state of block head; its block is zero if there is none.
// The nearest block of the first-parent chain that lists the transaction decides. A merge by cell does not list the calls whose
// rows it adds or removes; see merged.
func (c *PastCall) At(head objectstore.Hash) (Execution, error) {
	if e, ok := c.known[head]; ok {
		return e, nil
	}
	var found Execution
	lowest := c.lowest // generation of the nearest block of the chain that lists the transaction
	for id, e := range c.Places {
		on, err := c.History.OnLine(id, head)
		if err != nil {
			return found, Lacking(err)
		}
		if b, err := c.History.Read(id); err != nil {
			return found, Lacking(err)
		} else if on && b.Generation >= lowest {
			found, lowest = e, b.Generation
		}
	}
	if found.Status != sqlcontract.StatusOK {
		found = Execution{}
	}
	for b, err := range c.History.Merges(head) {
		if err != nil {
			return found, Lacking(err)
		}
		if _, lists := c.Places[b.ID]; lists || b.Generation < lowest {
			break
		}
		record, err := branch.ReadMergeRecord(c.Store, b.MergeRecord)
		if err != nil {
			return found, Lacking(err)
		}
		if record.Kind == branch.Consistent {
			if shallow, err := c.History.Shallow(b.Parents[1]); err != nil || shallow {
				return found, errors.Join(err, c.History.NotHere(b))
			}
			choices, err := c.Choices(b)
			if err != nil {
				return found, err
			}
			if found, err = c.Merged(b.Parents[0], b.Parents[1], record.Bases, choices, c.tables(b)); err != nil {
				return found, err
			}
			break
		}
	}
	c.known[head] = found
	return found, nil
}

// Run returns the result of at as a comparable string. It is empty if the transaction is not in effect.
func (c *PastCall) Run(head objectstore.Hash) (string, error) {
	e, err := c.At(head)
	if err != nil || e.Block.IsZero() {
		return "", err
	}
	return string(e.Block[:]), nil
}

// Story returns a comparable string for the fate of the transaction in the state of a block: the execution that is in effect,
// and the reverts that undid it.
func (c *PastCall) Story(head objectstore.Hash) (string, error) {
	story, err := c.Run(head)
	if err != nil || story == "" {
		return "", err
	}
	reverts, err := c.revertsOf(c.Is.Transaction)
	if err != nil {
		return "", err
	}
	for _, r := range reverts {
		by, err := r.Run(head)
		if err != nil {
			return "", err
		}
		if by != "" {
			story += string(r.Is.Transaction[:]) + by
		}
	}
	return story, nil
}

// Merged returns the execution of the transaction that is in effect after a merge by cell of two blocks. table returns the
// tables that are deployed after the merge.
func (c *PastCall) Merged(ours, theirs objectstore.Hash, bases []objectstore.Hash, choices []model.Choice, table func(key []byte) (*tablerow.Layout, error)) (Execution, error) {
	here, err := c.At(ours)
	if err != nil {
		return here, err
	}
	there, err := c.At(theirs)
	if err != nil || here.Block == there.Block {
		return here, err
	}
	base, err := c.Join(bases, c.Run)
	if err != nil {
		return here, err
	}
	is := here
	if a, b := Text(here), Text(there); b != base && (a == base || a == "") {
		is = there
	}
	if len(choices) == 0 {
		return is, nil
	}
	return c.chosenFrom(choices, table, here, there, is)
}

// Text returns the block of an execution as a comparable string, which is empty if there is none.
func Text(e Execution) string {
	if e.Block.IsZero() {
		return ""
	}
	return string(e.Block[:])
}

// chosenFrom returns the execution that is in effect after the choices for the cells that a transaction wrote. The transaction
// stays in effect if one of its cells keeps its value. The argument is applies to cells without a choice.
func (p *Past) chosenFrom(choices []model.Choice, table func(key []byte) (*tablerow.Layout, error), here, there, is Execution) (Execution, error) {
	cells, rows := model.Cells{}, NewChangeLists(p.History)
	for _, e := range []Execution{here, there} {
		if err := p.Wrote(rows, cells, e, table); err != nil {
			return is, err
		}
	}
	by := tablerow.ChoicesByCell(choices)
	open, ours, theirs := false, false, false
	for key, columns := range cells {
		l, err := table([]byte(key))
		if err != nil {
			return is, err
		}
		for i := range columns {
			if i == model.WholeRow && len(columns) > 1 {
				continue // the cells of the row decide
			}
			choice, ok := by[tablerow.CellName{Key: key, Column: ""}]
			if !ok && i != model.WholeRow {
				choice, ok = by[tablerow.CellName{Key: key, Column: l.Columns[l.Values[i]].Name}]
			}
			if choice.Take == model.ForceValue { // it says nothing about either side
				continue
			}
			open = open || !ok
			ours = ours || ok && choice.Take.Unforced() != model.Theirs
			theirs = theirs || ok && choice.Take.Unforced() != model.Ours
		}
	}
	switch {
	case (open || !ours && !theirs) && !is.Block.IsZero():
		return is, nil
	case ours && !here.Block.IsZero():
		return here, nil
	case theirs:
		return there, nil
	}
	return Execution{}, nil
}

// Choices returns the choices of a merge by cell. Erased choices are treated as no choices.
func (p *Past) Choices(b branch.Block) ([]model.Choice, error) {
	if list, ok := p.chosen[b.ID]; ok {
		return list, nil
	}
	entries, err := ReadBlock(p.History, b)
	if err != nil || len(entries) == 0 {
		return nil, err
	}
	patch := entries[len(entries)-1].Transaction
	_, args, err := patch.Read()
	if err != nil {
		return nil, err
	}
	switch erased, err := p.IsErased(patch.ID()); {
	case err != nil:
		return nil, err
	case erased:
		args = nil
	case args == nil && p.Erased != nil:
		return nil, fmt.Errorf("the choices of block %s: %w", b.ID.Short(), wire.ErrErased)
	}
	list, err := tablerow.ChoicesOf(args)
	if p.chosen == nil {
		p.chosen = map[objectstore.Hash][]model.Choice{}
	}
	p.chosen[b.ID] = list
	return list, err
}

// tables gives the tables after a block by the keys of their rows, and nil for a system contract.
func (p *Past) tables(b branch.Block) func(key []byte) (*tablerow.Layout, error) {
	return func(key []byte) (*tablerow.Layout, error) {
		contract, table, _, err := sqlcontract.RowKey(key)
		if err != nil || sqlcontract.IsSystem(contract) || sqlcontract.IsFeeTable(table) {
			return nil, err
		}
		t, err := p.TableIn(b.State, contract, table)
		if t == nil {
			return nil, err
		}
		l := &tablerow.Layout{Contract: contract, Table: t}
		if b.Engine >= 2 {
			l.TableIn = p.TableIn
		}
		return l, nil
	}
}

// Join combines the results of the function of for several merge bases, in the same way as cells are joined: a result that
// differs from their own merge base wins. If two results differ from it, join returns a string that matches no block.
func (p *Past) Join(bases []objectstore.Hash, of func(block objectstore.Hash) (string, error)) (string, error) {
	is, err := of(bases[0])
	for i := 1; i < len(bases) && err == nil; i++ {
		var next, was string
		if next, err = of(bases[i]); err != nil || next == is {
			continue
		}
		var under []objectstore.Hash
		if under, err = CommonBases(p.History.MergeBases, bases[:i], bases[i]); err != nil {
			continue
		}
		if was, err = p.Join(under, of); err != nil {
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

// Wrote adds the cells that an execution changed. table gives the layout of a row's table, or nil if its cells
// do not matter.
func (p *Past) Wrote(lists *ChangeLists, into model.Cells, e Execution, table func(key []byte) (*tablerow.Layout, error)) error {
	if e.Block.IsZero() {
		return nil
	}
	changes, err := lists.Of(e.Block, e.Position)
	if err != nil {
		return err
	}
	b, err := p.History.Read(e.Block)
	if err != nil {
		return err
	}
	state := prolly.Load(prolly.Shared(p.Engine), b.State)
	for _, c := range changes {
		l, err := table(c.Key)
		if err != nil {
			return err
		}
		if l == nil {
			continue
		}
		if erased, err := p.erasedChange(c, l); err != nil {
			return err
		} else if erased { // any cell may have changed
			into.Add(c.Key, nil, make([]any, len(l.Values)))
			continue
		}
		old, err1 := l.RowIn(state, c.Old)
		new, err2 := l.RowIn(state, c.New)
		if err := errors.Join(err1, err2); err != nil {
			return err
		}
		into.Add(c.Key, old, new)
	}
	return nil
}

// erasedChange tells whether the directory erases a value of a change. Engine 1 cannot go on without it, so there the answer is no.
func (p *Past) erasedChange(c sqlcontract.RowChange, l *tablerow.Layout) (bool, error) {
	for _, value := range [][]byte{c.Old, c.New} {
		if _, missing := wire.ErasedHash(value); missing && p.Erased == nil { // the result is only for a report
			return true, nil
		}
		if len(value) == 0 || l.TableIn == nil {
			continue
		}
		if erased, err := p.IsErased(sqlcontract.ValueID(c.Key, value)); erased || err != nil {
			return erased, err
		}
	}
	return false, nil
}

// CommonBases gives the merge bases of one block and each of some others, ascending.
func CommonBases(of func(a, b objectstore.Hash) ([]objectstore.Hash, error), members []objectstore.Hash, id objectstore.Hash) ([]objectstore.Hash, error) {
	common := map[objectstore.Hash]bool{}
	for _, m := range members {
		ids, err := of(m, id)
		if err != nil {
			return nil, err
		}
		for _, x := range ids {
			common[x] = true
		}
	}
	return slices.SortedFunc(maps.Keys(common), func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) }), nil
}

// FirstExecution returns the ordinary block that has a transaction. That is zero if this replica lacks it.
func (p *Past) FirstExecution(tx objectstore.Hash) (block objectstore.Hash, position int, err error) {
	places, err := p.Places(tx)
	if err != nil {
		return block, 0, err
	}
	for _, place := range places {
		b, err := p.History.Read(place)
		if errors.Is(err, objectstore.ErrNotFound) { // the branch has begun again, and its old blocks are gone
			continue
		}
		if err != nil {
			return block, 0, err
		}
		if b.MergeRecord.IsZero() {
			ran, err := p.Find(place, tx)
			return ran.Block, ran.Position, err
		}
	}
	return block, 0, nil
}

// RevertOf returns the transactions that a revert names, or nil if c is not a revert.
func RevertOf(c Entry) ([]objectstore.Hash, error) {
	if c.Kind != sqlcontract.KindPatch || c.OfMerge {
		return nil, nil
	}
	h, err := sqlcontract.DecodeHeader(c.Transaction.Data)
	if err != nil {
		return nil, fmt.Errorf("revert %s: %w", c.Transaction.ID().Short(), err)
	}
	return h.TakenBack(), nil
}
