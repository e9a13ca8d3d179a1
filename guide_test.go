package aergo_test

import (
	"context"
	"errors"
	"fmt"
	"go/ast"
	"go/doc"
	"go/parser"
	"go/token"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	osexec "os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
)

// blocksOf returns the blocks of code of a page.
func blocksOf(page, language string) (blocks []string) {
	pattern := regexp.MustCompile("(?s)```" + language + "\n(.*?)```")
	for _, match := range pattern.FindAllStringSubmatch(string(must(os.ReadFile(page))), -1) {
		blocks = append(blocks, match[1])
	}
	return blocks
}

func TestTheProgramOfTheReadme(t *testing.T) {
	program := blocksOf("README.md", "go")[0]
	if lines := strings.Count(program, "\n"); lines > 30 {
		t.Errorf("the program has %d lines", lines)
	}
	file := filepath.Join(t.TempDir(), "main.go")
	check(os.WriteFile(file, []byte(program), 0o600))

	out, err := osexec.Command("go", "run", file).CombinedOutput()
	if err != nil || string(out) != "2\n" {
		t.Errorf("%v: %s", err, out)
	}
}

// Every exported name is promised for ever, so a new one needs a reason.
func TestThePackageIsSmallAndDocumented(t *testing.T) {
	positions := token.NewFileSet()
	var sources []*ast.File
	for _, name := range must(filepath.Glob("*.go")) {
		sources = append(sources, must(parser.ParseFile(positions, name, nil, parser.ParseComments)))
	}
	pkg := must(doc.NewFromFiles(positions, sources, "aergo"))

	functions, values := pkg.Funcs, pkg.Vars
	for _, declared := range pkg.Types {
		functions = slices.Concat(functions, declared.Funcs, declared.Methods)
		values = append(values, declared.Consts...)
	}
	names := len(pkg.Types) + len(functions)
	for _, group := range values {
		names += len(group.Names)
	}
	if names > 77 {
		t.Errorf("the package has %d exported names", names)
	}
	for _, f := range functions {
		if f.Doc == "" {
			t.Errorf("%s has no comment", f.Name)
		}
	}
}

func TestGuideHasTheLinesOfThePages(t *testing.T) {
	source := strings.ReplaceAll(string(must(os.ReadFile("guide_test.go"))), "show(", "fmt.Println(")
	for _, page := range []string{"how-to/embed.md", "how-to/embed-sync.md", "how-to/embed-restore.md", "how-to/embed-contract.md", "reference/library.md"} {
		rest := source
		for line := range strings.Lines(strings.Join(blocksOf("docs/"+page, "go"), "")) {
			var isThere bool
			if _, rest, isThere = strings.Cut(rest, strings.TrimSpace(line)); !isThere {
				t.Fatalf("TestGuide lacks this line of %s: %s", page, line)
			}
		}
	}
}

// connectTo returns a client that reaches a handler under any host name.
func connectTo(t *testing.T, handler http.Handler) *http.Client {
	server := httptest.NewTLSServer(handler)
	t.Cleanup(server.Close)
	transport := server.Client().Transport.(*http.Transport)
	transport.TLSClientConfig.ServerName = "127.0.0.1"
	transport.DialContext = func(context.Context, string, string) (net.Conn, error) {
		return net.Dial("tcp", server.Listener.Addr().String())
	}
	return server.Client()
}

