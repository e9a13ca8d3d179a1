package gc

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// heldRowsKey is the index key of a CBOR array of the rows with erased values that heads still had at the last check.
const heldRowsKey = "erasing"

// erasePending deletes erased values, if there may be any: after a change of the directory, a fetch or
// a moved head. Call it without locks.
func (c *Collector) erasePending() error {
	db := c.ledger.Store()
	if db.Writable() != nil {
		return nil
	}
	changed, err := c.eraseExclusively()
	if err != nil || !changed {
		return err
	}
	if _, err := c.collectFiles(context.Background(), false); err != nil {
		return err
	}
	if err := db.Compact(context.Background()); err != nil { // otherwise the bytes stay in Pebble's files
		return err
	}
	if err := c.dropDerived(); err != nil {
		return err
	}
	return c.pipeline.Update(marks.PurgePending.Clear)
}

// EraseAfter calls erasePending after a change that may have erased values.
func (c *Collector) EraseAfter(err *error) {
	if *err != nil {
		return
	}
	if e := c.erasePending(); e != nil {
		*err = fmt.Errorf("some erased values are not deleted in this replica yet; the next command continues with that: %w", e)
	}
}

// eraseExclusively deletes erased values. files reports whether files may have the bytes still.
func (c *Collector) eraseExclusively() (files bool, err error) {
	defer c.pipeline.Exclusive()()
	due, err := marks.ErasePending.IsSet(c.ledger.Store())
	if err != nil {
		return false, err
	}
	if !due {
		rows, err := c.lastHeldRows()
		if err != nil {
			return false, err
		}
		held, err := c.ledger.Held(rows)
		if err != nil {
			return false, err
		}
		due = len(held) < len(rows)
	}
	if due {
		err = c.erase()
	}
	if err != nil {
		return false, err
	}
	return marks.PurgePending.IsSet(c.ledger.Store())
}

// ChangesErased reports whether a new block changes a row with an erased value.
func (c *Collector) ChangesErased(s *sqlcontract.Session) bool {
	rows, err := c.lastHeldRows()
	if err != nil || len(rows) == 0 {
		return err != nil // then erasePending finds out, or reports the error
	}
	for i := range s.Len() {
		for _, change := range s.Changes(i) {
			if slices.ContainsFunc(rows, func(row ledger.HeldRow) bool { return bytes.Equal(row.Key, change.Key) }) {
				return true
			}
		}
	}
	return false
}

// lastHeldRows returns the rows with erased values that heads had at the last check.
func (c *Collector) lastHeldRows() (rows []ledger.HeldRow, err error) {
	data, err := c.ledger.Store().Index([]byte(heldRowsKey))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err == nil {
		err = wire.Unmarshal(data, &rows)
	}
	return rows, err
}

// erase deletes erased values. The caller holds Exclusive.
func (c *Collector) erase() error {
	ids, err := c.ledger.ErasedIDs()
	if err != nil {
		return err
	}
	gone := slicesx.Set(ids)
	inStates, err := c.searchStates(ids)
	if err != nil {
		return err
	}
	last, err := c.lastHeldRows() // a head that had these rows may have moved on
	if err != nil {
		return err
	}
	old := slices.Concat(inStates.stored, inStates.deleted, last)
	blocks, rows, err := c.findErased(gone, old)
	if err != nil {
		return err
	}
	rows = append(rows, old...)
	slices.SortFunc(rows, func(a, b ledger.HeldRow) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.Value[:], b.Value[:]))
	})
	rows = slices.CompactFunc(rows, func(a, b ledger.HeldRow) bool { return bytes.Equal(a.Key, b.Key) && a.Value == b.Value })
	held, err := c.ledger.Held(rows)
	if err != nil {
		return err
	}
	for _, row := range held {
		delete(gone, valueID(row))
	}
	if slices.ContainsFunc(slices.Concat(inStates.stored, last), func(row ledger.HeldRow) bool { return gone[valueID(row)] }) {
		if err := c.ledger.Store().Update(marks.SetErasing); err != nil {
			return err
		}
	}
	due := slices.DeleteFunc(rows, func(row ledger.HeldRow) bool { return !gone[valueID(row)] })
	for _, b := range blocks {
		if err := c.eraseFromBlock(b, func(id objectstore.Hash) bool { return gone[id] }); err != nil {
			return err
		}
	}
	c.ledger.Forget()
	if len(due) > 0 {
		if deleted, err := marks.PurgePending.IsSet(c.ledger.Store()); err != nil {
			return err
		} else if deleted {
			if err := c.eraseStates(due); err != nil {
				return err
			}
		}
	}
	if err := c.dropCaches(); err != nil {
		return err
	}

	batch := c.ledger.Store().NewBatch()
	defer batch.Close()
	if err := request.Drop(c.ledger, batch, ids...); err != nil {
		return err
	}
	var left []byte
	if len(held) > 0 {
		if left, err = wire.Marshal(held); err != nil {
			return err
		}
	}
	if err := errors.Join(batch.SetIndex([]byte(heldRowsKey), left), batch.SetIndex([]byte(searchedKey), inStates.digest), marks.ErasePending.Clear(batch)); err != nil {
		return err
	}
	return batch.Commit()
}

