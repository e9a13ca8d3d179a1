// Package proofcmd has the commands that make and verify proofs and licences.
package proofcmd

import (
	"context"
	"crypto"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/aergofs"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/files"
	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// MaxFile is the size in bytes of the largest proof or exported directory that a command reads.
const MaxFile = dd.MaxExport

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx  context.Context
	Disk forward.Disk

	Open   func() (*repo.Repository, error)
	Opened func() *repo.Repository // nil until Open has succeeded
	InRepo func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	Key    func() (crypto.Signer, error)
	// Emit prints the JSON document of a command, and Document does so only with --json.
	Emit, Document func(record any) error
	// Path resolves the name of a file to read, and Output that of a file to write.
	Path        func(name string) string
	Output      func(name string) (string, error)
	ReadText    func(file string, limit int64) (string, error)
	WriteBinary func(data []byte, form, what, it string) (out string, done bool, err error)

	ServerFlag ucli.Flag
	Connect    func(*ucli.Context) (*apiclient.Client, error) // opens the ledger of ServerFlag

	ExpectedLedger func(*ucli.Context) (*objectstore.Hash, error)
	KeyBegin       func(r *repo.Repository, rev, contract, table string, text []string, whole bool) ([]any, error)
	AtRevision     func(r *repo.Repository, given string) (at *repo.Repository, rev, path string, err error)
	OpenFile       func(*repo.Repository, aergofs.File) (*files.File, error)
}
