package changelog

import (
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A Cache keeps described blocks for all readers. It is safe for concurrent use.
type Cache struct{ blocks memo.Map[cacheKey, content] }

type cacheKey struct {
	scope      string
	block      objectstore.Hash
	countsRows bool
}

func NewCache() *Cache { return &Cache{blocks: memo.Map[cacheKey, content]{Limit: cachedBlocks}} }

// A Reader describes the blocks of a ledger for one visit. It is not safe for concurrent use.
type Reader struct {
	view   *ledger.Ledger
	whole  *ledger.Ledger // only what filter shows of it may reach the visitor
	filter *ledger.Filter
	states *ledger.ContractStates
	cache  *Cache
	scope  string
}

// NewReader returns the reader for a visitor's view of a whole ledger. visitor identifies the visitor and their read rules.
func NewReader(view, whole *ledger.Ledger, cache *Cache, visitor string) (*Reader, error) {
	filter, err := view.Filter()
	if err != nil {
		return nil, err
	}
	directory, err := view.DirectoryHead() // an erasure changes what a block says, but not its id
	if err != nil {
		return nil, err
	}
	scope := fmt.Sprint(view.ID(), directory.Number, " ", visitor)
	return &Reader{view: view, whole: whole, filter: filter, states: view.ContractStates(), cache: cache, scope: scope}, nil
}

// content is what a block has done. Its changes must not be modified.
type content struct {
	changes   []Change
	more      int  // calls that changes leaves out
	isOfMerge bool // it is a merge or a cherry-pick, or only restates transactions
}

func (c content) isBookkeeping() bool {
	return c.more == 0 && !slices.ContainsFunc(c.changes, func(c Change) bool { return c.kind != upkeep })
}

// contentOf describes a block. Without countsRows it does not read the block's change list.
func (r *Reader) contentOf(b branch.Block, countsRows bool) (content, error) {
	if len(b.Parents) == 0 {
		return content{changes: []Change{{kind: began, person: b.Producer}}}, nil
	}
	isShallow, err := r.whole.History().Shallow(b.ID)
	if err != nil {
		return content{}, err
	}
	if isShallow {
		return content{changes: []Change{{kind: missing}}}, nil
	}

	countsRows = countsRows && r.filter == nil
	return r.cache.blocks.Do(cacheKey{r.scope, b.ID, countsRows}, func() (content, error) { return r.readContent(b, countsRows) })
}

func (r *Reader) readContent(b branch.Block, countsRows bool) (content, error) {
	calls, err := r.openBlock(b)
	if err != nil {
		return content{}, err
	}
	defer calls.contracts.Close()
	positions, err := r.filter.Positions(b)
	if err != nil {
		return content{}, err
	}
	if countsRows {
		if err := calls.countRows(); err != nil {
			return content{}, err
		}
	}

	lands, err := r.whole.Lands(b)
	if err != nil {
		return content{}, err
	}

	switch {
	case !b.MergeRecord.IsZero() && !lands:
		change, err := r.mergeIn(calls, positions)
		return content{changes: []Change{change}, isOfMerge: true}, err
	case len(positions) == 0 && r.filter != nil:
		return content{changes: []Change{{kind: unseen}}}, nil
	case len(positions) == 0:
		return content{changes: []Change{{kind: upkeep}}}, nil
	}
	return calls.describe(positions)
}

// mergeIn describes a merge or a cherry-pick as one change.
func (r *Reader) mergeIn(calls *blockCalls, positions []int) (Change, error) {
	b := calls.block
	record, err := branch.ReadMergeRecord(r.whole.Store(), b.MergeRecord)
	if err != nil {
		return Change{}, err
	}
	change := Change{kind: merged, source: record.AskedFor()}
	if record.Kind == branch.Picked {
		change.kind = picked
	}
	if r.filter != nil { // the request and the patch of a merge are hidden
		return change, nil
	}

	change.message = record.Message()
	if change.person, err = mergerequest.Decider(r.whole, b.Header, record); err != nil {
		return Change{}, err
	}
	adoptions, err := merge.AdoptionsIn(r.whole.Store(), b)
	if err != nil {
		return Change{}, err
	}
	for _, position := range positions {
		receipt := adoptions.Explain(calls.receipts[position])
		hasArrivedOtherwise := merge.Restated(receipt) || calls.bodies[position].IsOfEarlierMerge(receipt)
		if receipt.Status == sqlcontract.StatusExcluded && !hasArrivedOtherwise {
			change.excluded++
		}
		change.rows = change.rows.plus(calls.rowsOf(position))
	}
	return change, nil
}

// Transaction describes one transaction of a block, without its rows.
func (r *Reader) Transaction(block, id objectstore.Hash) (Change, error) {
	b, err := r.view.History().Read(block)
	if err != nil {
		return Change{}, err
	}
	calls, err := r.openBlock(b)
	if err != nil {
		return Change{}, err
	}
	defer calls.contracts.Close()

	position := slices.IndexFunc(calls.bodies, func(t ledger.Body) bool { return t.Id == id })
	if position < 0 {
		return Change{}, fmt.Errorf("block %s has no transaction %s", block.Short(), id.Short())
	}
	isShown, err := r.filter.ShowsTransaction(b, position)
	if err != nil || !isShown {
		return Change{kind: unseen}, err
	}
	return calls.classify(position)
}

func timeOf(milliseconds int64) time.Time { return time.UnixMilli(milliseconds).UTC() }
