package archtest

import (
	"go/ast"
	"strconv"
	"strings"
	"testing"
)

// The layers of the command line, from the lowest.
const (
	partOfCommands = iota // flags, views and other parts that know no context
	commandContext
	sharedSteps
	commandFamily
	listOfCommands
)

func layerOfCommands(pkg string) int {
	switch {
	case pkg == "internal/cli":
		return listOfCommands
	case strings.HasPrefix(pkg, "internal/cli/family/"):
		return commandFamily
	case strings.HasPrefix(pkg, "internal/cli/shared/"):
		return sharedSteps
	case pkg == "internal/cli/command":
		return commandContext
	}
	return partOfCommands
}

func TestNoFamilyOfCommandsImportsAnother(t *testing.T) {
	families := 0
	for pkg, list := range files(t) {
		if !strings.HasPrefix(pkg, "internal/cli/") {
			continue
		}
		own := layerOfCommands(pkg)
		if own == commandFamily {
			families++
		}
		for _, path := range ourImports(t, list) {
			imported := layerOfCommands(path)
			if imported > own || imported == commandFamily {
				t.Errorf("%s imports %s: move what both need to a package in internal/cli/shared", pkg, path)
			}
		}
	}
	if families < 2 {
		t.Errorf("found %d families of commands, so this test reads the wrong folder", families)
	}
}

// ourImports returns the packages of this module that some files import.
func ourImports(t *testing.T, list []*ast.File) (paths []string) {
	for _, f := range list {
		for _, imp := range f.Imports {
			path, err := strconv.Unquote(imp.Path.Value)
			if err != nil {
				t.Fatal(err)
			}
			if rest, isOurs := strings.CutPrefix(path, module); isOurs {
				paths = append(paths, rest)
			}
		}
	}
	return paths
}
