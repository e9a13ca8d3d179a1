package simplex

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// TestPlanted plants one fault after the other in a copy of the core, and asks the worlds for it: a simulator that finds
// nothing proves nothing. It takes some minutes, so only AERGO_SOAK runs it.
func TestPlanted(t *testing.T) {
	if os.Getenv("AERGO_SOAK") == "" {
		t.Skip("it builds the package again for each planted fault, which takes minutes. It runs with AERGO_SOAK=1s")
	}
	for _, p := range []struct{ name, was, is, caller string }{
		{name: "nothing"},
		{name: "a quorum that is one too small", was: "return (all+faulty)/2 + 1", is: "return (all + faulty) / 2"},
		{name: "Final after Skip", was: "case k == Final && !m.Skip &&", is: "case k == Final &&"},
		{name: "votes for two blocks in a round", was: "case k == Vote && m.Vote == (ID{}):", is: "case k == Vote:"},
		{name: "any notarized parent", was: "if !c.hasCert(Skip, q) {\n\t\t\treturn false", is: "if false {\n\t\t\treturn false"},
		{name: "another parent than the notarized one", was: "return x != nil && x.Block == p.Parent", is: "return x != nil"},
		{name: "another parent than the final one", was: "return p.Parent == c.state.Final.Block", is: "return true"},
		{name: "certificates that nobody checks", was: "return x.Verify(c.set, c.verify)", is: "return true"},
		{name: "certificates forgotten in a crash", was: "s.Certs, s.Mine = append([]Certificate(nil), s.Certs...)", is: "s.Certs, s.Mine = nil"},
		{name: "a vote in an epoch that began before the memory was lost", was: "made <= s.Lost", is: "false"},
		{name: "votes before it knows what it has signed", was: "return c.self < 0 || sum >= c.set.Quorum()", is: "return true"},
		{name: "a caller who does not save", caller: "forget"},
		{name: "a caller who sends before saving", caller: "late"},
		{name: "a restored backup that votes, and asks nobody before", was: "return c.self < 0 || sum >= c.set.Quorum()", is: "return true", caller: "backup"},
	} {
		t.Run(p.name, func(t *testing.T) {
			here, source := fileWith(t, p.was)
			dir := t.TempDir()
			copied, overlay := filepath.Join(dir, "copy.go"), filepath.Join(dir, "overlay.json")
			replace, err := json.Marshal(map[string]any{"Replace": map[string]string{here: copied}})
			if err == nil {
				err = os.WriteFile(overlay, replace, 0o600)
			}
			if err == nil {
				err = os.WriteFile(copied, []byte(strings.Replace(source, p.was, p.is, 1)), 0o600)
			}
			if err != nil {
				t.Fatal(err)
			}
			cmd := exec.Command("go", "test", "-count=1", "-vet=off", "-overlay", overlay, "-run", "TestWorlds", "-timeout", "300s", ".")
			// The seeds are fixed, because 1,000 fresh worlds can miss the rarest of these faults.
			cmd.Env = append(os.Environ(), "AERGO_PLANT="+p.caller, "AERGO_WORLDS=1000", "AERGO_SEEDS=1")
			out, err := cmd.CombinedOutput()
			if found := err != nil && strings.Contains(string(out), "--- FAIL") || strings.Contains(string(out), "timed out"); found == (p.name == "nothing") {
				t.Errorf("found: %v\n%s", found, out)
			}
		})
	}
}

// fileWith returns the first file of the package that has a text.
func fileWith(t *testing.T, text string) (path, source string) {
	files, err := filepath.Glob("*.go")
	for _, name := range files {
		if strings.HasSuffix(name, "_test.go") {
			continue
		}
		var data []byte
		if data, err = os.ReadFile(name); err == nil && strings.Contains(string(data), text) {
			path, err = filepath.Abs(name)
			source = string(data)
			break
		}
	}
	if err != nil || path == "" {
		t.Fatalf("no file of the package has the line %q: %v", text, err)
	}
	return path, source
}
