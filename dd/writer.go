package dd

import "github.com/aergo-git/aergo-git/objectstore/object"

const (
	// freeStateBytes is how much a writer stores before it begins to leave states out.
	freeStateBytes = 16 << 20

	// Beyond that, each operation allows stateBytesPerOperation more, up to maxStateBytes. A batch is held in memory, and
	// needs room for the blocks and the last states as well.
	stateBytesPerOperation = 768
	maxStateBytes          = 160 << 20
)

// writer adds a chain of verified blocks to one batch, with some of their states. All states of a large directory would take
// hundreds of times the size of its blocks. Those left out are computed again when they are read, see remade.
type writer struct {
	b    object.Batch
	last uint64 // number of the chain's last block

	parent     State                // of the previous put
	written    map[object.Hash]bool // the nodes in the batch
	bytes      int                  // of written
	operations int
}

func newWriter(b object.Batch, last uint64) *writer {
	return &writer{b: b, last: last, written: make(map[object.Hash]bool)}
}

// put adds a block, whose state is s.
func (w *writer) put(s State, sealed SealedBlock) error {
	id, err := w.b.Put(object.KindDirectoryBlock, sealed.Data)
	if err != nil {
		return err
	}
	if err := w.b.PutSeal(id, sealed.Seal); err != nil {
		return err
	}
	began, err := s.termStartNumber()
	if err != nil {
		return err
	}
	parent, number := w.parent, s.block.Number
	w.parent = s
	w.operations += len(s.block.Operations)
	budget := freeStateBytes + min(w.operations*stateBytesPerOperation, maxStateBytes)

	// Every short proof reads the states before and after the last block, and those around the start of each term.
	if number == w.last || number == began && w.bytes < 2*budget {
		if parent.m != nil {
			if err := w.putState(parent); err != nil {
				return err
			}
		}
		return w.putState(s)
	}
	recent := number+keptEvery > w.last
	if w.bytes < freeStateBytes || number%keptEvery == 0 && (recent || w.bytes < budget) {
		return w.putState(s)
	}
	return nil
}

func (w *writer) putState(s State) error {
	has := func(id object.Hash) bool { return w.written[id] }
	return s.write(has, func(id object.Hash, kind object.Kind, data []byte) error {
		w.written[id] = true
		w.bytes += len(data)
		return w.b.PutHashed(id, kind, data)
	})
}
