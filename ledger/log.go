package ledger

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// summaries is the number of transactions that Entry.Calls lists for a block.
const summaries = 3

// Log passes blocks to fn, each before its parents. limit is the maximum number of blocks (0: all).
// rev is a revision, for its block and all ancestors; or A..B, for the blocks of B that A does not
// have; or --all, for the blocks of all branches; or several ids of blocks with spaces between them.
func (r *Ledger) Log(ctx context.Context, rev string, firstParent bool, limit int, fn func(Entry) error) error {
	heads, only, err := r.span(rev)
	if err != nil || only != nil && len(only) == 0 {
		return err
	}
	names, err := r.Names()
	if err != nil {
		return err
	}
	filter, err := r.Filter()
	if err != nil {
		return err
	}
	n := 0
	contracts := map[objectstore.Hash]objectstore.Hash{} // by block, a later state with the same contracts
	for b, err := range r.history.Walk(firstParent, heads...) {
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return err
		}
		if only != nil && !only[b.ID] {
			if firstParent {
				break // A also has all earlier blocks of this line
			}
			continue
		}
		delete(only, b.ID)
		state, ok := contracts[b.ID]
		if !ok {
			if state, err = r.ContractState(b); err != nil {
				return err
			}
		}
		delete(contracts, b.ID)
		e, deploys, err := r.entry(filter, b, state, names, summaries)
		if err != nil {
			return err
		}
		if !deploys && len(b.Parents) > 0 {
			contracts[b.Parents[0]] = state // the newest state is at hand, while older ones may have to be computed again
		}
		if err := fn(e); err != nil {
			return err
		}
		if n++; n == limit || only != nil && len(only) == 0 {
			break
		}
	}
	return nil
}

// span returns the heads at which Log starts. For A..B it also returns the set of blocks to show.
func (r *Ledger) span(rev string) (heads []objectstore.Hash, only map[objectstore.Hash]bool, err error) {
	if rev == "--all" {
		branches, err := r.Branches()
		for _, b := range branches {
			if !b.Deleted {
				heads = append(heads, b.Head)
			}
		}
		return heads, nil, err
	}
	if ids := strings.Fields(rev); len(ids) > 1 && len(ids[0]) == 2*objectstore.HashSize { // not "2 days ago"
		for _, id := range ids {
			head, err := r.Resolve(id)
			if err != nil {
				return nil, nil, err
			}
			heads = append(heads, head)
		}
		return heads, nil, nil
	}
	from, to, ranged := strings.Cut(rev, "..")
	if strings.HasPrefix(to, ".") {
		return nil, nil, BadRevision(rev, "write A..B with two dots: the blocks of B that A does not have")
	}
	if !ranged {
		to = rev
	}
	head, err := r.Resolve(to)
	if err != nil || !ranged {
		return []objectstore.Hash{head}, nil, err
	}
	without, err := r.Resolve(from)
	if err != nil {
		return nil, nil, err
	}
	ids, err := r.history.Only(head, without)
	only = slicesx.Set(ids)
	return []objectstore.Hash{head}, only, err
}

// Names has the names of branches and blocks.
type Names struct {
	Branches map[objectstore.Hash]string
	blocks   map[objectstore.Hash][]string
}

func (r *Ledger) Names() (Names, error) {
	n := Names{map[objectstore.Hash]string{}, map[objectstore.Hash][]string{}}
	branches, err := r.Branches()
	if err != nil {
		return n, err
	}
	for _, b := range branches {
		n.Branches[b.ID] = b.Name
		n.blocks[b.Head] = append(n.blocks[b.Head], b.Name)
	}
	tags, err := r.Tags()
	if err != nil {
		return n, err
	}
	for _, t := range tags {
		n.blocks[t.Block] = append(n.blocks[t.Block], "tag: "+t.Name)
	}
	return n, r.originNames(n)
}

