// Package sqldriver lets programs use a ledger through database/sql, with the driver
// name "aergo". With a key it also writes: each statement is signed and gets a block, as
// repo.Repository.Exec says.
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
// # Data source
//
// The data source is the path of the folder with .aergo, or of a folder below it. After a
// question mark it may have these options:
//
//	branch=eu    read the head of this branch instead of the current one
//	at=main~10   read a revision. One that begins with # @ ~ or ^ is meant on the
//	             branch (branch=eu&at=~3 is eu~3), any other stands for itself
//	wait=2s      how long to wait for another process that has the ledger open
//	key=FILE     write, and sign with this key
//
// Escape the options as in a URL's query: %20 for a space, %23 for #, which also works
// unescaped. The first connection opens the ledger, and DB.Close closes it. Meanwhile no
// other process can open the ledger.
//
// # Consistency
//
// Each query reads the state at the head when the query begins, so two queries may read two states. In a transaction (DB.Begin,
// any isolation level) all queries read the same state and what the transaction itself has written. A transaction blocks nobody.
// Commit fails with AG0444 if a row that the transaction has read has changed since: begin again.
//
// SAVEPOINT, RELEASE and ROLLBACK TO work in a transaction. CREATE, ALTER and DROP do not.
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
// time.Time is milliseconds since 1970. A time.Time is refused beside a text (AG0136).
//
// Parameters are ?, ?1, or :name with
// sql.Named. Each parameter needs a value, and each value a parameter. An argument named
// time or height takes the place of the system's @time or @height. A prepared statement is
// checked when it runs.
//
// A DB and a Connector are safe for concurrent use.
package sqldriver
