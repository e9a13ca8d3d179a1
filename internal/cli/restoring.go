package cli

import (
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) openForRestoring() (*repo.Repository, crypto.Signer, error) {
	r, key, err := a.openSigning()
	if err != nil {
		return nil, nil, err
	}
	return a.sending(r), key, nil
}

// withRestoreFlags returns the flags of a command that has one of its own.
func withRestoreFlags(own ucli.Flag) []ucli.Flag {
	return []ucli.Flag{
		own,
		&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"},
		&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
	}
}

// shownRows is the length of a list that only gives an impression.
const shownRows = 20

// sayFirstRows prints the first of the counted rows.
func (a *app) sayFirstRows(rows []ledger.RowDiff, all ledger.ChangeCounts) {
	a.merges().DiffLines(rows[:min(len(rows), shownRows)])
	if more := all.Rows() - shownRows; more > 0 {
		a.Say("  … and %s more", human.Grouped(more))
	}
}
