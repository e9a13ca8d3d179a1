package repo

import (
	"fmt"
	"io"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/ledger/proof"
)

// Ordered is an answer that is given before its block is synced to disk. Promise is the producer's
// signed statement that the block will have the transaction, see proof.Promise.
type Ordered struct {
	Answer
	Promise []byte
}

// boot numbers the promises of this process.
type boot struct {
	id    [16]byte // zero: no promise yet
	given map[branch.ID]uint64
}

// promised is an entry of a draft that gets a promise.
type promised struct {
	position int
	answer   Answer
	tell     func(Ordered)
}

// promise gives the promises of a draft, just before its block is stored. The caller calls broke if the
// block cannot be stored.
func (d *draft) promise(b branch.Block) (broke func(), err error) {
	r := d.r
	if len(d.promised) == 0 {
		return func() {}, nil
	}
	sealed, err := d.session.Seal() // a second Seal returns the same result
	if err != nil {
		return nil, err
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.boot.given == nil {
		if _, err := io.ReadFull(r.random, r.boot.id[:]); err != nil {
			return nil, fmt.Errorf("reading randomness: %w", err)
		}
		r.boot.given = map[branch.ID]uint64{}
	}
	r.boot.given[b.Branch]++
	txs, receipts, err := sealed.Recorded()
	if err != nil {
		return nil, err
	}
	list, err := proof.MakePromises(proof.Word{Boot: r.boot.id, Number: r.boot.given[b.Branch], Time: r.ledger.Now().UnixMilli()}, b, txs, receipts, d.sealer.key)
	if err != nil {
		return nil, err
	}
	for _, p := range d.promised {
		p.answer.Block = b.ID
		p.tell(Ordered{p.answer, list[p.position]})
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.boot = boot{}
	}, nil
}

// WithPromises returns a node whose Accept also calls tell for each transaction that
// runs here, as soon as its place and its result are certain unless this process dies.
func (s Node) WithPromises(tell func(Ordered)) Node {
	s.Repository = s.view()
	s.ordered = tell
	return s
}
