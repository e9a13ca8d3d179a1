package sqlcontract

import (
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
)

// A fence decides which SQL a contract may use. It is the authorizer of the connection that
// prepares the SQL: the compiler's scratch database or the executor's working tree. It serves one
// connection, which one goroutine at a time may use.
type fence struct {
	tables map[string]bool // tables and views of the contract
	schema bool            // the schema is being created
	append map[string]bool // APPEND ONLY tables
	calls  []string        // functions of the contract
	plain  bool            // the statement may not call them

	old          map[string]bool // tables of the previous version, which a MIGRATION may read; else nil
	read, filled map[string]bool // for a MIGRATION: old tables that it reads, new tables that it fills
	written      map[string]bool // for a MIGRATION: new tables that it inserts into, updates or deletes from

	names uint64 // how many tables, columns and functions SQLite has asked for

	// About the statements prepared since reset:
	why  string // why the first refusal happened
	next string
	word string // refused function or table
}

// newFence allows the tables and views of c.
func newFence(c *Contract) *fence {
	f := &fence{tables: map[string]bool{}, append: map[string]bool{}, calls: c.functionNames()}
	for _, t := range c.Tables {
		f.append[t.Name] = t.AppendOnly
	}
	for _, o := range c.Schema {
		if o.Type == "table" || o.Type == "view" {
			f.tables[o.Name] = true
		}
	}
	return f
}

func (f *fence) reset() { f.why, f.next, f.word = "", "", "" }

// authorize is the callback for sqlite.Conn.SetAuthorizer.
func (f *fence) authorize(action sqlite.Action, arg1, arg2, db, _ string) sqlite.Verdict {
	f.names++
	switch action {
	case sqlite.ActionSelect, sqlite.ActionRecursive:
		return sqlite.Allow
	case sqlite.ActionFunction:
		own := slices.Contains(f.calls, aergosql.Fold(arg2))
		if own && f.plain {
			return f.deny(arg2, onlyInActions+arg2, storeTheResult)
		}
		if own || sqlfunc.Allowed(aergosql.Fold(arg2)) {
			return sqlite.Allow
		}
		why, next := sqlfunc.Refusal(aergosql.Fold(arg2))
		return f.deny(aergosql.Fold(arg2), "the function "+aergosql.Fold(arg2)+" is not allowed: "+why, next)
	case sqlite.ActionRead:
		if arg1 == "json_each" || arg1 == "json_tree" {
			if !strings.EqualFold(arg2, "rowid") {
				return sqlite.Allow
			}
		}
		if aergosql.Fold(arg2) == "rowid" && !f.schema {
			return f.deny("rowid", "tables have no rowid", "use the primary key")
		}
		if f.readsOld(arg1, arg2, db) {
			return sqlite.Allow
		}
		if arg2 == "" && db == "" && !engineTable(arg1) {
			return sqlite.Allow // SELECT count(*) FROM x, where x is a view or a name of WITH: SQLite also asks about the tables inside x
		}
		return f.own(arg1, db)
	case sqlite.ActionInsert, sqlite.ActionUpdate, sqlite.ActionDelete:
		if aergosql.Fold(db) == oldSchema && f.old != nil {
			return f.deny(arg1, "a MIGRATION can read the previous version, but not write to it", "write to the tables of the new version, without the prefix old.")
		}
		table := aergosql.Fold(arg1)
		if f.append[table] && action != sqlite.ActionInsert {
			return f.deny(table, "the table "+table+" is APPEND ONLY, so its rows can never be changed or deleted", "insert a new row that corrects the old one")
		}
		if f.old != nil {
			f.written[table] = true
			f.filled[table] = f.filled[table] || action == sqlite.ActionInsert
		}
		return f.own(arg1, db)
	case sqlite.ActionCreateTable, sqlite.ActionCreateIndex, sqlite.ActionCreateView, sqlite.ActionCreateTrigger, sqlite.ActionReindex:
		if f.schema && db == "main" {
			return sqlite.Allow
		}
	}
	return f.deny("", strings.ToUpper(action.String())+" is not allowed in a contract", "docs/reference/aergosql.md lists the allowed statements")
}

// migrate allows statements to read tables of the previous version; nil forbids it again.
func (f *fence) migrate(tables []string) {
	f.old, f.read, f.filled, f.written = nil, nil, nil, nil
	if tables == nil {
		return
	}
	f.old, f.read, f.filled, f.written = slicesx.Set(tables), map[string]bool{}, map[string]bool{}, map[string]bool{}
}

// readsOld tells whether a table belongs to the previous version, and notes the read.
func (f *fence) readsOld(table, column, db string) bool {
	table = aergosql.Fold(table)
	if !f.old[table] || aergosql.Fold(db) != oldSchema && (db != "" || column != "" || f.tables[table]) {
		return false
	}
	f.read[table] = true
	return true
}

// own allows a table or view of the contract.
func (f *fence) own(table, db string) sqlite.Verdict {
	switch {
	case (db == "main" || db == "") && (f.schema || f.tables[aergosql.Fold(table)]):
		return sqlite.Allow
	case engineTable(table):
		return f.deny(table, table+" has data of SQLite itself, which differs between machines", "read the contract's own tables")
	}
	return f.deny(table, "the table "+table+" does not belong to the contract", "a contract reads and writes its own tables only")
}

// engineTable tells whether a name is one of SQLite's own tables or table functions
// (TestEngineTables compares the list with SQLite), or a table that the working tree adds to a
// contract's.
func engineTable(name string) bool {
	switch name = aergosql.Fold(name); name {
	case "dbstat", "geopoly", "jsonb_each", "jsonb_tree":
		return true
	}
	prefixes := []string{"sqlite_", "pragma_", "aergo_", "fts5", "rtree"}
	return slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(name, p) })
}

func (f *fence) deny(word, why, next string) sqlite.Verdict {
	if f.why == "" {
		f.why, f.next, f.word = why, next, aergosql.Fold(word)
	}
	return sqlite.Deny
}
