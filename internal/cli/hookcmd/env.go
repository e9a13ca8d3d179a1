// Package hookcmd has aergo on, which manages the hooks of a server. Package hook runs them.
package hookcmd

import (
	"context"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/reviewcmd"
	"github.com/aergo-git/aergo-git/internal/cli/tokencmd"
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
	Tokens tokencmd.Env   // a hook makes its calls with a token

	InRepo       func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	Contract     func(r *repo.Repository, rev, name string) (*sqlcontract.Contract, error)
	Reviews      func() (reviewcmd.Env, error)
	Account      func() objectstore.Account
	AccountOf    func(who string) (objectstore.Account, error)
	AbsolutePath func(name string) string
	Emit         func(record any) error
}
