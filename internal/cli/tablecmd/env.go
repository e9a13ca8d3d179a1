// Package tablecmd has aergo import and aergo export, which move tables between files and a ledger.
package tablecmd

import (
	"context"
	"crypto"

	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/tool/tablefile"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx  context.Context
	Disk forward.Disk

	Open     func() (*repo.Repository, error)
	Key      func() (crypto.Signer, error)
	Contract func(r *repo.Repository, rev, name string) (*sqlcontract.Contract, error)
	// Emit prints the JSON document of a command, and Document does so only with --json.
	Emit, Document func(record any) error
	// Path resolves the name of a file to read, and Output that of a file to write.
	Path   func(name string) string
	Output func(name string) (string, error)

	Confirm func(question, command string) error
	// UntilClear calls read again after each question about the format that the user has answered.
	UntilClear func(format *tablefile.Format, read func() error) error
	OnBranch   func(name string) string
	PlanLines  func(sqlcontract.Plan) []string
}
