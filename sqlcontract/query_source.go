package sqlcontract

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/query"
)

// pastState returns a state map as the source of a query.
func (e *Engine) pastState(state *prolly.Map) *query.Stored {
	return e.queries.Stored(state, func() ([]string, error) { return namesOf(state) }, func(name string) (*Contract, error) {
		c, _, err := catalog{e, state}.Contract(name)
		return c, err
	})
}

func (e *Engine) states() query.States {
	return query.States{Cache: e.queries, At: func(root objectstore.Hash) *query.Stored { return e.pastState(prolly.Load(e.nodes, root)) }}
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
		err = conn.Exec("ATTACH " + quoteText(db.path) + " AS " + aergosql.Name(name))
	}
	return err == nil, err
}

// hasFile tells whether the file of a contract can serve queries. That of a plain database cannot while a full-text index is stale.
func (h *headState) hasFile(c *Contract) bool {
	if c.Plain() == nil {
		return !IsSystem(c.Name)
	}
	stale, err := plaindb.Version{Schema: c.Plain(), Rows: h.tree.state}.Stale()
	return len(stale) == 0 && err == nil // reading the state map meets the error again
}

func quoteText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }
