// Package aergo embeds a SQLite database with Git's history in a Go program. You can branch it, merge it, clone it, write in a clone
// without a network, and prove a row to somebody else. Every change is signed. It needs no cgo and no server.
//
//	key, err := keys.LoadOrCreate("office.key")
//	db, err := aergo.Open(ctx, "office", aergo.Options{Key: key, Team: true})
//	defer db.Close()
//	app := db.Database("app") // a *sql.DB
//	_, err = app.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS note (id INTEGER PRIMARY KEY AUTOINCREMENT, body TEXT)")
//
// A [DB] is one branch of a ledger, with the key that signs for you.
//
//   - [DB.Database] is an ordinary SQLite database, on which existing code, GORM and goose work unchanged.
//   - [DB.Branch], [DB.DiffBranch], [DB.Diff], [DB.Merge], [DB.Log] and [DB.Revert] work as in Git.
//   - [DB.Handler] serves the ledger, and [DB.Grant] admits others. They clone it with [Options].Remote, and call [DB.Sync].
//     A clone with the role [Admin] can also run migrations.
//   - [DB.Verify] checks the history, [DB.Backup] saves it, and [Restore] brings it back.
//   - [DB.SQL] reads and writes the tables of contracts, which [DB.Migrate] installs. A contract is a .sql file with tables, and
//     perhaps with actions and roles. A merge runs its statements again, so that two sales add up.
//   - [DB.Changes] follows the new blocks, and [DB.Prove] proves a row.
//
// Package tables imports and exports CSV files and workbooks, and package workcopy tracks a SQLite file.
//
// # Rules
//
// A nil error means that everything has happened. A merge or a sync that leaves anything out returns an error, and its result
// says what is missing. Test errors with [errors.Is] and [ErrConflict] or its siblings. [Hint] says what to do next.
//
// Values are copied, so you can reuse a slice as soon as a method has returned. A closed DB refuses everything. A DB stays on its
// branch, whatever aergo switch does in its folder. A method whose context is cancelled already writes nothing.
//
// A write is on disk when it returns. Many goroutines may use one DB.
//
// # Revisions
//
// A revision is a branch, a tag or the id of a block, and "main~2" is two changes before the head of main. The empty revision
// is the branch of the DB. A query of [DB.SQL] reads another revision with AS OF:
//
//	SELECT price FROM shop.item AS OF 'main~2'
package aergo
