// Package stampbook reads the stamps that a ledger has stored.
//
// It is for audit tools that collect stamps for package stamp to verify. Other programs start with package aergo, at
// github.com/aergo-git/aergo-git.
//
// They are rows of the contract stamps on the stamped branch. So they travel wherever its state does, and programs that know no
// stamps carry them too. Any writer can add a row: this package returns only stamps of blocks in the branch's history, and leaves it
// to the caller to verify them.
package stampbook

import (
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/stamp"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Contract and Table have the stamps. The key is the number of the stamped block and a position, and the only other cell is the stamp.
const (
	Contract = "stamps"
	Table    = "stamped_head"
)

const (
	// maxCovering is how many witnesses a proof quotes. Each adds kilobytes.
	maxCovering = 2
	// maxCandidates ends the search for a further witness.
	maxCandidates = 100
)

// Entry is a stamp with the primary key of its row.
type Entry struct {
	stamp.Stamp
	Row []any
}

// Each calls fn for the stamps that a block has of its first-parent ancestors from a number on, the oldest block first, until fn
// returns false. It counts the rows that are no stamp of any ancestor.
func Each(l *ledger.Ledger, head objectstore.Hash, from branch.Number, fn func(Entry) bool) (ignored int, err error) {
	b, err1 := l.History().Read(head)
	table, err2 := wire.AppendKey(nil, Contract, Table)
	if err := cmp.Or(err1, err2); err != nil {
		return 0, err
	}
	enough := errors.New("enough stamps")
	end := wire.KeyPrefixEnd(table)
	err = prolly.Load(l.Nodes(), b.State).Scan(wire.AppendKeyInt(table, int64(from)), end, func(key, value []byte) error {
		e, ok := entryOf(key, value)
		if ok && e.Ledger == l.ID() && e.Number <= b.Number {
			id, err := l.History().AtNumber(head, e.Number)
			if err == nil && id == e.Block && !fn(e) {
				return enough
			} else if err != nil || id == e.Block {
				return err
			}
		}
		merged, err := ledger.Before(l.History(), e.Block, head) // the row may come from another branch, or from an origin
		if !merged {
			ignored++
		}
		return err
	})
	if errors.Is(err, enough) {
		err = nil
	}
	return ignored, err
}

func entryOf(key, value []byte) (Entry, bool) {
	tuple, err1 := wire.DecodeKey(key)
	cells, err2 := wire.DecodeRow(value)
	if err1 != nil || err2 != nil || len(tuple) != 4 || len(cells) != 1 {
		return Entry{}, false
	}
	data, _ := cells[0].([]byte)
	s, err := stamp.Decode(data)
	if err != nil || tuple[2] != int64(s.Number) {
		return Entry{}, false
	}
	return Entry{s, tuple[2:]}, true
}

// Covering returns the earliest stamps that a head has of one of its first-parent ancestors or of a later block, each from another
// witness.
func Covering(l *ledger.Ledger, block, head objectstore.Hash) (list []stamp.Stamp, err error) {
	number, err := l.History().Number(block)
	if err != nil {
		return nil, err
	}
	seen := 0
	_, err = Each(l, head, branch.Number(number), func(e Entry) bool {
		if seen++; !slices.ContainsFunc(list, e.SameWitness) {
			list = append(list, e.Stamp)
		}
		return len(list) < maxCovering && seen < maxCandidates
	})
	return list, unlessLeftOut(l, err)
}

// List returns the stamps of all registered branches, and the number of rows that Each has ignored.
func List(l *ledger.Ledger) (list []stamp.Stamp, ignored int, err error) {
	branches, err := l.Branches()
	if err != nil {
		return nil, 0, err
	}
	for _, b := range branches {
		if !b.Registered {
			continue
		}
		n, err := Each(l, b.Head, 0, func(e Entry) bool {
			if e.Branch == b.ID {
				list = append(list, e.Stamp)
			}
			return true
		})
		if err := unlessLeftOut(l, err); err != nil {
			return nil, 0, err
		}
		ignored += n
	}
	return list, ignored, nil
}

// unlessLeftOut drops the error of a clone that has only headers, or only another contract. It has no stamps.
func unlessLeftOut(l *ledger.Ledger, err error) error {
	if !errors.Is(err, objectstore.ErrNotFound) && !fault.Is(err, branch.ShallowCode) {
		return err
	}
	if partial, failed := l.Partial(); partial || failed != nil {
		return failed
	}
	return err
}