func TestGuide(t *testing.T) {
	schema := files("shop.sql", blocksOf("docs/how-to/embed-contract.md", "sql")[0])
	t.Chdir(t.TempDir())
	mux, vanKey := http.NewServeMux(), must(keys.New(nil))
	vanPublicKey := keys.PublicLine(vanKey, "van")
	stock, last, shown := 0, "", ""
	show := func(values ...any) { shown += fmt.Sprintln(values...) }
	save := func(id string, _ []aergo.Change, _ []aergo.Event) error {
		last = id
		return errors.New("one block is enough")
	}

	key, err := keys.LoadOrCreate("office.key")
	check(err)
	db, err := aergo.Open(ctx, "office", aergo.Options{Key: key})
	check(err)
	defer db.Close()

	app := db.Database("app", "foreign_keys = ON")
	_, err = app.ExecContext(ctx, "CREATE TABLE IF NOT EXISTS item (sku TEXT PRIMARY KEY, price INTEGER NOT NULL)")
	check(err)
	_, err = app.ExecContext(ctx, "INSERT INTO item VALUES (?, ?) ON CONFLICT DO NOTHING", "tea", 400)
	check(err)

	spring, err := db.Branch(ctx, "spring")
	check(err)
	_, err = spring.Database("app").ExecContext(ctx, "CREATE INDEX by_price ON item (price); UPDATE item SET price = 450")
	check(err)
	_, err = app.ExecContext(ctx, "UPDATE item SET price = 420")
	check(err)

	diff, err := db.DiffBranch(ctx, "spring")
	check(err)
	show(diff.Schema) // [app: + index by_price]
	for change, err := range diff.Rows {
		show(change.Table, change.Old["price"], change.New["price"], err) // app.item 400 450 <nil>
	}

	merged, err := db.Merge(ctx, "spring", func(c aergo.Conflict) aergo.Choice {
		if c.Column != "price" {
			return aergo.Choice{} // undecided
		}
		return c.Set(max(c.Ours["price"].(int64), c.Theirs["price"].(int64)))
	})
	check(err)
	wantValue(t, app, "450", "SELECT price FROM item")

	before := shown
	for entry, err := range db.Log(ctx, "main") {
		show(entry.ID, entry.Time, entry.Signers, entry.Writes, err)
	}
	if log := strings.TrimPrefix(shown, before); !strings.HasPrefix(log, merged.Block) {
		t.Errorf("the log does not begin with the merge:\n%s", log)
	}
	shown = before
	conflicts, err := db.Revert(ctx, merged.Block)
	check(err)
	wantValue(t, app, "420", "SELECT price FROM item")

	mux.Handle("/ledger/", db.Handler("office.example"))
	err = db.Grant(ctx, vanPublicKey, aergo.Editor)
	check(err)

	client := connectTo(t, mux)
	van, err := aergo.Open(ctx, "van", aergo.Options{Key: vanKey, Remote: "https://office.example/ledger", HTTPClient: client})
	check(err)
	defer van.Close()
	_, err = van.Database("app").ExecContext(ctx, "INSERT INTO item VALUES (?, ?)", "rice", 250)
	check(err)
	synced, err := van.Sync(ctx)
	check(err)

	err = db.AcceptMergeRules(ctx, "app")
	check(err)

	err = db.Grant(ctx, vanPublicKey, aergo.Admin)
	check(err)
	_, err = van.Sync(ctx)
	check(err)
	_, err = van.Database("app").ExecContext(ctx, "ALTER TABLE item ADD COLUMN note TEXT")
	check(err)

	err = db.Verify(ctx)
	check(err)

	file, err := os.Create("office.bundle")
	check(err)
	defer file.Close()
	err = db.Backup(ctx, file)
	check(err)
	err = file.Sync()
	check(err)

	err = aergo.Restore(ctx, "restored", file)
	check(err)
	restored, err := aergo.Open(ctx, "restored", aergo.Options{Key: key})
	check(err)
	defer restored.Close()
	err = restored.Resume(ctx)
	check(err)
	wantValue(t, restored.Database("app"), "670", "SELECT sum(price) FROM item")

	err = db.Migrate(ctx, schema)
	check(err)

	_, err = db.SQL().ExecContext(ctx, "INSERT INTO shop.item VALUES (?, ?, ?)", "tea", 400, 10)
	check(err)
	_, err = db.SQL().ExecContext(ctx, "CALL shop.sell(?, ?)", "tea", 2)
	check(err)
	err = db.SQL().QueryRowContext(ctx, "SELECT stock FROM shop.item AS OF 'main~1'").Scan(&stock)
	check(err)

	for block, err := range db.Changes(ctx, last) {
		if err != nil || save(block.ID, block.Changes, block.Events) != nil {
			break
		}
	}

	proof, err := db.Prove(ctx, "shop.item", "tea")
	check(err)
	proven, err := aergo.VerifyProof(proof, db.ID())
	check(err)

	_, err = db.SQL().ExecContext(ctx, "CALL shop.sell(?, ?)", "tea", 1000)
	isRefused, advice := errors.Is(err, aergo.ErrRefused), aergo.Hint(err)

	show(stock, conflicts, synced.Delivered, last != "", proven.Row, isRefused, advice)
	if want := "[app: + index by_price]\napp.item 400 450 <nil>\n10 [] 1 true map[price:400 sku:tea stock:8] true \n"; shown != want {
		t.Errorf("got:\n%swant:\n%s", shown, want)
	}
}
