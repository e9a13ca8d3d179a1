package commit

import (
	"fmt"
	"io"
	"sync"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A promise is the producer's signed statement that a block will have a transaction, see proof.Promise. It is given when the block
// is sealed, and holds unless the block cannot be stored.

// promiseCounter numbers the promises of this process.
type promiseCounter struct {
	mu    sync.Mutex
	boot  [16]byte             // identifies the series of promises
	given map[branch.ID]uint64 // nil until the first promise of a series
}

// pendingPromise is a transaction of a Builder that gets a promise.
type pendingPromise struct {
	position int
	deliver  func(block objectstore.Hash, promise []byte)
}

// Promise asks the group commit for a promise for the transaction that ran last.
func (b *Builder) Promise(deliver func(block objectstore.Hash, promise []byte)) {
	b.promises = append(b.promises, pendingPromise{b.session.Len() - 1, deliver})
}

// deliverPromises signs and delivers the promises of the block that was just sealed into a group.
func (b *Builder) deliverPromises(g *group) error {
	if len(b.promises) == 0 {
		return nil
	}
	sealed, err := b.session.Seal() // a second Seal returns the same result
	if err != nil {
		return err
	}
	c, block := &b.p.promises, g.last
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.given == nil {
		if _, err := io.ReadFull(b.p.config.Random, c.boot[:]); err != nil {
			return fmt.Errorf("reading randomness: %w", err)
		}
		c.given = map[branch.ID]uint64{}
	}
	c.given[block.Branch]++
	txs, receipts, err := sealed.Recorded()
	if err != nil {
		return err
	}
	word := proof.Word{Boot: c.boot, Number: c.given[block.Branch], Time: b.p.ledger.Now().UnixMilli()}
	signed, err := proof.MakePromises(word, block, txs, receipts, b.spec.Producer.Key)
	if err != nil {
		return err
	}
	g.promised = true
	for _, p := range b.promises {
		p.deliver(block.ID, signed[p.position])
	}
	return nil
}

// breakPromises starts a new series if a group with promises will not be stored, as a restart of the process would.
func (p *Pipeline) breakPromises(g *group) {
	if g.promised {
		p.promises.mu.Lock()
		defer p.promises.mu.Unlock()
		p.promises.given = nil
	}
}
