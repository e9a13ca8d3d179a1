package importer

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// TestSampleDatabases imports the databases that people try first, such as Chinook and Northwind.
func TestSampleDatabases(t *testing.T) {
	dir := os.Getenv("AERGO_TESTDATA")
	if dir == "" {
		t.Skip("the sample databases are not part of this repository: set AERGO_TESTDATA to the folder that holds sql/*.sqlite.gz")
	}
	files, err := filepath.Glob(filepath.Join(dir, "sql", "*.sqlite.gz"))
	if err != nil || len(files) == 0 {
		t.Fatalf("%s holds no sql/*.sqlite.gz: %v", dir, err)
	}
	for _, file := range files {
		name := strings.TrimSuffix(filepath.Base(file), ".sqlite.gz")
		t.Run(name, func(t *testing.T) {
			packed, err := os.ReadFile(file)
			if err != nil {
				t.Fatal(err)
			}
			z, err := gzip.NewReader(bytes.NewReader(packed))
			if err != nil {
				t.Fatal(err)
			}
			data, err := io.ReadAll(z)
			if err != nil {
				t.Fatal(err)
			}
			path := filepath.Join(t.TempDir(), "file.sqlite") // judge expects this name
			if err := os.WriteFile(path, data, 0o600); err != nil {
				t.Fatal(err)
			}
			r, o := books(t)
			f := open(t, path, Options{})
			if _, err := f.Load(context.Background(), r, o); err != nil {
				t.Fatal(err)
			}
			for _, table := range f.Draft.Tables {
				judge(t, path, r, table)
			}
			if _, err := r.Verify(context.Background(), audit.Options{Full: true}); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestManyShortRows: calls are filled by gas as well as by bytes, so short rows do not run out of gas.
func TestManyShortRows(t *testing.T) {
	tier.Slow(t)
	var b strings.Builder
	b.WriteString("a,b\n")
	for i := range 20_000 {
		fmt.Fprintf(&b, "%d,%d\n", i, i*7919%1_000_003)
	}
	path := filepath.Join(t.TempDir(), "file.csv")
	if err := os.WriteFile(path, []byte(b.String()), 0o600); err != nil {
		t.Fatal(err)
	}
	r, o := books(t)
	if l, err := open(t, path, Options{}).Load(context.Background(), r, o); err != nil || l.Rows != 20_000 {
		t.Fatalf("%+v, %v", l, err)
	}
}

// TestBerka imports 30,200 transactions of a Czech bank (PKDD'99, Petr Berka and Marta Sochorova), and adds them up.
func TestBerka(t *testing.T) {
	dir := os.Getenv("AERGO_TESTDATA")
	if dir == "" {
		t.Skip("the real bank data is not part of this repository: set AERGO_TESTDATA to the folder that holds berka/trans_test.csv")
	}
	r, o := books(t)
	f := open(t, filepath.Join(dir, "berka", "trans_test.csv"), Options{Contract: "berka", Tables: []string{"trans"}})
	if _, err := f.Load(context.Background(), r, o); err != nil {
		t.Fatal(err)
	}
	if got := query(t, r, "SELECT sum(CASE type WHEN 'credit' THEN amount ELSE -amount END), count(*) FROM berka.trans"); got != "15012846.20 30200" {
		t.Errorf("total and count are %s", got)
	}
	sameAsCSV(t, r, f, filepath.Join(dir, "berka", "trans_test.csv"))
	for _, name := range []string{"account.csv", "client.csv", "disp.csv", "district.csv"} {
		f := open(t, filepath.Join(dir, "berka", name), Options{})
		if _, err := f.Load(context.Background(), r, o); err != nil {
			t.Fatal(err)
		}
		sameAsCSV(t, r, f, filepath.Join(dir, "berka", name))
	}
}

// sameAsCSV compares every cell of a table with what encoding/csv reads.
func sameAsCSV(t *testing.T, r *repo.Repository, f *File, path string) {
	t.Helper()
	data, err1 := os.ReadFile(path)
	in := csv.NewReader(bytes.NewReader(data))
	in.Comma = ';'
	lines, err2 := in.ReadAll()
	if err := errors.Join(err1, err2); err != nil {
		t.Fatal(err)
	}
	table, count := f.Draft.Tables[0], map[string]int{}
	for _, line := range lines[1:] {
		for i, v := range line {
			line[i] = sameDecimal(table, i, v)
		}
		count[strings.Join(line, ";")]++
	}
	for _, row := range rowsOf(t, r, f.Draft.Contract, table) {
		count[strings.Join(textRow(table, row[len(row)-len(lines[0]):]), ";")]--
	}
	for line, n := range count {
		if n != 0 {
			t.Fatalf("the file has this line %d times more than the table: %s", n, line)
		}
	}
}
