package history

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sort"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// These are the SQL functions that Query adds to a state. All follow the first-parent line of a
// head, newest first, and read only the blocks that the query needs. A merge block has its own
// change list with all changes that its branch got by the merge, so each change appears once.

// past is a part of a first-parent line: the blocks from head down to the number floor.
type past struct {
	r      *ledger.Ledger
	head   branch.Block
	floor  uint64
	filter *ledger.Filter
}

// pastOf parses the argument of a function on history: a revision, or A..B for the blocks of B that
// A does not reach. Without an argument it uses head, the revision of the query.
func pastOf(r *ledger.Ledger, head objectstore.Hash, arg any) (past, error) {
	text, isText := arg.(string)
	if arg != nil && !isText {
		return past{}, fault.New(fault.InvalidQuery, "log('main'), log('v1..main')", "a revision must be a TEXT, not %v", arg)
	}
	from, to, ranged := strings.Cut(text, "..")
	if !ranged {
		from, to = "", text
	}
	var err error
	if to != "" {
		if head, err = r.Resolve(to); err != nil {
			return past{}, err
		}
	}
	p := past{r: r}
	if p.filter, err = r.Filter(); err != nil {
		return past{}, err
	}
	if p.head, err = r.History().Read(head); err != nil || !ranged {
		return p, err
	}
	base, err := r.Resolve(from)
	if err != nil {
		return past{}, err
	}
	p.floor, err = p.firstUnknownTo(base)
	return p, err
}

// firstUnknownTo returns the number of the oldest block of the line that base does not reach.
func (p past) firstUnknownTo(base objectstore.Hash) (number uint64, err error) {
	// base reaches the older part of the line, so a binary search finds the boundary.
	number = uint64(sort.Search(int(p.head.Number)+1, func(n int) bool {
		id, e := p.r.History().AtNumber(p.head.ID, branch.Number(n))
		known := false
		if e == nil {
			known, e = p.r.History().IsAncestor(id, base)
		}
		if err == nil {
			err = e
		}
		return !known
	}))
	return number, err
}

// has tells whether a block is on this part of the line.
func (p past) has(b branch.Block) (bool, error) {
	if uint64(b.Number) < p.floor || b.Number > p.head.Number {
		return false, nil
	}
	id, err := p.r.History().AtNumber(p.head.ID, b.Number)
	return id == b.ID, err
}

// blocks calls fn for the blocks, newest first, until fn returns false. If args has a "block" or
// "number", it looks up this block only.
func (p past) blocks(ctx context.Context, args map[string]any, fn func(branch.Block) (bool, error)) error {
	id, single := p.head.ID, false
	if n, ok := args["number"].(int64); ok {
		if n < int64(p.floor) || n > int64(p.head.Number) {
			return nil
		}
		var err error
		if id, err = p.r.History().AtNumber(id, branch.Number(n)); err != nil {
			return err
		}
		single = true
	} else if text, ok := args["block"].(string); ok {
		b, ok, err := p.blockOf(text)
		if err != nil || !ok {
			return err
		}
		id, single = b.ID, true
	}
	for {
		if err := ctx.Err(); err != nil {
			return err
		}
		b, err := p.r.History().Read(id)
		if err != nil || uint64(b.Number) < p.floor {
			return err
		}
		more, err := fn(b)
		if err != nil || !more || single || len(b.Parents) == 0 {
			return err
		}
		id = b.Parents[0]
	}
}

// blockOf finds a block of this part of the line by its id in hex.
func (p past) blockOf(text string) (branch.Block, bool, error) {
	id, err := objectstore.ParseHash(text)
	if err != nil {
		return branch.Block{}, false, nil // the text is not a block id
	}
	if kind, _, err := p.r.Store().Get(id); errors.Is(err, objectstore.ErrNotFound) {
		return branch.Block{}, false, nil
	} else if err != nil || kind != objectstore.KindBlock {
		return branch.Block{}, false, err
	}
	b, err := p.r.History().Read(id)
	if err != nil {
		return branch.Block{}, false, err
	}
	ok, err := p.has(b)
	return b, ok, err
}

