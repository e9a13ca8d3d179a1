package cli

import (
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// Whoever adds a flag finds the command in the file of its name.
func TestEachCommandHasItsFile(t *testing.T) {
	t.Parallel()
	for _, c := range (&app{}).commands() {
		file := "cmd_" + strings.ReplaceAll(c.Name, "-", "_") + ".go"
		if c.Name == "test" {
			file = "cmd_test_contracts.go" // Go would take cmd_test.go for a test
		}
		if below, _ := filepath.Glob("*cmd/" + file); len(below) == 1 {
			file = below[0]
		}
		source, err := os.ReadFile(file)
		if err != nil || !regexp.MustCompile(`(Name: +|Command\()"`+c.Name+`"`).Match(source) {
			t.Errorf("%s does not define aergo %s: %v", file, c.Name, err)
		}
	}
}
