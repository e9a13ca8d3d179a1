package csvfile

import "strings"

// This file names the SQL that people give in place of a table.

// isSQL tells whether a statement follows the comments at the beginning of a file. A CSV file may begin with a name that is an SQL keyword.
var isSQL = like(`(?is)^(\s+|(--|#[-# ]|rem |prompt |\\(restrict|connect|c|set|echo) )[^\n]*(\n|$)|/\*.*?\*/;?)*(` + strings.Join([]string{
	`create\s+(or\s+replace\s+)?(temp\w*\s+|unique\s+)?(table|database|schema|index|view|extension|type|sequence)\b`,
	`insert\s+(or\s+\w+\s+|ignore\s+)?into\b`,
	`insert\s+\[\w+\]\.`,
	`replace\s+into\b`,
	`begin(\s+transaction)?\s*;`,
	`start\s+transaction\s*;`,
	`pragma\s+\w+\s*[=;(]`,
	`drop\s+(table|database|schema|view)\b`,
	`alter\s+table\s+\S+\s+\w`,
	`lock\s+tables\s+\S+\s+write\b`,
	`set\s+[@\w.]+\s*(=|to\b)`,
	`set\s+(names\s+\S+[ \w']*;|(nocount|ansi_nulls|quoted_identifier|define)\s+(on|off)\b)`,
	`use\s+\S+\s*(;|\n\s*go\s)`,
	`if\s+((not\s+)?exists\s*\(\s*select\b|(object|db)_id\s*\()`,
	`copy\s+\S+\s*(\([^)]*\)\s*)?from\b`,
}, "|") + `)`)

// sqlWith matches SQL that has one of the marks of a database system.
func sqlWith(marks string) func([]byte) bool {
	hasMark := like(marks)
	return func(head []byte) bool { return isSQL(head) && hasMark(head) }
}

const (
	asCSV      = "Export each table as CSV, and import those files."
	fromSQLite = "sqlite3 dump.sqlite < FILE"
)

// dumps lists the dumps and database files that aergo import does not read. The first match names a file.
var dumps = []format{
	{with("PGDMP"), "an archive of pg_dump", "Write it as SQL, and import that: pg_restore -f dump.sql FILE"},
	{with("toc.dat\x00"), "a tar archive of pg_dump", "Write it as SQL, and import that: pg_restore -f dump.sql FILE"},
	{like(`^(TAPE|MSSQLBAK)[\x00-\x08]`), "a backup of SQL Server", "Restore it in SQL Server. " + asCSV},
	{like(`^\x00\x01\x00\x00Standard (Jet|ACE) DB`), "a database of Microsoft Access", "Export each table as xlsx or CSV, and import those files."},
	{like(`(?s)^.{2,8}DUCK[\x01-\x7f]\x00\x00`), "a database of DuckDB", `Write its tables as CSV, and import those files: duckdb FILE -c "EXPORT DATABASE 'tables'"`},

	{like(`^--\s+-- PostgreSQL database cluster dump\s`), "SQL",
		"It is what pg_dumpall writes, but aergo import reads a dump for one database: pg_dump DATABASE > dump.sql"},
	{like(`^(/\*M?!\d{5,6}|-- (MySQL|MariaDB) dump|-- phpMyAdmin SQL Dump)`), mysqlDump, fromMySQL},
	{sqlWith(`(?i)^PRAGMA foreign_keys=OFF;|\bsqlite_sequence\b|\bAUTOINCREMENT\b`), "the SQL of an SQLite database", "Make the database, and import that: " + fromSQLite},
	{sqlWith(`(?m)^(SET (client_encoding|standard_conforming_strings) |COPY .* FROM stdin;|-- PostgreSQL database dump)`), "SQL for PostgreSQL that does not begin as a dump of pg_dump does",
		"Run it in an empty database, and import the dump of that: psql -f FILE DATABASE && pg_dump DATABASE > dump.sql"},
	{sqlWith(`(?im)^GO\s*$|\[dbo\]|\bSET (ANSI_NULLS|NOCOUNT|IDENTITY_INSERT)\b`), "a script for SQL Server", "aergo import does not read this SQL. " + asCSV},
	{sqlWith(`(?im)/\*!\d{5}|\bENGINE ?= ?\w|\bAUTO_INCREMENT\b|\bLOCK TABLES\b|\bSET (@OLD_|SQL_MODE|FOREIGN_KEY_CHECKS)|^(--|#).*\b(MySQL|MariaDB)\b|(TABLE|INTO|EXISTS) \x60`), mysqlDump, fromMySQL},
	{sqlWith(`(?im)^REM INSERTING\b|\bSET DEFINE OFF\b|\bVARCHAR2\b`), "a script for Oracle", "aergo import does not read this SQL. " + asCSV},
	{isSQL, "SQL", "aergo import reads only the SQL that pg_dump and dolt dump write for one database. If this is the SQL of SQLite, import its database: " + fromSQLite},
}

const (
	mysqlDump = "a dump of MySQL or MariaDB"
	fromMySQL = "aergo import does not read this SQL. " + asCSV + " Or load it into Dolt with dolt sql < FILE, and import what dolt dump writes."
)
