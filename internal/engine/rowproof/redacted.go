package rowproof

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/branch/header"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore/object"
)

// Redacted proves a present row to a restricted reader. Its path leads to the header's redacted state, see [Redact]. So none of its
// hashes can confirm a guess about a row or cell of a salted table.
type Redacted struct {
	_          struct{}     `cbor:",toarray"`
	Key        []byte       // of the row, in the state map
	Path       prolly.Proof // of the row's commitment if the table is salted, or else of the row
	Definition Definition
	Cells      []Cell // with a commitment: one for each column after the key
}

// NewRedacted proves a row of a state. shown has an element for each column after the key. Only a salted table can hide columns.
func NewRedacted(state *prolly.Map, d Definition, key []byte, shown []bool) (*Redacted, error) {
	redacted, _, err1 := Redact(state)
	secret, salted, err2 := state.Get(SecretKey(keyOf(d.Table.Contract, d.Table.StoredAs)))
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	p, entry := &Redacted{Key: key, Definition: d}, key
	if salted {
		entry = Secret(secret).CommitmentKey(key)
		if err := p.disclose(state, secret, shown); err != nil {
			return nil, err
		}
	} else if slices.Contains(shown, false) {
		return nil, fmt.Errorf("a proof cannot hide a column of %s, because the table is not salted", d.Table.Name)
	}
	path, err := redacted.Prove(entry)
	if err != nil {
		return nil, err
	}
	p.Path = *path
	return p, nil
}

// disclose sets the cells.
func (p *Redacted) disclose(state *prolly.Map, secret Secret, shown []bool) error {
	key, err1 := p.primaryKey()
	value, _, err2 := state.Get(p.Key)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	cells, err := p.Definition.Table.Cells(key, value)
	if err != nil {
		return err
	}
	p.Cells, err = secret.salt(p.Key, cells[len(key):])
	for i, c := range p.Cells {
		if !shown[i] {
			p.Cells[i] = Cell{Data: c.hash()}
		}
	}
	return err
}

func (p *Redacted) primaryKey() ([]any, error) {
	t := p.Definition.Table
	key, err := wire.DecodeKey(p.Key)
	if err != nil || len(key) != 2+t.Key || key[0] != t.Contract || key[1] != t.StoredAs {
		return nil, errors.Join(errors.New("the key of its row does not belong to its table"), err)
	}
	return key[2:], nil
}

// Verify checks the proof under a header that the caller trusts.
func (p *Redacted) Verify(h header.Header) (Row, error) {
	if err := p.Definition.verify(h); err != nil {
		return Row{}, fmt.Errorf("the definition of the table: %w", err)
	}
	key, err1 := p.primaryKey()
	entry, root, err2 := p.Path.Root()
	if err := cmp.Or(err1, err2); err != nil {
		return Row{}, err
	}
	var signed object.Hash
	if err := wire.Unmarshal(h.Extensions[header.RedactedStateKey], &signed); err != nil || root != signed {
		return Row{}, errors.New("its path does not lead to the redacted state of its block")
	}
	t := p.Definition.Table
	row := Row{Contract: t.Contract, Table: t.Name, Key: key}
	var err error
	switch {
	case bytes.HasPrefix(entry, commitments):
		err = p.open(&row)
	case bytes.Equal(entry, p.Key) && len(p.Cells) == 0:
		row.Columns = t.Columns
		row.Cells, err = t.Cells(key, p.Path.Value)
	default:
		err = errors.New("its path is that of another row")
	}
	return row, err
}

// open checks the cells against the commitment, and adds them to a row that has its key.
func (p *Redacted) open(row *Row) error {
	t := p.Definition.Table
	value, err := commitment(p.Key, p.Cells)
	if err != nil || !bytes.Equal(value, p.Path.Value) || t.Key+len(p.Cells) != len(t.Columns) {
		return errors.Join(errors.New("its cells are not those of the row"), err)
	}
	row.Columns, row.Cells = slices.Clone(t.Columns[:t.Key]), slices.Clone(row.Key)
	for i, c := range p.Cells {
		column := t.Columns[t.Key+i]
		if len(c.Salt) == 0 && len(c.Data) == sha256.Size {
			row.Hidden = append(row.Hidden, column)
			continue
		}
		cell, err := wire.DecodeRow(c.Data)
		if err != nil || len(cell) != 1 || len(c.Salt) != saltSize {
			return errors.Join(fmt.Errorf("its cell %s has a wrong form", column), err)
		}
		row.Columns, row.Cells = append(row.Columns, column), append(row.Cells, cell[0])
	}
	return nil
}
