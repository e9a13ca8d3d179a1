// Package restorecmd has the commands that give rows their earlier values with a new block.
package restorecmd

import (
	"context"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx    context.Context
	Status *int // the exit status of a command that succeeds

	OpenSigning func() (*repo.Repository, crypto.Signer, error)
	Pushes      func() bool // transactions for another producer can wait here
	NextPush    func()
	Merges      func() mergeview.View
	Emit        func(record any) error
	Confirm     func(question, command string) error
	// BranchError adds advice to the error for an unknown branch.
	BranchError func(r *repo.Repository, name string, err error) error
}

func (a Env) open() (*repo.Repository, crypto.Signer, error) {
	r, key, err := a.OpenSigning()
	if err == nil && a.Pushes() {
		r = r.Ahead()
	}
	return r, key, err
}

// withCommonFlags returns the flags of a command that has one of its own.
func withCommonFlags(own ucli.Flag) []ucli.Flag {
	return []ucli.Flag{
		own,
		&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"},
		&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
	}
}

// shownRows is the length of a list that only gives an impression.
const shownRows = 20

// firstRows prints the first of the counted rows.
func (a Env) firstRows(rows []ledger.RowDiff, all ledger.ChangeCounts) {
	a.Merges().DiffLines(rows[:min(len(rows), shownRows)])
	if more := all.Rows() - shownRows; more > 0 {
		a.Say("  … and %s more", human.Grouped(more))
	}
}
