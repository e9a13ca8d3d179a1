package repo

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// The directory says which values are erased (dd.Erase), and each copy deletes them. It deletes
// arguments and answers at once, and the value of a row when no branch head has the value any more.
// Until then the change lists keep the value, because a clone computes the state of the head from
// them.

// erasingKey is the index key of a CBOR array of the rows with erased values that heads still had at the last check.
const erasingKey = "erasing"

// eraseDue deletes erased values, if there may be any: after a change of the directory, a fetch or
// a moved head. Call it without locks.
func (r *Repository) eraseDue() error {
	db := r.ledger.Store()
	if db.Writable() != nil {
		return nil
	}
	changed, err := r.eraseAlone()
	if err != nil || !changed {
		return err
	}
	if _, err := r.collectFiles(context.Background(), false); err != nil {
		return err
	}
	if err := db.Compact(context.Background()); err != nil { // otherwise the bytes stay in Pebble's files
		return err
	}
	r.mu.Lock()
	forget := r.onErase
	r.mu.Unlock()
	if forget == nil {
		forget = func() error { return os.RemoveAll(r.gitDir()) }
	}
	if err := forget(); err != nil {
		return err
	}
	return r.pipeline.Update(marks.PurgePending.Clear)
}

// GitDir is the folder for the ledger's git commits. They have values of the ledger, so an erasure deletes it.
func (s Node) GitDir() string { return s.gitDir() }

func (r *Repository) gitDir() string { return filepath.Join(r.dir, metaDir, "git") }

// OnErase sets a function that an erasure calls instead of deleting GitDir. It applies until the repository is closed.
func (s Node) OnErase(forget func() error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.onErase = forget
}

// eraseAfter calls eraseDue after a change that may have erased values.
func (r *Repository) eraseAfter(err *error) {
	if *err != nil {
		return
	}
	if e := r.eraseDue(); e != nil {
		*err = fmt.Errorf("some erased values are not deleted in this copy yet; the next command continues with that: %w", e)
	}
}

// eraseAlone deletes erased values. files tells whether files may have the bytes still.
func (r *Repository) eraseAlone() (files bool, err error) {
	defer r.pipeline.Exclusive()()
	due, err := marks.ErasePending.IsSet(r.ledger.Store())
	if err != nil {
		return false, err
	}
	if !due {
		rows, err := r.erasing()
		if err != nil {
			return false, err
		}
		held, err := r.ledger.Held(rows)
		if err != nil {
			return false, err
		}
		due = len(held) < len(rows)
	}
	if due {
		err = r.erase()
	}
	if err != nil {
		return false, err
	}
	return marks.PurgePending.IsSet(r.ledger.Store())
}

// changesErased tells whether a new block changes a row with an erased value.
func (r *Repository) changesErased(s *sqlcontract.Session) bool {
	rows, err := r.erasing()
	if err != nil || len(rows) == 0 {
		return err != nil // then eraseDue finds out, or reports the error
	}
	for i := range s.Len() {
		for _, c := range s.Changes(i) {
			if slices.ContainsFunc(rows, func(row ledger.HeldRow) bool { return bytes.Equal(row.Key, c.Key) }) {
				return true
			}
		}
	}
	return false
}

// erasing returns the rows with erased values that heads had at the last check.
func (r *Repository) erasing() (rows []ledger.HeldRow, err error) {
	data, err := r.ledger.Store().Index([]byte(erasingKey))
	if errors.Is(err, objectstore.ErrNotFound) {
		return nil, nil
	}
	if err == nil {
		err = wire.Unmarshal(data, &rows)
	}
	return rows, err
}

// erase deletes erased values. The caller holds Exclusive.
func (r *Repository) erase() error {
	ids, err := r.ledger.ErasedIDs()
	if err != nil {
		return err
	}
	gone := slicesx.Set(ids)
	blocks, rows, err := r.erasedPlaces(gone)
	if err != nil {
		return err
	}
	old, err := r.erasedInStates(gone)
	if err != nil {
		return err
	}
	last, err := r.erasing() // a head that had these rows may have moved on
	if err != nil {
		return err
	}
	old = append(old, last...)
	rows = append(rows, old...)
	slices.SortFunc(rows, func(a, b ledger.HeldRow) int {
		return cmp.Or(bytes.Compare(a.Key, b.Key), bytes.Compare(a.Value[:], b.Value[:]))
	})
	rows = slices.CompactFunc(rows, func(a, b ledger.HeldRow) bool { return bytes.Equal(a.Key, b.Key) && a.Value == b.Value })
	held, err := r.ledger.Held(rows)
	if err != nil {
		return err
	}
	for _, row := range held {
		delete(gone, valueID(row))
	}
	if slices.ContainsFunc(old, func(row ledger.HeldRow) bool { return gone[valueID(row)] }) {
		if err := r.ledger.Store().Update(marks.SetErasing); err != nil {
			return err
		}
	}
	due := slices.DeleteFunc(rows, func(row ledger.HeldRow) bool { return !gone[valueID(row)] })
	for _, b := range blocks {
		if err := r.eraseIn(b, func(id objectstore.Hash) bool { return gone[id] }); err != nil {
			return err
		}
	}
	r.ledger.Forget()
	if len(due) > 0 {
		if deleted, err := marks.PurgePending.IsSet(r.ledger.Store()); err != nil {
			return err
		} else if deleted {
			if err := r.eraseStates(due); err != nil {
				return err
			}
		}
	}
	batch := r.ledger.Store().NewBatch()
	defer batch.Close()
	if err := request.Drop(r.ledger, batch, ids...); err != nil {
		return err
	}
	var left []byte
	if len(held) > 0 {
		if left, err = wire.Marshal(held); err != nil {
			return err
		}
	}
	if err := errors.Join(batch.SetIndex([]byte(erasingKey), left), marks.ErasePending.Clear(batch)); err != nil {
		return err
	}
	return batch.Commit()
}