// Entry reads a block for a log. It lists at most n calls, failed calls first.
func (r *Ledger) Entry(b branch.Block, names Names, n int) (Entry, error) {
	state, err := r.ContractState(b)
	if err != nil {
		return Entry{}, err
	}
	filter, err := r.Filter()
	if err != nil {
		return Entry{}, err
	}
	e, _, err := r.entry(filter, b, state, names, n)
	return e, err
}

// entry is Entry with a state that has the contracts of the block. deploys tells whether the first parent may
// have other contracts.
func (r *Ledger) entry(filter *Filter, b branch.Block, state objectstore.Hash, names Names, n int) (e Entry, deploys bool, err error) {
	e = Entry{
		ID: b.ID, Parents: b.Parents, Number: uint64(b.Number), Time: time.UnixMilli(b.Time).UTC(), Producer: b.Producer,
		Branch: names.Branches[b.Branch], Refs: names.blocks[b.ID], Transactions: int(b.Transactions.Count),
	}
	e.Branch = cmp.Or(e.Branch, b.Branch.Short())
	if b.Ledger != r.ledger {
		e.Origin = b.Ledger
	}
	if e.Shallow, err = r.history.Shallow(b.ID); err != nil || e.Shallow {
		return e, true, err
	}
	txs, receipts, err := r.unfiltered().Bodies(b)
	if err != nil {
		return e, false, err
	}
	shown, err := filter.Positions(b)
	e.Transactions = len(shown)
	if err == nil && (!b.MergeRecord.IsZero() || len(shown) > 0 && txs[shown[0]].Header.Message() != "") {
		e.Message, err = r.Message(b)
	}
	if err != nil || len(txs) == 0 {
		return e, false, err
	}
	at, err := r.TreeOf(state) // the contracts give the order of the arguments
	if err != nil {
		return e, false, err
	}
	defer at.Close()
	deploys = slices.ContainsFunc(txs, func(t Body) bool { return t.Header.Kind != sqlcontract.KindCall })
	if n >= 0 && len(shown) > n { // show failed calls first, so that their senders see them
		failed := func(i int) int { return Rank(receipts[i].Status != sqlcontract.StatusOK) }
		slices.SortStableFunc(shown, func(i, j int) int { return failed(j) - failed(i) })
		shown = shown[:n]
		slices.Sort(shown)
	}
	adoptions, err := merge.AdoptionsIn(r.db, b)
	if err != nil {
		return e, false, err
	}
	for _, i := range shown {
		call := Summary(at, txs[i], adoptions.Explain(receipts[i]))
		if call.SignedBy, err = r.SignedForTeam(b, txs[i]); err != nil {
			return e, false, err
		}
		e.Calls = append(e.Calls, call)
	}
	return e, deploys, nil
}

func DecodeBody(l objectstore.Leaf) (Body, error) {
	raw, err := sqlcontract.FromLeaf(l)
	if err != nil {
		return Body{}, err
	}
	h, args, err := raw.Read()
	return Body{Raw: raw, Id: raw.ID(), Header: h, Args: args}, err
}

// Block returns a block with all its transactions. A restricted reader gets none of its roots, because they could confirm a guess.
func (r *Ledger) Block(rev string) (BlockInfo, error) {
	b, err := r.blockOf(rev)
	if err != nil {
		return BlockInfo{}, err
	}
	names, err := r.Names()
	if err != nil {
		return BlockInfo{}, err
	}
	e, err := r.Entry(b, names, -1)
	if err != nil {
		return BlockInfo{}, err
	}
	filter, err := r.Filter()
	if err != nil {
		return BlockInfo{}, err
	}
	info := BlockInfo{Entry: e, Directory: b.Directory, Engine: b.Engine}
	if filter == nil {
		info.State, info.TransactionsRoot, info.ReceiptsRoot, info.ChangesRoot = b.State, b.Transactions.Root, b.Receipts.Root, b.Changes.Root
	}
	if e.Shallow {
		return info, nil
	}
	if info.Rows, err = r.countChanges(filter, b); err != nil {
		return BlockInfo{}, err
	}
	if info.Schema, err = r.schemaChangesOf(b); err != nil {
		return BlockInfo{}, err
	}
	if !b.MergeRecord.IsZero() {
		if info.Merge, err = r.recorded(filter, b, e.Calls); err != nil {
			return BlockInfo{}, err
		}
	}
	return info, nil
}

