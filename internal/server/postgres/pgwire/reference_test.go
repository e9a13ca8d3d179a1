package pgwire_test

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/engine/pgvalue"
)

const (
	referencePage = "../../../../docs/reference/postgresql.md"
	generatedPart = "<!-- TestEverydayStatements writes the rest of this page. -->\n"
)

// checkReference compares the generated part of the page with the results of the statements. UPDATE=1 writes it.
func checkReference(t *testing.T, topics []topic) {
	got := string(succeeds(os.ReadFile(referencePage)))
	want, _, _ := strings.Cut(got, generatedPart)
	want += generatedPart + "\n## Statements\n\nEach test statement runs on a ledger and on PostgreSQL 15. It is the same if rows, column names, types and the command tag or SQLSTATE are equal.\n\n" +
		"| Topic | The same | Refused |\n|---|--:|---|\n"
	for _, x := range topics {
		want += fmt.Sprintf("| %s | %d | %s |\n", x.title, x.same, strings.Join(slices.Compact(x.refusals), "; "))
	}
	types := slices.DeleteFunc(pgvalue.Types(), func(t *pgvalue.Type) bool { return t.Elem != nil || t.Category == pgvalue.Pseudo })
	want += "\n## Types\n\nEnums and these types are supported, with their arrays of one dimension:\n\n" + wrapped(slicesx.Map(types, func(t *pgvalue.Type) string { return t.SQL }))
	want += "\n## Operators and functions\n\nThe comparisons, the common functions on sequences, settings, advisory locks and the catalog, and these are supported:\n\n" +
		wrapped(slices.Compact(slicesx.Map(pgvalue.Implemented(), func(f *pgvalue.Func) string { return f.Name })))
	if os.Getenv("UPDATE") != "" {
		succeeds(0, os.WriteFile(referencePage, []byte(want), 0o644))
	} else if got != want {
		t.Errorf("%s is out of date; run the test with UPDATE=1", referencePage)
	}
}

func wrapped(names []string) (text string) {
	for line := range slices.Chunk(names, 9) {
		text += "`" + strings.Join(line, "` `") + "`\n"
	}
	return text
}
