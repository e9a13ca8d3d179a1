// Package upkeepcmd has the commands that look after a ledger's data: verify, bundle, archive, gc, erase and store recipients.
package upkeepcmd

import (
	"context"
	"crypto"

	"filippo.io/age"
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/stampcmd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx  context.Context
	Disk forward.Disk

	Stamps stampcmd.Env

	OpenWith func(repo.Options) (*repo.Repository, error)
	InRepo   func(func(*ucli.Context, *repo.Repository) error) ucli.ActionFunc
	RepoDir  func() string
	Key      func() (crypto.Signer, error)
	NamedKey func() string // by --key or AERGO_KEY
	Program  func() string // its version and engine
	Confirm  func(question, command string) error
	// Emit prints the JSON document of a command, and Document does so only with --json.
	Emit, Document func(record any) error
	// Path resolves the name of a file to read, and Output that of a file to write. Absolute resolves a name to store it.
	Path, Absolute func(name string) string
	Output         func(name string) (string, error)

	Keys      func() keyring.Keyring
	ChosenKey func() string       // the name of Key
	Identity  func() age.Identity // decrypts with that key, or with the one of --decrypt-with

	ExpectedLedger func(*ucli.Context) (*objectstore.Hash, error)
	KeyBegin       func(r *repo.Repository, rev, contract, table string, text []string, whole bool) ([]any, error)
	AtRevision     func(r *repo.Repository, given string) (at *repo.Repository, rev, path string, err error)
	Changes        func(*repo.Repository, []dd.Change) (done bool, err error)
	Kept           func(*repo.Repository) []request.Status
	EraseHistory   func(values []string) (statements int, err error) // of aergo sql
	SayFetched     func(repo.Fetched)
	Unusual        func(list []ledger.Notice, all bool)
}