// transactions calls fn for each transaction, newest first. If args has a "tx", it reads only the
// blocks that list this transaction. fn must ask bodies.shows.
func (p past) transactions(ctx context.Context, args map[string]any, fn func(b *bodies, position int) bool) error {
	if text, ok := args["tx"].(string); ok {
		return p.places(text, fn)
	}
	return p.blocks(ctx, args, func(b branch.Block) (bool, error) {
		list := p.bodies(b)
		for i := int(b.Transactions.Count) - 1; i >= 0; i-- {
			if !fn(list, i) {
				return false, nil
			}
		}
		return true, nil
	})
}

func (p past) places(text string, fn func(b *bodies, position int) bool) error {
	id, err := objectstore.ParseHash(text)
	if err != nil {
		return nil // the text is not a transaction id
	}
	places, err := p.r.Appearances(id)
	if err != nil {
		return err
	}
	if len(places) == 0 {
		return p.whole()
	}
	type place struct {
		b        branch.Block
		position int
	}
	var found []place
	for _, at := range places {
		b, err := p.r.History().Read(at.Block)
		if err != nil {
			return err
		}
		ok, err := p.has(b)
		if err != nil {
			return err
		}
		if ok {
			found = append(found, place{b, at.Position})
		}
	}
	slices.SortFunc(found, func(x, y place) int { return int(y.b.Number) - int(x.b.Number) })
	for _, f := range found {
		if !fn(p.bodies(f.b), f.position) {
			return nil
		}
	}
	return nil
}

// changing calls fn for the blocks that changed the rows, newest first. It uses the index, which
// may return blocks that changed only other rows of the table. If args has a "block" or "number",
// it looks up this block only.
func (p past) changing(ctx context.Context, args map[string]any, rows *tableRows, fn func(branch.Block) (bool, error)) error {
	if args["number"] != nil || args["block"] != nil {
		return p.blocks(ctx, args, fn)
	}
	prefix, table := rows.prefix, len(rows.given) == 0
	if !rows.keyed { // the rows had other state keys in older versions, so the index cannot find them
		prefix, table = rows.whole, true
	}
	enough := false
	err := p.r.History().Changed(p.r.Store().ScanIndex, p.head.ID, prefix, table, func(b branch.Block) (bool, error) {
		if err := ctx.Err(); err != nil || uint64(b.Number) < p.floor {
			return false, err
		}
		more, err := fn(b)
		enough = !more
		return more, err
	})
	if err != nil || enough {
		return err
	}
	return p.whole()
}

// whole fails with AG0205 if a block of this part of the line is shallow. The index does not have the changes of such a block.
func (p past) whole() error {
	if some, err := p.r.Unindexed(); err != nil || !some {
		return err
	}
	b, some, err := p.r.Since(p.head)
	if err == nil && some && uint64(b.Number) >= p.floor {
		err = p.r.History().NotHere(b)
	}
	return err
}

// changes calls fn for each change of the rows, newest first. It reads the change lists backwards.
func (p past) changes(ctx context.Context, args map[string]any, rows *tableRows, fn func(b *bodies, position int, c ledger.Change) bool) error {
	return p.changing(ctx, args, rows, func(b branch.Block) (bool, error) {
		return p.changesIn(b, rows, fn)
	})
}

