// Package tables imports files into the tables of a ledger, and exports tables as files. The commands aergo import and aergo export
// call it. It is a package of its own, so that only its users link the readers of spreadsheets and dumps.
//
// db is the *DB of package aergo, at github.com/aergo-git/aergo-git:
//
//	done, err := tables.Import(ctx, db, "prices.xlsx", tables.ImportOptions{})
//	done, err = tables.Import(ctx, db, "march.xlsx", tables.ImportOptions{Database: "prices", Mode: tables.Replace})
//	_, err = tables.Export(ctx, db, "prices.sqlite", tables.ExportOptions{Database: "prices"})
//
// [ImportFrom] and [ExportTo] do the same with a reader and a writer. All four work on a ledger in memory, and in a clone
// without a network. There an import waits for the next sync, and an export includes the work that waits.
//
// Each call asks db for its branch once, and keeps none of its arguments. A closed db fails with repo.ErrClosed, and a
// cancelled context writes nothing. Errors match the classes of package repo. Their hints name flags of the commands, and the
// fields of the options say which flag they stand for.
//
// docs/how-to/import-your-data.md says what becomes of values, types and keys.
package tables
