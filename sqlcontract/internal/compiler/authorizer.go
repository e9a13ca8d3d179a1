package compiler

import (
	"cmp"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/unicode15"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// An Authorizer decides which SQL a contract may use. It is installed on the connection that
// prepares the SQL: the compiler's scratch database or the executor's working tree. It serves one
// connection, which one goroutine at a time may use.
type Authorizer struct {
	Once bool // see ir.RunOnce

	dialect        int
	tables         map[string]bool // tables and views of the contract
	creatingSchema bool            // the schema is being created
	appendOnly     map[string]bool // APPEND ONLY tables
	functions      []string        // functions of the contract
	noOwnFunctions bool            // the statement may not call them

	old          map[string]bool // tables of the previous version, which a MIGRATION may read; else nil
	read, filled map[string]bool // for a MIGRATION: old tables that it reads, new tables that it fills
	written      map[string]bool // for a MIGRATION: new tables that it inserts into, updates or deletes from

	names uint64 // how many tables, columns and functions SQLite has asked for

	// About the statements prepared since Reset:
	reason string // why the first refusal happened
	hint   string
	word   string // refused function or table
}

// NewAuthorizer allows the tables and views of c.
func NewAuthorizer(c *ir.Contract) *Authorizer {
	a := &Authorizer{dialect: c.Dialect, tables: map[string]bool{}, appendOnly: map[string]bool{}, functions: functionNames(c)}
	for _, t := range c.Tables {
		a.appendOnly[aergosql.Fold(t.Name)] = t.AppendOnly
	}
	for _, o := range c.Schema {
		if o.Type == "table" || o.Type == "view" {
			a.tables[aergosql.Fold(o.Name)] = true
		}
	}
	return a
}

// Reset forgets the reason for the last refusal. Call it before preparing a statement.
func (a *Authorizer) Reset() { a.reason, a.hint, a.word = "", "", "" }

// Authorize is the callback for sqlite.Conn.SetAuthorizer.
func (a *Authorizer) Authorize(action sqlite.Action, arg1, arg2, db, _ string) sqlite.Verdict {
	a.names++
	switch action {
	case sqlite.ActionSelect, sqlite.ActionRecursive:
		return sqlite.Allow
	case sqlite.ActionFunction:
		own := slices.Contains(a.functions, aergosql.Fold(arg2))
		if own && a.noOwnFunctions {
			return a.deny(arg2, onlyInActions+arg2, storeTheResult)
		}
		if own || a.Once && sqlfunc.AllowedOnce(aergosql.Fold(arg2)) || sqlfunc.Allowed(aergosql.Fold(arg2)) || (a.dialect > 1 || a.Once) && strings.HasPrefix(arg2, ir.SystemPrefix) { // only the binder writes these
			return sqlite.Allow
		}
		why, next := sqlfunc.Refusal(aergosql.Fold(arg2))
		if a.dialect > 1 {
			next = cmp.Or(sqlfunc.Replacement(aergosql.Fold(arg2)), next)
		}
		return a.deny(aergosql.Fold(arg2), "the function "+aergosql.Fold(arg2)+" is not allowed: "+why, next)
	case sqlite.ActionRead:
		if arg1 == "json_each" || arg1 == "json_tree" {
			if !unicode15.EqualFold(arg2, "rowid") {
				return sqlite.Allow
			}
		}
		if aergosql.Fold(arg2) == "rowid" && !a.creatingSchema {
			return a.deny("rowid", "tables have no rowid", "use the primary key")
		}
		if a.readsOld(arg1, arg2, db) {
			return sqlite.Allow
		}
		if arg2 == "" && db == "" && !isEngineTable(arg1) {
			return sqlite.Allow // SELECT count(*) FROM x, where x is a view or a name of WITH: SQLite also asks about the tables inside x
		}
		return a.allowOwnTable(arg1, db)
	case sqlite.ActionInsert, sqlite.ActionUpdate, sqlite.ActionDelete:
		if aergosql.Fold(db) == ir.OldSchema && a.old != nil {
			return a.deny(arg1, "a MIGRATION can read the previous version, but not write to it", "write to the tables of the new version, without the prefix old.")
		}
		table := aergosql.Fold(arg1)
		if a.appendOnly[table] && action != sqlite.ActionInsert {
			return a.deny(table, "the table "+table+" is APPEND ONLY, so its rows can never be changed or deleted", "insert a new row that corrects the old one")
		}
		if a.old != nil {
			a.written[table] = true
			a.filled[table] = a.filled[table] || action == sqlite.ActionInsert
		}
		return a.allowOwnTable(arg1, db)
	case sqlite.ActionCreateTable, sqlite.ActionCreateIndex, sqlite.ActionCreateView, sqlite.ActionCreateTrigger, sqlite.ActionReindex:
		if a.creatingSchema && db == "main" {
			return sqlite.Allow
		}
	}
	return a.deny("", unicode15.ToUpper(action.String())+" is not allowed in a contract", "docs/reference/aergosql.md lists the allowed statements")
}

// AllowOldTables allows statements to read tables of the previous version; nil forbids it again.
func (a *Authorizer) AllowOldTables(tables []string) {
	a.old, a.read, a.filled, a.written = nil, nil, nil, nil
	if tables == nil {
		return
	}
	a.old, a.read, a.filled, a.written = slicesx.Set(slicesx.Map(tables, aergosql.Fold)), map[string]bool{}, map[string]bool{}, map[string]bool{}
}

// readsOld tells whether a table belongs to the previous version, and notes the read.
func (a *Authorizer) readsOld(table, column, db string) bool {
	table = aergosql.Fold(table)
	if !a.old[table] || aergosql.Fold(db) != ir.OldSchema && (db != "" || column != "" || a.tables[table]) {
		return false
	}
	a.read[table] = true
	return true
}

// allowOwnTable allows a table or view of the contract.
func (a *Authorizer) allowOwnTable(table, db string) sqlite.Verdict {
	switch {
	case (db == "main" || db == "") && (a.creatingSchema || a.tables[aergosql.Fold(table)]):
		return sqlite.Allow
	case isEngineTable(table):
		return a.deny(table, table+" has data of SQLite itself, which differs between machines", "read the contract's own tables")
	}
	return a.deny(table, "the table "+table+" does not belong to the contract", "a contract reads and writes its own tables only")
}

// isEngineTable tells whether a name is one of SQLite's own tables or table functions
// (TestEngineTables compares the list with SQLite), or a table that the working tree adds to a
// contract's.
func isEngineTable(name string) bool {
	switch name = aergosql.Fold(name); name {
	case "dbstat", "geopoly", "jsonb_each", "jsonb_tree":
		return true
	}
	prefixes := []string{"sqlite_", "pragma_", "aergo_", "fts5", "rtree"}
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

func (a *Authorizer) deny(word, why, next string) sqlite.Verdict {
	if a.reason == "" {
		a.reason, a.hint, a.word = why, next, aergosql.Fold(word)
	}
	return sqlite.Deny
}
