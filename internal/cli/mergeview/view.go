// Package mergeview prints merges for people: verdicts, changed and overwritten rows, previews and conflicts. The commands that merge,
// pick, rebase, revert and show share it.
package mergeview

import (
	"context"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/ledger"
)

// How many lines of each kind are printed one by one.
const (
	MaxVerdicts    = 20
	maxOverwritten = 10
	maxChanges     = 50
	maxConflicts   = 50
	maxSideEffects = 5 // cells of one call
)

// A View prints the merges of one ledger.
type View struct {
	*render.Printer
	Ctx    context.Context
	Ledger *ledger.Ledger

	Approval string // the command that approves the merge, if that is not aergo approve
}

// omitted says how many lines were left out, if any, and how to list all.
func (p View) omitted(n int, how string) {
	if n > 0 && how == "" {
		p.Say("    … and %d more", n)
	} else if n > 0 {
		p.Say("  … and %d more. To list all: %s", n, how)
	}
}
