package ledger

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Appearances returns the blocks that list a transaction, in the order of their ids. Blocks that
// the reader may not read are left out, and so are those in which read rules hide the transaction.
func (r *Ledger) Appearances(tx objectstore.Hash) ([]branch.Place, error) {
	places, err := r.readablePlaces(tx)
	if err != nil || len(places) == 0 {
		return nil, err
	}
	filter, err := r.Filter()
	if err != nil {
		return nil, err
	}
	var shown []branch.Place
	for _, at := range places {
		ok, err := filter.showsPlace(at.Block, at.Position)
		if err != nil {
			return nil, err
		}
		if ok {
			shown = append(shown, at)
		}
	}
	return shown, nil
}

// readablePlaces is Appearances without read rules.
func (r *Ledger) readablePlaces(tx objectstore.Hash) ([]branch.Place, error) {
	found, err := branch.Places(r.db, tx)
	if err != nil || r.asks == nil {
		return found, err
	}
	var seen []branch.Place
	for _, at := range found {
		ok, err := r.sees(at.Block)
		if err != nil {
			return nil, err
		}
		if ok {
			seen = append(seen, at)
		}
	}
	return seen, nil
}

// Ran reports whether a transaction is in a block of a branch, or of any branch if id is zero or the branch is not in this copy.
// Blocks that were dropped from the branch do not count.
func (r *Ledger) Ran(tx objectstore.Hash, id branch.ID) (bool, error) {
	places, err := r.Appearances(tx)
	if err != nil || len(places) == 0 {
		return false, err
	}
	own, here, err := r.named(id)
	records := []branch.Record{own}
	if err == nil && !here {
		records, err = r.records()
	}
	if err != nil {
		return false, err
	}
	for _, rec := range records {
		head, err := branch.Head(r.db, rec.ID)
		if err != nil {
			return false, err
		}
		for _, p := range places {
			if has, err := Before(r.history, p.Block, head); err != nil || has {
				return has, err
			}
		}
	}
	return false, nil
}

// PastOf returns the history that a merge or a cherry-pick needs when its block follows target.
func (r *Ledger) PastOf(target objectstore.Hash) *merge.Past {
	r = r.unfiltered() // a hidden revert counts, too
	return &merge.Past{
		Store: r.db, Refs: r.db, History: r.history, Engine: r.engine, Target: target,
		Places: r.known(r.BlocksOf), Reverts: r.known(r.revertsOf), Restating: r.restatementsOf,
	}
}

// PastFor is PastOf for a merge or cherry-pick, whose block names a directory block.
func (r *Ledger) PastFor(directory dd.State, target objectstore.Hash) *merge.Past {
	past := r.PastOf(target)
	var gone map[objectstore.Hash]bool
	past.Erased = func(id objectstore.Hash) (bool, error) {
		if gone == nil {
			ids, err := directory.ErasedIDs()
			if err != nil {
				return false, err
			}
			gone = slicesx.Set(ids)
		}
		return gone[id], nil
	}
	return past
}

// revertsOf returns the reverts that name a transaction or block, in the order of their ids.
func (r *Ledger) revertsOf(id objectstore.Hash) ([]objectstore.Hash, error) {
	return r.indexedIDs(branch.RevertPrefix(id), "reverts")
}

// restatementsOf returns the transactions that restate an original, in the order of their ids.
func (r *Ledger) restatementsOf(original objectstore.Hash) ([]objectstore.Hash, error) {
	return r.indexedIDs(branch.RestatementPrefix(original), "restatements")
}

// indexedIDs returns the ids that follow a prefix in the keys of an index. name is that of the index.
func (r *Ledger) indexedIDs(prefix []byte, name string) ([]objectstore.Hash, error) {
	var list []objectstore.Hash
	err := r.db.ScanIndex(prefix, func(key, _ []byte) error {
		if len(key) != len(prefix)+objectstore.HashSize {
			return fmt.Errorf("the index of %s is damaged", name)
		}
		list = append(list, objectstore.Hash(key[len(prefix):]))
		return nil
	})
	return list, err
}

// BlocksOf returns the blocks that list a transaction.
func (r *Ledger) BlocksOf(tx objectstore.Hash) ([]objectstore.Hash, error) {
	places, err := r.Appearances(tx)
	return slicesx.Map(places, func(p branch.Place) objectstore.Hash { return p.Block }), err
}

