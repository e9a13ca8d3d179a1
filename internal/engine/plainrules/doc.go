// Package plainrules has the merge rules of plain databases. A rule says what an application means by a column, where its schema cannot:
//
//	note.updated_at  MAX                    of two times, keep the later one
//	note.view_count  DELTA                  add the changes of both sides
//	note.list_id     REFERENCES list (id)   follow that row, as a foreign key would
//	list.id          RENUMBER               keep two new rows that have one number
//
// [Propose] derives rules from the names and types of columns. None of them applies until somebody accepts it.
//
// The accepted rules of the database app are rows of a second plain database, app_merge_rules. So they replicate, branch and merge as any
// rows do, and stay out of the application's file. [Load] reads them, and [Change] writes them. Package plainmerge applies them, and its
// result is signed as an ordinary commit. So no verifier needs this package.
package plainrules
