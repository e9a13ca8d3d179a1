package sqlcontract

import (
	"fmt"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// reader gives a database with the committed state, also while a session makes a block. Call
// release afterwards.
func (t *Tree) reader(name string) (*database, error) {
	d, err := t.find(t.state.Get, name)
	if err != nil {
		return nil, err
	}
	if d == nil {
		return nil, ir.NoContractError(name)
	}
	committed := t.open[name]
	if origin := t.originLocked(); origin != nil && t.dir == "" && committed == nil && !t.unstored {
		if db, err := (stateForks{origin, t.engine}).snapshot(d.contract, t.state.Root()); db != nil || err != nil {
			return db, err
		}
	}
	if committed == nil || !committed.lent {
		return t.ready(d.contract)
	}
	if committed.path != "" {
		db, err := openDatabase(d.contract, committed.path, sqlite.Options{ReadOnly: true, WAL: true, NoPreupdate: true})
		if err != nil {
			return nil, fmt.Errorf("reading the working tree of contract %s: %w", name, err)
		}
		return db, nil
	}
	db, err := buildDatabase(d.contract, "", t.state)
	if err != nil {
		return nil, fmt.Errorf("reading contract %s: %w", name, err)
	}
	return db, nil
}

// release closes a database that reader opened for one use.
func (t *Tree) release(db *database) {
	if t.open[db.contract.Name] != db {
		db.close()
	}
}
