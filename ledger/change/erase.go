package change

import (
	"bytes"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Erasure has the changes that erase something, and their consequences.
type Erasure struct {
	Changes      []dd.Change // several, if one operation cannot hold all ids
	Transactions int         // number of transactions whose arguments and answers are erased
	Values       int         // number of erased row values
	// Unexecuted is the number of blocks that a full verification cannot execute any more.
	Unexecuted int
	// Staying has the rows whose erased value is still at the head of a branch. The value stays
	// until a call changes or deletes the row there.
	Staying []ledger.HeldRow
}

// EraseTransaction returns the changes that erase the arguments and the answer of a transaction,
// and the values that it wrote into rows. They also erase reverts and merges by cell that repeat
// such a value.
func EraseTransaction(r *ledger.Ledger, reason dd.Reason, id objectstore.Hash) (Erasure, error) {
	e := newEraser(r)
	f, err := r.Find(id)
	if err != nil {
		return Erasure{}, err
	}
	if f.Header.Kind == sqlcontract.KindDeploy {
		return Erasure{}, fault.New(fault.InvalidValue, "Deploy a version without the text, then erase the rows that the transaction wrote.", "transaction %s cannot be erased, because it deploys a contract and every replica needs the source", id.Short())
	}
	e.transactions[id] = true
	places, err := r.BlocksOf(id)
	if err != nil {
		return Erasure{}, err
	}
	for _, at := range places {
		if err := e.changes(at, func(tx ledger.Body, c sqlcontract.RowChange) {
			if tx.Id == id {
				e.erase(c.Key, c.New)
			}
		}); err != nil {
			return Erasure{}, err
		}
	}
	return e.result(reason)
}

// EraseRow returns the changes that erase all values that a row has had. They also erase the
// arguments and answers of the transactions that changed the row. key is the row's key in the
// state.
func EraseRow(r *ledger.Ledger, reason dd.Reason, key []byte) (Erasure, error) {
	e := newEraser(r)
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return Erasure{}, err
	}
	blocks, err := branch.ChangedAnywhere(r.Store(), key)
	if err != nil {
		return Erasure{}, err
	}
	switch {
	case sqlcontract.IsSystem(contract):
		return Erasure{}, fault.New(fault.InvalidValue, "", "the rows of %s cannot be erased, because every replica needs them", contract)
	case len(blocks) == 0:
		return Erasure{}, fault.New(fault.NoSuchEntry, "aergo blame "+contract+"."+table+" lists the present rows.", "%s.%s has never had a row with this key", contract, table)
	}
	for _, at := range blocks {
		if err := e.changes(at, func(tx ledger.Body, c sqlcontract.RowChange) {
			if bytes.Equal(c.Key, key) {
				e.erase(c.Key, c.Old)
				e.erase(c.Key, c.New)
				e.transactions[tx.Id] = true
			}
		}); err != nil {
			return Erasure{}, err
		}
	}
	return e.result(reason)
}

// eraser collects the transactions and values to erase.
type eraser struct {
	r            *ledger.Ledger
	transactions map[objectstore.Hash]bool
	values       map[objectstore.Hash]ledger.HeldRow // by id
}

func newEraser(r *ledger.Ledger) *eraser {
	return &eraser{r, map[objectstore.Hash]bool{}, map[objectstore.Hash]ledger.HeldRow{}}
}

func (e *eraser) erase(key, value []byte) {
	if contract, _, _, err := sqlcontract.RowKey(key); err == nil && len(value) > 0 && !sqlcontract.IsSystem(contract) {
		e.values[sqlcontract.ValueID(key, value)] = ledger.HeldRow{Key: key, Value: sqlcontract.HashOfValue(value)}
	}
}

// changes calls fn for each row that a block changed.
func (e *eraser) changes(block objectstore.Hash, fn func(ledger.Body, sqlcontract.RowChange)) error {
	b, err := e.r.History().Read(block)
	if err != nil {
		return err
	}
	txs, _, err := e.r.Bodies(b)
	if err != nil {
		return err
	}
	groups, err := e.r.Changes(b)
	if err != nil {
		return err
	}
	for i, rows := range groups {
		for _, c := range rows {
			fn(txs[i], c)
		}
	}
	return nil
}

func (e *eraser) result(reason dd.Reason) (Erasure, error) {
	if err := e.patches(); err != nil {
		return Erasure{}, err
	}
	ascending := func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) }
	txs, values := slices.SortedFunc(maps.Keys(e.transactions), ascending), slices.SortedFunc(maps.Keys(e.values), ascending)
	out := Erasure{Transactions: len(txs), Values: len(values)}
	for part := range slices.Chunk(txs, dd.MaxErased) {
		out.Changes = append(out.Changes, dd.Erase{Reason: reason, Transactions: part})
	}
	if last := out.Changes[len(out.Changes)-1].(dd.Erase); len(last.Transactions)+len(values) <= dd.MaxErased {
		last.Values = values
		out.Changes[len(out.Changes)-1], values = last, nil
	}
	for part := range slices.Chunk(values, dd.MaxErased) {
		out.Changes = append(out.Changes, dd.Erase{Reason: reason, Values: part})
	}
	rows := slices.Collect(maps.Values(e.values))
	var err error
	if out.Staying, err = e.r.Held(rows); err != nil {
		return out, err
	}
	out.Unexecuted, err = e.unexecuted()
	return out, err
}

// patches adds the reverts and merges by cell that wrote or replaced an erased value, because their
// arguments have the value, too.
func (e *eraser) patches() error {
	seen := map[objectstore.Hash]bool{}
	for _, row := range e.values {
		blocks, err := branch.ChangedAnywhere(e.r.Store(), row.Key)
		if err != nil {
			return err
		}
		for _, at := range blocks {
			if seen[at] {
				continue
			}
			seen[at] = true
			if err := e.changes(at, func(tx ledger.Body, c sqlcontract.RowChange) {
				for _, value := range [][]byte{c.Old, c.New} {
					if len(value) == 0 || tx.Header.Kind != sqlcontract.KindPatch || len(tx.Args) == 0 {
						continue
					}
					if _, ok := e.values[sqlcontract.ValueID(c.Key, value)]; ok {
						e.transactions[tx.Id] = true
					}
				}
			}); err != nil {
				return err
			}
		}
	}
	return nil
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
			if err := e.changes(id, func(_ ledger.Body, c sqlcontract.RowChange) {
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
			if met, err := e.meets(b, before); err != nil {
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

// StateKey gives the key of a row in the state. table is the name under which the table is stored, see Table.StoredAs.
func StateKey(contract, table string, key []any) ([]byte, error) {
	return wire.AppendKey(nil, append([]any{contract, table}, key...)...)
}
