// Package rowproof proves a row, or its absence, under a block header of engine 2. It links neither SQLite nor Pebble.
//
// A [Proof] has two paths. One leads from the stored row to the header's state root. The other leads from the definition of the
// [Table], which names the cells, to the header's root of definitions. Package definitions computes that root.
//
// A reader whom read rules restrict gets a [Redacted] proof instead, which opens some cells of a salted commitment to the row.
package rowproof

import (
	"cmp"
	"errors"
	"fmt"
	"hash/crc32"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Proof is the row's part of a short proof. The reader of the file bounds its size.
type Proof struct {
	_          struct{} `cbor:",toarray"`
	Key        []byte   // in the state map
	Path       prolly.Proof
	Definition []Definition // one, or none for a table of a system contract
	// KeySum is the CRC-32 of Key. Without it, a damaged proof of absence could be a true one about another key between the same rows.
	KeySum uint32
}

// New returns the proof of a key in a state, without a definition.
func New(state *prolly.Map, key []byte) (*Proof, error) {
	path, err := state.Prove(key)
	if err != nil {
		return nil, err
	}
	return &Proof{Key: key, Path: *path, KeySum: crc32.ChecksumIEEE(key)}, nil
}

// Definition is a table with its path to the header.
type Definition struct {
	_          struct{} `cbor:",toarray"`
	Table      Table
	InContract Path
	Contract   header.List // the list of the contract's tables
	InHeader   Path
}

// Path leads from a leaf of a list to its root.
type Path struct {
	_      struct{} `cbor:",toarray"`
	Index  uint64
	Hashes []object.Hash
}

// Row is what a verified proof shows.
type Row struct {
	Contract, Table string
	Key             []any
	Columns         []string // those of the key first
	Cells           []any    // nil if the row is absent
	Hidden          []string `json:",omitempty"` // the columns that the proof leaves out; they are not in Columns
}

// Cell returns the value in a column, or nil if there is none.
func (r Row) Cell(column string) any {
	if i := slices.Index(r.Columns, column); i >= 0 && i < len(r.Cells) {
		return r.Cells[i]
	}
	return nil
}

// Verify checks the proof under a header that the caller trusts.
func (p *Proof) Verify(h header.Header) (row Row, err error) {
	if p.KeySum != crc32.ChecksumIEEE(p.Key) {
		return row, errors.New("the key of its row is damaged")
	}
	value, present, err := p.Path.Verify(h.State, p.Key)
	if err != nil {
		return row, err
	}
	key, err := wire.DecodeKey(p.Key)
	if err != nil || len(key) < 3 {
		return row, errors.Join(errors.New("the key of a row has a contract, a table and a primary key"), err)
	}
	t, err := p.table(h, key[0], key[1])
	if err != nil {
		return row, err
	}
	row = Row{Contract: t.Contract, Table: t.Name, Key: key[2:], Columns: t.Columns}
	if len(row.Key) != t.Key {
		return Row{}, fmt.Errorf("contract %s has no table %s with this key", t.Contract, t.Name)
	}
	if present {
		row.Cells, err = t.Cells(row.Key, value)
	} else {
		err = t.checkAbsent(row.Key)
	}
	return row, err
}

// table returns the verified definition of the table that the first two elements of a key name.
func (p *Proof) table(h header.Header, contract, storedAs any) (Table, error) {
	var known []Table
	switch len(p.Definition) {
	case 0:
		if h.Engine > systemEngine {
			return Table{}, fault.Unknown("engine", h.Engine)
		}
		known = SystemTables()
	case 1:
		if err := p.Definition[0].verify(h); err != nil {
			return Table{}, fmt.Errorf("the definition of the table: %w", err)
		}
		known = []Table{p.Definition[0].Table}
	}
	for _, t := range known {
		if t.Contract == contract && t.StoredAs == storedAs {
			return t, nil
		}
	}
	return Table{}, errors.New("it does not have the definition of the row's table")
}

func (d Definition) verify(h header.Header) error {
	contracts, err := h.Definitions()
	return cmp.Or(err, d.InContract.verify(d.Table, d.Contract), d.InHeader.verify(d.Contract, contracts), d.Table.check())
}

func (p Path) verify(leaf any, list header.List) error {
	data, err := wire.Marshal(leaf)
	if err != nil {
		return err
	}
	return object.VerifyLeaf(list.Root, data, p.Index, list.Count, p.Hashes)
}
