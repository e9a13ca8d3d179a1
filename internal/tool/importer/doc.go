// Package importer drafts a contract from a table in CSV, xlsx or JSON, an SQLite database or a dump of PostgreSQL or Dolt, and loads the rows as
// signed calls.
//
//	file, err := importer.Open(ctx, "orders.csv", importer.Options{})  // reads all rows
//	fmt.Print(file.Draft.Source())                                    // the contract, yours to change
//	loaded, err := file.Load(ctx, repository, importer.LoadOptions{Key: key})  // reads it again
//	err = file.Close()
//
// docs/how-to/import-your-data.md says what becomes of the values and of the schema. A row of the file goes
// this way:
//
//   - sheetSource, sqliteSource or dumpSource reads it as cells. matchHeader says which deployed column gets which field.
//   - Table.observeRow collects statistics of the values, and Column.inferType decides the column types
//     (Column.chooseType in dialect 1).
//   - Column.store converts the values, and Table.fit adapts that to a deployed contract. File.planChange
//     finds the columns that this contract must add or widen, and changes its key.
//   - Table.restore undoes what a download or a spreadsheet program has done to an export.
//   - File.plan decides whether the table has the row already, by its key (byKey) or by its values (byValues).
//   - differ keeps it for Table.Diff if it is among the first changes, and Table.fillLacking adds the values that the file lacks.
//   - sender sends it, while another goroutine executes the calls before it.
//
// Groups divides several files among their contracts. The files of one contract are read like the sheets of a workbook, and Files.Load
// writes all contracts as one unit. File.orderTables puts parents first. Where calls cannot write the rows, as for a computed default, a
// rowWriter runs their statements in a transaction.
//
// The definitions in a dump of PostgreSQL go to the parser and the translator of the SQL port. In dialect 2, dumpSource.addRules adds the checks,
// defaults, generated columns, indexes and views that these can translate, and that all rows of the dump obey.
//
// A draft that has triggers, or foreign keys between tables that refer to each other, is deployed twice:
// without them before the rows, and complete after the rows, when the deploy checks all rows.
//
// # Invariants
//
//   - Draft.Notes lists everything that the draft leaves out or changes.
//   - No value is rounded or cut, and no time zone is dropped or assumed.
//   - Load writes nothing until the whole file was read and every row fits the limits of a
//     contract. It skips rows that the table has. So a repeated import changes nothing, an
//     interrupted import continues, and rows that were reverted or deleted come back.
//   - The draft gets no constraint that only reflects the rows of this file: the next file must
//     load.
//   - The importer writes neither the file nor anything beside it, and holds no whole file in memory but a workbook, or JSON that is one object.
package importer
