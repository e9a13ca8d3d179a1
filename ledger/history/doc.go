// Package history gives queries the functions on the history of a revision: log(), txs(), events(), history(), blame(), diff()
// and the tables of the directory. docs/reference/history.md describes them for users. Bisect finds the call that changed the
// answer of a query. RowLog lists the changes of rows, and RowEntry.Authors follows a merged value to the call that wrote it.
//
// Import it to bisect or to follow a row from Go. Most programs call these functions in SQL, through package aergo, at
// github.com/aergo-git/aergo-git.
package history
