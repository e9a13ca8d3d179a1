package audit

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"runtime"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// contents has the results of those checks of a block that need no other block. The run reports each error when it comes to that check.
type contents struct {
	txs      []ledger.Body
	receipts []sqlcontract.Receipt
	unread   error // if set, there is nothing else

	verified []sqlcontract.VerifiedTransaction
	invalid  []error // by transaction
	index    error   // only in a full Verify
}

// readContents changes nothing in the run, so any goroutine may call it.
func (v *run) readContents(b branch.Block) *contents {
	return v.checkContents(b, v.readBodies(b))
}

// readBodies returns contents that are not checked yet.
func (v *run) readBodies(b branch.Block) *contents {
	c := &contents{}
	c.txs, c.receipts, c.unread = v.r.Bodies(b)
	return c
}

// checkContents completes a result of readBodies.
func (v *run) checkContents(b branch.Block, c *contents) *contents {
	part, err := v.r.PartOf(b.Ledger)
	if err != nil {
		return &contents{unread: err}
	}
	if c.unread != nil {
		return c
	}
	c.verified, c.invalid = part.Verifier.VerifyAll(slicesx.Map(c.txs, func(t ledger.Body) sqlcontract.Transaction { return t.Raw }))
	if v.checksIndex {
		c.index = v.r.Index(indexed{db: v.r.Store(), of: b.ID}, b)
	}
	return c
}

// transactions checks that every signature is valid, and that each receipt belongs to its transaction.
func (v *run) transactions(c *contents) error {
	for i, t := range c.txs {
		if c.receipts[i].Transaction != t.Id {
			return fmt.Errorf("receipt %d is for transaction %s, not for %s", i, c.receipts[i].Transaction.Short(), t.Id.Short())
		}
		if t.Args == nil {
			if err := v.mayLack(t.Id); err != nil {
				return err
			}
			v.report.Erased++
		}
	}
	if err := cmp.Or(c.unread, cmp.Or(c.invalid...)); err != nil {
		return err
	}
	v.report.Signatures += len(c.txs)
	v.report.Transactions += len(c.txs)
	return nil
}

// readAhead yields the contents of blocks by their index, while another processor reads the next ones. It yields nil for a block
// that it has not read.
func (v *run) readAhead(blocks []objectstore.Hash) iter.Seq2[int, *contents] {
	return func(yield func(int, *contents) bool) {
		var reading sync.WaitGroup
		defer reading.Wait()
		ctx, stop := context.WithCancel(v.ctx)
		defer stop()
		read := make(chan *contents, 1)
		reading.Go(func() {
			defer close(read)
			if runtime.GOMAXPROCS(0) == 1 {
				return
			}
			for rest := blocks; len(rest) > 0; {
				group := v.readGroup(rest)
				if len(group) == 0 {
					return
				}
				for _, next := range group {
					select {
					case read <- v.checkContents(next.block, next.contents):
					case <-ctx.Done():
						return
					}
				}
				rest = rest[len(group):]
			}
		})
		for i := range blocks {
			if !yield(i, <-read) {
				return
			}
		}
	}
}

// Blocks with at most fewTransactions are read in groups, whose signatures are verified together. A group ends at groupBlocks or
// groupBytes of transactions.
const (
	fewTransactions = 16
	groupBlocks     = 64
	groupBytes      = 1 << 20
)

// readBlock is a block with a result of readBodies.
type readBlock struct {
	block    branch.Block
	contents *contents
}

// readGroup reads some of the first blocks, and verifies their signatures ahead of their checks. It ends before a block that cannot
// be read; the run reports that when it comes there.
func (v *run) readGroup(blocks []objectstore.Hash) (group []readBlock) {
	var ahead sign.Ahead
	defer ahead.Verify()
	size := 0
	for _, id := range blocks[:min(len(blocks), groupBlocks)] {
		b, err := v.r.History().Read(id)
		if err != nil {
			return group
		}
		seal, err := v.r.Store().Seal(id)
		if err != nil {
			return group
		}
		ahead.AddSeal(seal, sign.PurposeBlock, b.Ledger, id)

		c := v.readBodies(b)
		group = append(group, readBlock{b, c})
		if len(c.txs) > fewTransactions { // they are a batch of their own
			return group
		}
		for _, t := range c.txs {
			ahead.AddSeal(t.Raw.Seal, sign.PurposeTransaction, b.Ledger, t.Id)
			size += len(t.Raw.Data) + len(t.Raw.Arguments)
		}
		if size > groupBytes {
			return group
		}
	}
	return group
}