// countChanges counts the changed rows of a block. With a filter, it counts the visible rows outside system tables.
func (r *Ledger) countChanges(filter *Filter, b branch.Block) (n uint64, err error) {
	if filter == nil {
		err = r.EachChange(b, func(_ int, rows []sqlcontract.RowChange) error {
			for _, row := range rows {
				if !rowproof.IsEntry(row.Key) { // as in receipts
					n++
				}
			}
			return nil
		})
		return n, err
	}
	tree, err := filter.states.Tree(b)
	if err != nil {
		return 0, err
	}
	defer tree.Close()
	changes, layouts, err := r.unfiltered().RecentLayouts(tree, b)
	for position, rows := range changes {
		diffs, err := filter.rowDiffs(layouts, position, rows)
		if err != nil {
			return 0, err
		}
		n += uint64(len(diffs))
	}
	return n, err
}

// PutExecuted is Ledger.Index for a block that a session has just executed.
func PutExecuted(batch objectstore.Batch, block branch.Block, s *sqlcontract.Session) error {
	if err := branch.PutPlaces(batch, block.ID, s.IDs()); err != nil {
		return err
	}
	var keys [][]byte
	for i := range s.Len() {
		rows := s.Changes(i)
		if err := putFiles(batch, block, func() (sqlcontract.Transaction, error) { return s.Transaction(i), nil }, rows); err != nil {
			return err
		}
		keys = slices.Grow(keys, min(len(rows), keysAtOnce))
		for _, r := range rows {
			if keys = append(keys, r.Key); len(keys) < keysAtOnce {
				continue
			} else if err := putKeys(batch, block, keys); err != nil {
				return err
			}
			keys = keys[:0]
		}
	}
	if err := putKeys(batch, block, keys); err != nil {
		return err
	}
	err := s.Restatements(func(tx, original objectstore.Hash) error { return branch.PutRestatement(batch, tx, original) })
	if err != nil {
		return err
	}
	return s.Reverts(func(revert objectstore.Hash, of []objectstore.Hash) error {
		return branch.PutReverts(batch, revert, of)
	})
}

// keysAtOnce is the number of changed rows that PutExecuted sorts together.
const keysAtOnce = 1 << 16

func putKeys(batch objectstore.Batch, block branch.Block, keys [][]byte) error {
	slices.SortFunc(keys, bytes.Compare) // so each row and each table is entered once
	return branch.PutChanged(batch, block, slices.CompactFunc(keys, bytes.Equal))
}

// PutChanged adds the rows that a transaction of a block changed to the index, and the files in them. It reads the transaction only
// if there may be files.
func PutChanged(batch objectstore.Batch, b branch.Block, by func() (sqlcontract.Transaction, error), rows []sqlcontract.RowChange) error {
	keys := slicesx.Map(rows, func(r sqlcontract.RowChange) []byte { return r.Key })
	return errors.Join(branch.PutChanged(batch, b, keys), putFiles(batch, b, by, rows))
}

// PutTransactions adds the places of a block's transactions to the index, and what they revert or restate.
func PutTransactions(batch objectstore.Batch, block objectstore.Hash, leaves []objectstore.Leaf) error {
	ids := make([]objectstore.Hash, len(leaves))
	for i, l := range leaves {
		ids[i] = objectstore.Sum(objectstore.KindTransaction, l.Data)
		if err := putNamed(batch, ids[i], l); err != nil {
			return err
		}
	}
	return branch.PutPlaces(batch, block, ids)
}

