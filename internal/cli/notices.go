package cli

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// screenful is how many lines dd show prints of each list, so that all lists fit on one screen. If
// the lists together have at most fitting lines, it prints all of them.
const (
	screenful = 5
	fitting   = 20
)

// unusual prints warnings with their remedies.
func (a *app) unusual(list []ledger.Notice, all bool) {
	if len(list) == 0 {
		return
	}
	a.Say("unusual")
	left := 0
	if !all && len(list) > screenful {
		left = len(list) - screenful + 1
		list = list[:screenful-1]
	}
	for _, n := range list {
		a.Say("  %s %s", a.Paint("33", "!"), strings.TrimPrefix(n.Code+" "+human.Clean(n.Text), " "))
		if n.Next != "" {
			a.Say("    %s", human.Clean(n.Next))
		}
	}
	if left > 0 {
		a.Say("  … and %s more: aergo dd show --all", human.Grouped(left))
	}
}
