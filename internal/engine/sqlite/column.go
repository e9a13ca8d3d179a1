package sqlite

import (
	"modernc.org/libc"
	sqlite3 "modernc.org/sqlite/lib"
)

// Columns are counted from 0. Values are valid after a Step that returned true, names at
// any time. A number out of range gives NULL or "".

// ColumnCount returns the number of columns, 0 for a statement without result rows.
func (s *Stmt) ColumnCount() int { return s.columns }

// Registers returns how many values the statement can hold in memory at the same time.
func (s *Stmt) Registers() int {
	if s.h == 0 {
		return 0
	}
	return int(deref[sqlite3.TVdbe](s.h).FnMem)
}

// ColumnName returns the name of column i: its alias, or a name that SQLite chooses.
func (s *Stmt) ColumnName(i int) string {
	if s.h == 0 {
		return ""
	}
	return cString(sqlite3.Xsqlite3_column_name(s.c.tls, s.h, int32(i)))
}

// ColumnNames returns the names of all columns, nil for a statement without result rows.
func (s *Stmt) ColumnNames() (names []string) {
	for i := range s.columns {
		names = append(names, s.ColumnName(i))
	}
	return names
}

// ColumnDecltype returns the declared type of the table column behind column
// i, "" for an expression.
func (s *Stmt) ColumnDecltype(i int) string {
	if s.h == 0 {
		return ""
	}
	return cString(sqlite3.Xsqlite3_column_decltype(s.c.tls, s.h, int32(i)))
}

// ColumnType returns the storage class of column i of the current row.
func (s *Stmt) ColumnType(i int) Type {
	if s.h == 0 {
		return Null
	}
	return Type(sqlite3.Xsqlite3_column_type(s.c.tls, s.h, int32(i)))
}

// ColumnInt64 returns column i as an integer, converted if necessary.
func (s *Stmt) ColumnInt64(i int) int64 {
	if s.h == 0 {
		return 0
	}
	return sqlite3.Xsqlite3_column_int64(s.c.tls, s.h, int32(i))
}

// ColumnFloat returns column i as a floating-point number, converted if necessary.
func (s *Stmt) ColumnFloat(i int) float64 {
	if s.h == 0 {
		return 0
	}
	return sqlite3.Xsqlite3_column_double(s.c.tls, s.h, int32(i))
}

// ColumnText returns a copy of column i as text, converted if necessary.
func (s *Stmt) ColumnText(i int) string {
	if s.h == 0 {
		return ""
	}
	return string(textView(s.c.tls, sqlite3.Xsqlite3_column_value(s.c.tls, s.h, int32(i))))
}

// ColumnView returns the bytes of column i, a text or blob, without copying. The bytes
// are valid until the next Step, Reset or Finalize. Do not write them.
func (s *Stmt) ColumnView(i int) []byte {
	if s.h == 0 {
		return nil
	}
	p := sqlite3.Xsqlite3_column_blob(s.c.tls, s.h, int32(i))
	return cView(p, int(sqlite3.Xsqlite3_column_bytes(s.c.tls, s.h, int32(i))))
}

// Column returns column i as nil, int64, float64, string or []byte.
func (s *Stmt) Column(i int) any {
	if s.h == 0 {
		return nil
	}
	return valueOf(s.c.tls, sqlite3.Xsqlite3_column_value(s.c.tls, s.h, int32(i)))
}

// Row returns all columns of the current row.
func (s *Stmt) Row() []any {
	row := make([]any, s.columns)
	for i := range row {
		row[i] = s.Column(i)
	}
	return row
}

// valueOf copies an sqlite3_value as nil, int64, float64, string or []byte.
func valueOf(tls *libc.TLS, v uintptr) any {
	switch Type(sqlite3.Xsqlite3_value_type(tls, v)) {
	case Integer:
		return sqlite3.Xsqlite3_value_int64(tls, v)
	case Float:
		return sqlite3.Xsqlite3_value_double(tls, v)
	case Text:
		return string(textView(tls, v))
	case Blob:
		b := blobView(tls, v)
		return append(make([]byte, 0, len(b)), b...)
	}
	return nil
}

func blobView(tls *libc.TLS, v uintptr) []byte {
	p := sqlite3.Xsqlite3_value_blob(tls, v)
	return cView(p, int(sqlite3.Xsqlite3_value_bytes(tls, v)))
}

// textView returns a value as UTF-8 without copying. It reads UTF-8 texts in place, because
// sqlite3_value_text would copy the text to append a NUL.
func textView(tls *libc.TLS, v uintptr) []byte {
	if sqlite3.Xsqlite3_value_type(tls, v) == sqlite3.SQLITE_TEXT && sqlite3.Xsqlite3_value_encoding(tls, v) == sqlite3.SQLITE_UTF8 {
		return blobView(tls, v)
	}
	p := sqlite3.Xsqlite3_value_text(tls, v)
	return cView(p, int(sqlite3.Xsqlite3_value_bytes(tls, v)))
}
