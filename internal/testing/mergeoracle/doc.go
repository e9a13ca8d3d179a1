// Package mergeoracle tests that merges and pushes lose nobody's work. It has only tests. Run many histories with make merges.
//
// In a random history, people edit one table on two or three branches, pay each other, and merge, pull, rebase and cherry-pick. Each
// row and column has an identity that survives renames and reused keys, and each written value is a token that occurs only once.
//
// The model records what people meant: which facts a unit of work wrote, and which facts its author saw and removed. A branch must
// show every fact of its units that none of them has removed. The model never runs a statement again and knows no order of units,
// because a model of replay would share the faults of replay.
//
// # Deployments
//
// A history is played in a folder, in clones of a served ledger, or in clones of a ledger on a host. In the last two, another machine makes
// the blocks of main, so edits, merges, cherry-picks and choices reach it as requests over HTTP. An edit in the clone that has the branches is
// delivered at once.
//
// In most of these histories, two more clones edit main without fetching, and then push. For the model, the waiting work of a clone is a
// branch, and its push is a merge into main. A clone may also fetch and go on editing, if it then shows its own work and the new blocks. All
// clones sign with one key, because only the owner of a contract may change its schema.
//
// A host runs on the real clock, so its histories have other block ids in each run.
//
// # What is checked
//
//   - A stop, a preview and an aborted merge change nothing.
//   - Each token is on its own row and column, unless somebody who saw it has removed it, or a choice has given it up.
//     A removed token stays removed.
//   - A unit takes effect once or not at all. Additions sum, a migration converts a value once, and payments create no money.
//   - Every choice that a conflict offers finishes the merge, and gives the chosen values.
//   - Few merges stop although no intentions collide.
//   - A push without conflicts leaves no edit in its clone. After a push, the clone shows main.
//   - The ledger passes full verification.
//
// The calls of actions keep their verdicts in every merge. A cell is not checked for the rest of its history once a choice has changed it
// that holds on one branch only: one in a cherry-pick, or one about a whole unit.
//
// # Tracked files
//
// The files file_*_test.go play histories of a tracked SQLite file in a folder, with merges, rebases and cherry-picks among two or three
// branches. The machine's sqlite3 makes every edit, and reads every result. The tables have reused INTEGER PRIMARY KEYs with a child table,
// AUTOINCREMENT, a text key or no key, and may have FTS5 indexes and an R-tree. People add, rename and drop columns, rename and rebuild
// tables, run VACUUM, and run one migration on several branches.
//
// The checks of stops, tokens, choices and the ledger are those above. In addition, each bill belongs to its own customer, sqlite3 passes
// integrity_check and foreign_key_check, and each index finds what a scan finds. Two rows with one key are a reason to stop. The keys of
// AUTOINCREMENT come from random ranges, so they differ in each run.
//
// Further histories have no foreign key. Merge rules then say that a bill refers to its customer, and that new rows with one number both stay.
// In others, people delete rows by mistake before an edit, and revert or restore them. That must change the result of no merge.
//
// # Related tables
//
// The files shop_*_test.go play histories of a shop. It has a UNIQUE column, foreign keys with CASCADE, SET NULL and RESTRICT, a foreign key
// within a primary key, a MERGE RULE, and triggers that keep a total, assign a cell and add audit rows.
//
// Two branches edit rows, upsert, and change or swap keys. They also migrate and revert. A transaction may write several tables.
// Each row stores its identity in a column that nobody edits.
//
// The branches are joined by a merge in each direction, a rebase, a cherry-pick and a push. A join that asks is
// played twice, so that each side wins all choices once. These laws are checked:
//
//   - Each row exists once, and has its own parent and the values that people gave it. A collision needs a question.
//   - A trigger counts once, and a change cancels with its revert.
//   - A stop changes nothing, the offered choices finish the join, and they hold.
//   - Merging again, or back, asks nothing and gives the same rows.
//
// Needless questions are counted, but have no bound.
// A failure is shortened to a script that runs in an empty folder. known_test.go lists the histories that are known to fail.
//
// # New rows
//
// new_rows_test.go lets main and two branches or clones insert rows with colliding numbers and UNIQUE values, and keeps both each time. It
// does so in a contract, and in a plain database with foreign keys or with merge rules. Each child must end under its own parent.
//
// # Reverted calls
//
// reverted_calls_test.go lets two sides sell items, often in equal quantities, and revert sales or reverts. After each way of joining them, and
// after merging again or back, the stock must follow from the sales that are in effect.
//
// # Settings
//
//	AERGO_HISTORIES=5000     plays so many histories in a folder, of a tracked file and of the shop, and a fifth as many in each other deployment
//	AERGO_SEED=7             plays only this history, and logs its commands; -run MergesLoseNoWork/host chooses folder, server or host,
//	                         -run MergesOfFiles a tracked file, and -run Shops the shop, which logs only its failures
//	AERGO_NEEDLESS=1         fails at each needless stop, to show its history
//	AERGO_LATER_RELEASES=DIR lets DIR/bin/aergo verify every tenth ledger; make merges builds that program
package mergeoracle
