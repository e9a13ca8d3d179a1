package serving

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// Screenful is how many lines dd show prints of each list, so that all lists fit on one screen. If
// the lists together have at most fitting lines, it prints all of them.
const (
	Screenful = 5
	Fitting   = 20
)

// Unusual prints warnings with their remedies.
func Unusual(a *command.Context, list []ledger.Notice, all bool) {
	if len(list) == 0 {
		return
	}
	a.Say("unusual")
	left := 0
	if !all && len(list) > Screenful {
		left = len(list) - Screenful + 1
		list = list[:Screenful-1]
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
