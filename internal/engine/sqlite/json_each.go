package sqlite

import (
	"sync"
	"unsafe"

	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// SQLite's json_each writes an array or an object as text each time that a statement names the column value. An import names it once for each
// cell of a row. So each connection gets a copy of that module which keeps the last such text. Programs, steps and results stay the same.

const (
	jsonValueColumn = sqlite3.JEACH_VALUE
	jsonSubtype     = sqlite3.JSON_SUBTYPE

	// maxKeptJSON is the longest text that is kept, in bytes. It is below largeAllocation, so BoundMemory counts neither way of making it.
	maxKeptJSON = 16 << 10
)

// jsonEachModule is the module json_each of one connection. It is in C memory.
type jsonEachModule struct {
	sqlite3.Tsqlite3_module
	base uintptr // SQLite's module
	conn uintptr
}

// keptJSON is the column value at the current row of a cursor.
type keptJSON struct {
	cursor uintptr // 0 if nothing is kept
	text   []byte
}

// builtinJSONEach returns SQLite's module, which is static, or 0 if it was not found. SQLite shows it only to a connection that has used it.
var builtinJSONEach = sync.OnceValue(func() uintptr {
	m, err := newMemory()
	if err != nil {
		return 0
	}
	defer m.close()
	name, err := m.newString(":memory:")
	if err != nil {
		return 0
	}
	defer m.free(name)
	sql, err := m.newString("SELECT 1 FROM json_each(1)")
	if err != nil {
		return 0
	}
	defer m.free(sql)

	rc := sqlite3.Xsqlite3_open_v2(m.tls, name, m.out, sqlite3.SQLITE_OPEN_READWRITE|sqlite3.SQLITE_OPEN_NOMUTEX, 0)
	db := *deref[uintptr](m.out)
	defer sqlite3.Xsqlite3_close_v2(m.tls, db)
	if rc != sqlite3.SQLITE_OK || sqlite3.Xsqlite3_exec(m.tls, db, sql, 0, 0, 0) != sqlite3.SQLITE_OK {
		return 0
	}

	for at := deref[sqlite3.Tsqlite3](db).FaModule.Ffirst; at != 0; at = deref[sqlite3.THashElem](at).Fnext {
		module := deref[sqlite3.TModule](deref[sqlite3.THashElem](at).Fdata)
		if cString(module.FzName) == "json_each" {
			return module.FpModule
		}
	}
	return 0
})

// wrapJSONEach gives a new connection its own module json_each.
func (c *Conn) wrapJSONEach() error {
	base := builtinJSONEach()
	if base == 0 {
		return nil // the connection uses SQLite's module, which gives the same results
	}
	name, err := c.newString("json_each")
	if err != nil {
		return err
	}
	defer c.free(name)
	at := c.malloc(int(unsafe.Sizeof(jsonEachModule{})))
	if at == 0 {
		return errNoMemory
	}
	c.owned = append(c.owned, at)

	m := deref[jsonEachModule](at)
	*m = jsonEachModule{Tsqlite3_module: *deref[sqlite3.Tsqlite3_module](base), base: base, conn: address(c)}
	m.FxFilter = cFunc(jsonEachFilter)
	m.FxNext = cFunc(jsonEachNext)
	m.FxColumn = cFunc(jsonEachColumn)
	if rc := sqlite3.Xsqlite3_create_module(c.tls, c.db, name, at, 0); rc != sqlite3.SQLITE_OK {
		return c.fail(rc)
	}
	return nil
}

// jsonEachOf returns SQLite's module, and what the connection of a cursor keeps.
func jsonEachOf(cursor uintptr) (*sqlite3.Tsqlite3_module, *keptJSON) {
	table := deref[sqlite3.Tsqlite3_vtab](deref[sqlite3.Tsqlite3_vtab_cursor](cursor).FpVtab)
	m := deref[jsonEachModule](table.FpModule)
	return deref[sqlite3.Tsqlite3_module](m.base), &deref[Conn](m.conn).json
}

// jsonEachFilter begins every use of a cursor, so a new cursor at the address of a closed one never gets that one's text.
func jsonEachFilter(tls *libc.TLS, cursor uintptr, plan int32, planText uintptr, argc int32, argv uintptr) int32 {
	base, kept := jsonEachOf(cursor)
	kept.cursor = 0
	return goFunc[func(*libc.TLS, uintptr, int32, uintptr, int32, uintptr) int32](base.FxFilter)(tls, cursor, plan, planText, argc, argv)
}

func jsonEachNext(tls *libc.TLS, cursor uintptr) int32 {
	base, kept := jsonEachOf(cursor)
	kept.cursor = 0
	return goFunc[func(*libc.TLS, uintptr) int32](base.FxNext)(tls, cursor)
}

func jsonEachColumn(tls *libc.TLS, cursor, ctx uintptr, column int32) int32 {
	base, kept := jsonEachOf(cursor)
	if column == jsonValueColumn && kept.cursor == cursor {
		sqlite3.Xsqlite3_result_text64(tls, ctx, address(&kept.text[0]), uint64(len(kept.text)), sqlite3.SQLITE_TRANSIENT, sqlite3.SQLITE_UTF8)
		sqlite3.Xsqlite3_result_subtype(tls, ctx, jsonSubtype)
		return sqlite3.SQLITE_OK
	}

	rc := goFunc[func(*libc.TLS, uintptr, uintptr, int32) int32](base.FxColumn)(tls, cursor, ctx, column)
	result := deref[sqlite3.Tsqlite3_context](ctx)
	if column == jsonValueColumn && rc == sqlite3.SQLITE_OK && result.FisError == 0 {
		kept.take(tls, cursor, result.FpOut)
	}
	return rc
}

// take keeps a value if it is the short text of an array or an object.
func (k *keptJSON) take(tls *libc.TLS, cursor, value uintptr) {
	isJSON := sqlite3.Xsqlite3_value_type(tls, value) == sqlite3.SQLITE_TEXT && sqlite3.Xsqlite3_value_subtype(tls, value) == jsonSubtype
	v := deref[sqlite3.TMem](value) // the functions that return its bytes would change its flags
	if isJSON && v.Fenc == sqlite3.SQLITE_UTF8 && v.Fn > 0 && v.Fn <= maxKeptJSON {
		k.cursor = cursor
		k.text = append(k.text[:0], cView(v.Fz, int(v.Fn))...)
	}
}
