package compiler

import (
	"io/fs"
	"os"
	"path"
	"reflect"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/sqlcontract/internal/ir"
)

// compareLoaded fails unless Load gives a compiled contract again, apart from its work.
func compareLoaded(t *testing.T, want *ir.Contract) {
	t.Helper()
	got, err := Load(want.Name, want.Source)
	if err != nil {
		t.Fatalf("loading: %v\n%s", err, want.Source)
	}
	ir.CompilationOf(got).Work = Work(want, nil)
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("the loaded contract differs from the compiled one:\n%s", want.Source)
	}
}

func TestLoadEqualsCompileForTheProjectsContracts(t *testing.T) {
	project := os.DirFS("../../..")
	compared := 0
	err := fs.WalkDir(project, ".", func(name string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(name) != ".sql" {
			return err
		}
		source, err := fs.ReadFile(project, name)
		if err != nil || aergosql.DialectOf(string(source)) < 2 {
			return err
		}
		if want, err := compile("app", string(source), options{dialect: 2}); err == nil { // some files show mistakes
			compareLoaded(t, want)
			compared++
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if compared < 3 {
		t.Errorf("only %d contracts were compared", compared)
	}
}

func TestLoadPreparesCodeThatNeedsUniqueIndexes(t *testing.T) {
	statements := []string{
		"CREATE TABLE item (id INTEGER PRIMARY KEY, sku TEXT UNIQUE, code TEXT, sold INTEGER);",
		"CREATE UNIQUE INDEX item_code ON item (code);",
		"CREATE TABLE sale (sku TEXT REFERENCES item (sku), code TEXT REFERENCES item (code), PRIMARY KEY (sku, code));",
		"CREATE VIEW best AS SELECT sku FROM item WHERE sold > 9;",
		"CREATE TRIGGER counted AFTER INSERT ON sale BEGIN UPDATE item SET sold = sold + 1 WHERE sku = new.sku; END;",
		`CREATE ACTION sell(:sku TEXT, :code TEXT) PUBLIC AS BEGIN
		   INSERT INTO item VALUES (1, :sku, :code, 1) ON CONFLICT (sku) DO UPDATE SET sold = sold + 1 ON CONFLICT (code) DO NOTHING;
		   INSERT INTO sale VALUES (:sku, :code);
		 END;`,
	}

	want, err := Compile("app", sourceOf(statements))
	if err != nil {
		t.Fatal(err)
	}
	compareLoaded(t, want)
}
