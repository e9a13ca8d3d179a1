package plainsql

import (
	"cmp"
	"encoding/json"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// statement is a prepared statement with what the authorizer has learnt about it.
type statement struct {
	*sqlite.Stmt
	conn      *sqlite.Conn
	sql, tail string // the script that begins with it, and the rest of that
	verb      string // its first word, folded
	writes    bool
	streaming bool // its rows are being read

	control, savepoint string   // BEGIN, COMMIT or ROLLBACK, or SAVEPOINT with BEGIN, RELEASE or ROLLBACK
	alters             bool     // it may change the schema
	tables             []string // that it creates, alters or drops
	pragma             string
}

// statements has the prepared statements of a connection.
type statements struct {
	cached    map[string]*statement // those that are not in use
	preparing *statement
	refusal   error             // of the authorizer
	pragmas   map[string]string // the settings of the connection, for a new file
	lookups   plaindb.Lookups
}

const (
	maxCached     = 128
	maxCachedText = 16 << 10
)

// prepare returns the first statement of a script, or nil if it has none.
func (c *Conn) prepare(sql string) (*statement, error) {
	if s := c.cached[sql]; s != nil {
		delete(c.cached, sql)
		return s, nil
	}
	text, tail := aergosql.FirstStatement(sql)
	if text == "" {
		return nil, nil
	}
	_, n := aergosql.Next(text)
	s := &statement{conn: c.conn, sql: sql, tail: tail, verb: aergosql.Fold(text[:n])}
	c.preparing, c.refusal = s, nil
	st, rest, err := c.conn.PrepareQuery(text)
	if c.preparing = nil; err != nil {
		return nil, err
	}
	s.Stmt, s.tail = st, rest+s.tail
	switch {
	case s.verb == "explain": // it does not do what the authorizer has seen
		s.control, s.alters = "", false
		return s, nil
	case slices.Contains(schemaVerbs, s.verb):
		s.alters = true
	case s.verb == "vacuum" && len(aergosql.Split(text)) > 2:
		st.Finalize()
		c.refuse("VACUUM INTO is")
		return nil, c.refusal
	case s.verb == "vacuum":
		s.pragma = "incremental_vacuum"
	}
	if other := substitutes[s.pragma]; other != "" {
		st.Finalize()
		if s.Stmt, _, err = c.conn.Prepare(other); err != nil {
			return nil, err
		}
	}
	s.writes = s.alters || s.pragma == "" && !s.ReadOnly()
	return s, nil
}

// schemaVerbs begin the statements that may change the schema. SQLite cannot tell in advance: DROP TRIGGER IF EXISTS is read-only until it finds its trigger.
var schemaVerbs = strings.Fields("create alter drop analyze reindex")

// substitutes run in place of the PRAGMAs that maintain a file, which would collide with its writer.
var substitutes = map[string]string{
	"journal_mode":       "PRAGMA journal_mode", // as for any file whose mode cannot change, the result says which it has
	"wal_checkpoint":     "PRAGMA wal_checkpoint(PASSIVE)",
	"incremental_vacuum": "PRAGMA shrink_memory", // the ledger has no free pages, and its rows keep their rowids
}

// release resets a statement, and keeps it unless preparing it has an effect.
func (c *Conn) release(s *statement) {
	if s.streaming = false; s.Reset() != nil || s.conn != c.conn || s.alters || s.pragma != "" || s.verb == "explain" || len(s.sql) > maxCachedText || c.cached[s.sql] != nil {
		s.Finalize()
		return
	}
	if len(c.cached) == maxCached {
		for _, old := range c.cached {
			old.Finalize()
		}
		clear(c.cached)
	}
	c.cached[s.sql] = s
}

// These PRAGMAs could damage the file, block other connections, or change the whole process.
var fixedPragmas = strings.Fields(`writable_schema schema_version ignore_check_constraints locking_mode temp_store_directory data_store_directory hard_heap_limit
	soft_heap_limit default_cache_size auto_vacuum`)

// These PRAGMAs change what the statements of a connection do.
var keptPragmas = strings.Fields("foreign_keys recursive_triggers case_sensitive_like legacy_alter_table query_only")

// setUp gives a new connection its settings.
func (c *Conn) setUp() error {
	sql := c.Setup
	for name, value := range c.pragmas {
		sql += ";PRAGMA " + name + " = " + aergosql.Name(value)
	}
	for {
		s, err := c.prepare(sql)
		if s == nil {
			return c.explain(err)
		}
		switch {
		case s.pragma == "optimize": // a hint, whose statistics nobody would sign
		case s.pragma == "" || s.writes:
			err = fault.New(fault.UnsupportedDatabase, "Run it as a statement.", "%s is no setting of a connection", strings.TrimSuffix(sql, s.tail))
		default:
			err = s.Run()
		}
		if c.release(s); err != nil {
			return c.explain(err)
		}
		sql = s.tail
	}
}

// authorize describes the statement that is being prepared. A virtual table also prepares statements while another one runs.
func (c *Conn) authorize(a sqlite.Action, first, second, _, _ string) sqlite.Verdict {
	s := c.preparing
	if s == nil {
		s = &statement{}
	}
	switch a {
	case sqlite.ActionTransaction:
		s.control = first
	case sqlite.ActionSavepoint:
		s.control, s.savepoint = "SAVEPOINT "+first, aergosql.Fold(second)
	case sqlite.ActionAttach:
		return c.refuse("ATTACH is")
	case sqlite.ActionPragma:
		return c.authorizePragma(s, aergosql.Fold(first), second)
	case sqlite.ActionCreateTable, sqlite.ActionDropTable, sqlite.ActionAlterTable:
		table := cmp.Or(second, first)
		if s.tables = append(s.tables, table); c.preparing == nil && c.written != nil {
			c.noteSchema(table)
		}
	}
	return sqlite.Allow
}

func (c *Conn) authorizePragma(s *statement, name, value string) sqlite.Verdict {
	switch {
	case value != "" && slices.Contains(fixedPragmas, name):
		return c.refuse("changing PRAGMA " + name + " is")
	case name == "optimize" && c.written == nil && c.preparing == nil: // a query of pragma_optimize must not write
		return sqlite.Ignore
	case name == "optimize", value != "" && (name == "user_version" || name == "application_id"):
		s.alters = true
	case value != "" && slices.Contains(keptPragmas, name) && !c.open:
		if c.pragmas == nil {
			c.pragmas = map[string]string{}
		}
		c.pragmas[name] = value
	}
	if s.verb == "pragma" {
		s.pragma = cmp.Or(s.pragma, name)
	}
	return sqlite.Allow
}

func (c *Conn) refuse(what string) sqlite.Verdict {
	c.refusal = fault.New(fault.UnsupportedDatabase, "For a file of your own: aergo checkout "+c.Name+" FILE", "%s not possible in a plain database, because the ledger manages its files", what)
	return sqlite.Deny
}

// arguments are those of a script. Each statement takes the next ones, or those with the names of its parameters.
type arguments struct {
	all   []any
	taken int
	named map[int]bool // those that were taken by name or number
}

func (a *arguments) bind(st *sqlite.Stmt) error {
	n := st.ParamCount()
	for i := 1; i <= n; i++ {
		v, ok := a.valueFor(st.ParamName(i), i)
		if !ok {
			return fault.New(fault.ArgumentMismatch, "", "the parameter %s has no value", cmp.Or(st.ParamName(i), fmt.Sprint("?", i)))
		}
		cell, err := cellOf(v)
		if err != nil {
			return err
		}
		if err := st.Bind(i, cell); err != nil {
			return err
		}
	}
	a.taken += n
	return nil
}

// cellOf returns a value as SQLite takes it. The SQL port passes a numeric as a json.Number.
func cellOf(v any) (any, error) {
	number, isNumber := v.(json.Number)
	if !isNumber {
		return v, nil
	}
	if whole, err := number.Int64(); err == nil {
		return whole, nil
	}
	return number.Float64()
}

func (a *arguments) valueFor(name string, position int) (any, bool) {
	if name != "" {
		if number, err := strconv.Atoi(name[1:]); err == nil { // $2 may come before $1
			position = number
		} else if i := slices.IndexFunc(a.all, func(v any) bool { n, is := v.(sqlcontract.Named); return is && n.Name == name[1:] }); i >= 0 {
			if a.named == nil {
				a.named = map[int]bool{}
			}
			a.named[i] = true
			return a.all[i].(sqlcontract.Named).Value, true
		}
	}
	if position < 1 || a.taken+position > len(a.all) {
		return nil, false
	}
	_, isNamed := a.all[a.taken+position-1].(sqlcontract.Named)
	return a.all[a.taken+position-1], !isNamed
}

func (a *arguments) checkUsed() error {
	for i, v := range a.all {
		if _, isNamed := v.(sqlcontract.Named); !a.named[i] && (isNamed || i >= a.taken) {
			return fault.New(fault.ArgumentMismatch, "", "the statement got %d values, but has no parameter for value %d", len(a.all), i+1)
		}
	}
	return nil
}
