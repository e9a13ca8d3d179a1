package merge

import (
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/objectstore"
)

// A Write is a change of a row.
type Write struct {
	Transaction objectstore.Hash
	Inserts     bool
	Value       []byte // empty for a deletion
	IsKnown     bool   // the block has the same transaction, or the one that this restates
}

// WritesSince returns a function that lists the changes of a row which the target has and a block lacks, the newest first. The past needs its Guard.
func (p *Past) WritesSince(block objectstore.Hash) func(key []byte) ([]Write, error) {
	line := newOwnWork(p, p.Guard, block, false)
	return func(key []byte) ([]Write, error) {
		writes, err := line.writesBeside(block, key)
		return slicesx.Map(writes, func(w rowWrite) Write { return Write{w.id, w.inserts(), w.New, w.isKnown} }), err
	}
}
