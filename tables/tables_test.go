package tables_test

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/tables"
)

func importItems(ctx context.Context, db tables.DB, text string, mode tables.Mode) (tables.Imported, error) {
	o := tables.ImportOptions{Database: "shop", Tables: []string{"item"}, PrimaryKey: []string{"sku"}, Mode: mode}
	return tables.ImportFrom(ctx, db, "items.csv", strings.NewReader(text), o)
}

func wantCSV(t *testing.T, db tables.DB, at, want string) {
	t.Helper()
	var out strings.Builder
	_, err := tables.ExportTo(t.Context(), db, "out.csv", &out, tables.ExportOptions{At: at})
	if got := strings.ReplaceAll(out.String(), "\r", ""); err != nil || got != want {
		t.Errorf("the export at %q is %q, want %q: %v", at, got, want, err)
	}
}

func inMemory(t *testing.T) testDB {
	key := must(keys.New(nil))
	r := must(repo.InMemory(key, repo.Options{}))
	t.Cleanup(func() { check(r.Close()) })
	return testDB{r, key, "main"}
}

func TestEachExportImportsAgain(t *testing.T) {
	db := inMemory(t)
	must(importItems(t.Context(), db, january, tables.Refuse))
	for _, format := range []string{"csv", "jsonl", "xlsx", "sqlite"} {
		path := filepath.Join(t.TempDir(), "item."+format)
		must(tables.Export(t.Context(), db, path, tables.ExportOptions{}))
		done, err := tables.Import(t.Context(), db, path, tables.ImportOptions{Database: "shop"})
		if err != nil || done.Unchanged != 2 || done.Added != 0 {
			t.Errorf("%s: %+v, %v", format, done, err)
		}
	}
}

// switching makes another branch current whenever it is asked for its key, which is after the plan of an import.
type switching struct {
	testDB
	to string
}

func (db *switching) Key() crypto.Signer {
	check(db.r.Switch(db.to))
	db.branch = db.to
	return db.key
}

func TestTheBranchIsFixedAndNeedNotBeCurrent(t *testing.T) {
	main := inMemory(t)
	must(importItems(t.Context(), main, "sku,n\na,1\n", tables.Refuse))
	draft, before := main.newBranch("draft"), main.head()

	must(importItems(t.Context(), &switching{draft, "main"}, "sku,n\nb,2\n", tables.Refuse))
	if main.head() != before {
		t.Error("the import has written to main")
	}
	wantCSV(t, draft, "", "sku,n\na,1\nb,2\n")
	wantCSV(t, draft, "HEAD", "sku,n\na,1\nb,2\n")
	wantCSV(t, draft, "HEAD~1", "sku,n\na,1\n")
	wantCSV(t, draft, "main", "sku,n\na,1\n")
}

func TestACloneNeedsNoNetwork(t *testing.T) {
	office, _, remove := openDB()
	defer remove()
	van := office.cloneOffline()
	defer van.r.Close()
	before := van.head()

	for _, text := range []string{"sku,n\na,1\n", "sku,n\na,2\nb,3\n"} {
		done, err := importItems(t.Context(), van, text, tables.Update)
		if err != nil || !done.Waiting || done.Added != 1 {
			t.Fatalf("%+v, %v", done, err)
		}
		wantCSV(t, van, "", text)
	}
	if van.head() != before {
		t.Error("the clone has made a block")
	}
}

func TestAnExportDoesNotOmitWaitingWork(t *testing.T) {
	ctx := t.Context()
	office, _, remove := openDB()
	defer remove()
	van := office.cloneOffline()
	defer van.r.Close()
	must(importItems(ctx, van, "sku,n\na,1\n", tables.Update))

	// The office makes a contract of the same name, so the van's import can no longer run.
	office.r = must(repo.Open(office.r.Dir(), repo.Options{}))
	must(importItems(ctx, office, "sku,colour\nb,red\n", tables.Update))
	check(office.r.Close())
	source := must(repo.OpenFolder(office.r.Dir(), van.key, repo.Options{}))
	defer source.Close()
	check(must(van.r.Fetch(ctx, source, repo.FetchOptions{})).Err())

	_, err := tables.ExportTo(ctx, van, "out.csv", io.Discard, tables.ExportOptions{})
	if err == nil || !strings.Contains(err.Error(), "would lack") {
		t.Errorf("the export ends with %v", err)
	}
	wantCSV(t, van, "main~0", "sku,colour\nb,red\n")
}

