// Package definitions computes the root by which a header of engine 2 commits to the tables in its state, and paths to that root.
// Package rowproof verifies them.
//
// The root follows from the sources of the active contracts alone. So it does not matter how they got there: by a deploy, a merge or a
// restore, or under engine 1. A block that changes no contract repeats its parent's root.
//
// Commit and Check also handle the other root that proofs of rows need, that of the redacted state.
package definitions

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/memo"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/internal/engine/rowproof"
	"github.com/aergo-git/aergo-git/objectstore/object"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Commit adds the roots to a header that has its ancestors already. parent is its first parent, and made has its state.
func Commit(e *sqlcontract.Engine, h *header.Header, parent header.Header, made *sqlcontract.Sealed) error {
	if h.Engine < 2 {
		return nil
	}
	tables, err1 := extension(e, parent, made)
	if tables != nil {
		h.Extensions[header.DefinitionsKey] = tables
	}
	redacted, err2 := redactedState(e, parent, made)
	if redacted != nil {
		h.Extensions[header.RedactedStateKey] = redacted
	}
	return cmp.Or(err1, err2)
}

// Check verifies the roots in a header whose first parent was verified. It cannot judge a later engine, whose sources may have a
// later dialect.
func Check(e *sqlcontract.Engine, h, parent header.Header, made *sqlcontract.Sealed) error {
	if h.Engine < 2 || h.Engine > sqlcontract.MaxEngine {
		return nil
	}
	tables, err1 := extension(e, parent, made)
	redacted, err2 := redactedState(e, parent, made)
	switch err := cmp.Or(err1, err2); {
	case err != nil:
		return err
	case !bytes.Equal(h.Extensions[header.DefinitionsKey], tables):
		return errors.New("its root of table definitions is not that of its contracts")
	case !bytes.Equal(h.Extensions[header.RedactedStateKey], redacted):
		return errors.New("its redacted state does not follow from its state")
	}
	return nil
}

// redactedState returns the encoded root of the redacted state, or nil if there is none. Only a deploy can begin one.
func redactedState(e *sqlcontract.Engine, parent header.Header, made *sqlcontract.Sealed) ([]byte, error) {
	if parent.Extensions[header.RedactedStateKey] == nil && !made.ChangesContracts() {
		return nil, nil
	}
	root, err := e.RedactedRoot(made)
	if root == nil || err != nil {
		return nil, err
	}
	return wire.Marshal(root)
}

// extension returns the encoded root, or nil if no contract has a table.
func extension(e *sqlcontract.Engine, parent header.Header, made *sqlcontract.Sealed) ([]byte, error) {
	if parent.Engine >= 2 && !made.ChangesContracts() {
		return parent.Extensions[header.DefinitionsKey], nil
	}
	contracts, err := contractsIn(e, made)
	if len(contracts) == 0 || err != nil {
		return nil, err
	}
	root, err := listOf(contracts)
	if err != nil {
		return nil, err
	}
	return wire.Marshal(root)
}

// Prove returns the definition of a table with its path. The table belongs to a deployed contract in the state.
func Prove(e *sqlcontract.Engine, state object.Hash, contract string, t *sqlcontract.Table) (d rowproof.Definition, err error) {
	c, err := e.ContractAt(state, contract)
	if err != nil {
		return d, err
	}
	contracts, err1 := contractsIn(e, &sqlcontract.Sealed{State: state})
	list, err2 := contentsOf(c)
	d.Contract, err = listOf(list.leaves())
	if err := cmp.Or(err1, err2, err); err != nil {
		return d, err
	}
	i := slices.IndexFunc(list.tables, func(is rowproof.Table) bool { return is.StoredAs == t.StoredAs() })
	d.Table = list.tables[i]
	d.InContract, err1 = pathOf(list.leaves(), i)
	d.InHeader, err2 = pathOf(contracts, slices.Index(contracts, d.Contract))
	return d, cmp.Or(err1, err2)
}

type version struct {
	contract string
	source   object.Hash
}

