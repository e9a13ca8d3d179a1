// Package plaindb stores an ordinary SQLite database in the state map, and brings it back. Such a plain database has SQLite's own rules, and nothing in
// it is translated.
//
// Its source, which takes the place of a contract's, has the settings of the file and then the text of sqlite_schema:
//
//	PLAIN DATABASE;
//	PRAGMA user_version = 3;
//	CREATE TABLE post (id INTEGER PRIMARY KEY AUTOINCREMENT, title);
//
// [Parse] compiles a source to a [Schema]. A [Writer] makes a SQLite database equal to a [Version], and a [Comparison] finds what has changed in one.
//
// [CompareFile] finds the same with [Fingerprints] of the pages of a file, and reads only the rows on the pages that differ: see narrow.go.
//
// # Rows
//
// The key of a row is its primary key, or its rowid if the table has none. If a table has both, the rowid is the first value. A line ROWID KEY "name" in
// the source makes the rowid the key of a table whose primary key is NULL or too long in some row. cell.go has the values that are no cells.
//
// A virtual table has no rows of its own: the tables in which it keeps its data are stored like any other. See virtual.go for their merge, and
// sequence.go for AUTOINCREMENT. formula.go has what the linked SQLite computes again, and the application's SQLite may compute differently.
package plaindb