// changesIn is changes for one block. more is false if fn has returned false.
func (p past) changesIn(b branch.Block, rows *tableRows, fn func(b *bodies, position int, c ledger.Change) bool) (more bool, err error) {
	leaves, err := p.r.History().Leaves(b, objectstore.KindChangeList)
	if err != nil {
		return false, fmt.Errorf("block %s: %w", b.ID.Short(), err)
	}
	list := p.bodies(b)
	var of []sqlcontract.RowChange // changes of the table by the transaction at position
	position := 0
	give := func() (bool, error) {
		changes, err := rows.changed(p.filter, b, position, of)
		for _, c := range slices.Backward(changes) {
			if err == nil && !fn(list, position, c) {
				return false, nil
			}
		}
		of = nil
		return err == nil, err
	}
	for _, l := range slices.Backward(leaves) {
		// A leaf has the key verbatim, so most leaves can be skipped without decoding.
		if !bytes.Contains(l.Data, rows.whole) {
			continue
		}
		g, err := sqlcontract.DecodeChanges(l)
		if err != nil {
			return false, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
		if int(g.Transaction) != position {
			if more, err := give(); !more {
				return false, err
			}
			position = int(g.Transaction)
		}
		of = append(slices.DeleteFunc(g.Rows, func(r sqlcontract.RowChange) bool { return !bytes.HasPrefix(r.Key, rows.whole) }), of...)
	}
	return give()
}

// bodies reads the transactions and receipts of a block when they are needed. It caches those of
// the last position.
type bodies struct {
	r      *ledger.Ledger
	filter *ledger.Filter
	branch.Block
	transactions []objectstore.Leaf
	receipts     []objectstore.Leaf

	at      int // position of header and receipt
	header  *sqlcontract.Header
	receipt *sqlcontract.Receipt

	lastWriter *writer
}

func (p past) bodies(b branch.Block) *bodies { return &bodies{r: p.r, filter: p.filter, Block: b} }

// shows reports whether the transaction at a position exists for the reader.
func (b *bodies) shows(position int) (bool, error) {
	return b.filter.ShowsTransaction(b.Block, position)
}

func (b *bodies) leaf(list *[]objectstore.Leaf, kind objectstore.Kind, position int) (objectstore.Leaf, error) {
	if b.at != position {
		b.at, b.header, b.receipt = position, nil, nil
	}
	var err error
	if *list == nil {
		if *list, err = b.r.History().Leaves(b.Block, kind); err != nil {
			return objectstore.Leaf{}, fmt.Errorf("block %s: %w", b.ID.Short(), err)
		}
	}
	if position < 0 || position >= len(*list) {
		return objectstore.Leaf{}, fmt.Errorf("block %s has no transaction %d", b.ID.Short(), position)
	}
	return (*list)[position], nil
}

func (b *bodies) transactionID(position int) (objectstore.Hash, error) {
	l, err := b.leaf(&b.transactions, objectstore.KindTransactionList, position)
	return sqlcontract.Transaction{Data: l.Data}.ID(), err
}

func (b *bodies) signed(position int) (*sqlcontract.Header, error) {
	l, err := b.leaf(&b.transactions, objectstore.KindTransactionList, position)
	if err != nil || b.header != nil {
		return b.header, err
	}
	h, err := sqlcontract.DecodeHeader(l.Data)
	if err != nil {
		return nil, fmt.Errorf("block %s, transaction %d: %w", b.ID.Short(), position, err)
	}
	b.header = &h
	return b.header, nil
}

// arguments returns the arguments of the transaction at a position, or nil if they were erased.
func (b *bodies) arguments(position int) (map[string]any, error) {
	t, err := b.body(position)
	if err != nil {
		return nil, err
	}
	b.header = &t.Header
	return t.Header.Shown(t.Args), nil
}

func (b *bodies) body(position int) (ledger.Body, error) {
	l, err := b.leaf(&b.transactions, objectstore.KindTransactionList, position)
	if err != nil {
		return ledger.Body{}, err
	}
	t, err := ledger.DecodeBody(l)
	if err != nil {
		return ledger.Body{}, fmt.Errorf("block %s, transaction %d: %w", b.ID.Short(), position, err)
	}
	return t, nil
}

func (b *bodies) answer(position int) (*sqlcontract.Receipt, error) {
	l, err := b.leaf(&b.receipts, objectstore.KindReceiptList, position)
	if err != nil || b.receipt != nil {
		return b.receipt, err
	}
	r, err := sqlcontract.DecodeReceipt(l)
	if err != nil {
		return nil, fmt.Errorf("block %s, transaction %d: %w", b.ID.Short(), position, err)
	}
	b.receipt = &r
	return b.receipt, nil
}
