package gc

import (
	"bytes"
	"crypto/sha256"
	"errors"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/replicate"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// searchedKey is the index key of the stateSearch.digest of the last erasure.
const searchedKey = "erased-in-states"

// stateSearch has the rows with erased values in the states of a replica that lacks the older change lists.
type stateSearch struct {
	stored  []ledger.HeldRow
	deleted []ledger.HeldRow // only the hash is left
	digest  []byte           // see searchDigest
}

// searchStates reads all rows of the states that cannot be computed again, and of the heads.
func (c *Collector) searchStates(erased []objectstore.Hash) (found stateSearch, err error) {
	if some, err := c.ledger.Partial(); err != nil || !some || len(erased) == 0 {
		return found, err
	}
	if found.digest, err = c.searchDigest(erased); err != nil {
		return found, err
	}
	last, err := c.ledger.Store().Index([]byte(searchedKey))
	if searched, err := objectstore.Exists(last, err); err != nil || searched && bytes.Equal(last, found.digest) {
		return found, err
	}
	gone, searched := slicesx.Set(erased), set{}
	err = c.ledger.States().Lasting(func(b branch.Block, contract string) error {
		if searched[b.State] {
			return nil
		}
		searched[b.State] = true
		return c.eachRow(b.State, contract, func(key, value []byte) {
			if !gone[sqlcontract.ValueID(key, value)] {
				return
			}
			row := ledger.HeldRow{Key: bytes.Clone(key), Value: sqlcontract.HashOfValue(value)}
			if _, deleted := wire.ErasedHash(value); deleted {
				found.deleted = append(found.deleted, row)
			} else {
				found.stored = append(found.stored, row)
			}
		})
	})
	return found, err
}

// searchDigest identifies the erasures and the kept states of a replica that has archived blocks. A producer checks for erased values
// after each push, and must not read all rows each time. The digest is nil for a shallow clone.
func (c *Collector) searchDigest(erased []objectstore.Hash) ([]byte, error) {
	if only, err := c.ledger.History().OnlyArchived(); err != nil || !only {
		return nil, err
	}
	sum := sha256.New()
	for _, id := range erased {
		sum.Write(id[:])
	}
	err := c.ledger.States().Lasting(func(b branch.Block, _ string) error {
		shallow, err := c.ledger.History().Shallow(b.ID)
		if shallow {
			sum.Write(b.ID[:])
		}
		return err
	})
	return sum.Sum(nil), err
}

// eachRow calls fn for the rows of a state that are here: those of a contract, or all.
func (c *Collector) eachRow(state objectstore.Hash, contract string, fn func(key, value []byte)) error {
	spans, err := replicate.ContractSpans(contract)
	if err == nil && spans == nil {
		spans = []prolly.Span{{}}
	}
	empty := prolly.Load(c.ledger.Nodes(), prolly.EmptyRoot())
	for _, s := range spans {
		err = errors.Join(err, prolly.Diff(empty, prolly.Load(c.ledger.Nodes(), state), s.From, s.To, func(key, _, value []byte) error {
			fn(key, value)
			return nil
		}))
	}
	if fault.Is(err, branch.ShallowCode) { // that state is not here
		return nil
	}
	return err
}

// eraseStates deletes the stored states with erased rows. It also deletes the working trees,
// because SQLite's files keep deleted values.
func (c *Collector) eraseStates(rows []ledger.HeldRow) error {
	err := c.ledger.States().Forget(func(hash func(key []byte) (objectstore.Hash, bool, error)) (bool, error) {
		for _, row := range rows {
			if is, ok, err := hash(row.Key); err != nil || ok && is == row.Value {
				return err == nil, err
			}
		}
		return false, nil
	})
	if err == nil {
		_, err = c.pipeline.ResetTrees()
	}
	if err != nil {
		return err
	}
	values := map[string][]objectstore.Hash{}
	for _, row := range rows {
		values[string(row.Key)] = append(values[string(row.Key)], row.Value)
	}
	defer c.ledger.Forget()
	return c.ledger.States().EraseReceived(values)
}
