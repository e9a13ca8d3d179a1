package vcs

import (
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/repo"
)

func openForRestoring(a *command.Context) (*repo.Repository, crypto.Signer, error) {
	r, key, err := a.OpenSigning()
	if err != nil {
		return nil, nil, err
	}
	return sending.Sending(a, r), key, nil
}

// withRestoreFlags returns the flags of a command that has one of its own.
func withRestoreFlags(own ucli.Flag) []ucli.Flag {
	return []ucli.Flag{
		own,
		&ucli.StringFlag{Name: "into", Usage: "on branch `B`, not the current one"},
		&ucli.BoolFlag{Name: "dry-run", Usage: "show what would happen, and change nothing"},
	}
}
