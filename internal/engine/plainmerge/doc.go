// Package plainmerge merges three versions of a plain database, so that each change follows its row, column and table. The caller signs the
// result as an ordinary commit, so no verifier needs this package.
//
// A key does not identify a row in a SQLite file: VACUUM renumbers the rows of a table without a key, SQLite gives the key of a deleted row
// to the next one, and two sides give one number to different rows. Commits record no renames either.
//
//	merge.go           the steps of a merge
//	migrations.go      adds the columns to the base that both sides have got from one commit
//	renames.go         infers renamed tables and columns from their content
//	rename_history.go  finds in the commits the renames that later edits hide
//	reused_names.go    finds the renamed columns whose old names other columns have got
//	reused_tables.go   finds the archived tables whose names new tables have got
//	schema.go          merges the schemas, and matches each side's tables with the merged ones
//	columns.go         reads the rows of each side in the merged columns
//	identity.go        tells which rows of the three versions are one row
//	keyless.go         does that for the rows without a key
//	table_files.go     merges the lines that people have edited in CSV and TSV files
//	changed_keys.go    finds the rows whose primary key a side has updated
//	renumbered.go      does that for the rows that an earlier merge has renumbered
//	twins.go           finds those whose old number has an equal row
//	shared.go          does that for the new rows that both sides have got from one commit
//	kept.go            does that for the rows that both sides have kept against a deletion in the base
//	unmatched.go       asks about the new rows that the other side has probably had too
//	numbers.go         decides which rows stay, and under which numbers
//	equal_inserts.go   decides whether equal new rows of the two sides are one row
//	applied.go         lists a migration once in the table of its tool
//	joined.go          joins two new rows with one UNIQUE value, and finds them again in later merges
//	lost_keys.go       finds the cells that still have the key which a joined row has lost
//	cascades.go        keeps the rows that were deleted with one that stays
//	parents.go         keeps the deleted parents of a row that a choice keeps
//	children.go        lets children follow the key of their parent, and asks about new ones
//	picks.go           remembers what the earlier commits of a cherry-pick have done
//	backfill.go        tells the values that a migration has computed from edits
//	references.go      finds and translates the cells that have the number of another row
//	foreign_keys.go    matches children with their parents
//	suspects.go        finds the columns that look like references, and have neither a foreign key nor a rule
//	rules.go           applies the merge rules of the database
//	ruled_children.go  finds the parents whose children make a rule doubtful
//	cells.go           merges the cells of a row, and writes it
//	departures.go      tells the signer which rows of ours leave their keys
//	triggers.go        reads what triggers maintain
//	counters.go        finds the counters that do not fit the merged rows
//	recount.go         merges the counters
//	owners.go          lets the entries of an index follow their rows
//	indexes.go         brings full-text and R-tree indexes up to date
package plainmerge
