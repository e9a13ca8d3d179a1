package archtest

import (
	"go/ast"
	"os"
	"path"
	"slices"
	"strings"
	"testing"
)

// TestExportedSignaturesNameNoInternalType holds that a program outside this module can name every type that the public packages
// hand out, and that go doc can show its members. The exceptions were released, and their list must not grow.
func TestExportedSignaturesNameNoInternalType(t *testing.T) {
	list, err := os.ReadFile("testdata/released_exceptions.txt")
	if err != nil {
		t.Fatal(err)
	}
	released := strings.Fields(string(list))

	for pkg, sources := range files(t) {
		if strings.Contains(pkg, "internal/") || sources[0].Name.Name == "main" {
			continue
		}
		for _, f := range sources {
			for name, signature := range exportedSignatures(f) {
				if namesInternalType(f, signature) && !slices.Contains(released, pkg+"."+name) {
					t.Errorf("%s.%s names a type of an internal package", pkg, name)
				}
			}
		}
	}
}

// exportedSignatures returns the types of a file's exported functions, methods, types and fields, by their names.
func exportedSignatures(f *ast.File) map[string]ast.Expr {
	found := map[string]ast.Expr{}
	for _, d := range f.Decls {
		switch d := d.(type) {
		case *ast.FuncDecl:
			name := d.Name.Name
			if d.Recv != nil {
				name = typeName(d.Recv.List[0].Type) + "." + name
			}
			if d.Name.IsExported() && ast.IsExported(name) {
				found[name] = d.Type
			}
		case *ast.GenDecl:
			for _, spec := range d.Specs {
				if declared, isType := spec.(*ast.TypeSpec); isType && declared.Name.IsExported() {
					addType(found, declared)
				}
			}
		}
	}
	return found
}

func addType(found map[string]ast.Expr, declared *ast.TypeSpec) {
	fields, isStruct := declared.Type.(*ast.StructType)
	if !isStruct {
		found[declared.Name.Name] = declared.Type
		return
	}
	for _, field := range fields.Fields.List {
		if embedded := typeName(field.Type); field.Names == nil && ast.IsExported(embedded) {
			found[declared.Name.Name+"."+embedded] = field.Type
		}
		for _, name := range field.Names {
			if name.IsExported() {
				found[declared.Name.Name+"."+name.Name] = field.Type
			}
		}
	}
}

// typeName returns the name of a receiver or of an embedded field.
func typeName(e ast.Expr) string {
	switch e := e.(type) {
	case *ast.Ident:
		return e.Name
	case *ast.SelectorExpr:
		return e.Sel.Name
	case *ast.StarExpr:
		return typeName(e.X)
	case *ast.IndexExpr:
		return typeName(e.X)
	}
	return ""
}

func namesInternalType(f *ast.File, signature ast.Expr) bool {
	isInternal := map[string]bool{}
	for _, imported := range f.Imports {
		full := strings.Trim(imported.Path.Value, `"`)
		name := path.Base(full)
		if imported.Name != nil {
			name = imported.Name.Name
		}
		isInternal[name] = strings.HasPrefix(full, module) && strings.Contains(full, "/internal/")
	}

	for node := range ast.Preorder(signature) {
		if selector, isQualified := node.(*ast.SelectorExpr); isQualified && isInternal[typeName(selector.X)] {
			return true
		}
	}
	return false
}
