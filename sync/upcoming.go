package sync

import (
	"bytes"

	"github.com/aergo-git/aergo-git/objectstore"
)

// peeker is the part of a bufio.Reader that shows bytes without consuming them.
type peeker interface {
	Buffered() int
	Peek(n int) ([]byte, error)
}

// Upcoming returns the next blocks and the leaves of their transactions, as far as their bytes have arrived already. It never waits,
// consumes nothing and reports no error, so it may return nothing. It does not set Block.Is. Call it between two blocks.
func (r *Reader) Upcoming() (blocks []Block, transactions []objectstore.Leaf) {
	if r.buffer == nil {
		return nil, nil
	}
	arrived, err := r.buffer.Peek(min(r.buffer.Buffered(), MaxFrame))
	if err != nil {
		return nil, nil
	}

	for from := bytes.NewReader(arrived); ; {
		k, data, err := read(from)
		if err != nil { // the message has not arrived in full, or Next will refuse it
			return blocks, transactions
		}
		var b Block
		if k == kindBlock && decode(data, &b) == nil {
			blocks = append(blocks, b)
		}
		list, isTransactions := bytes.CutPrefix(data, []byte{byte(objectstore.KindTransactionList)})
		if k != kindList || !isTransactions {
			continue
		}
		if leaves, err := objectstore.DecodeList(list); err == nil {
			transactions = append(transactions, leaves...)
		}
	}
}
