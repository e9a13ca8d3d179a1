package migrate

import (
	"bytes"
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/prolly"
	"github.com/aergo-git/aergo-git/internal/base/wire"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const (
	systemContract = "aergo_contract"
	systemRole     = "aergo_role"
)

// contracts reads the deployed contracts between two transactions of a block, where no state root exists.
type contracts struct {
	engine  *sqlcontract.Engine
	state   *prolly.Map       // before the block
	changed map[string][]byte // the rows of aergo_contract that the block has written so far
}

func (c contracts) get(key []byte) ([]byte, bool, error) {
	if value, ok := c.changed[string(key)]; ok {
		return value, len(value) > 0, nil
	}
	return c.state.Get(key)
}

// apply follows the changes of a transaction. It refuses a contract that no longer compiles, because nobody could read its rows.
func (c contracts) apply(rows []sqlcontract.RowChange) error {
	for _, r := range rows {
		if !bytes.HasPrefix(r.Key, []byte("\x02"+systemContract+"\x00")) {
			continue
		}
		c.changed[string(r.Key)] = r.New
		_, table, key, _ := sqlcontract.RowKey(r.Key) // Engine.Rebuild refuses a broken key
		if table != "current" || len(key) != 1 {      // it sorts after the row with the source
			continue
		}
		name, _ := key[0].(string)
		if _, err := c.engine.ContractIn(c.get, name); fault.IsLocalFailure(err) {
			return err
		} else if err != nil {
			return cannot(keepOld, "this version cannot compile contract %s: %v", name, err)
		}
	}
	return nil
}

// currentRow is a row of aergo_contract.current. It is zero for a contract that is not deployed.
type currentRow struct {
	_       struct{} `cbor:",toarray"`
	Version int64
	Owner   objectstore.Account
}

func (c contracts) current(name string) (currentRow, error) {
	key, invalid := wire.AppendKey(nil, systemContract, "current", name)
	if invalid != nil { // a failed call may name anything
		return currentRow{}, nil
	}
	value, ok, err := c.get(key)
	if !ok || err != nil {
		return currentRow{}, err
	}
	return decode[currentRow](value, "the version of contract "+name)
}

// complete adds the fields that format 0 lacked, as sqlcontract.Engine.Complete does for a new transaction: the owners of the contracts
// that it names, and the version that a deploy replaces.
func (c contracts) complete(h *sqlcontract.Header, args map[string]any) error {
	for _, name := range c.named(h, args) {
		is, err := c.current(name)
		if err != nil {
			return err
		}
		h.Owners = append(h.Owners, cmp.Or(is.Owner, h.Account))
	}
	for n := len(h.Owners); n > 0 && h.Owners[n-1] == h.Account; n-- {
		h.Owners = h.Owners[:n-1]
	}
	for i, p := range h.Preconditions {
		ofRow, _, _, _ := sqlcontract.RowKey(p.Key) // a precondition on the source has no key
		is, err := c.current(cmp.Or(p.Named, ofRow))
		if err != nil {
			return err
		}
		if is.Owner != h.Account {
			h.Preconditions[i].Owner = is.Owner
		}
	}
	if h.Kind != sqlcontract.KindDeploy {
		return nil
	}
	is, err := c.current(h.Contract)
	if err != nil || is.Version == 0 {
		return err
	}
	replaced, err := c.engine.ContractIn(c.get, h.Contract)
	if err == nil {
		h.Replaces = &sqlcontract.Replaced{Version: is.Version, Code: replaced.Code}
	}
	return err
}

// named lists the contracts in the order of sqlcontract.Header.Owners. The arguments of a failed transaction may be invalid, and then name none.
func (c contracts) named(h *sqlcontract.Header, args map[string]any) (names []string) {
	switch {
	case h.Kind == sqlcontract.KindDeploy:
		source, _ := args["source"].(string)
		if compiled, err := c.engine.Compile(h.Contract, source); err == nil {
			for _, u := range compiled.Uses {
				names = append(names, u.Contract)
			}
		}
	case h.IsRevert():
		rows, _ := sqlcontract.PatchOf(args)
		for _, r := range rows {
			name, _, _, _ := sqlcontract.RowKey(r.Key)
			names = append(names, name)
		}
		names = slices.Compact(names)
	case h.Contract == systemRole:
		if holder, _ := args["account"].(string); !strings.HasPrefix(holder, "ag1") {
			names = []string{holder}
		}
	case !sqlcontract.IsSystem(h.Contract):
		names = []string{h.Contract}
	}
	return names
}