// wholeBlocks is what restricted readers cannot do with the methods that return the lists of a block as they are stored.
const wholeBlocks = "read whole blocks"

// Bodies reads a block's transactions and receipts.
func (r *Ledger) Bodies(b branch.Block) ([]Body, []sqlcontract.Receipt, error) {
	if err := r.CheckUnrestricted(wholeBlocks); err != nil {
		return nil, nil, err
	}
	leaves, err := r.history.Leaves(b, objectstore.KindTransactionList)
	if err != nil {
		return nil, nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	answers, err := r.history.Leaves(b, objectstore.KindReceiptList)
	if err != nil {
		return nil, nil, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	if len(leaves) != len(answers) {
		return nil, nil, fmt.Errorf("block %s has %d transactions and %d receipts", b.ID.Short(), len(leaves), len(answers))
	}
	txs, receipts := make([]Body, len(leaves)), make([]sqlcontract.Receipt, len(leaves))
	for i := range leaves {
		if txs[i], err = DecodeBody(leaves[i]); err != nil {
			return nil, nil, fmt.Errorf("block %s, transaction %d: %w", b.ID.Short(), i, err)
		}
		if receipts[i], err = sqlcontract.DecodeReceipt(answers[i]); err != nil {
			return nil, nil, fmt.Errorf("block %s, transaction %d: %w", b.ID.Short(), i, err)
		}
	}
	return txs, receipts, nil
}

// Body is a stored transaction, decoded for reading.
type Body struct {
	Raw    sqlcontract.Transaction
	Id     objectstore.Hash
	Header sqlcontract.Header
	Args   map[string]any // nil if erased
}

// First returns the id of the private transaction that this one repeats, or else its own id.
func (b Body) First() objectstore.Hash {
	if len(b.Header.Provenance) == len(b.Id) {
		return objectstore.Hash(b.Header.Provenance)
	}
	return b.Id
}

// Transaction returns a transaction with its receipt and changes. It uses the block before the
// current head that executed the transaction last, or any block that lists the transaction.
func (r *Ledger) Transaction(idPrefix string) (TransactionInfo, error) {
	id, err := r.TransactionID(idPrefix)
	if err != nil {
		return TransactionInfo{}, err
	}
	return r.transaction(id)
}

// TransactionID finds the only transaction whose id begins with prefix.
func (r *Ledger) TransactionID(prefix string) (objectstore.Hash, error) {
	found := map[objectstore.Hash]bool{}
	if raw, err := hexPrefix(prefix); err == nil {
		err := branch.Transactions(r.db, raw, func(half objectstore.Hash) {
			if len(prefix)%2 == 0 || len(prefix) > objectstore.HashSize || half.String()[:len(prefix)] == prefix {
				found[half] = true
			}
		})
		if err != nil {
			return objectstore.Hash{}, err
		}
	}
	for id := range found {
		if r.asks == nil {
			break
		}
		places, err := r.Appearances(id)
		if err != nil {
			return objectstore.Hash{}, err
		}
		if len(places) == 0 {
			delete(found, id)
		}
	}
	switch len(found) {
	case 1:
		for half := range found {
			if id, err := r.wholeID(half); err != nil || strings.HasPrefix(id.String(), prefix) {
				return id, err
			}
		}
	case 0:
	default:
		return objectstore.Hash{}, fault.New(fault.NoSuchObject, "Write more digits.", "%d transactions begin with %s, so this id is ambiguous", len(found), prefix)
	}
	return objectstore.Hash{}, fault.New(fault.NoSuchObject, "To list the transactions of a block: aergo show BLOCK", "there is no transaction %q here", prefix)
}

// wholeID returns the full id of a transaction, given the first half that the index stores.
func (r *Ledger) wholeID(half objectstore.Hash) (objectstore.Hash, error) {
	places, err := branch.Places(r.db, half)
	if err != nil || len(places) == 0 {
		return objectstore.Hash{}, errors.Join(err, errors.New("the index of transactions is damaged: it names a block that is not here"))
	}
	b, err := r.history.Read(places[0].Block)
	if err != nil {
		return objectstore.Hash{}, err
	}
	txs, _, err := r.unfiltered().RecentBodies(b)
	if err == nil && places[0].Position >= len(txs) {
		err = fmt.Errorf("the index of transactions is damaged: block %s has no position %d", b.ID.Short(), places[0].Position)
	}
	if err != nil {
		return objectstore.Hash{}, err
	}
	return txs[places[0].Position].Id, nil
}

// Found is a transaction in the block that executed it last.
type Found struct {
	Body
	Receipt sqlcontract.Receipt
	places  []branch.Place
	At      branch.Place
	Block   branch.Block
}

// Find reads a transaction with its receipt.
func (r *Ledger) Find(id objectstore.Hash) (Found, error) {
	head, err := r.Resolve("")
	if err != nil && r.asks != nil { // the reader may not read main
		places, e := r.Appearances(id)
		if err = e; len(places) > 0 {
			head = places[0].Block
		}
	}
	if err != nil {
		return Found{}, err
	}
	return r.FindOn(head, id, 0)
}

// FindOn finds the execution of a transaction that counts for a head. status is the status of the
// transaction in the state of the head, if it has one. Executions with another status belong to
// other lines.
func (r *Ledger) FindOn(head, id objectstore.Hash, status sqlcontract.Status) (Found, error) {
	places, err := r.Appearances(id)
	if err != nil {
		return Found{}, err
	}
	if len(places) == 0 {
		return Found{}, fault.New(fault.NoSuchObject, "", "there is no transaction %s here", id.Short())
	}
	list, err := r.Nearest(places, head)
	if err != nil {
		return Found{}, err
	}
	for _, p := range list {
		txs, receipts, err := r.unfiltered().RecentBodies(p.Block)
		if err != nil {
			return Found{}, err
		}
		if p.Position >= len(txs) || txs[p.Position].Id != id {
			return Found{}, fmt.Errorf("the index of transactions is damaged: %s is not at position %d of block %s", id.Short(), p.Position, p.Block.ID.Short())
		}
		if status == 0 || receipts[p.Position].Status == status {
			return Found{places: places, At: p.Place, Block: p.Block, Body: txs[p.Position], Receipt: receipts[p.Position]}, nil
		}
	}
	return Found{}, fault.New(fault.HistoryMissing, "Use a replica with the full history.", "transaction %s was %s in a block that this replica does not have", id.Short(), status)
}

// recent caches the transactions and the changes of the last block that was read, because a reader of one
// transaction often reads its neighbours.
type recent struct {
	mu       sync.Mutex // guards the following fields
	block    objectstore.Hash
	txs      []Body
	receipts []sqlcontract.Receipt
	changed  objectstore.Hash // the block of changes
	changes  map[int][]sqlcontract.RowChange
	deploys  Deploys // in changes
}

// Forget clears the cache. Call it after an erasure.
func (r *Ledger) Forget() {
	r.nodes.Clear()
	r.recent.mu.Lock()
	defer r.recent.mu.Unlock()
	r.recent.block, r.recent.txs, r.recent.receipts = objectstore.Hash{}, nil, nil
	r.recent.changed, r.recent.changes, r.recent.deploys = objectstore.Hash{}, nil, nil
}

// RecentLayouts returns Changes and their LayoutsOf, with a cache for the last block. state has the contracts after the block. Callers
// share the result, and must not change it.
func (r *Ledger) RecentLayouts(state contracts, b branch.Block) (map[int][]sqlcontract.RowChange, Layouts, error) {
	if err := r.CheckUnrestricted(wholeBlocks); err != nil {
		return nil, Layouts{}, err
	}
	c := r.recent
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.changed != b.ID {
		changes, err := r.unfiltered().Changes(b)
		if err != nil {
			return nil, Layouts{}, err
		}
		deploys, err := DeploysIn(changes)
		if err != nil {
			return nil, Layouts{}, err
		}
		c.changed, c.changes, c.deploys = b.ID, changes, deploys
	}
	return c.changes, Layouts{state, c.deploys}, nil
}

// RecentBodies is Bodies with a cache for the last block.
func (r *Ledger) RecentBodies(b branch.Block) ([]Body, []sqlcontract.Receipt, error) {
	if err := r.CheckUnrestricted(wholeBlocks); err != nil {
		return nil, nil, err
	}
	c := r.recent
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.block != b.ID {
		txs, receipts, err := r.unfiltered().Bodies(b)
		if err != nil {
			return nil, nil, err
		}
		c.block, c.txs, c.receipts = b.ID, txs, receipts
	}
	return c.txs, c.receipts, nil
}

func (r *Ledger) transaction(id objectstore.Hash) (TransactionInfo, error) {
	f, err := r.Find(id)
	if err != nil {
		return TransactionInfo{}, err
	}
	info := TransactionInfo{
		ID: id, Kind: KindName(f.Header.Kind), Contract: f.Header.Contract, Action: f.Header.Action, Args: f.Header.Shown(f.Args), Account: f.Header.Account,
		Created: time.UnixMilli(f.Header.Created).UTC(), Expiry: time.UnixMilli(f.Header.Expiry).UTC(), GasLimit: f.Header.GasLimit,
		Block: f.Block.ID, Number: uint64(f.Block.Number), Position: f.At.Position, Receipt: f.Receipt, Message: f.Header.Message(),
	}
	if info.SignedBy, err = r.SignedForTeam(f.Block, f.Body); err != nil {
		return TransactionInfo{}, err
	}
	copy(info.Provenance[:], f.Header.Provenance)
	if f.Header.Ledger != r.ledger {
		info.Origin = f.Header.Ledger
	}
	for _, p := range f.places {
		info.Blocks = append(info.Blocks, p.Block)
	}
	groups, err := r.unfiltered().Changes(f.Block)
	if err != nil {
		return TransactionInfo{}, err
	}
	tree, err := r.ContractStates().Tree(f.Block)
	if err != nil {
		return TransactionInfo{}, err
	}
	defer tree.Close()
	l, err := LayoutsOf(tree, groups)
	if err != nil {
		return TransactionInfo{}, err
	}
	if info.Changes, err = r.RowDiffs(l, f.At.Position, groups[f.At.Position]); err != nil {
		return TransactionInfo{}, err
	}
	info.Text = f.Text(tree)
	info.Branches, err = r.holding(info.Blocks)
	return info, err
}

func (r *Ledger) holding(blocks []objectstore.Hash) ([]string, error) {
	branches, err := r.Branches()
	if err != nil {
		return nil, err
	}
	var names []string
	for _, b := range branches {
		for _, id := range blocks {
			has, err := r.history.IsAncestor(id, b.Head)
			if err != nil {
				return nil, err
			}
			if has {
				names = append(names, b.Name)
				break
			}
		}
	}
	return names, nil
}

// placed is an appearance with its decoded block.
type placed struct {
	branch.Place
	Block branch.Block
	near  int
}

// Nearest sorts the appearances of a transaction for a head. First come the blocks on the line of
// the head, where the result of the transaction counts, then other ancestors of the head, then all
// other blocks. Within each group, the highest generation comes first.
func (r *Ledger) Nearest(places []branch.Place, head objectstore.Hash) ([]placed, error) {
	var list []placed
	for _, p := range places {
		b, err := r.history.Read(p.Block)
		if err != nil {
			return nil, err
		}
		line, err := r.history.OnLine(p.Block, head)
		if err != nil {
			return nil, err
		}
		before, err := r.history.IsAncestor(p.Block, head)
		if err != nil {
			return nil, err
		}
		list = append(list, placed{p, b, Rank(line) + Rank(before)})
	}
	slices.SortStableFunc(list, func(a, b placed) int {
		return cmp.Or(cmp.Compare(b.near, a.near), cmp.Compare(b.Block.Generation, a.Block.Generation))
	})
	return list, nil
}

// Judged finds the newest receipt of a transaction on the line of a head.
func (r *Ledger) Judged(tx, head objectstore.Hash) (receipt sqlcontract.Receipt, ok bool, err error) {
	places, err := r.Appearances(tx)
	if err != nil {
		return receipt, false, err
	}
	var newest branch.Block
	for _, p := range places {
		if on, err := r.history.OnLine(p.Block, head); err != nil {
			return receipt, false, err
		} else if !on {
			continue
		}
		b, err := r.history.Read(p.Block)
		if err != nil {
			return receipt, false, err
		}
		if ok && b.Number < newest.Number {
			continue
		}
		_, receipts, err := r.unfiltered().RecentBodies(b)
		if err != nil {
			return receipt, false, err
		}
		newest, receipt, ok = b, receipts[p.Position], true
	}
	return receipt, ok, nil
}
