// Package tabletext keeps CSV and TSV files in a plain database, and writes them again byte for byte. docs/formats/table-files.md describes
// what it stores.
//
// [Apply] returns the version that has some files, and [Write] returns a file of a version. Neither touches a disk or a ledger. Each file is
// an ordinary table, so SQL, the pages and the merger need nothing else:
//
//   - The headers are the names of the columns, and a cell is stored without its quotes and padding.
//   - The rowid of a row is its position. Positions have wide gaps, so a new line changes no other row.
//   - All else is in the layout table. A row of that is never updated, so two branches cannot conflict there.
//
// # Invariants
//
//   - If Apply accepts a file, Write returns the same bytes.
//   - Applying what Write returns changes nothing, whatever SQL and merges have done to the version.
//
// # Files
//
//	apply.go        applies several files as one change
//	draft.go        reads and checks one file
//	columns.go      matches its headers with the columns, and gives these their types
//	match.go        finds the lines that have not changed
//	key.go          chooses its key
//	keyless.go      matches the lines of a file without a key with the rows
//	positions.go    gives the lines their positions
//	blank_lines.go  does the same for blank lines
//	edits.go        turns a draft into changes of rows
//	describe.go     finds the facts of its layout
//	stored.go       reads a file from a version
//	write.go        writes it
//	layout.go       the layout table
//	style.go        how a value is spelled
//	names.go        the names of tables and columns
package tabletext
