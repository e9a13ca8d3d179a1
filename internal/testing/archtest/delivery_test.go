package archtest

import (
	"go/ast"
	"slices"
	"testing"
)

// TestOnlyDeliverAsksWhoMakesTheBlocks holds that no operation of the library chooses a route by itself. The functions of the receiving side
// ask because they answer the requests of others, and isOnlyHere asks whether a request has arrived already.
func TestOnlyDeliverAsksWhoMakesTheBlocks(t *testing.T) {
	askers := map[string][]string{
		"validates":         {"destination", "validatesTransactions", "checkAndRun", "mayQueue", "answerIfValidating", "awaitMergeIfValidating", "isOnlyHere"},
		"producesAlone":     {"destination"},
		"remoteDestination": {"destination", "deliverToDirectory"},
		"Hosted":            {"remoteDestination"},
	}
	asked := map[string]bool{}
	for _, f := range files(t)["repo"] {
		for _, decl := range f.Decls {
			fn, isFunc := decl.(*ast.FuncDecl)
			if !isFunc {
				continue
			}
			ast.Inspect(fn, func(n ast.Node) bool {
				method, isSelector := n.(*ast.SelectorExpr)
				if !isSelector || askers[method.Sel.Name] == nil {
					return true
				}
				if asked[method.Sel.Name] = true; !slices.Contains(askers[method.Sel.Name], fn.Name.Name) {
					t.Errorf("%s calls %s: let deliver decide where a change goes", fn.Name.Name, method.Sel.Name)
				}
				return true
			})
		}
	}
	for question := range askers {
		if !asked[question] {
			t.Errorf("nothing calls %s any more: update this test", question)
		}
	}
}
