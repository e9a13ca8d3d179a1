package sqlcontract

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/aergosql"
	"github.com/aergo-git/aergo-git/internal/engine/sqlfunc"
)

// TestReference compiles every example of docs/reference/aergosql.md and read-rules.md, tries
// every refusal, and compares its lists with the code.
func TestReference(t *testing.T) {
	b, err := os.ReadFile("../docs/reference/aergosql.md")
	if err != nil {
		t.Fatal(err)
	}
	rules, err := os.ReadFile("../docs/reference/read-rules.md")
	if err != nil {
		t.Fatal(err)
	}
	page := string(b) + string(rules)
	var contracts, refusals []string
	for _, m := range regexp.MustCompile("(?ms)^```sql( refused)?\n(.*?)^```").FindAllStringSubmatch(page, -1) {
		if m[1] == "" {
			contracts = append(contracts, m[2])
		} else {
			refusals = append(refusals, strings.Split(strings.TrimSpace(m[2]), "\n")...)
		}
	}
	if len(contracts) == 0 || len(refusals) == 0 {
		t.Fatal("the page has no examples")
	}
	for _, source := range contracts {
		if _, err := Compile("example", source); err != nil {
			t.Error(err)
		}
	}
	for _, line := range refusals {
		code, step, _ := strings.Cut(line, " ")
		source := contracts[0] + "CREATE ACTION step(:n INTEGER) PUBLIC RETURNS (x INTEGER) AS\nBEGIN\n" + step + "\nEND;\n"
		if _, err := Compile("example", source); !fault.Is(err, code) {
			t.Errorf("%s: %v", line, err)
		}
	}

	_, list, _ := strings.Cut(page, "## Functions")
	list, _, _ = strings.Cut(list, "\n\n`lower`")
	var listed []string
	for _, m := range regexp.MustCompile("`([^`]+)`").FindAllStringSubmatch(list, -1) {
		if !slices.Contains(listed, m[1]) {
			listed = append(listed, m[1])
		}
	}
	slices.Sort(listed)
	if want := sqlfunc.Names(); !slices.Equal(listed, want) {
		t.Errorf("the page lists the functions\n%v\nthe code allows\n%v", listed, want)
	}

	for _, limit := range []struct{ page, row string }{
		{"limits.md", fmt.Sprintf("| Source text | %d MiB |", aergosql.SourceLimit(2)>>20)},
		{"limits.md", fmt.Sprintf("| Nested calls of actions | %d |", maxCalls)},
		{"limits.md", fmt.Sprintf("| A text or a blob | %d MiB |", MaxValue>>20)},
		{"engine-1.md", fmt.Sprintf("| Source text | %d KiB |", aergosql.SourceLimit(1)>>10)},
	} {
		page, err := os.ReadFile("../docs/reference/" + limit.page)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(page), limit.row) {
			t.Errorf("%s lacks the row %s", limit.page, limit.row)
		}
	}
}
