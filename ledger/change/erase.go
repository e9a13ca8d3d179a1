package change

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Erasure has the changes that erase something, and their consequences. Call Check before you make the changes.
type Erasure struct {
	Changes      []dd.Change // several, if one operation cannot hold all ids
	Transactions int         // number of transactions whose arguments and answers are erased
	Values       int         // number of erased row values
	// Unexecuted is the number of blocks that a full verification cannot execute any more.
	Unexecuted int

	// Identifying has the values of an erased row, in lower case, that no other row of its table has ever had. Elsewhere says where they stay:
	// in other rows, in keys, or in texts that cannot be erased.
	Identifying []string
	Elsewhere   []ledger.Value
	// Branches has those that differ from main in an erased transaction. No merge can replay it, so a merge between them goes by cell.
	Branches []string
	Tags     []string // whose state has an erased value

	// Rows is the number of erased rows that were inserted separately under the key, and may be about different people.
	Rows int
	// Spared has the transactions by which other branches have inserted an unrelated row under the key. These rows stay.
	Spared []objectstore.Hash

	// Archives has those that were written after the data, and so may have it. No erasure changes an archive.
	Archives []branch.Archive
	// Unread is the number of archived blocks that have changed the rows. Changes lacks their calls, and the values that only they have.
	Unread int

	rows []ledger.HeldRow // all erased values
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
		if err := e.changes(at, func(w write) {
			if w.tx.Id == id {
				e.erase(w.Key, w.New)
			}
		}); err != nil {
			return Erasure{}, err
		}
	}

	out, err := e.result(reason)
	if err != nil {
		return out, err
	}
	return out, out.markIntended(r, id)
}

// markIntended notes that a transaction is meant, if the producer would take its erasure for the outdated erasure of a row.
func (e Erasure) markIntended(r *ledger.Ledger, transaction objectstore.Hash) error {
	state, err := r.DD().Head()
	if err != nil {
		return err
	}
	for i, part := range e.Changes {
		c := part.(dd.Erase)
		missed, err := MissedWrites(r, state, c)
		if err != nil {
			return err
		}
		if len(missed) > 0 {
			c.Intended = []objectstore.Hash{transaction}
			e.Changes[i] = c
		}
	}
	return nil
}

// EraseRow returns the changes that erase all values that a row has had, also under earlier or later keys and tables. They also erase
// the arguments and answers of the transactions that wrote these values, or that have one which identifies the row. key is the row's key
// in the state. EraseRow reads the whole history.
func EraseRow(r *ledger.Ledger, reason dd.Reason, key []byte) (Erasure, error) {
	e := newEraser(r)
	contract, table, _, err := sqlcontract.RowKey(key)
	if err != nil {
		return Erasure{}, err
	}
	writes, err := e.writesOf(key)
	if err != nil {
		return Erasure{}, err
	}
	switch {
	case sqlcontract.IsSystem(contract):
		return Erasure{}, fault.New(fault.InvalidValue, "", "the rows of %s cannot be erased, because every replica needs them", contract)
	case len(writes) == 0 && len(e.archived) > 0:
		return Erasure{}, e.archivedError()
	case len(writes) == 0:
		return Erasure{}, fault.New(fault.NoSuchEntry, "aergo blame "+contract+"."+table+" lists the present rows.", "%s.%s has never had a row with this key", contract, table)
	}
	if err := e.followRows(writes); err != nil {
		return Erasure{}, err
	}
	mentions, err := e.addMentions(context.Background())
	if err != nil {
		return Erasure{}, err
	}
	e.addWriters(mentions)
	return e.result(reason)
}

// eraser collects the transactions and values to erase.
type eraser struct {
	r            *ledger.Ledger
	transactions map[objectstore.Hash]bool
	values       map[objectstore.Hash]ledger.HeldRow // by id
	writes       map[string][]write                  // cache of writesOf

	identifying []string // see Erasure
	elsewhere   []ledger.Value
	rows        int
	spared      []objectstore.Hash
	archived    map[objectstore.Hash]branch.Block // the blocks that changes could not read
}

func newEraser(r *ledger.Ledger) *eraser {
	return &eraser{r: r, transactions: map[objectstore.Hash]bool{}, values: map[objectstore.Hash]ledger.HeldRow{}, writes: map[string][]write{},
		archived: map[objectstore.Hash]branch.Block{}}
}

func (e *eraser) erase(key, value []byte) {
	if contract, _, _, err := sqlcontract.RowKey(key); err == nil && len(value) > 0 && !sqlcontract.IsSystem(contract) {
		e.values[sqlcontract.ValueID(key, value)] = ledger.HeldRow{Key: key, Value: sqlcontract.HashOfValue(value)}
	}
}

