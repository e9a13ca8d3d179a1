package merge

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"
)

// plantedBugs has functions that return at once, if the variable PLANTED has their names.
var plantedBugs = []struct{ file, function, returns string }{
	{"internal/effects/statement.go", "judgeCell", "cellmerge.Recomputed, nil"},
	{"internal/restate/writes.go", "logsOf", "nil, nil"},
	{"internal/effects/moved.go", "translate", "nil"},
	{"internal/history/restated.go", "HasChangeOf", "false, nil"},
	{"internal/tablerow/conflict.go", "ApplyChoice", ""},
	{"compact.go", "change", "nil"},
	{"account.go", "checksLaws", "false"},
}

const plantedHelper = `
import ("os"; "slices"; "strings")
func isPlanted(name string) bool { return slices.Contains(strings.Split(os.Getenv("PLANTED"), ","), name) }`

// TestPlantedBugs builds the command with faults in its planner. Each story shows that the check of the laws stops one of them, and that
// the result is wrong without the check.
func TestPlantedBugs(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("it compiles the command again: make sabotage")
	}
	bin := t.TempDir()
	out, err := exec.Command("go", "build", "-overlay", plantedOverlay(t), "-o", bin, "../cmd/aergo").CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out)
	}

	testscript.Run(t, testscript.Params{Dir: "testdata/planted", Setup: func(e *testscript.Env) error {
		e.Setenv("PATH", bin+string(os.PathListSeparator)+os.Getenv("PATH"))
		e.Setenv("AERGO_KEYS", filepath.Join(e.WorkDir, "keys"))
		return nil
	}})
}

func TestPlantedBugsFitTheCode(t *testing.T) { plantedOverlay(t) }

// plantedOverlay returns the path of an overlay with all plantedBugs.
func plantedOverlay(t *testing.T) string {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, strings.ReplaceAll(filepath.ToSlash(name), "/", "_"))
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}

	replace := map[string]string{}
	for _, bug := range plantedBugs {
		source, err := os.ReadFile(bug.file)
		if err != nil {
			t.Fatal(err)
		}
		head := regexp.MustCompile(`(?m)^func (\(.*?\) )?` + bug.function + `\(.*\{$`)
		if len(head.FindAll(source, -1)) != 1 {
			t.Fatalf("%s does not have exactly one function %s", bug.file, bug.function)
		}
		planted := fmt.Sprintf("$0 if isPlanted(%q) { return %s }", bug.function, bug.returns)
		folder := filepath.Dir(bug.file)
		helper := filepath.Join(folder, "planted.go")
		replace[helper] = write(helper, "package "+filepath.Base(filepath.Join("merge", folder))+plantedHelper)
		replace[bug.file] = write(bug.file, head.ReplaceAllString(string(source), planted))
	}

	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	return write("overlay.json", string(overlay))
}