// roots has the lists of tables of recent versions, so that a server does not compile all contracts for each deploy or proof.
var roots = memo.Map[version, header.List]{Limit: 1 << 15}

// contractsIn returns the list of tables of each contract that has any, in the order of the contracts' names.
func contractsIn(e *sqlcontract.Engine, state *sqlcontract.Sealed) (contracts []header.List, err error) {
	err = e.EachSource(state, func(name, source string) error {
		tables, err := roots.Do(version{name, sha256.Sum256([]byte(source))}, func() (header.List, error) { return compile(e, name, source) })
		if err != nil {
			return fmt.Errorf("defining the tables of contract %s: %w", name, err)
		}
		if tables.Count > 0 {
			contracts = append(contracts, tables)
		}
		return nil
	})
	return contracts, err
}

// compile returns the list of the tables in a source. A source that does not compile, as one from format 0 may, has none.
func compile(e *sqlcontract.Engine, name, source string) (header.List, error) {
	c, err := e.Compile(name, source)
	if fault.Of(err) != nil && !fault.IsLocalFailure(err) {
		return header.List{}, nil
	} else if err != nil {
		return header.List{}, err
	}
	list, err := contentsOf(c)
	if err != nil || len(list.tables) == 0 {
		return header.List{}, err
	}
	return listOf(list.leaves())
}

// contents is what the list of a contract commits to.
type contents struct {
	tables  []rowproof.Table
	outline rowproof.Outline
}

func contentsOf(c *sqlcontract.Contract) (contents, error) {
	tables, err1 := Of(c)
	outline, err2 := OutlineOf(c)
	return contents{tables, outline}, cmp.Or(err1, err2)
}

func (c contents) leaves() []any {
	return append(slicesx.Map(c.tables, func(t rowproof.Table) any { return t }), c.outline)
}

// Of returns the definitions of a contract's tables, in the order of their stored names.
func Of(c *sqlcontract.Contract) ([]rowproof.Table, error) {
	var tables []rowproof.Table
	for _, t := range c.Tables {
		d, err := OfTable(c.Name, t)
		if err != nil {
			return nil, err
		}
		d.KeyHasForms = d.KeyHasForms || c.Plain() != nil && c.Plain().Table(t.Name).KeyIsCollated()
		tables = append(tables, d)
	}
	slices.SortFunc(tables, func(a, b rowproof.Table) int { return strings.Compare(a.StoredAs, b.StoredAs) })
	return tables, nil
}

// OfTable returns the definition of a table, without regard to the collations of a plain database.
func OfTable(contract string, t *sqlcontract.Table) (rowproof.Table, error) {
	columns := slices.Concat(t.Key, t.Values)
	defaults, err := wire.AppendRow(nil, slicesx.Map(t.Values, func(i int) any { return t.Columns[i].StoredDefault() }))
	return rowproof.Table{
		Contract: contract, Name: t.Name, StoredAs: t.StoredAs(),
		Columns: t.Names(columns), Types: slicesx.Map(columns, func(i int) string { return t.Columns[i].Type }),
		Key: len(t.Key), KeyHasForms: t.KeyHasForms(), Defaults: defaults, Dropped: t.DroppedSlots(),
	}, err
}

func listOf[T any](items []T) (header.List, error) {
	leaves, err := leavesOf(items)
	return header.List{Root: object.ListRoot(leaves), Count: uint64(len(leaves))}, err
}

func pathOf[T any](items []T, i int) (rowproof.Path, error) {
	leaves, err1 := leavesOf(items)
	hashes, err2 := object.ProveLeaf(leaves, i)
	return rowproof.Path{Index: uint64(i), Hashes: hashes}, cmp.Or(err1, err2)
}

func leavesOf[T any](items []T) (leaves []object.Leaf, err error) {
	leaves = make([]object.Leaf, len(items))
	for i, item := range items {
		if leaves[i].Data, err = wire.Marshal(item); err != nil {
			return nil, err
		}
	}
	return leaves, nil
}
