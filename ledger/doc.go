// Package ledger reads one ledger: its blocks with their contents, its branches and tags, its directory, and who may do what at
// a block.
//
// It is for programs that need single blocks, transactions or rights, such as an explorer. For queries and diffs, most programs
// start with package aergo, at github.com/aergo-git/aergo-git.
//
//	r, err := repo.Open("books", repo.Options{})
//	l := r.Ledger()
//	err = l.Log(ctx, "main", false, 10, func(e ledger.Entry) error { … })
//	block, err := l.Block("main~1")
//	tx, err := l.Transaction("f9c5f2b")
//	err = l.Diff(ctx, "main", "dev", func(d ledger.RowDiff) error { … })
//
// A Ledger takes no lock, has no key and moves no head. Several goroutines may use it at once, while package repo writes to the
// same store.
//
// Package audit verifies a ledger; package proof makes and judges proof files; package history gives queries the functions
// log(), txs(), events(), history(), blame() and diff(); package change builds changes of the directory for admins. The methods
// of access.go are for these packages and for repo.
package ledger
