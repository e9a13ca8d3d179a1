package importer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// numbered opens a file with the rows from first to last. Each has a text of a length.
func numbered(t *testing.T, r *repo.Repository, first, last, length int) *File {
	t.Helper()
	var text strings.Builder
	text.WriteString("id,note\n")
	for id := first; id <= last; id++ {
		fmt.Fprintf(&text, "%d,%s\n", id, strings.Repeat("x", length))
	}
	path := filepath.Join(t.TempDir(), "file.csv")
	if err := os.WriteFile(path, []byte(text.String()), 0o600); err != nil {
		t.Fatal(err)
	}

	o := Options{Contract: "file", Key: []string{"id"}}
	if err := o.Target(t.Context(), r, "", path); err != nil {
		t.Fatal(err)
	}
	return open(t, path, o)
}

func mustLoad(t *testing.T, f *File, r *repo.Repository, o LoadOptions) Loaded {
	t.Helper()
	loaded, err := f.Load(t.Context(), r, o)
	if err != nil {
		t.Fatal(err)
	}
	return loaded
}

func TestAnInterruptedWholeImportLeavesNothing(t *testing.T) {
	t.Run("replace", func(t *testing.T) { interruptWholeImport(t, func(o *LoadOptions) { o.Other = Replace }) })
	t.Run("default", func(t *testing.T) { interruptWholeImport(t, func(*LoadOptions) {}) })
}

func interruptWholeImport(t *testing.T, choose func(*LoadOptions)) {
	r, o := books(t)
	choose(&o)
	mustLoad(t, numbered(t, r, 1, 200, 1), r, o)
	before, err := r.Ledger().Resolve("")
	if err != nil {
		t.Fatal(err)
	}

	f := numbered(t, r, 201, 203, 1)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	interrupted := o
	interrupted.Progress = func(int64) { cancel() } // the first block is stored by then
	loaded, err := f.Load(ctx, r, interrupted)
	if !errors.Is(err, context.Canceled) || loaded.Rows != 0 {
		t.Fatalf("%+v, %v", loaded, err)
	}
	if after, err := r.Ledger().Resolve(""); err != nil || after != before {
		t.Fatalf("the head has moved: %v", err)
	}
	if rows := rowsOf(t, r, "file", f.Draft.Tables[0]); len(rows) != 200 {
		t.Fatalf("%d rows after the interruption", len(rows))
	}

	loaded = mustLoad(t, f, r, o)
	isReplaced := loaded.Deleted == 200 && loaded.Blocks == 1
	if loaded.Rows != 3 || isReplaced != (o.Other == Replace) {
		t.Errorf("%+v", loaded)
	}
	if _, err := r.Verify(t.Context(), audit.Options{Full: true}); err != nil {
		t.Error(err)
	}
}

func TestRevertTakesOneImportWhole(t *testing.T) {
	const fillsACall = usualCall - emptyCall
	r, o := books(t)
	mustLoad(t, numbered(t, r, 1, 2, fillsACall), r, o)
	before, err := r.Ledger().Block("HEAD")
	if err != nil {
		t.Fatal(err)
	}
	f := numbered(t, r, 3, 3+callsInBlock, fillsACall)
	if loaded := mustLoad(t, f, r, o); loaded.Blocks != 2 {
		t.Fatalf("%+v", loaded)
	}

	const all = callsInBlock + 1
	first := fmt.Sprint("#", before.Number+1)
	for rev, rows := range map[string]int{"HEAD": all, first: all, "HEAD~1..HEAD": all, first + "..HEAD": 1} {
		res, err := r.Revert(t.Context(), o.Key, rev, repo.RevertOptions{DryRun: true})
		if err != nil {
			t.Fatal(err)
		}
		if res.Counts.Rows() != rows {
			t.Errorf("%s reverts %d rows", rev, res.Counts.Rows())
		}
	}
}

func TestAnImportThatReplacesIsWholeEvenIfResumable(t *testing.T) {
	r, o := books(t)
	const source = "DIALECT 2; CREATE TABLE file (id INTEGER PRIMARY KEY CHECK (id < 10), note TEXT);"
	if _, err := r.Deploy(t.Context(), o.Key, "", "file", source); err != nil {
		t.Fatal(err)
	}
	mustLoad(t, numbered(t, r, 1, 3, 1), r, o)

	o.Other, o.Resumable = Replace, true
	f := numbered(t, r, 9, 10, 1)
	if _, err := f.Load(t.Context(), r, o); !fault.Is(err, fault.CheckViolation) {
		t.Fatal(err)
	}
	if rows := rowsOf(t, r, "file", f.Draft.Tables[0]); len(rows) != 3 {
		t.Fatalf("%d rows are left", len(rows))
	}
	if loaded := mustLoad(t, numbered(t, r, 8, 9, 1), r, o); loaded.Blocks != 1 || loaded.Deleted != 3 {
		t.Errorf("%+v", loaded)
	}
}
