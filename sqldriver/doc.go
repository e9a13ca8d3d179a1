// Package sqldriver lets programs use a ledger through database/sql, with the driver
// name "aergo". With a key it also writes: each statement is signed and gets a block, as
// repo.Repository.Exec says.
//
// Import it if a framework wants a driver name and a data source, or if you have a repo.Repository. Most programs get their
// *sql.DB from package aergo, at github.com/aergo-git/aergo-git.
//
//	import _ "github.com/aergo-git/aergo-git/sqldriver"
//
//	db, err := sql.Open("aergo", "/path/to/ledger?branch=eu")
//	err = db.QueryRow("SELECT stock FROM shop.item WHERE sku = ?", "tea").Scan(&stock)
//
// A program that has the repository open already can share it:
//
//	db := sql.OpenDB(sqldriver.Connector(r, sqldriver.Options{Key: key}))
//	_, err := db.Exec("UPDATE shop.item SET price = ? WHERE sku = ?", 900, "tea")
//
// Such a DB has the tables of all contracts. With Options.Database it is one ordinary SQLite database instead: see "Plain databases".
//
// # Offline
//
// In a clone, give Connector the view [repo.Repository.Offline]. Writes then need no network: they are tried and stored, reads include them, and
// [repo.Repository.PushWork] sends them. Each replica generates the keys of identity columns and of AUTOINCREMENT in a range of its own, so
// they stay the same after the push. An INTEGER PRIMARY KEY without AUTOINCREMENT can get the same number in two replicas.
//
// # Data source
//
// The data source is the path of the folder with .aergo, or of an existing folder below it. After a
// question mark it may have these options:
//
//	branch=eu    read the head of this branch; without it, the DB stays on the branch that is
//	             current when it opens the ledger
//	at=main~10   read a revision. One that begins with # @ ~ or ^ is meant on the
//	             branch (branch=eu&at=~3 is eu~3), any other stands for itself
//	wait=2s      how long to wait for another process that has the ledger open
//	key=FILE     write, and sign with this key
//	locking=rows see "Row locks"; the other value is contracts
//
//	database=site            use this plain database
//	_pragma=foreign_keys(1)  see Options.Pragmas; it may be repeated
//	_txlock=immediate        see Options.Immediate
//	_time_format=modernc     see Options.TimeFormat
//
// Escape the options as in a URL's query: %20 for a space, %23 for #, which also works
// unescaped. All DBs that sql.Open returns for one ledger share it. The first connection opens it, and the last DB.Close closes it.
// Meanwhile no other process can open the ledger.
//
// # Consistency
//
// Each query reads the state at the head when the query begins, so two queries may read two states. Without row locks, all queries of a
// transaction (DB.Begin, any isolation level) read the same state and what the transaction itself has written. SAVEPOINT, RELEASE and
// ROLLBACK TO work in a transaction.
//
// A transaction waits for earlier ones that use the same contracts, so always end it. It may contain DDL, the clock and any query. It is signed as
// its statements if they can be replayed, and otherwise as the rows that it has changed. [repo.Transaction] says when others stop waiting for it.
//
// Commit fails with AG0444 if a row that the transaction has read has changed since: begin again.
//
// # Row locks
//
// With locking=rows or Options.Locking, transactions on different rows do not wait for each other. AERGO_LOCKING=rows in the environment
// does the same for every DB that does not choose. It has no effect on plain databases.
//
// Transactions then have PostgreSQL's isolation levels, which sql.TxOptions selects. The default is READ COMMITTED: each statement reads the
// newest state, and Commit does not check what the transaction has read. So if you compute a write from a query, end the query with FOR UPDATE,
// or use a higher level. NOWAIT and SKIP LOCKED work. After a serialization failure (AG0444) or a deadlock, roll back and begin again.
//
// # Scripts and row counts
//
// Exec runs all statements of a script, and stops at the first error. Neighbouring statements that read or write rows are signed
// as one call, so all of them take effect or none. A script may have BEGIN and COMMIT, but no transaction can outlast the script:
// use DB.Begin. RowsAffected is the number of rows that the last statement has matched, like SQLite's changes().
//
// # Values
//
// Columns give int64, float64, bool, string, []byte or nil. A DATE or TIMESTAMP gives a time.Time in UTC. A DECIMAL gives its
// text, which scans into a decimal.Decimal, a string or a float64.
//
// Arguments may also be any integer, a decimal.Decimal and a time.Duration. For an INTEGER column, a bool is 0 or 1, and a
// time.Time is milliseconds since 1970. Beside a text, a time.Time is refused (AG0136).
// A nil slice is NULL, but an empty BLOB for a NOT NULL column.
//
// Parameters are ?, ?1, or :name with
// sql.Named. Each parameter needs a value, and each value a parameter. An argument named
// time or height takes the place of the system's @time or @height. A prepared statement is
// checked when it runs.
//
// # Plain databases
//
// The first write creates a plain database. SQLite runs each statement as it is, so the sections above do not apply. Each COMMIT
// that has changed something is one signed transaction of row changes, and so is a write outside a transaction. A very large one is signed in
// parts that take effect together. The rights of the key are checked then.
//
// A time.Time is stored as text, and comes back from a column that is declared DATE, DATETIME or TIMESTAMP. SQLite compares these texts, so
// keep the format of the rows that you have. Options.TimeFormat selects it:
//
//	sqlite               2027-01-03 10:00:00.5+00:00       the default, and that of github.com/mattn/go-sqlite3
//	modernc              2027-01-03 10:00:00.5 +0000 UTC   the default of modernc.org/sqlite, which is time.Time.String
//	string_no_monotonic  2027-01-03 10:00:00.5 +0000 UTC   the same without a reading of the monotonic clock
//	datetime             2027-01-03 10:00:00
//
// Errors have SQLite's message. Foreign keys are off unless a PRAGMA turns them on. These things differ from a SQLite file:
//
//   - Transactions wait for their turn, as on contracts, unless they have sql.TxOptions.ReadOnly. One that reads first can lose its turn if it is slow, or
//     follows many that have only read. Its first write then fails with AG0444 if the database has changed. Options.Immediate prevents this.
//   - A merge or a sync waits up to 30 seconds for an open write transaction.
//   - A failed COMMIT ends the transaction. After OR ROLLBACK or an interrupted write, its statements fail until the program ends it.
//   - On another branch or clone, AUTOINCREMENT continues in a range of its own, also in a new table.
//   - ATTACH, VACUUM INTO and PRAGMAs that could damage the file are refused. VACUUM and setting journal_mode do nothing.
//   - A DB that only reads cannot write temporary tables either. A program cannot add functions or collations.
//
// A DB and a Connector are safe for concurrent use.
package sqldriver