func valueID(row ledger.HeldRow) objectstore.Hash {
	return sqlcontract.ValueID(row.Key, wire.Erased(row.Value))
}

// findErased returns the blocks that may have erased values, and the erased values of rows. A shallow replica lacks the blocks that
// wrote the values of inStates, but a later change of such a row has the value as its old one.
func (c *Collector) findErased(gone map[objectstore.Hash]bool, inStates []ledger.HeldRow) (blocks []branch.Block, rows []ledger.HeldRow, err error) {
	var next []objectstore.Hash
	for _, row := range inStates {
		places, err := branch.ChangedAnywhere(c.ledger.Store(), row.Key)
		if err != nil {
			return nil, nil, err
		}
		next = append(next, places...)
	}
	for id := range gone {
		places, err := c.ledger.BlocksOf(id)
		if err != nil {
			return nil, nil, err
		}
		next = append(next, places...)
	}
	seen, keys, known := map[objectstore.Hash]bool{}, map[string]bool{}, map[objectstore.Hash]bool{}
	for len(next) > 0 {
		at := next[0]
		if next = next[1:]; seen[at] {
			continue
		}
		seen[at] = true
		b, err := c.ledger.History().Read(at)
		if err != nil {
			return nil, nil, err
		}
		blocks = append(blocks, b)
		groups, err := c.ledger.Changes(b)
		if err != nil && !fault.Is(err, branch.ShallowCode) { // or it is archived
			return nil, nil, err
		}
		for _, group := range groups {
			for _, change := range group {
				for _, value := range [][]byte{change.Old, change.New} {
					if len(value) == 0 {
						continue
					}
					id := sqlcontract.ValueID(change.Key, value)
					if !gone[id] || known[id] {
						continue
					}
					known[id] = true
					rows = append(rows, ledger.HeldRow{Key: change.Key, Value: sqlcontract.HashOfValue(value)})
					if keys[string(change.Key)] {
						continue
					}
					keys[string(change.Key)] = true
					others, err := branch.ChangedAnywhere(c.ledger.Store(), change.Key)
					if err != nil {
						return nil, nil, err
					}
					next = append(next, others...)
				}
			}
		}
	}
	return blocks, rows, nil
}

// eraseFromBlock deletes erased values from the lists of a block.
func (c *Collector) eraseFromBlock(b branch.Block, gone func(objectstore.Hash) bool) error {
	changed := false
	db := c.ledger.Store()
	batch := db.NewBatch()
	defer batch.Close()
	for _, kind := range []objectstore.Kind{objectstore.KindTransactionList, objectstore.KindReceiptList, objectstore.KindChangeList} {
		leaves, err := c.ledger.History().Leaves(b, kind)
		if err != nil && !fault.Is(err, branch.ShallowCode) {
			return err
		}
		less := false
		for i, l := range leaves {
			if leaves[i], err = sqlcontract.Erase(kind, l, gone); err != nil {
				return err
			}
			less = less || len(leaves[i].Beside) < len(l.Beside)
		}
		if !less {
			continue
		}
		changed = true
		data, err := objectstore.EncodeList(leaves)
		if err == nil {
			_, err = batch.ReplaceBeside(kind, data)
		}
		if err != nil {
			return err
		}
	}
	if !changed {
		return nil
	}
	if err := marks.SetErasing(batch); err != nil {
		return err
	}
	return batch.Commit()
}

// HeldRows returns the rows whose erased value stays, because the head of a branch still has it.
func (c *Collector) HeldRows() ([]ledger.HeldRow, error) {
	rows, err := c.lastHeldRows()
	if err != nil {
		return nil, err
	}
	return c.ledger.Held(rows)
}