// putNamed adds what a transaction reverts or restates to the index.
func putNamed(batch objectstore.Batch, id objectstore.Hash, l objectstore.Leaf) error {
	h, err := sqlcontract.DecodeHeader(l.Data)
	if err != nil {
		return err
	}
	if original, restates := h.Restates(); restates {
		if err := branch.PutRestatement(batch, id, original.Transaction); err != nil {
			return err
		}
	}
	return branch.PutReverts(batch, id, h.TakenBack())
}

// Index adds the contents of a block's lists to the index. Call it for a received block.
func (r *Ledger) Index(batch objectstore.Batch, b branch.Block) error {
	leaves, err := branch.ReadList(r.db, objectstore.KindTransactionList, b.Transactions)
	if err != nil {
		return err
	}
	if err := PutTransactions(batch, b.ID, leaves); err != nil {
		return err
	}
	return r.IndexRows(batch, b, leaves)
}

// IndexRows is Index without PutTransactions. txs is the block's list of transactions. It does not check the values of the rows.
func (r *Ledger) IndexRows(batch objectstore.Batch, b branch.Block, txs []objectstore.Leaf) error {
	var named []sqlcontract.RowChange // the rows of one transaction that may name files; reading its arguments for each leaf would be slow
	at := 0
	err := r.eachChange(b, sqlcontract.SkimChanges, func(position int, rows []sqlcontract.RowChange) error {
		if position != at {
			if err := putFiles(batch, b, Listed(txs, at), named); err != nil {
				return err
			}
			at, named = position, nil
		}
		for _, row := range rows {
			if len(sqlcontract.NamesIn(row.Key))+len(sqlcontract.NamesIn(row.New)) > 0 {
				named = append(named, row)
			}
		}
		return branch.PutChanged(batch, b, slicesx.Map(rows, func(r sqlcontract.RowChange) []byte { return r.Key }))
	})
	return cmp.Or(err, putFiles(batch, b, Listed(txs, at), named))
}

// Listed returns a function that reads a transaction of a block's list, for PutChanged.
func Listed(leaves []objectstore.Leaf, i int) func() (sqlcontract.Transaction, error) {
	return func() (sqlcontract.Transaction, error) {
		if i >= len(leaves) {
			return sqlcontract.Transaction{}, fmt.Errorf("the block has no transaction %d", i)
		}
		return sqlcontract.FromLeaf(leaves[i])
	}
}

// Changes reads a block's change list, by position of the transaction.
func (r *Ledger) Changes(b branch.Block) (map[int][]sqlcontract.RowChange, error) {
	groups := map[int][]sqlcontract.RowChange{}
	err := r.EachChange(b, func(position int, rows []sqlcontract.RowChange) error {
		groups[position] = append(groups[position], rows...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return groups, nil
}

// EachChange is Changes without holding the list. It calls fn for some hundred rows of one transaction at a time, in the order of the
// transactions and their keys. fn may keep the rows.
func (r *Ledger) EachChange(b branch.Block, fn func(position int, rows []sqlcontract.RowChange) error) error {
	return r.eachChange(b, sqlcontract.DecodeChanges, fn)
}

func (r *Ledger) eachChange(b branch.Block, decode func(objectstore.Leaf) (sqlcontract.ChangeGroup, error), fn func(int, []sqlcontract.RowChange) error) error {
	if err := r.CheckUnrestricted(wholeBlocks); err != nil {
		return err
	}
	list, err := r.history.List(b, objectstore.KindChangeList)
	if err != nil {
		return fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	for leaf, err := range list.Leaves() {
		var g sqlcontract.ChangeGroup
		if err == nil {
			g, err = decode(leaf)
		}
		if err != nil {
			return fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
		if err := fn(int(g.Transaction), g.Rows); err != nil {
			return err
		}
	}
	return nil
}
