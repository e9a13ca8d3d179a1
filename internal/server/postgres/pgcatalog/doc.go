// Package pgcatalog has PostgreSQL's system catalogs for the schemas of a ledger, and the functions that read them.
//
//	pgschema.Schema -> model (OIDs and names) -> rows of a relation, on first use -> virtual table of an empty SQLite database
//
// A session gives [Catalog.Relation] and [Catalog.Functions] to the translator, and runs each statement that needs nothing of the ledger with [Catalog.Query].
//
// # Invariants
//
//   - The relations and their columns are those of PostgreSQL 15. A column of a type that package pgvalue lacks has the nearest one.
//   - A relation is empty if a ledger has no such objects. One whose rows we cannot tell, such as pg_locks, fails with SQLSTATE 0A000.
//   - The OID of an object depends only on its names, unless two collide.
//   - An open result keeps the rows with which it began.
package pgcatalog
