package sqlcontract

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/sqlcontract/internal/compiler"
)

// A deploy pays gas for the work of compiling, so that work must not depend on what the process has read from a state before.
func TestADeployDoesNotFindALoadedContract(t *testing.T) {
	var source strings.Builder
	source.WriteString("DIALECT 2;\n")
	for i := range 40 {
		fmt.Fprintf(&source, "CREATE TABLE t%d (id INTEGER PRIMARY KEY, name TEXT);\n", i)
	}
	var engine Engine
	name := "loaded_" + strings.ToLower(rand.Text()) // the cache outlives a run of this test

	loaded, err := engine.deployedContract(name, source.String())
	if err != nil {
		t.Fatal(err)
	}
	if work := compiler.Work(loaded, nil); work != 0 || len(loaded.Tables) != 40 {
		t.Fatalf("the contract was not just loaded: it has %d tables, and took the work %d", len(loaded.Tables), work)
	}

	checked, err := engine.Compile(name, source.String())
	if err != nil {
		t.Fatal(err)
	}
	if compiler.Work(checked, nil) == 0 {
		t.Error("a deploy would get the loaded contract, and pay nothing for compiling")
	}
}
