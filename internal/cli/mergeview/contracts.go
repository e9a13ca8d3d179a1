package mergeview

import (
	"strings"

	"github.com/rogpeppe/go-internal/diff"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// TextDiff prints the lines in which two texts differ.
func (p View) TextDiff(oldName, old, newName, text string) {
	lines := strings.Split(strings.TrimSpace(string(diff.Diff(oldName, []byte(old), newName, []byte(text)))), "\n")[1:]
	for i, line := range lines {
		if i == MaxVerdicts {
			p.Say("  … and %s more", human.Plural(len(lines)-i, "line"))
			break
		}
		p.Say("  %s", human.Clean(line))
	}
}
