// Package historycmd has the commands that search and compare the history of a ledger. They sign nothing, and need no key.
package historycmd

import (
	"context"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/mergeview"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx    context.Context
	Status *int // the exit status of a command that succeeds

	Open   func() (*repo.Repository, error)
	Close  func() error
	InRepo func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	Merges func() mergeview.View
	// Emit prints the JSON document of a command, and Document does so only with --json. EmitLine prints one line of a stream.
	Emit, Document, EmitLine func(record any) error
	ReadContract             func(name, file string) (string, sqlcontract.Modules, error)
	KeyBegin                 func(r *repo.Repository, rev, contract, table string, text []string, whole bool) ([]any, error)
	NoteBlock                func(r *repo.Repository, rev string)
	// Uncommitted returns what has changed in the working copies.
	Uncommitted func() ([]plaindb.SchemaChange, []ledger.RowDiff, error)
	// BranchError adds advice to the error for an unknown branch.
	BranchError func(r *repo.Repository, name string, err error) error
}
