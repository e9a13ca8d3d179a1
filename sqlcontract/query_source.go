package sqlcontract

import (
	"cmp"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// pastState returns a state map as the source of a query.
func (e *Engine) pastState(state *prolly.Map) *query.Stored {
	s := e.queries.Stored(state, func() ([]string, error) { return namesOf(state) }, func(name string) (*Contract, error) {
		c, _, err := catalog{e, state}.Contract(name)
		return c, err
	})
	s.MayDeclare = func(contract, table string) (bool, error) {
		return e.mayDeclare(state.Root(), state.Get, contract, table)
	}
	return s
}

// RowIndex finds single rows of a state without its map. If the store of an engine has a method RowIndex(root) that returns one, queries use it.
// No hash covers it, so execution and verification never do.
type RowIndex = statetable.Index

type indexingStore interface {
	RowIndex(root objectstore.Hash) RowIndex
}

// queried is pastState for a state whose map may have to be computed. A query that reads rows by their keys avoids that.
func (e *Engine) queried(state *prolly.Map) *query.Stored {
	var index RowIndex
	if e.indexes != nil {
		index = e.indexes.RowIndex(state.Root())
	}
	if index == nil {
		return e.pastState(state)
	}
	rows := statetable.NewIndexed(state, index)
	s := e.queries.Stored(state, func() ([]string, error) {
		names, err := rows.Names(systemContract, "current")
		return append(SystemContracts(), names...), err
	}, func(name string) (*Contract, error) {
		d, err := e.find(rows.Get, name, "")
		return cmp.Or(d, &deployed{}).contract, err
	})
	s.Indexed = rows
	s.MayDeclare = func(contract, table string) (bool, error) {
		return e.mayDeclare(state.Root(), rows.Get, contract, table)
	}
	return s
}

// QueriedContracts returns the deployed contracts that a query sees in a state, by name.
func (e *Engine) QueriedContracts(root objectstore.Hash) ([]*Contract, error) {
	return e.states().At(root).Deployed()
}

func (e *Engine) states() query.States {
	return query.States{Cache: e.queries, At: func(root objectstore.Hash) *query.Stored { return e.queried(prolly.Load(e.nodes, root)) }}
}

func namesOf(state *prolly.Map) ([]string, error) {
	list, err := contractsOf(state)
	if err != nil {
		return nil, err
	}
	names := SystemContracts()
	for _, c := range list {
		names = append(names, c.Name)
	}
	return names, nil
}

// headState queries the files of the working tree. It opens a snapshot under the tree's lock;
// SQLite's write-ahead log keeps the snapshot. Tables of system contracts come from the state map:
// most have no file.
type headState struct {
	*query.Stored
	tree *Tree
}

func (h *headState) Readers(c *Contract) (*query.Readers, error) {
	if !h.hasFile(c) {
		return nil, nil
	}
	db, err := h.tree.ready(c)
	if err != nil {
		return nil, err
	}
	return &db.readers, nil
}

func (h *headState) Attach(conn *sqlite.Conn, name, sql string) (ok bool, err error) {
	c, err := h.Contract(name)
	if err != nil || c == nil {
		return false, err
	}
	if !h.hasFile(c) {
		return h.Stored.Attach(conn, name, sql)
	}
	db, err := h.tree.ready(c)
	if err == nil {
		err = conn.Attach(db.path, name)
	}
	return err == nil, err
}

// hasFile tells whether the file of a contract can serve queries.
func (h *headState) hasFile(c *Contract) bool { return fileCanServe(c, h.tree.state) }

// fileCanServe is false for a system contract, and for a plain database while a full-text index is stale.
func fileCanServe(c *Contract, state *prolly.Map) bool {
	if c.Plain() == nil {
		return !IsSystem(c.Name)
	}
	stale, err := plaindb.Version{Schema: c.Plain(), Rows: state}.Stale()
	return len(stale) == 0 && err == nil // reading the state map meets the error again
}
