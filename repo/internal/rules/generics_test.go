package rules_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// cheapGenerics are small, and each occurs once.
var cheapGenerics = []string{"os.dirInfo]", "commit.entry]"}

// TestRepositoryLeadsToNoGenericMethods holds that a package which mentions a Repository does not compile generic methods
// again. Package opaque explains why it would, and has the remedy.
func TestRepositoryLeadsToNoGenericMethods(t *testing.T) {
	seen := map[reflect.Type]bool{}
	var visit func(typ reflect.Type, path string)
	visit = func(typ reflect.Type, path string) {
		if seen[typ] {
			return
		}
		seen[typ] = true

		isCheap := slices.ContainsFunc(cheapGenerics, func(end string) bool { return strings.HasSuffix(typ.Name(), end) })
		if hasGenericMethods(typ) && !isCheap {
			t.Errorf("%s has the type %s", path, typ)
			return
		}
		for step, next := range typesIn(typ) {
			visit(next, path+step)
		}
	}
	visit(reflect.TypeFor[repo.Node](), "Node")

	if len(seen) < 500 {
		t.Errorf("a Node leads to only %d types, so this test misses some", len(seen))
	}
}

func hasGenericMethods(typ reflect.Type) bool {
	return strings.Contains(typ.Name(), "[") && reflect.PointerTo(typ).NumMethod() > 0
}

// typesIn returns the types of the elements, fields, parameters, results and exported methods of a type, by a name for the step.
func typesIn(typ reflect.Type) map[string]reflect.Type {
	found := map[string]reflect.Type{}
	switch typ.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Chan:
		found[""] = typ.Elem()
	case reflect.Map:
		found["[key]"] = typ.Key()
		found["[value]"] = typ.Elem()
	case reflect.Struct:
		for field := range typ.Fields() {
			found["."+field.Name] = field.Type
		}
	case reflect.Func:
		for parameter := range typ.Ins() {
			found["("+parameter.String()+")"] = parameter
		}
		for result := range typ.Outs() {
			found["("+result.String()+")"] = result
		}
	}
	for method := range typ.Methods() {
		found["."+method.Name] = method.Type
	}
	return found
}
