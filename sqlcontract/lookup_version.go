package sqlcontract

import (
	"bytes"
	"cmp"
	"errors"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/statetable"
)

// Deployed gives the contract of a name and version number, active or not. AG0401 means that
// there is none.
func (t *Tree) Deployed(name string, number int) (*Contract, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.engine.deployed(t.state.Get, name, number)
}

// Deployed is Tree.Deployed for the state inside the block.
func (s *Session) Deployed(name string, number int) (*Contract, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.tree.engine.deployed(s.get, name, number)
}

func (e *Engine) deployed(from get, name string, number int) (*Contract, error) {
	v, err := findVersion(from, name, int64(number))
	if err != nil {
		return nil, err
	}
	if v == nil {
		return nil, errNoVersion(name, number)
	}
	return e.contract(name, v.source, false)
}

// EachSource calls fn for the active version of each deployed contract, in the order of their names. For a stored state, block needs
// only the field State.
func (e *Engine) EachSource(block *Sealed, fn func(contract, source string) error) error {
	state := e.stateOf(block)
	list, err := contractsOf(state)
	for _, c := range list {
		v, err := findVersion(state.Get, c.Name, int64(c.Version))
		if v == nil {
			return cmp.Or[error](err, errNoVersion(c.Name, c.Version))
		} else if err := fn(c.Name, v.source); err != nil {
			return err
		}
	}
	return err
}

// VersionOf gives the number of the active version. It is 0 for a system contract and for a
// missing one.
func (t *Tree) VersionOf(name string) (int, error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if _, err := currentKey(name); err != nil {
		return 0, nil // not a valid contract name
	}
	c, _, err := currentIn(t.state.Get, name)
	return int(c.version), err
}

// OwnerOf returns the owner of a deployed contract, without compiling it. AG0401 means that there is none.
func (t *Tree) OwnerOf(name string) (objectstore.Account, error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	c, isDeployed, err := currentIn(t.state.Get, name)
	if err != nil {
		return "", err
	}
	if !isDeployed {
		return "", ir.NoContractError(name)
	}
	return c.owner, nil
}

// SameSource reports whether a contract has the same source in two states, without compiling it.
func (e *Engine) SameSource(a, b objectstore.Hash, name string) (bool, error) {
	if e.SharesContracts(a, b) {
		return true, nil
	}
	first, err := activeSource(prolly.Load(e.nodes, a).Get, name)
	if err != nil {
		return false, err
	}
	second, err := activeSource(prolly.Load(e.nodes, b).Get, name)
	return first == second, err
}

// activeSource returns the source of the active version of a contract, or "" if none is deployed.
func activeSource(from get, name string) (string, error) {
	active, isDeployed, err := currentIn(from, name)
	if err != nil || !isDeployed {
		return "", err
	}

	v, err := findVersion(from, name, active.version)
	if err != nil {
		return "", err
	}
	if v == nil {
		return "", errNoVersion(name, int(active.version))
	}
	return v.source, nil
}

// Deployment is a deploy as recorded in the rows of its transaction: the active version before (0
// for none) and after.
type Deployment struct {
	Contract      string
	Before, After int
}

// DeploymentIn finds a deploy among the net row changes of one transaction.
func DeploymentIn(rows []RowChange) (d Deployment, ok bool, err error) {
	prefix := statetable.TablePrefix(systemContract, "current")
	for _, r := range rows {
		if !bytes.HasPrefix(r.Key, prefix) || r.New == nil {
			continue
		}
		key, err := wire.DecodeKey(r.Key)
		if err != nil {
			return d, false, err
		}
		d.Contract, _ = key[2].(string)
		after, err := decodeCurrent(r.New)
		if err != nil {
			return d, false, err
		}
		d.After = int(after.version)
		if r.Old != nil {
			before, err := decodeCurrent(r.Old)
			if err != nil {
				return d, false, err
			}
			d.Before = int(before.version)
		}
		return d, true, nil
	}
	return d, false, nil
}

// CommonVersion gives the source of the newest version of a contract that both states had deployed
// at some time. It is empty if there is none.
func CommonVersion(ours, theirs func(key []byte) (value []byte, ok bool, err error), name string) (string, error) {
	known := map[objectstore.Hash]bool{}
	mine, err := versionsIn(ours, name)
	for _, v := range mine {
		known[v.code] = true
	}
	yours, err2 := versionsIn(theirs, name)
	for _, v := range slices.Backward(yours) {
		if known[v.code] {
			return v.source, errors.Join(err, err2)
		}
	}
	return "", errors.Join(err, err2)
}

// versionsIn gives all versions of a contract in a state, the oldest first.
func versionsIn(from get, name string) ([]version, error) {
	c, _, err := currentIn(from, name)
	var list []version
	for number := int64(1); number <= c.version && err == nil; number++ {
		var v *version
		if v, err = findVersion(from, name, number); v != nil {
			list = append(list, *v)
		}
	}
	return list, err
}
