package archtest

import (
	"go/ast"
	"regexp"
	"strings"
	"testing"
)

// readsUnicodeTables matches the functions of the standard library whose results change with its version of Unicode.
// The control characters and the spaces have not changed.
var readsUnicodeTables = regexp.MustCompile(
	`^((strings|bytes)\.(To(Lower|Upper|Title)|EqualFold)|unicode\.(To.*|In|SimpleFold|Is(|Digit|Graphic|Letter|Lower|Mark|Number|Print|Punct|Symbol|Title|Upper)))$`)

// TestBlocksDoNotDependOnGosUnicode follows all imports of the packages that run and check a block.
func TestBlocksDoNotDependOnGosUnicode(t *testing.T) {
	all := files(t)
	for pkg := range linkedBy(all, "sqlcontract", "dd", "branch", "files") {
		if pkg == "internal/base/unicode15" {
			continue
		}
		for _, f := range all[pkg] {
			for node := range ast.Preorder(f) {
				if name := qualifiedName(node); readsUnicodeTables.MatchString(name) {
					t.Errorf("%s: the result of %s changes with Go; use package unicode15", positions.Position(node.Pos()), name)
				}
			}
		}
	}
}

// linkedBy returns the given packages, and those of this module that they import directly or indirectly.
func linkedBy(all map[string][]*ast.File, packages ...string) map[string]bool {
	linked := map[string]bool{}
	for len(packages) > 0 {
		pkg := packages[0]
		packages = packages[1:]
		if linked[pkg] {
			continue
		}
		linked[pkg] = true

		for _, f := range all[pkg] {
			for _, imp := range f.Imports {
				if path, isOurs := strings.CutPrefix(strings.Trim(imp.Path.Value, `"`), module); isOurs {
					packages = append(packages, path)
				}
			}
		}
	}
	return linked
}

// qualifiedName returns a name such as strings.ToLower, or "" if the node is something else.
func qualifiedName(node ast.Node) string {
	selector, isSelector := node.(*ast.SelectorExpr)
	if !isSelector {
		return ""
	}
	pkg, isName := selector.X.(*ast.Ident)
	if !isName {
		return ""
	}
	return pkg.Name + "." + selector.Sel.Name
}
