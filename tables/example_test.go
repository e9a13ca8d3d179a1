package tables_test

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/tables"
)

const (
	january  = "sku,price\ntea,4.00\nmug,9.50\n"
	february = "sku,price,stock\ntea,4.20,7\npot,21.00,2\n"
)

// The first file creates the database. The next one replaces its rows, and adds a column.
func ExampleImport() {
	db, dir, remove := openDB() // in a program: aergo.Open
	defer remove()
	ctx := context.Background()
	first, next := filepath.Join(dir, "january.csv"), filepath.Join(dir, "february.csv")
	check(os.WriteFile(first, []byte(january), 0o600))
	check(os.WriteFile(next, []byte(february), 0o600))

	o := tables.ImportOptions{Database: "shop", Tables: []string{"item"}, PrimaryKey: []string{"sku"}}
	done, err := tables.Import(ctx, db, first, o)
	check(err)
	fmt.Println(done.Database, done.Tables, done.Added, "added")

	o.Mode = tables.Replace
	done, err = tables.Import(ctx, db, next, o)
	check(err)
	fmt.Println(done.Added, "added,", done.Updated, "updated,", done.Deleted, "deleted")
	// Output:
	// shop [item] 2 added
	// 1 added, 1 updated, 1 deleted
}

func ExampleImportFrom() {
	db, _, remove := openDB()
	defer remove()
	ctx := context.Background()

	upload := strings.NewReader("invoice;due;amount\nA1;03/04/2026;1.200,50\n")
	_, err := tables.ImportFrom(ctx, db, "invoices.csv", upload, tables.ImportOptions{Format: tables.Format{DateOrder: "dmy"}, PrimaryKey: []string{"invoice"}})
	check(err)

	_, err = tables.ExportTo(ctx, db, "invoices.csv", os.Stdout, tables.ExportOptions{})
	check(err)
	// Output:
	// invoice,due,amount
	// A1,2026-04-03,1200.50
}

func ExampleExport() {
	db, dir, remove := openDB()
	defer remove()
	ctx := context.Background()
	must(tables.ImportFrom(ctx, db, "prices.csv", strings.NewReader(january), tables.ImportOptions{}))

	done, err := tables.Export(ctx, db, filepath.Join(dir, "prices.sqlite"), tables.ExportOptions{Database: "prices"})
	check(err)
	fmt.Println(done.Tables[0].Name, done.Tables[0].Rows)
	// Output: prices.prices 2
}
