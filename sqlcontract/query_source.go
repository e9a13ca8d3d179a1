package sqlcontract

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/treefile"
)

// pastState is the querySource for a state that has no working tree.
type pastState struct {
	*statetable.Reader
	state *prolly.Map
	find  func(name string) (*Contract, error) // returns nil if there is no such contract
}

func (e *Engine) pastState(state *prolly.Map) *pastState {
	find := func(name string) (*Contract, error) {
		c, _, err := catalog{e, state}.Contract(name)
		return c, err
	}
	return &pastState{statetable.NewReader(state, find), state, find}
}

func (p *pastState) Contracts() ([]string, error) { return namesOf(p.state) }

func (p *pastState) Contract(name string) (*Contract, error) { return p.find(name) }

func (p *pastState) HasRelation(name, table string) (bool, error) {
	c, err := p.find(name)
	return c != nil && ir.HasRelation(c, table), err
}

// querySource is a state for queries: the files of a branch's head, or the state map.
type querySource interface {
	SawErased() bool
	// Prepare prepares the connection.
	Prepare(conn *sqlite.Conn) error
	// Attach attaches a contract as a schema. It gives false if there is no such contract.
	Attach(conn *sqlite.Conn, name string) (bool, error)
	// Contracts lists all names, system contracts too.
	Contracts() ([]string, error)
	// Contract returns the contract of a name, or nil.
	Contract(name string) (*Contract, error)
	// HasRelation tells whether a contract has a table or view.
	HasRelation(name, table string) (bool, error)
}

// contractOfTable finds the only contract that has a table.
func contractOfTable(on querySource, table string) (string, error) {
	names, err := on.Contracts()
	if err != nil {
		return "", err
	}
	if contract, name, ok := strings.Cut(table, "."); ok {
		if slices.Contains(names, contract) {
			return "", fault.New(fault.NoSuchEntry, "To see its tables: aergo contract show "+contract, "contract %s has no table %s", contract, name)
		}
		return "", fault.New(fault.NoSuchEntry, "To list the contracts: aergo contract list", "there is no contract %s, so there is no table %s", contract, table)
	}
	var found []string
	for _, name := range names {
		if name == LinkContract || name == systemTaken { // their tables have names that contracts use, too
			continue
		}
		ok, err := on.HasRelation(name, strings.ToLower(table))
		if err != nil {
			return "", err
		}
		if ok {
			found = append(found, name)
		}
	}
	switch len(found) {
	case 0:
		return "", ir.NoTableError(table)
	case 1:
		return found[0], nil
	}
	return "", fault.New(fault.NoSuchEntry, fmt.Sprintf("Write %s.%s, for instance.", found[0], table), "table %s is in several contracts: %s", table, strings.Join(found, ", "))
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
	*pastState
	tree *Tree
}

func (h *headState) Prepare(conn *sqlite.Conn) error {
	return conn.Exec("BEGIN")
}

// readers gives the connections that are kept for queries of a contract, or nil if there is no such contract.
func (h *headState) readers(name string) (*treefile.Readers, error) {
	if IsSystem(name) {
		return nil, nil
	}
	c, err := h.find(name)
	if err != nil || c == nil {
		return nil, err
	}
	db, err := h.tree.ready(c)
	if err != nil {
		return nil, err
	}
	return &db.readers, nil
}

func (h *headState) Attach(conn *sqlite.Conn, name string) (ok bool, err error) {
	c, err := h.find(name)
	if err != nil || c == nil {
		return false, err
	}
	if err := conn.Exec("COMMIT"); err != nil { // ATTACH does not work inside a transaction
		return false, err
	}
	if IsSystem(name) {
		if err = h.pastState.Prepare(conn); err == nil {
			_, err = h.pastState.Attach(conn, name)
		}
	} else {
		var db *database
		if db, err = h.tree.ready(c); err == nil {
			err = conn.Exec("ATTACH " + quoteText(db.path) + " AS " + aergosql.Name(name))
		}
	}
	if err == nil {
		err = conn.Exec("BEGIN")
	}
	return err == nil, err
}

func quoteText(s string) string { return "'" + strings.ReplaceAll(s, "'", "''") + "'" }

// unnamed gives the contract of a query's first table, if the query leaves the contract out: such a query gets a kept connection, too.
func (o *opening) unnamed() []string {
	if _, head := o.on.(*headState); !head || o.conn != nil {
		return nil
	}
	outline, _ := sqltype.OutlineOf(o.sql, nil) // prepare says what is wrong
	if len(outline.Tables) == 0 || outline.Tables[0].Schema != "" {
		return nil
	}
	name, err := contractOfTable(o.on, outline.Tables[0].Name)
	if err != nil {
		return nil
	}
	return []string{name}
}
