package sqlcontract

import (
	"errors"
	"fmt"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Version is one deployed version of a contract.
type Version struct {
	Number  int
	Source  string
	Code    objectstore.Hash
	Author  objectstore.Account
	Created time.Time // creation time of the transaction that deployed it
	Origin  string    // location of its source, or ""
}

// Version gives a version of a contract, active or not. AG0401 means that there is none.
func (t *Tree) Version(name string, number int) (Version, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	v, err := findVersion(t.state.Get, name, int64(number))
	if err != nil {
		return Version{}, err
	}
	if v == nil {
		return Version{}, errNoVersion(name, number)
	}
	return Version{Number: number, Source: v.source, Code: v.code, Author: v.author, Created: time.UnixMilli(v.created).UTC(), Origin: v.origin}, nil
}

// ContractIn compiles the active contract in a state. get reads the state map by key. A verifier
// of a proof passes a get that knows only proven entries; a prover passes one that records the
// keys. AG0401 means that the state has no such contract.
func (e *Engine) ContractIn(get func(key []byte) (value []byte, ok bool, err error), name string) (*Contract, error) {
	d, err := (&Tree{engine: e}).find(get, name)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, ir.NoContractError(name)
	}
	return d.contract, nil
}

// ContractAt is ContractIn for a state in the store.
func (e *Engine) ContractAt(state objectstore.Hash, name string) (*Contract, error) {
	return e.called(prolly.Load(e.nodes, state), name)
}

// IDs gives the ids of the transactions recorded so far, in order.
func (s *Session) IDs() []objectstore.Hash {
	s.mu.Lock()
	defer s.mu.Unlock()
	return slicesx.Map(s.done, func(r recorded) objectstore.Hash { return r.tx.id })
}

// Transaction gives the i-th transaction recorded so far.
func (s *Session) Transaction(i int) Transaction {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.done[i].tx.raw
}

// Reverts calls fn for each revert recorded so far, with the ids that it names.
func (s *Session) Reverts(fn func(revert objectstore.Hash, of []objectstore.Hash) error) error {
	s.tree.mu.Lock()
	defer s.tree.mu.Unlock()
	for _, r := range s.done {
		if !r.tx.header.IsRevert() {
			continue
		}
		if err := fn(r.tx.id, r.tx.header.TakenBack()); err != nil {
			return err
		}
	}
	return nil
}

// Time gives the time of the block, in ms since 1970.
func (s *Session) Time() int64 { return s.block.Time }

// Contract is Tree.Contract for the state inside the block.
func (s *Session) Contract(name string) (*Contract, objectstore.Account, int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	d, err := s.find(name)
	if err != nil {
		return nil, "", 0, err
	}
	if d == nil {
		return nil, "", 0, ir.NoContractError(name)
	}
	return d.contract, d.owner, int(d.version), nil
}

// CountRows counts the rows of a contract in a state, up to the limit most.
func (e *Engine) CountRows(root objectstore.Hash, contract string, most int) (int, error) {
	n := 0
	enough := errors.New("enough")
	prefix := statetable.ContractPrefix(contract)
	err := prolly.Load(e.nodes, root).Scan(prefix, wire.KeyPrefixEnd(prefix), func([]byte, []byte) error {
		if n++; n >= most {
			return enough
		}
		return nil
	})
	if err != nil && !errors.Is(err, enough) {
		return n, fmt.Errorf("counting the rows of contract %s: %w", contract, err)
	}
	return n, nil
}

// CountTable returns the number of rows of a table in a state, including erased ones. It does not read the rows.
func (e *Engine) CountTable(root objectstore.Hash, contract string, t *Table) (int64, error) {
	prefix := statetable.TablePrefix(contract, t.StoredAs())
	n, err := prolly.Load(e.nodes, root).CountRange(prefix, wire.KeyPrefixEnd(prefix))
	if err != nil {
		return 0, fmt.Errorf("counting the rows of %s.%s: %w", contract, t.Name, err)
	}
	return int64(n), nil
}

// Row gives the present value of a row, or nil.
func (s *Session) Row(key []byte) ([]byte, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	value, _, err := s.get(key)
	return value, err
}
