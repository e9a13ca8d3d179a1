package repo_test

import (
	"encoding/binary"
	"hash/crc32"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/sqlite"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// falsify changes the tables of the shop in all working trees as somebody would who
// can write there, and leaves the sum that belongs to each file.
func (s *story) falsify(dir string, sql string) {
	s.Helper()
	files, err := filepath.Glob(filepath.Join(dir, ".aergo", "work", "*", "shop-*.db"))
	if err != nil || len(files) == 0 {
		s.Fatalf("no file of the shop: %v", err)
	}
	for _, path := range files {
		db, err := sqlite.Open(path, sqlite.Options{})
		if err != nil {
			s.Fatal(err)
		}
		if err := db.Exec(sql); err != nil {
			s.Fatal(err)
		}
		if err := db.Close(); err != nil {
			s.Fatal(err)
		}
		s.sum(path)
	}
}

func (s *story) sum(path string) {
	s.Helper()
	data, err := os.ReadFile(path)
	if err != nil {
		s.Fatal(err)
	}
	const stampAndLog = 80 // without a stamp, all pages are checked
	castagnoli := crc32.MakeTable(crc32.Castagnoli)
	sum := make([]byte, stampAndLog)
	for page := range slices.Chunk(data, sqlite.PageSize) {
		sum = binary.BigEndian.AppendUint32(sum, crc32.Checksum(page, castagnoli))
	}
	sum = binary.BigEndian.AppendUint32(sum, crc32.Checksum(sum, castagnoli))
	if err := os.WriteFile(path+"-sum", sum, 0o600); err != nil {
		s.Fatal(err)
	}
}

// hostile are ways to make a working tree show or do what the ledger does not say.
var hostile = map[string]string{
	"another value": "UPDATE item SET stock = 1000",
	"a new row":     "INSERT INTO item(sku, price, stock) VALUES ('gold', 1, 1000)",
	"a trigger":     "CREATE TRIGGER more AFTER UPDATE ON item BEGIN UPDATE item SET stock = 1000; END; UPDATE item SET stock = 1000",
	"a view":        "ALTER TABLE item RENAME TO items; CREATE VIEW item AS SELECT sku, price, 1000 AS stock FROM items",
}

func shopOfTwoBranches(t *testing.T) *story {
	s := begin(t, fixed(82))
	s.deploy("", "shop", shop)
	s.call("", "shop", "add_item", args{"sku": "tea", "price": int64(400), "stock": int64(10)})
	s.branch("eu")
	s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(3)})
	return s
}

func (s *story) wantStock() {
	s.Helper()
	for branch, want := range map[string]string{"main": "tea|10\n", "eu": "tea|7\n"} {
		if got := s.query(branch, "SELECT sku, stock FROM shop.item"); got != want {
			s.Errorf("%s shows %q, not %q", branch, got, want)
		}
	}
}

// After Verify no query shows a row that the ledger does not have, and no
// transaction meets one: on no branch.
func TestVerifyLeavesNoFalseRow(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for what, sql := range hostile {
		t.Run(what, func(t *testing.T) {
			s := shopOfTwoBranches(t)
			s.wantStock()
			s.reopen(func(dir string) { s.falsify(dir, sql) })
			if err := s.Close(); err != nil {
				t.Fatal(err)
			}
			untouched := s.o
			untouched.Untouched = true
			r, err := repo.Open(s.dir, untouched)
			if err != nil {
				t.Fatal(err)
			}
			s.Repository = r
			if report, err := s.Verify(ctx, audit.Options{}); err != nil || report.Unchecked == 0 { // it tells what it had to leave
				t.Errorf("%+v, %v", report, err)
			}
			s.wantStock()
			s.reopen(func(string) {})
			if report, err := s.Verify(ctx, audit.Options{}); err != nil || report.Renewed == 0 {
				t.Fatalf("%+v, %v", report, err)
			}
			s.wantStock()
			s.call("eu", "shop", "sell", args{"sku": "tea", "n": int64(7)})
			s.verify()
		})
	}
}

// A folder that was copied or moved may come from anybody: its tables are made
// anew before the first answer, once, and the caller hears why.
func TestTreesOfAnotherPlace(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	told := 0
	for what, move := range map[string]func(from, to string) error{
		"moved":  os.Rename,
		"copied": func(from, to string) error { return os.CopyFS(to, os.DirFS(from)) },
	} {
		for kind, sql := range hostile {
			t.Run(what+", "+kind, func(t *testing.T) {
				s := shopOfTwoBranches(t)
				s.wantStock()
				if err := s.Close(); err != nil {
					t.Fatal(err)
				}
				s.falsify(s.dir, sql)
				to := filepath.Join(t.TempDir(), "ledger")
				if err := move(s.dir, to); err != nil {
					t.Fatal(err)
				}
				s.dir, s.o.Slow = to, func(string) { told++ }
				for i, want := range []int{1, 0} {
					told = 0
					r, err := repo.Open(s.dir, s.o)
					if err != nil {
						t.Fatal(err)
					}
					s.Repository = r
					s.wantStock()
					if told != want {
						t.Errorf("opened %d times, told %d times why it takes longer", i+1, told)
					}
					if err := s.Close(); err != nil {
						t.Fatal(err)
					}
				}
			})
		}
	}
}

// A file that is none, or has a log beside it, is not opened, whatever its sum.
func TestForeignFilesBesideTrees(t *testing.T) {
	tier.Slow(t)
	for what, put := range map[string]func(path, elsewhere string) error{
		"a link": func(path, elsewhere string) error {
			if err := os.Rename(path, elsewhere); err != nil {
				return err
			}
			return os.Symlink(elsewhere, path)
		},
		"a link to nothing": func(path, elsewhere string) error {
			if err := os.Remove(path); err != nil {
				return err
			}
			return os.Symlink(elsewhere, path)
		},
		"a log":     func(path, _ string) error { return os.WriteFile(path+"-wal", []byte("frames"), 0o600) },
		"a journal": func(path, _ string) error { return os.WriteFile(path+"-journal", []byte("pages"), 0o600) },
	} {
		t.Run(what, func(t *testing.T) {
			s := shopOfTwoBranches(t)
			s.wantStock()
			elsewhere := filepath.Join(t.TempDir(), "elsewhere")
			s.reopen(func(dir string) {
				files, err := filepath.Glob(filepath.Join(dir, ".aergo", "work", "*", "shop-*.db"))
				if err != nil || len(files) == 0 {
					t.Fatalf("no file of the shop: %v", err)
				}
				s.falsify(dir, hostile["another value"])
				if err := put(files[0], elsewhere); err != nil {
					t.Fatal(err)
				}
				for _, other := range files[1:] {
					if err := os.Remove(other); err != nil { // or the false rows of this one would show
						t.Fatal(err)
					}
				}
			})
			before, _ := os.ReadFile(elsewhere)
			s.wantStock()
			if after, _ := os.ReadFile(elsewhere); string(after) != string(before) {
				t.Error("the file that the link leads to was written")
			}
		})
	}
}
