// Package workcopy keeps an ordinary SQLite file in a ledger, as Git keeps a working tree. The application goes on using the file
// with its own driver. The commands aergo track, aergo commit and aergo checkout call this package, and share its list of files.
//
// db is the *DB of package aergo, at github.com/aergo-git/aergo-git:
//
//	_, err := workcopy.Track(ctx, db, "app.db", workcopy.TrackOptions{})
//	_, err = workcopy.Commit(ctx, db, "app", workcopy.CommitOptions{Message: "Monday's orders"})
//	_, err = workcopy.Checkout(ctx, clone, "app", "van.db", workcopy.CheckoutOptions{})
//
// A CSV or TSV file, or a folder of them, can be a working copy too. Each file is a table, and comes back byte for byte.
//
// The ledger stores the file as a plain database, which has a name. In one folder a database has at most one working copy, for all
// branches. A merge or a sync changes only the ledger, so call [Update] after it. Update also moves the file to the branch of
// another DB. Do that before the application writes for that branch, so that its AUTOINCREMENT keys come from the branch's range.
//
// [Commit] and [Status] read a snapshot, so the application may go on writing. To write the file, Update and [Checkout] need it for
// themselves: close your connections first. They overwrite no uncommitted change, unless you set Force.
//
// If the application runs in your process, its driver must be modernc.org/sqlite, or its connections must be closed during every
// call. Two copies of SQLite in one process cancel each other's POSIX locks, which can corrupt the file.
//
// No call uses the network. In a clone, a commit waits for the next sync. The ledger needs a folder for the list of
// files, so one in memory is refused.
//
// Each call asks db for its branch once, and keeps none of its arguments. A closed db fails with repo.ErrClosed, and a
// cancelled context writes nothing. The hints of errors name commands, and each field of the options says which flag it stands for.
//
// docs/how-to/track-a-sqlite-file.md explains merges and limits.
package workcopy
