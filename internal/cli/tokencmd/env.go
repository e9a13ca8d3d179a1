// Package tokencmd has aergo token, which manages the access tokens of a server, a host or a validator set.
package tokencmd

import (
	"context"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/hostcmd"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx    context.Context
	Daemon *daemon.Target // nil unless a daemon runs the command

	Cmd          func() *ucli.Context
	InRepo       func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	DaemonConfig func(daemon.Settings) daemon.Config
	// Emit prints the JSON document of a command, and Document does so only with --json.
	Emit, Document func(record any) error

	Hosts hostcmd.Env
	// Hosted reports whether a host makes the ledger's blocks, and Direct whether changes go there at once.
	Hosted, Direct func() bool
	Refresh        func() error

	Contract   func(r *repo.Repository, rev, name string) (*sqlcontract.Contract, error)
	FindAction func(r *repo.Repository, rev, full string) (contract string, _ *sqlcontract.Action, _ error)
	HoldsRole  func(r *repo.Repository, branch, contract, role string, account objectstore.Account) (bool, error)
	GrantsOf   func(*repo.Repository, objectstore.Account) ([]dd.RoleRecord, error)

	// Change and Changes change the directory. They return done if others must sign first.
	Change  func(*repo.Repository, dd.Change) (done bool, err error)
	Changes func(*repo.Repository, []dd.Change) (done bool, err error)
	// Revoking runs revoke, and reports the access that remains.
	Revoking func(r *repo.Repository, account objectstore.Account, revoke func() error) error
}
