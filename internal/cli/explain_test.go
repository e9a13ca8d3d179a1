package cli

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/tool/templates"
)

// A code may be written as people do.
func TestFullCode(t *testing.T) {
	for typed, want := range map[string]string{"AG0410": "AG0410", "ag410": "AG0410", "410": "AG0410", "[AG0410]": "AG0410", "0410": "AG0410", "AGO410": "AGO410", "": ""} {
		if got := fullCode(typed); got != want {
			t.Errorf("%q is %q", typed, got)
		}
	}
}

// Each part of help.txt belongs to a command, and the one about templates names them all.
func TestDescriptions(t *testing.T) {
	verbs := (&app{}).commands()
	for line := range strings.Lines(descriptions) {
		path, ok := strings.CutPrefix(strings.TrimSpace(line), "# ")
		if !ok {
			continue
		}
		level := verbs
		for _, name := range strings.Fields(path) {
			c := cmdline.FindCommand(level, name)
			if c == nil {
				t.Fatalf("help.txt describes %s, and there is no such command", path)
			}
			level = c.Subcommands
		}
	}
	if all := strings.Join(templates.Names[:], ", "); !strings.Contains(described()["contract new"], all) {
		t.Errorf("the help of contract new does not list %s", all)
	}
}
