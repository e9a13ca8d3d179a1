// Package mergeview prints merges for people: verdicts, changed and overwritten rows, previews and conflicts. The commands that merge,
// pick, rebase, revert and show share it.
package mergeview

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
)

// How many lines of each kind are printed one by one.
const (
	MaxVerdicts    = 20
	maxOverwritten = 10
	maxChanges     = 50 // rows of a preview
	maxArrived     = 20 // rows of a finished merge, revert or block
	maxConflicts   = 50
	maxSideEffects = 5 // cells of one call
)

// maxCallText is how many columns the text of a call gets within a sentence.
const maxCallText = 50

// continuation begins the lines on which a line that is too wide continues.
const continuation = "      "

// A View prints the merges of one ledger.
type View struct {
	*render.Printer
	Ctx    context.Context
	Ledger *ledger.Ledger
	// LeftUndone lets the command fail at its end, if a part of the output cannot be made.
	LeftUndone func(format string, args ...any)

	Approval string // the command that approves the merge, if that is not aergo approve

	target, source string // the branches of a merge's sides, if both are known; see Between
}

// omitted says how many lines were left out, if any, and how to list all.
func (p View) omitted(n int, how string) {
	if n > 0 && how == "" {
		p.Say("    … and %d more", n)
	} else if n > 0 {
		p.Say("  … and %s more. To list all: %s", human.Grouped(n), how)
	}
}
