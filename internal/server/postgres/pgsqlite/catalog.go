package pgsqlite

import (
	"cmp"
	_ "embed"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/engine/sqltype"
	"github.com/aergo-git/aergo-git/internal/engine/sqlvalue"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxCatalogResult is the largest result of a catalog query, in bytes. The result is held in memory.
const maxCatalogResult = 16 << 20

// version is the PostgreSQL version whose catalog is emulated.
const version = "15.0"

// settings are the values for SHOW and current_setting. Those marked told are sent to each client after the login.
var settings = []struct {
	name, value string
	told        bool
}{
	{"server_version", version, true}, {"server_encoding", "UTF8", true}, {"client_encoding", "UTF8", true}, {"DateStyle", "ISO, MDY", true}, {"TimeZone", "UTC", true},
	{"integer_datetimes", "on", true}, {"standard_conforming_strings", "on", true}, {"server_version_num", "150000", false}, {"search_path", "", false},
	{"transaction_isolation", "serializable", false}, {"transaction isolation level", "serializable", false}, {"max_index_keys", "32", false}, {"max_identifier_length", "63", false}, {"lc_collate", "C", false}, {"default_table_access_method", "heap", false}, {"bytea_output", "hex", false},
	{"statement_timeout", "30s", false}, {"extra_float_digits", "1", false}, {"application_name", "", false}, {"default_transaction_read_only", "off", false}, {"transaction_read_only", "off", false},
}

func (c *session) setting(name string) (string, bool) {
	if on, is := map[string]bool{readOnly: c.ReadOnly, "TRANSACTION_READ_ONLY": c.IsReadOnly()}[strings.ToUpper(name)]; is {
		return map[bool]string{true: "on", false: "off"}[on], true
	}
	if strings.EqualFold(strings.ReplaceAll(name, " ", ""), sqlsession.MessageSetting) {
		return c.SQL.Message(), true
	}
	if strings.EqualFold(name, statementTimeout) && c.Timeouts.Statement > 0 {
		return c.timeout.Value(statementTimeout), true
	}
	for _, s := range settings {
		if strings.EqualFold(s.name, name) {
			return s.value, true
		}
	}
	return "", false
}

func (c *session) show(w wordList) (*pgclient.Result, error) {
	name := w[1:].String()
	value, ok := c.setting(name)
	if !ok {
		return nil, pgclient.NewError("42704", "there is no setting "+name, "")
	}
	return pgclient.Rows("SHOW", pgclient.TextColumns(name), [][]any{{value}}), nil
}

//go:embed catalog.sql
var catalogTables string

// informationTables define information_schema, the SQL standard's view of the catalog.
//
//go:embed information.sql
var informationTables string

// catalog has PostgreSQL's tables about the contracts of a branch, in memory.
type catalog struct {
	*sqlite.Conn
	of      string                    // identifies the contracts that it describes
	last    int64                     // the last OID
	names   map[int64]string          // by OID: of tables, schemas and types
	texts   map[int64]string          // by OID: the definition of a constraint, an index or an action
	schemas []string                  // the contracts
	indexed map[int64][]string        // by OID of an index: its columns and expressions
	tables  map[string]*sqltype.Table // the catalog's own tables, by name
	err     error
}

// catalogOf returns the catalog, and makes it anew if a contract has changed.
func (c *session) catalogOf() (*catalog, error) {
	has, err := c.Contracts()
	if err != nil {
		return nil, err
	}
	branches, err := c.Gate.Branches()
	if err != nil {
		return nil, err
	}
	of := fmt.Sprint(has.ID, len(branches), c.Place)
	if c.catalog != nil && c.catalog.of == of {
		return c.catalog, nil
	}
	db, err := sqlite.Open(":memory:", sqlite.Options{BoundTemporary: true})
	if err != nil {
		return nil, err
	}
	k := &catalog{Conn: db, of: of, last: 16383, names: map[int64]string{}, texts: map[int64]string{}, indexed: map[int64][]string{}}
	k.exec("ATTACH ':memory:' AS pg_catalog; ATTACH ':memory:' AS information_schema")
	k.exec(catalogTables)
	k.types()
	k.functions(c)
	k.defineActivity(c)
	k.insert("pg_database", "oid", int64(1), "datname", c.LedgerName)
	for i, b := range branches {
		if !b.Current {
			k.insert("pg_database", "oid", int64(i+2), "datname", b.Name)
		}
	}
	for _, s := range settings {
		k.insert("pg_settings", "name", s.name, "setting", s.value)
	}
	for _, contract := range has.List {
		k.contract(c.Database, contract, sqlsession.NewLedgerSchema(c.Gate.View.Ledger(), c.Revision(), has.List))
	}
	k.exec(informationTables)
	k.readTables()
	if k.err != nil {
		_ = db.Close()
		return nil, k.err
	}
	// From here on the database runs only untrusted queries.
	db.SetProgress(10_000, func() bool { return c.Context().Err() != nil })
	db.SetAuthorizer(func(a sqlite.Action, _, _, _, _ string) sqlite.Verdict {
		if slices.Contains([]sqlite.Action{sqlite.ActionSelect, sqlite.ActionRead, sqlite.ActionFunction, sqlite.ActionRecursive}, a) {
			return sqlite.Allow
		}
		return sqlite.Deny
	})
	db.Limit(sqlite.LimitLength, maxCatalogResult/16)
	if c.catalog != nil {
		_ = c.catalog.Close()
	}
	c.catalog = k
	return k, nil
}

func (k *catalog) exec(sql string) {
	if k.err == nil {
		k.err = k.Exec(sql)
	}
}

func (k *catalog) next(name string) int64 {
	k.last++
	k.names[k.last] = name
	return k.last
}

// insert adds a row, given as names and values of its columns.
func (k *catalog) insert(table string, cells ...any) {
	schema := "pg_catalog."
	if !strings.HasPrefix(table, "pg_") {
		schema = "information_schema."
	}
	var names []string
	var values []any
	for i := 0; i < len(cells); i += 2 {
		names, values = append(names, cells[i].(string)), append(values, cells[i+1])
	}
	k.rows(k.Conn, "INSERT INTO "+schema+table+" ("+strings.Join(names, ", ")+") VALUES (?"+strings.Repeat(", ?", len(names)-1)+")", values...)
}

// rows gives the rows of a statement.
func (k *catalog) rows(db *sqlite.Conn, sql string, args ...any) (list [][]any) {
	if k.err != nil {
		return nil
	}
	st, _, err := db.Prepare(sql)
	if err != nil {
		k.err = fmt.Errorf("%s: %w", sql, err)
		return nil
	}
	defer func() { _ = st.Finalize() }()
	for i, v := range args {
		if b, ok := v.(bool); ok {
			v = map[bool]int64{true: 1}[b]
		}
		if err := st.Bind(i+1, v); err != nil {
			k.err = err
			return nil
		}
	}
	for {
		more, err := st.Step()
		if err != nil || !more {
			k.err = err
			return list
		}
		list = append(list, st.Row())
	}
}

// contract adds the tables, views and actions of a contract. SQLite itself tells what its schema has.
func (k *catalog) contract(database string, c *sqlcontract.Contract, types sqltype.Schema) {
	schema, err := sqlite.Open(":memory:", sqlite.Options{})
	if err != nil {
		k.err = err
		return
	}
	defer func() { _ = schema.Close() }()
	if err := errors.Join(sqlfunc.Replace(schema), sqlvalue.Register(schema), pgvalue.Register(schema, nil)); err != nil {
		k.err = err
		return
	}
	if err := declareObjects(schema, c); err != nil {
		k.err = err
		return
	}
	space := k.next(c.Name)
	k.schemas = append(k.schemas, c.Name)
	k.insert("pg_namespace", "oid", space, "nspname", c.Name)
	k.insert("schemata", "catalog_name", database, "schema_name", c.Name)
	abi := c.ABI()
	tables, numbers := map[string]int64{}, map[string]map[string]int64{}
	for _, o := range c.Schema {
		if o.Type != "table" && o.Type != "view" || c.Plain() != nil && schema.Exec("SELECT * FROM "+aergosql.Name(o.Name)+" LIMIT 0") != nil { // it needs a virtual table
			continue
		}
		oid := k.next(c.Name + "." + o.Name)
		tables[o.Name], numbers[o.Name] = oid, map[string]int64{}
		columns := k.rows(schema, `SELECT name, type, "notnull", dflt_value, pk, hidden FROM pragma_table_xinfo(?)`, o.Name)
		if t := c.Table(o.Name); t != nil && c.Dialect > 1 {
			columns = declaredColumns(t, abi)
		}
		kind, is := "r", "BASE TABLE"
		if o.Type == "view" {
			kind, is = "v", "VIEW"
			view := words(o.Statement())
			k.texts[oid] = view[1+slices.IndexFunc(view, func(x word) bool { return x.is("AS") }):].String() + ";"
		}
		checks := k.checks(o.Name, words(o.Statement()), oid, space)
		k.insert("pg_class", "oid", oid, "relname", o.Name, "relnamespace", space, "relkind", kind, "relnatts", int64(len(columns)), "relhasindex", kind == "r", "relchecks", checks)
		k.insert("tables", "table_catalog", database, "table_schema", c.Name, "table_name", o.Name, "table_type", is)
		// A view that is too complex to be typed has no inferred columns. It is listed with those that SQLite knows.
		all, _ := sqltype.Describe("SELECT * FROM "+aergosql.Name(c.Name)+"."+aergosql.Name(o.Name), nil, types)
		for i, x := range columns {
			typ := columnType(all.Columns, len(columns), i, x[1].(string))
			size := sqlvalue.Of(x[1].(string))
			if c.Plain() != nil { // SQLite enforces no size
				size = sqlvalue.Type{}
			}
			if size.Limited && size.Kind == sqlvalue.Text {
				typ = pgvalue.Varchar
			}
			number, must := int64(i+1), x[2] == int64(1) || x[4] != int64(0)
			numbers[o.Name][x[0].(string)] = number
			sized := pgvalue.Sized{Type: typ, Limited: size.Limited, Size: size.Size, Scale: size.Scale}
			k.attribute(oid, x[0], sized, number, must, x[3] != nil)
			if x[3] != nil {
				k.insert("pg_attrdef", "oid", k.next(""), "adrelid", oid, "adnum", number, "adbin", x[3])
			}
			k.insert("columns", "table_catalog", database, "table_schema", c.Name, "table_name", o.Name, "column_name", x[0], "ordinal_position", number, "column_default", x[3],
				"is_nullable", map[bool]string{true: "NO", false: "YES"}[must], "data_type", typ.SQL, "udt_name", typ.Name,
				"character_maximum_length", sizeIf(size, sqlvalue.Text, size.Size), "numeric_precision", sizeIf(size, sqlvalue.Decimal, size.Size), "numeric_scale", sizeIf(size, sqlvalue.Decimal, size.Scale))
		}
	}
	for _, t := range c.Tables {
		k.keys(schema, c, t.Name, space, tables, numbers)
	}
	for _, t := range c.Tables {
		k.foreign(schema, c, t.Name, space, tables, numbers)
	}
	for _, a := range c.Actions {
		if a.Visibility == sqlcontract.Private || a.Constructor {
			continue
		}
		oid, params := k.next(c.Name+"."+a.Name), []string{}
		for _, p := range a.Params {
			params = append(params, p.Name+" "+typeFor(sqltype.Named(p.Type)).SQL)
		}
		k.texts[oid] = strings.Join(params, ", ")
		k.insert("pg_proc", "oid", oid, "proname", a.Name, "pronamespace", space, "pronargs", int64(len(params)))
	}
}

// declareObjects gives an empty database the schema of a contract.
func declareObjects(db *sqlite.Conn, c *sqlcontract.Contract) (err error) {
	if c.Plain() != nil {
		w, err := plaindb.NewWriter(db)
		if err = cmp.Or(err, db.Exec("BEGIN")); err == nil {
			_, err = w.Alter(&plaindb.Schema{}, c.Plain())
		}
		return err
	}
	for _, o := range c.Schema {
		if err == nil {
			err = db.Exec(o.SQL)
		}
	}
	return err
}

// attribute adds a column of a table, a view or an index.
func (k *catalog) attribute(of int64, name any, typ pgvalue.Sized, number int64, must, preset bool) {
	length, storage, collation := int64(typ.Type.Size), "p", int64(0)
	if length < 0 {
		storage = "x"
	}
	if typ.Type == pgvalue.Text {
		collation = collationC
	}
	k.insert("pg_attribute", "attrelid", of, "attname", name, "atttypid", int64(typ.OID), "atttypmod", int64(typ.Modifier()), "attlen", length, "attnum", number,
		"attnotnull", must, "atthasdef", preset, "attstorage", storage, "attcollation", collation)
}

// checks adds the CHECKs of a table, and gives their number.
func (k *catalog) checks(table string, w wordList, oid, space int64) (n int64) {
	for i := range w {
		if w.upper(i) != "CHECK" || !w.op(i+1, "(") {
			continue
		}
		n++
		name := fmt.Sprint(table, "_check", n)
		if w.upper(i-2) == "CONSTRAINT" {
			name = w[i-1].name()
		}
		constraint := k.next(name)
		k.texts[constraint] = "CHECK " + w[i+1:w.close(i+1)+1].String()
		k.insert("pg_constraint", "oid", constraint, "conname", name, "connamespace", space, "contype", "c", "conrelid", oid)
	}
	return n
}

// numbered maps column names to their numbers in the table, as strings.
func numbered(numbers map[string]int64, names []string) []string {
	return slicesx.Map(names, func(n string) string { return fmt.Sprint(numbers[n]) })
}

// keys adds the indexes and keys of a table.
func (k *catalog) keys(schema *sqlite.Conn, c *sqlcontract.Contract, table string, space int64, tables map[string]int64, numbers map[string]map[string]int64) {
	oid := tables[table]
	for _, x := range k.rows(schema, `SELECT name, "unique", origin FROM pragma_index_list(?) ORDER BY origin <> 'pk', name`, table) {
		name, origin := x[0].(string), x[2]
		keys := k.indexKeys(schema, c, table, name)
		names := slicesx.Map(keys, keyText)
		switch origin {
		case "pk":
			name = table + "_pkey"
		case "u":
			name = table + "_" + strings.Join(names, "_") + "_key"
		}
		index, unique := k.next(c.Name+"."+name), ""
		k.indexed[index] = names
		if x[1] == int64(1) {
			unique = "UNIQUE "
		}
		k.texts[index] = fmt.Sprintf("CREATE %sINDEX %s ON %s.%s USING btree (%s)", unique, name, c.Name, table, strings.Join(names, ", "))
		k.insert("pg_class", "oid", index, "relname", name, "relnamespace", space, "relkind", "i", "relam", int64(403), "relnatts", int64(len(names)))
		for i, key := range keys {
			k.attribute(index, keyName(key), k.keyType(oid, key).Plain(), int64(i+1), false, false)
		}
		none := strings.TrimSpace(strings.Repeat("0 ", len(names)))
		k.insert("pg_index", "indexrelid", index, "indrelid", oid, "indkey", strings.Join(numbered(numbers[table], names), " "), "indnkeyatts", int64(len(names)), "indnatts", int64(len(names)),
			"indisprimary", origin == "pk", "indisunique", x[1], "indoption", none, "indclass", none)
		if origin != "c" {
			constraint, kind, word := k.next(name), "p", "PRIMARY KEY"
			if origin == "u" {
				kind, word = "u", "UNIQUE"
			}
			k.texts[constraint] = word + " (" + strings.Join(names, ", ") + ")"
			k.insert("pg_constraint", "oid", constraint, "conname", name, "connamespace", space, "contype", kind, "conrelid", oid, "conindid", index, "conkey", "{"+strings.Join(numbered(numbers[table], names), ",")+"}")
		}
	}
}

// foreign adds the foreign keys of a table.
func (k *catalog) foreign(schema *sqlite.Conn, c *sqlcontract.Contract, table string, space int64, tables map[string]int64, numbers map[string]map[string]int64) {
	oid := tables[table]
	foreign := map[int64][3][]string{} // by the number of the key: the columns here, there, and the table
	for _, x := range k.rows(schema, `SELECT id, "table", "from", coalesce("to", (SELECT name FROM pragma_table_info(f."table") WHERE pk = f.seq + 1)) FROM pragma_foreign_key_list(?) f ORDER BY id, seq`, table) {
		f := foreign[x[0].(int64)]
		foreign[x[0].(int64)] = [3][]string{append(f[0], x[2].(string)), append(f[1], fmt.Sprint(x[3])), {x[1].(string)}}
	}
	for i := range len(foreign) {
		f := foreign[int64(i)]
		if c.Table(strings.ToLower(f[2][0])) == nil { // a plain database allows that
			continue
		}
		to, constraint := c.Table(strings.ToLower(f[2][0])).Name, k.next("")
		k.texts[constraint] = fmt.Sprintf("FOREIGN KEY (%s) REFERENCES %s.%s(%s)", strings.Join(f[0], ", "), c.Name, to, strings.Join(f[1], ", "))
		k.insert("pg_constraint", "oid", constraint, "conname", table+"_"+strings.Join(f[0], "_")+"_fkey", "connamespace", space, "contype", "f", "conrelid", oid, "confrelid", tables[to],
			"conkey", "{"+strings.Join(numbered(numbers[table], f[0]), ",")+"}", "confkey", "{"+strings.Join(numbered(numbers[to], f[1]), ",")+"}")
		for _, x := range k.rows(k.Conn, "SELECT indexrelid FROM pg_catalog.pg_index WHERE indrelid = ? AND indisunique", tables[to]) {
			if slices.Equal(k.indexed[x[0].(int64)], f[1]) {
				k.rows(k.Conn, "UPDATE pg_catalog.pg_constraint SET conindid = ? WHERE oid = ?", x[0], constraint)
			}
		}
		k.rows(k.Conn, "UPDATE pg_catalog.pg_class SET relhastriggers = 1 WHERE oid IN (?, ?)", oid, tables[to])
	}
}
