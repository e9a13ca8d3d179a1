// Package archtest holds the rules of the house as tests: which package may
// import which, and what an exported signature may name.
package archtest

import (
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"sort"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/aergo-git/aergo-git/"

// allowed lists, for each package, the packages of ours that it may import.
// internal/fault, internal/durable, internal/health, internal/jsontext and internal/lists are open to all. A package that is not listed fails the test:
// a new room gets its place here first.
var allowed = map[string]string{
	"internal/fault":         "",
	"internal/fair":          "",
	"internal/durable":       "",
	"internal/health":        "",
	"internal/wake":          "",
	"internal/lists":         "",
	"internal/jsontext":      "",
	"internal/seed":          "",
	"internal/wire":          "",
	"internal/consensus":     "",
	"internal/sign":          "internal/wire",
	"objectstore":            "internal/wire",
	"files":                  "objectstore",
	"objectstore/bucket":     "objectstore",
	"objectstore/storetest":  "objectstore",
	"internal/prolly":        "objectstore internal/wire",
	"internal/sqlite":        "",
	"internal/wasm":          "",
	"internal/function":      "internal/wasm",
	"internal/sqltype":       "internal/aergosql",
	"internal/aergosql":      "",
	"internal/sqlfunc":       "internal/sqlite",
	"internal/ledgertest":    "internal/sign",
	"branch":                 "objectstore internal/sign internal/wire",
	"dd":                     "internal/prolly objectstore internal/sign internal/wire",
	"internal/evm":           "internal/wasm internal/wire",
	"internal/evm/evmtest":   "internal/evm internal/wire",
	"internal/foreign":       "internal/consensus dd branch internal/prolly objectstore internal/sign internal/wire",
	"sqlcontract":            "internal/evm internal/function internal/wasm internal/foreign internal/prolly objectstore internal/sign internal/sqlfunc internal/aergosql internal/sqlite internal/wire",
	"merge":                  "sqlcontract branch internal/prolly objectstore internal/wire",
	"states":                 "sqlcontract branch internal/prolly objectstore",
	"keys":                   "objectstore internal/sign",
	"ledger":                 "states merge sqlcontract dd branch internal/prolly objectstore internal/sign internal/wire",
	"internal/council":       "internal/consensus ledger dd branch objectstore internal/sign internal/wire",
	"ledger/audit":           "internal/evm internal/council request ledger merge sqlcontract dd branch internal/prolly objectstore internal/wire",
	"internal/format0":       "dd",
	"ledger/proof":           "internal/format0 internal/foreign files internal/council internal/consensus ledger sqlcontract dd branch internal/prolly objectstore internal/sign internal/wire",
	"ledger/history":         "ledger sqlcontract dd branch internal/prolly objectstore internal/wire",
	"ledger/change":          "ledger sqlcontract dd branch internal/prolly objectstore internal/sign internal/wire",
	"sync":                   "dd branch objectstore internal/fair internal/sign internal/wire",
	"request":                "ledger merge sqlcontract dd branch objectstore internal/fair internal/sign internal/wire",
	"internal/seat":          "internal/council internal/consensus internal/evm internal/fair internal/wake sync request ledger/audit ledger sqlcontract dd branch objectstore internal/wire",
	"repo":                   "internal/format0 files internal/seat internal/evm internal/council internal/wake internal/fair sync request ledger/change ledger/history ledger/proof ledger/audit ledger keys states merge sqlcontract dd branch internal/prolly objectstore internal/sign internal/aergosql internal/wire",
	"aergofs":                "repo request ledger files sqlcontract internal/aergosql",
	"internal/bridge":        "repo sync ledger/proof ledger sqlcontract objectstore",
	"internal/sqltest":       "internal/foreign internal/prolly internal/sign internal/wire branch repo keys dd sqlcontract objectstore internal/aergosql",
	"internal/csvfile":       "",
	"internal/importer":      "internal/csvfile repo sqlcontract internal/aergosql internal/sqlite",
	"internal/sqlsession":    "repo sqlcontract objectstore internal/aergosql",
	"sqldriver":              "internal/sqlsession repo sqlcontract keys",
	"internal/record":        "repo request ledger/proof ledger/audit ledger sqlcontract dd objectstore",
	"internal/token":         "",
	"internal/hook":          "",
	"internal/hook/wasmtest": "",
	"internal/preview":       "repo ledger branch objectstore",
	"internal/gateway":       "internal/preview internal/token internal/fair repo sync request ledger sqlcontract keys branch objectstore",
	"internal/logintest":     "",
	"internal/login":         "internal/token repo keys dd objectstore",
	"internal/postgres":      "internal/sqltype ledger/history internal/sqlsession internal/gateway internal/preview internal/token internal/fair internal/record internal/sqlfunc internal/aergosql internal/sqlite repo request ledger sqlcontract keys branch objectstore",
	"internal/members":       "sync objectstore internal/fair internal/sign internal/wire",
	"internal/server":        "internal/fair",
	"internal/api":           "internal/gateway internal/council internal/preview internal/fair internal/record repo sync request ledger/proof ledger sqlcontract keys dd objectstore internal/sign",
	"internal/gitgate":       "internal/gateway internal/fair internal/record repo sync ledger sqlcontract keys dd branch internal/prolly objectstore internal/sign internal/wire",
	"internal/web":           "internal/gateway internal/horde internal/council aergofs clients internal/login internal/fair internal/record repo sync request ledger/history ledger/proof ledger sqlcontract keys objectstore internal/aergosql",
	"clients":                "",
	"internal/dav":           "aergofs files internal/gateway internal/fair internal/record repo sync request ledger sqlcontract keys objectstore",
	"internal/host":          "internal/gateway repo sync keys dd branch objectstore objectstore/bucket internal/fair internal/sign internal/wire",
	"internal/horde":         "internal/host internal/hook internal/token internal/sign repo sync ledger/change ledger sqlcontract keys dd branch objectstore",
	"internal/cli":           "*",
	"internal/cli/templates": "",
	"internal/sim":           "internal/horde internal/host internal/bridge internal/cli/templates repo sync keys objectstore",
	"cmd/aergo-sim":          "internal/sim",
	"cmd/aergo-git":          "internal/cli",
	"cmd/aergo":              "internal/cli",
	"bench":                  "*",
}

// files yields every Go file of the module that is not a test, with its
// package's path inside the module. It reads the tree in this process: a test
// that shells out would be cached over changes.
func files(t *testing.T) map[string][]*ast.File {
	t.Helper()
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	found := map[string][]*ast.File{}
	set := token.NewFileSet()
	err = filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		rel, _ := filepath.Rel(root, path)
		if d.IsDir() {
			if name := d.Name(); rel != "." && (strings.HasPrefix(name, ".") || name == "testdata") || rel == "examples" {
				return filepath.SkipDir
			}
			if _, err := os.Stat(filepath.Join(path, "go.mod")); err == nil && rel != "." { // a module of its own
				return filepath.SkipDir
			}
			return nil
		}
		if !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
			return nil
		}
		src, err := os.ReadFile(path)
		if err != nil {
			return err
		}
		f, err := parser.ParseFile(set, path, src, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		dir := filepath.ToSlash(filepath.Dir(rel))
		found[dir] = append(found[dir], f)
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	if len(found) < 5 {
		t.Fatalf("found %d packages only: this test reads the wrong tree", len(found))
	}
	return found
}

func TestImportDirection(t *testing.T) {
	for pkg, list := range files(t) {
		rule, ok := allowed[pkg]
		if !ok {
			t.Errorf("package %s has no place in the house yet: add it to allowed", pkg)
			continue
		}
		may := map[string]bool{"internal/fault": true, "internal/durable": true, "internal/health": true, "internal/jsontext": true, "internal/lists": true}
		for _, p := range strings.Fields(rule) {
			may[p] = true
		}
		for _, f := range list {
			for _, imp := range f.Imports {
				path, err := strconv.Unquote(imp.Path.Value)
				if err != nil {
					t.Fatal(err)
				}
				if path == "C" {
					t.Errorf("%s imports C: the binary is free of cgo", pkg)
				}
				if path == module+"internal/sim" && pkg != "cmd/aergo-sim" && pkg != "bench" {
					t.Errorf("%s imports the simulator, which the command must not link", pkg)
				}
				if rest, ours := strings.CutPrefix(path, module); ours && !may["*"] && !may[rest] {
					t.Errorf("%s imports %s, which the house does not allow", pkg, rest)
				}
			}
		}
	}
}

// go-ethereum has another licence, so only the folder evm may need it.
func TestTheBinaryHasNoEthereum(t *testing.T) {
	data, err := os.ReadFile("../../go.mod")
	if err != nil || strings.Contains(string(data), "ethereum") || strings.Contains(string(data), module+"evm") {
		t.Errorf("go.mod requires the EVM, or cannot be read: %v", err)
	}
}

// drawn is a line of the table in docs/ARCHITECTURE.md.
var drawn = regexp.MustCompile(`(?m)^    ([a-z0-9/-]+) +-> (.*)$`)

// TestArchitectureTellsImports holds that the page for newcomers has the table above.
func TestArchitectureTellsImports(t *testing.T) {
	page, err := os.ReadFile("../../docs/ARCHITECTURE.md")
	if err != nil {
		t.Fatal(err)
	}
	told := map[string]string{}
	for _, m := range drawn.FindAllStringSubmatch(string(page), -1) {
		told[m[1]] = strings.NewReplacer("nothing of ours", "", "everything", "*").Replace(m[2])
	}
	for pkg, list := range allowed {
		if name := strings.TrimPrefix(pkg, "internal/"); strings.ReplaceAll(list, "internal/", "") != told[name] {
			t.Errorf("docs/ARCHITECTURE.md says %s -> %s, the house allows %s", name, told[name], list)
		}
	}
}

// TestExportedSignaturesNameNoInternalType holds that a program outside this
// module can name every type that the public packages hand out.
func TestExportedSignaturesNameNoInternalType(t *testing.T) {
	public := []string{"objectstore", "files", "branch", "dd", "sqlcontract", "states", "merge", "keys", "ledger", "ledger/audit", "ledger/proof", "ledger/history", "ledger/change", "sync", "request", "repo", "aergofs", "sqldriver"}
	all := files(t)
	for _, pkg := range public {
		for _, f := range all[pkg] {
			internal := map[string]string{}
			for _, imp := range f.Imports {
				path, _ := strconv.Unquote(imp.Path.Value)
				if rest, ok := strings.CutPrefix(path, module+"internal/"); ok {
					name := filepath.Base(rest)
					if imp.Name != nil {
						name = imp.Name.Name
					}
					internal[name] = rest
				}
			}
			report := func(what string, n ast.Node) {
				ast.Inspect(n, func(n ast.Node) bool {
					if sel, ok := n.(*ast.SelectorExpr); ok {
						if id, ok := sel.X.(*ast.Ident); ok && internal[id.Name] != "" && !excused[what] {
							t.Errorf("%s: %s names %s.%s of an internal package", pkg, what, id.Name, sel.Sel.Name)
						}
					}
					return true
				})
			}
			for _, d := range f.Decls {
				switch d := d.(type) {
				case *ast.FuncDecl:
					if d.Name.IsExported() && exportedReceiver(d) {
						report(d.Name.Name, d.Type)
					}
				case *ast.GenDecl:
					for _, s := range d.Specs {
						ts, ok := s.(*ast.TypeSpec)
						if !ok || !ts.Name.IsExported() {
							continue
						}
						if st, ok := ts.Type.(*ast.StructType); ok {
							for _, field := range st.Fields.List {
								for _, n := range field.Names {
									if n.IsExported() {
										report(ts.Name.Name+"."+n.Name, field.Type)
									}
								}
							}
							continue
						}
						report(ts.Name.Name, ts.Type)
					}
				}
			}
		}
	}
}

// excused are fields whose internal type behaves as the plain map it is, and what
// only the packages beside use.
var excused = map[string]bool{"Header.Extensions": true, "Genesis.Extensions": true, "Nodes": true, "MayChoose": true, "PresentKeys": true}

func exportedReceiver(d *ast.FuncDecl) bool {
	if d.Recv == nil {
		return true
	}
	name := ""
	ast.Inspect(d.Recv.List[0].Type, func(n ast.Node) bool {
		if id, ok := n.(*ast.Ident); ok && name == "" {
			name = id.Name
		}
		return true
	})
	return ast.IsExported(name)
}

// TestSizes keeps rooms readable: a file over 600 lines is two ideas.
func TestSizes(t *testing.T) {
	root, _ := filepath.Abs("../..")
	var long []string
	for _, dir := range []string{"repo", "aergofs", "request", "ledger", "keys", "branch", "dd", "merge", "sqlcontract", "states", "objectstore", "sqldriver", "internal", "cmd"} {
		_ = filepath.WalkDir(filepath.Join(root, dir), func(path string, d fs.DirEntry, err error) error {
			if err != nil || d.IsDir() || !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go") {
				return nil
			}
			b, err := os.ReadFile(path)
			if err == nil && strings.Count(string(b), "\n") > 600 {
				rel, _ := filepath.Rel(root, path)
				long = append(long, rel)
			}
			return nil
		})
	}
	sort.Strings(long)
	if len(long) > 0 {
		t.Errorf("files over 600 lines: %s", strings.Join(long, " "))
	}
}