func valueID(row ledger.HeldRow) objectstore.Hash {
	return sqlcontract.ValueID(row.Key, wire.Erased(row.Value))
}

// erasedPlaces returns the blocks that may have erased values, and the erased values of rows.
func (r *Repository) erasedPlaces(gone map[objectstore.Hash]bool) (blocks []branch.Block, rows []ledger.HeldRow, err error) {
	var next []objectstore.Hash
	for id := range gone {
		places, err := r.ledger.BlocksOf(id)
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
		b, err := r.ledger.History().Read(at)
		if err != nil {
			return nil, nil, err
		}
		blocks = append(blocks, b)
		groups, err := r.ledger.Changes(b)
		if err != nil {
			return nil, nil, err
		}
		for _, group := range groups {
			for _, c := range group {
				for _, value := range [][]byte{c.Old, c.New} {
					if len(value) == 0 {
						continue
					}
					id := sqlcontract.ValueID(c.Key, value)
					if !gone[id] || known[id] {
						continue
					}
					known[id] = true
					rows = append(rows, ledger.HeldRow{Key: c.Key, Value: sqlcontract.HashOfValue(value)})
					if keys[string(c.Key)] {
						continue
					}
					keys[string(c.Key)] = true
					others, err := branch.ChangedAnywhere(r.ledger.Store(), c.Key)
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

// erasedInStates returns the rows with erased values in the states of a shallow copy, which lacks the older change lists.
func (r *Repository) erasedInStates(gone map[objectstore.Hash]bool) (rows []ledger.HeldRow, err error) {
	if some, err := r.ledger.Partial(); err != nil || !some || len(gone) == 0 {
		return nil, err
	}
	known := map[objectstore.Hash]bool{}
	empty := prolly.Load(r.ledger.Nodes(), prolly.EmptyRoot())
	return rows, r.ledger.States().Lasting(func(b branch.Block, contract string) error {
		if known[b.State] {
			return nil
		}
		known[b.State] = true
		spans, err := replicate.ContractSpans(contract)
		if err == nil && spans == nil {
			spans = []prolly.Span{{}}
		}
		for _, s := range spans {
			err = errors.Join(err, prolly.Diff(empty, prolly.Load(r.ledger.Nodes(), b.State), s.From, s.To, func(key, _, value []byte) error {
				if id := sqlcontract.ValueID(key, value); gone[id] && !known[id] {
					known[id] = true
					rows = append(rows, ledger.HeldRow{Key: bytes.Clone(key), Value: sqlcontract.HashOfValue(value)})
				}
				return nil
			}))
		}
		if fault.Is(err, branch.ShallowCode) { // that state is not here
			return nil
		}
		return err
	})
}

// eraseIn deletes erased values from the lists of a block.
func (r *Repository) eraseIn(b branch.Block, gone func(objectstore.Hash) bool) error {
	changed := false
	db := r.ledger.Store()
	batch := db.NewBatch()
	defer batch.Close()
	for _, one := range []struct {
		kind objectstore.Kind
		list branch.List
	}{{objectstore.KindTransactionList, b.Transactions}, {objectstore.KindReceiptList, b.Receipts}, {objectstore.KindChangeList, b.Changes}} {
		leaves, err := branch.ReadList(db, one.kind, one.list)
		if err != nil {
			return err
		}
		less := false
		for i, l := range leaves {
			if leaves[i], err = sqlcontract.Erase(one.kind, l, gone); err != nil {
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
			_, err = batch.ReplaceBeside(one.kind, data)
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

// eraseStates deletes the stored states with erased rows. It also deletes the working trees,
// because SQLite's files keep deleted values.
func (r *Repository) eraseStates(rows []ledger.HeldRow) error {
	err := r.ledger.States().Forget(func(hash func(key []byte) (objectstore.Hash, bool, error)) (bool, error) {
		for _, row := range rows {
			if is, ok, err := hash(row.Key); err != nil || ok && is == row.Value {
				return err == nil, err
			}
		}
		return false, nil
	})
	if err == nil {
		_, err = r.pipeline.ResetTrees()
	}
	return err
}

// erasingRows returns the rows whose erased value stays, because the head of a branch still has it.
func (r *Repository) erasingRows() ([]ledger.HeldRow, error) {
	rows, err := r.erasing()
	if err != nil {
		return nil, err
	}
	return r.ledger.Held(rows)
}