// erases tells whether a value of a row is among the erased ones.
func (e *eraser) erases(key, value []byte) bool {
	_, ok := e.values[sqlcontract.ValueID(key, value)]
	return ok && len(value) > 0
}

func (e *eraser) has(row ledger.HeldRow) bool { return e.erases(row.Key, wire.Erased(row.Value)) }

// changes calls fn for each row that a block changed.
func (e *eraser) changes(block objectstore.Hash, fn func(write)) error {
	b, err := e.r.History().Read(block)
	if err != nil {
		return err
	}
	txs, _, err1 := e.r.Bodies(b)
	groups, err2 := e.r.Changes(b)
	if err := cmp.Or(err1, err2); fault.Is(err, branch.ShallowCode) {
		e.archived[block] = b
		return nil
	} else if err != nil {
		return err
	}
	for i, rows := range groups {
		for _, c := range rows {
			fn(write{c, block, txs[i], rows})
		}
	}
	return nil
}

func (e *eraser) result(reason dd.Reason) (Erasure, error) {
	unread := slices.Collect(maps.Values(e.archived)) // patches also visits blocks with other values of the rows
	if err := e.patches(); err != nil {
		return Erasure{}, err
	}
	ascending := func(a, b objectstore.Hash) int { return bytes.Compare(a[:], b[:]) }
	txs, values := slices.SortedFunc(maps.Keys(e.transactions), ascending), slices.SortedFunc(maps.Keys(e.values), ascending)
	out := Erasure{Transactions: len(txs), Values: len(values), Identifying: e.identifying, Elsewhere: e.elsewhere, Rows: e.rows, Spared: e.spared, Unread: len(unread)}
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
	out.rows = slices.Collect(maps.Values(e.values))
	var errs [4]error
	out.Unexecuted, errs[0] = e.unexecuted()
	out.Branches, errs[1] = e.unmerged()
	out.Tags, errs[2] = e.tagged(out.rows)
	out.Archives, errs[3] = e.archives(unread)
	return out, errors.Join(errs[:]...)
}

// patches adds the row changes, reverts and merges by cell that wrote or replaced an erased value, because their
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
			if err := e.changes(at, func(w write) {
				if w.repeatsValues() && (e.erases(w.Key, w.Old) || e.erases(w.Key, w.New)) {
					e.transactions[w.tx.Id] = true
				}
			}); err != nil {
				return err
			}
		}
	}
	return nil
}

// RowNamed returns the state key of a row from the texts of its primary key. The table may have its name on any branch, and in any version
// of the contract. The current branch and its newest version come first.
func RowNamed(r *ledger.Ledger, contract, table string, texts []string) (key []byte, found bool, err error) {
	branches, err := r.Branches()
	if err != nil {
		return nil, false, err
	}
	slices.SortStableFunc(branches, func(a, b ledger.Branch) int { return ledger.Rank(b.Current) - ledger.Rank(a.Current) })
	for _, b := range branches {
		state, err := r.HeadState(b.ID)
		if err != nil {
			return nil, false, err
		}
		t, err := tableEver(r, state, contract, table)
		if err != nil {
			return nil, false, err
		}
		if t == nil {
			continue
		}
		cells, err := t.ParseKey(texts, true)
		if err == nil {
			cells, err = r.StoredKey(state, contract, t, cells)
		}
		if err == nil {
			key, err = StateKey(contract, t.StoredAs(), cells)
		}
		return key, true, err
	}
	return nil, false, nil
}

// tableEver returns the newest version of a table in a state that has this name, or nil.
func tableEver(r *ledger.Ledger, state objectstore.Hash, contract, table string) (*sqlcontract.Table, error) {
	tree, err := r.TreeOf(state)
	if err != nil {
		return nil, err
	}
	defer tree.Close()
	last, err := tree.VersionOf(contract)
	for ; last > 0 && err == nil; last-- {
		var c *sqlcontract.Contract
		if c, err = tree.Deployed(contract, last); err == nil && c.Table(table) != nil {
			return c.Table(table), nil
		}
	}
	if fault.Is(err, fault.NotDeployed) {
		err = nil
	}
	return nil, err
}

// StateKey gives the key of a row in the state. table is the name under which the table is stored, see Table.StoredAs.
func StateKey(contract, table string, key []any) ([]byte, error) {
	return wire.AppendKey(nil, append([]any{contract, table}, key...)...)
}
