package change

import (
	"errors"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// unmerged returns the branches that differ from main in an erased transaction, so that a merge between them cannot replay it.
func (e *eraser) unmerged() (names []string, err error) {
	branches, err := e.r.Branches()
	if err != nil {
		return nil, err
	}
	main, err := e.r.Branch(string(branch.Main))
	if fault.Is(err, fault.NoSuchBranch) {
		return nil, nil
	} else if err != nil {
		return nil, err
	}
	for _, b := range branches {
		differs := false
		for id := range e.transactions {
			here, err1 := e.r.PastOf(b.Head).Counts(id)
			there, err2 := e.r.PastOf(main.Head).Counts(id)
			if err := errors.Join(err1, err2); err != nil && !fault.Is(err, fault.HistoryMissing) && !fault.Is(err, branch.ShallowCode) {
				return nil, err
			}
			differs = differs || here != there
		}
		if differs {
			names = append(names, b.Name)
		}
	}
	return names, nil
}

// tagged returns the tags whose state has an erased value.
func (e *eraser) tagged(rows []ledger.HeldRow) (names []string, err error) {
	tags, err := e.r.Tags()
	if err != nil {
		return nil, err
	}
	for _, t := range tags {
		has, err := stateHas(e.r, t.Block, rows)
		if err != nil && !errors.Is(err, objectstore.ErrNotFound) && !fault.Is(err, branch.ShallowCode) { // or this replica lacks that state
			return nil, err
		}
		if has {
			names = append(names, t.Name)
		}
	}
	return names, nil
}

// HeldAt reports whether the state of a block has an erased value. It is false for rows that a shallow replica lacks.
func (e Erasure) HeldAt(r *ledger.Ledger, block objectstore.Hash) (bool, error) {
	held, err := stateHas(r, block, e.rows)
	if fault.Is(err, branch.ShallowCode) {
		return false, nil
	}
	return held, err
}

func stateHas(r *ledger.Ledger, block objectstore.Hash, rows []ledger.HeldRow) (bool, error) {
	b, err := r.History().Read(block)
	if err != nil {
		return false, err
	}
	state := prolly.Load(r.Nodes(), b.State)
	for _, row := range rows {
		if hash, ok, err := state.Hash(row.Key); err != nil || ok && hash == row.Value {
			return err == nil, err
		}
	}
	return false, nil
}

// unexecuted counts the blocks that run an erased transaction, or a contract with an erased row in
// the state before the block.
func (e *eraser) unexecuted() (n int, err error) {
	branches, err := e.r.Branches()
	if err != nil {
		return 0, err
	}
	var heads, order []objectstore.Hash
	for _, b := range branches {
		heads = append(heads, b.Head)
	}
	runs, touches := map[objectstore.Hash]bool{}, map[objectstore.Hash]bool{}
	for id := range e.transactions {
		places, err := e.r.BlocksOf(id)
		if err != nil {
			return 0, err
		}
		for _, at := range places {
			runs[at] = true
		}
	}
	for _, row := range e.values {
		blocks, err := branch.ChangedAnywhere(e.r.Store(), row.Key)
		if err != nil {
			return 0, err
		}
		for _, at := range blocks {
			touches[at] = true
		}
	}
	parents := map[objectstore.Hash]branch.Block{}
	for b, err := range e.r.History().Walk(false, heads...) {
		if err != nil {
			return 0, err
		}
		order = append(order, b.ID)
		parents[b.ID] = b
	}
	has := map[objectstore.Hash]map[string]bool{} // rows with an erased value, by block; most blocks have the same rows as their parent
	for _, id := range slices.Backward(order) {
		b := parents[id]
		var before map[string]bool
		if len(b.Parents) > 0 {
			before = has[b.Parents[0]]
		}
		if has[id] = before; touches[id] {
			after := maps.Clone(before)
			if after == nil {
				after = map[string]bool{}
			}
			if err := e.changes(id, func(c write) {
				delete(after, string(c.Key))
				if _, ok := e.values[sqlcontract.ValueID(c.Key, c.New)]; ok && len(c.New) > 0 {
					after[string(c.Key)] = true
				}
			}); err != nil {
				return 0, err
			}
			has[id] = after
		}
		if runs[id] {
			n++
		} else if len(before) > 0 {
			if met, err := e.meets(b, before); err != nil && !fault.Is(err, branch.ShallowCode) {
				return 0, err
			} else if met {
				n++
			}
		}
	}
	return n, nil
}

// meets reports whether a block runs a contract that owns one of the rows.
func (e *eraser) meets(b branch.Block, rows map[string]bool) (bool, error) {
	of := map[string]bool{}
	for key := range rows {
		contract, _, _, err := sqlcontract.RowKey([]byte(key))
		if err != nil {
			return false, err
		}
		of[contract] = true
	}
	txs, _, err := e.r.Bodies(b)
	if err != nil {
		return false, err
	}
	state := prolly.Load(e.r.Nodes(), b.State)
	seen := map[string]bool{}
	var runs func(name string) (bool, error)
	runs = func(name string) (bool, error) {
		if of[name] || seen[name] || sqlcontract.IsSystem(name) {
			return of[name], nil
		}
		seen[name] = true
		c, err := e.r.Engine().ContractIn(state.Get, name)
		if fault.Is(err, fault.NotDeployed) {
			return false, nil
		}
		if err != nil {
			return false, err
		}
		for _, u := range c.Uses {
			if met, err := runs(u.Contract); met || err != nil {
				return met, err
			}
		}
		return false, nil
	}
	for _, t := range txs {
		if met, err := runs(t.Header.Contract); met || err != nil {
			return met, err
		}
	}
	return false, nil
}

// archives returns those that reach as far as the oldest block with erased data. unread has archived blocks with such data.
func (e *eraser) archives(unread []branch.Block) ([]branch.Archive, error) {
	list, err1 := e.r.History().Archives()
	unindexed, err2 := e.r.Unindexed()
	if err := errors.Join(err1, err2); err != nil || len(list) == 0 || unindexed { // a shallow clone cannot rule any out
		return list, err
	}
	blocks := slicesx.Map(unread, func(b branch.Block) objectstore.Hash { return b.ID })
	for id := range e.transactions {
		places, err := e.r.BlocksOf(id)
		if err != nil {
			return nil, err
		}
		blocks = append(blocks, places...)
	}
	for _, writes := range e.writes {
		blocks = append(blocks, slicesx.Map(writes, func(w write) objectstore.Hash { return w.block })...)
	}
	oldest := int64(math.MaxInt64)
	for _, id := range blocks {
		b, err := e.r.History().Read(id)
		if err != nil {
			return nil, err
		}
		oldest = min(oldest, b.Time)
	}
	return slices.DeleteFunc(list, func(a branch.Archive) bool { return a.Newest < oldest }), nil
}

// archivedError is the error for a row that only archived blocks have changed.
func (e *eraser) archivedError() error {
	list, err := e.archives(slices.Collect(maps.Values(e.archived)))
	if err != nil {
		return err
	}
	return fault.New(branch.ShallowCode, "Bring the blocks back first: aergo fetch --unshallow ARCHIVE\nThen erase the row, archive again, and delete the old archive.",
		"nothing was erased, because all changes of the row are archived. Its values may be in %s", strings.Join(branch.PlacesOf(list), ", "))
}
