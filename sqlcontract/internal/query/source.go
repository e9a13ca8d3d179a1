// Package query runs read-only SQL on a state: on the files of a working tree, on forks of them, or on the state map. Contracts are its schemas.
package query

import (
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/access"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Source is a state for queries: the files of a branch's head, or the state map.
type Source interface {
	SawErased() bool
	tables() statetable.Reader
	// Readers gives the pool of connections for the queries of a contract, or nil if such connections cannot be used again.
	Readers(c *ir.Contract) (*Readers, error)
	// Attach attaches a contract as a schema for a query. It gives false if there is no such contract.
	Attach(conn *sqlite.Conn, name, query string) (bool, error)
	// Contracts lists all names, system contracts too.
	Contracts() ([]string, error)
	// Contract returns the contract of a name, or nil.
	Contract(name string) (*ir.Contract, error)
	// HasRelation tells whether a contract has a table or view.
	HasRelation(name, table string) (bool, error)
}

// ContractOfTable finds the only contract that has a table. The tables of personal contracts must be named with their contract.
func ContractOfTable(on Source, table string) (string, error) {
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
		if name == "aergo_link" || name == "aergo_taken" { // their tables have names that contracts use, too
			continue
		}
		if personal.Is(name) { // see personal.NamesTable
			continue
		}
		ok, err := on.HasRelation(name, unicode15.ToLower(table))
		if err != nil {
			return "", err
		}
		if ok {
			found = append(found, name)
		}
	}
	if own := slices.DeleteFunc(slices.Clone(found), ir.IsSystem); len(own) > 0 { // a user's table hides that of a system contract
		found = own
	}
	switch len(found) {
	case 0:
		return "", ir.NoTableError(table)
	case 1:
		return found[0], nil
	}
	return "", fault.New(fault.NoSuchEntry, fmt.Sprintf("Write %s.%s, for instance.", found[0], table), "table %s is in several contracts: %s", table, strings.Join(found, ", "))
}

// poolOf returns the pool for the queries of a contract, or nil.
func poolOf(on Source, name string) (pool *Readers, c *ir.Contract, err error) {
	if c, err = on.Contract(name); err == nil && c != nil && !ir.IsSystem(name) {
		pool, err = on.Readers(c)
	}
	if err != nil {
		return nil, nil, fmt.Errorf("opening contract %s for a query: %w", name, err)
	}
	return pool, c, nil
}

// Stored is the Source for a state that has no working tree.
type Stored struct {
	*statetable.Reader
	readers *Readers
	names   func() ([]string, error)
	find    func(name string) (*ir.Contract, error)

	// MayDeclare, unless it is nil, returns false if a contract certainly lacks a table or view. That spares compiling the contract.
	MayDeclare func(contract, table string) (bool, error)
}

// Stored returns the source for a state map. names and find are as Source.Contracts and Source.Contract.
func (c *Cache) Stored(state *prolly.Map, names func() ([]string, error), find func(name string) (*ir.Contract, error)) *Stored {
	return &Stored{
		Reader:  statetable.NewReader(state, find),
		readers: &c.readers,
		names:   names,
		find:    find,
	}
}

// States runs queries on the states of an engine.
type States struct {
	At    func(root objectstore.Hash) *Stored
	Cache *Cache
	Index access.Index // speeds up the queries of restricted readers; may be nil
	Forks Forks        // may be nil

	tried *Stored // the queried state, if the query must fail with errNeedsIndexes rather than scan it
}

func (p *Stored) tables() statetable.Reader { return *p.Reader }

// Readers implements Source. A connection can show another state unless it has copies of rows.
func (p *Stored) Readers(c *ir.Contract) (*Readers, error) {
	if c.Plain() != nil || slices.ContainsFunc(c.Tables, statetable.IsCopied) {
		return nil, nil
	}
	return p.readers, nil
}

// Attach implements Source. A plain database needs SQLite's own tables, so the query gets a copy of those that it names.
func (p *Stored) Attach(conn *sqlite.Conn, name, query string) (bool, error) {
	c, err := p.find(name)
	if c == nil || err != nil {
		return false, err
	} else if c.Plain() == nil {
		return p.AttachNamed(conn, name, MentionsOf(c, query).Has)
	}
	return true, p.AttachPlain(conn, c.Plain(), query)
}

// Contracts implements Source.
func (p *Stored) Contracts() ([]string, error) { return p.names() }

// Contract implements Source.
func (p *Stored) Contract(name string) (*ir.Contract, error) { return p.find(name) }

// Deployed returns the contracts other than those of the system.
func (p *Stored) Deployed() (list []*ir.Contract, err error) {
	names, err := p.names()
	for _, name := range slices.DeleteFunc(names, ir.IsSystem) {
		c, err := p.find(name)
		if err != nil {
			return nil, err
		}
		list = append(list, c)
	}
	return list, err
}

// HasRelation implements Source.
func (p *Stored) HasRelation(name, table string) (bool, error) {
	if p.MayDeclare != nil {
		may, err := p.MayDeclare(name, table)
		if err != nil || !may {
			return false, err
		}
	}

	c, err := p.find(name)
	return c != nil && ir.HasRelation(c, table), err
}