func TestAFailedImportWritesNothing(t *testing.T) {
	db := inMemory(t)
	must(importItems(t.Context(), db, january, tables.Refuse))
	before := db.head()
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()

	const more = "sku,price\ncup,1.00\n"
	fails := func(ctx context.Context, what string, want error, db tables.DB, text string, o tables.ImportOptions) {
		o.Database, o.Tables = cmp.Or(o.Database, "shop"), []string{"item"}
		if _, err := tables.ImportFrom(ctx, db, "items.csv", strings.NewReader(text), o); !errors.Is(err, want) {
			t.Errorf("%s: got %v, want %v", what, err, want)
		}
	}
	fails(cancelled, "cancelled", context.Canceled, db, more, tables.ImportOptions{})
	fails(t.Context(), "no key", repo.ErrInvalid, testDB{db.r, nil, "main"}, more, tables.ImportOptions{})
	fails(t.Context(), "other values", repo.ErrDuplicate, db, more+"tea,5.00\n", tables.ImportOptions{})
	fails(t.Context(), "name", repo.ErrInvalid, db, more, tables.ImportOptions{Database: "Shop"})
	fails(t.Context(), "mode", repo.ErrInvalid, db, more, tables.ImportOptions{Mode: 9})
	fails(t.Context(), "decimal mark", repo.ErrInvalid, db, more, tables.ImportOptions{Format: tables.Format{DecimalMark: 'x'}})
	fails(t.Context(), "date order", repo.ErrInvalid, db, more, tables.ImportOptions{Format: tables.Format{DateOrder: "dym"}})
	fails(t.Context(), "branch", repo.ErrNotFound, testDB{db.r, db.key, "nowhere"}, more, tables.ImportOptions{})
	if db.head() != before {
		t.Errorf("the table has %s", db.rows("SELECT * FROM shop.item"))
	}
}

func TestAFailedExportLeavesTheFolderAsItWas(t *testing.T) {
	db, dir := inMemory(t), t.TempDir()
	must(importItems(t.Context(), db, january, tables.Refuse))
	kept := filepath.Join(dir, "kept.csv")
	check(os.WriteFile(kept, []byte("mine"), 0o600))
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()

	if _, err := tables.Export(t.Context(), db, kept, tables.ExportOptions{}); !errors.Is(err, repo.ErrInvalid) {
		t.Errorf("an existing file: %v", err)
	}
	if _, err := tables.Export(cancelled, db, filepath.Join(dir, "a.csv"), tables.ExportOptions{}); !errors.Is(err, context.Canceled) {
		t.Errorf("cancelled: %v", err)
	}
	if _, err := tables.Export(t.Context(), db, filepath.Join(dir, "all"), tables.ExportOptions{Tables: []string{"none"}}); err == nil {
		t.Error("a table that does not exist was exported")
	}
	if len(must(os.ReadDir(dir))) != 1 || string(must(os.ReadFile(kept))) != "mine" {
		t.Errorf("the folder has %v", must(os.ReadDir(dir)))
	}
}

func TestValuesAreCopied(t *testing.T) {
	db := inMemory(t)
	o := tables.ImportOptions{Database: "shop", Tables: []string{"Item"}, PrimaryKey: []string{"SKU"}}
	done := must(tables.ImportFrom(t.Context(), db, "a.csv", strings.NewReader("SKU,n\na,1\n"), o))
	if o.Tables[0] != "Item" || o.PrimaryKey[0] != "SKU" {
		t.Errorf("the import has changed its options: %+v", o)
	}
	o.Tables[0] = "other"
	if done.Tables[0] != "item" {
		t.Errorf("the result has the tables %v", done.Tables)
	}
}

func TestAClosedDBRefuses(t *testing.T) {
	db := inMemory(t)
	check(db.r.Close())
	if _, err := importItems(t.Context(), db, january, tables.Refuse); !errors.Is(err, repo.ErrClosed) {
		t.Errorf("import: %v", err)
	}
	if _, err := tables.Export(t.Context(), db, filepath.Join(t.TempDir(), "a.csv"), tables.ExportOptions{}); !errors.Is(err, repo.ErrClosed) {
		t.Errorf("export: %v", err)
	}
}
