package plainrules

import (
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// StoreOf returns the name of the plain database that has the rules of another one.
func StoreOf(database string) string { return database + storeSuffix }

// DatabaseOf is the inverse of StoreOf. ok is false if no store can have the name.
func DatabaseOf(store string) (database string, ok bool) {
	return strings.CutSuffix(store, storeSuffix)
}

const storeSuffix = "_merge_rules"

const (
	createRules = `CREATE TABLE merge_rule (
  table_name TEXT NOT NULL COLLATE NOCASE,
  column_name TEXT NOT NULL COLLATE NOCASE,
  rule TEXT NOT NULL,
  PRIMARY KEY (table_name, column_name)
) WITHOUT ROWID`
	selectRules = "SELECT table_name, column_name, rule FROM merge_rule"
	insertRule  = "INSERT INTO merge_rule VALUES (?1, ?2, ?3)"
)

// Load returns the accepted rules of a plain database in the first of some states that has a store for them.
func Load(engine *sqlcontract.Engine, database string, states ...objectstore.Hash) (Rules, error) {
	for _, state := range states {
		rules, exists, err := loadFrom(engine, database, state)
		if err != nil || exists {
			return rules, err
		}
	}
	return nil, nil
}

// IsValidStore reports whether the store of a database's rules has the same owner as the database, or both are the team's. Any writer can
// take a free name.
func IsValidStore(engine *sqlcontract.Engine, state objectstore.Hash, database string) (bool, error) {
	contracts, err := engine.Contracts(state)
	if err != nil {
		return false, err
	}
	store := StoreOf(database)
	if contracts[store].Owner == contracts[database].Owner {
		return true, nil
	}
	return engine.AreGivenToTeam(state, database, store)
}

// loadFrom is Load for one state.
func loadFrom(engine *sqlcontract.Engine, database string, state objectstore.Hash) (rules Rules, exists bool, err error) {
	contracts, err := engine.Contracts(state)
	if err != nil {
		return nil, false, err
	}
	store, exists := contracts[StoreOf(database)]
	if !exists {
		return nil, false, nil
	}
	if isValid, err := IsValidStore(engine, state, database); err != nil || !isValid {
		return nil, false, err
	}
	contract, err := engine.ContractAt(state, store.Name)
	if err != nil || !isStore(contract.Plain()) {
		return nil, false, err
	}

	version, err := engine.Plain(state, store.Name)
	if err != nil {
		return nil, false, err
	}
	rules, err = read(version)
	return rules, true, err
}

func isStore(schema *plaindb.Schema) bool { return schema != nil && schema.Table("merge_rule") != nil }

func read(store plaindb.Version) (rules Rules, err error) {
	conn, _, err := store.Excerpt(selectRules)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	err = conn.Each(selectRules, func(row *sqlite.Stmt) error {
		rule, err := parse(Column{row.ColumnText(0), row.ColumnText(1)}, row.ColumnText(2))
		if err != nil {
			next := fmt.Sprintf("A newer release may know it. Otherwise correct that row of %s.merge_rule.", store.Name)
			return fault.New(fault.InvalidArgument, next, "%s has a rule that this release cannot read: %s", store.Name, fault.Of(err).What)
		}
		rules = append(rules, rule)
		return nil
	})
	return rules, err
}

// Change returns the change that leaves a store with exactly some rules. The store need not exist yet.
func Change(store plaindb.Version, rules Rules, compile plaindb.Compiler) (_ *plaindb.Comparison, err error) {
	if store.Source != "" && !isStore(store.Schema) {
		return nil, fault.New(fault.InvalidArgument, "", "the merge rules need the name %s, which another database has", store.Name)
	}
	conn, err := sqlite.OpenTemporary()
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, conn.Close()) }()

	if err := conn.Exec(createRules); err != nil {
		return nil, err
	}
	for _, r := range rules {
		if err := conn.Each(insertRule, nil, r.Column.Table, r.Column.Name, r.Text()); err != nil {
			return nil, err
		}
	}

	next, err := versionIn(conn, store, compile)
	if err != nil {
		return nil, err
	}
	return plaindb.Between(store, next), nil
}

// versionIn returns the version that a database has, as the successor of another one.
func versionIn(conn *sqlite.Conn, old plaindb.Version, compile plaindb.Compiler) (plaindb.Version, error) {
	changes, err := plaindb.Compare(conn, old, nil, compile)
	if err != nil {
		return old, err
	}
	step, fits, err := changes.Step()
	if err != nil {
		return old, err
	}
	if !fits {
		return old, fault.New(fault.InvalidArgument, "", "the merge rules do not fit into one transaction")
	}
	return old.After(step, compile)
}
