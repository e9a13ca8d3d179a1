// Package stampcmd has aergo stamp, and the part of aergo verify that checks stamps. They read the command line and print; package
// witness has the rules.
package stampcmd

import (
	"context"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx context.Context

	InRepo  func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	Current func() (*repo.Repository, error) // with the newest blocks of its host
	// Key returns the user's key. Reader returns nil if there is none.
	Key, Reader func() (crypto.Signer, error)
	Source      func(given string, key crypto.Signer) (from repo.Source, address string, ledger objectstore.Hash, err error)

	Document    func(record any) error
	Absolute    func(name string) string
	ReadText    flags.ReadText
	WriteBinary func(data []byte, form, what, it string) (out string, done bool, err error)

	// Run signs a call or a deploy. If it waits for another producer, the result has no block.
	Run func(*repo.Repository, repo.RequestBody) (repo.Result, error)
	// AddHook stores a hook with a key that may call some actions, and prints the result.
	AddHook func(r *repo.Repository, h hook.Hook, actions []string) error
	// AddToken makes a token for an action, and returns its account and its secret. The secret is empty if others must sign first.
	AddToken func(name, branch, action string) (objectstore.Account, string, error)
	// Address returns the address from which others clone this ledger, or "" if that is unknown.
	Address func() (string, error)
}
