// Package contractcmd has the commands that work on the source files of contracts: contract new, get and fmt, and test.
package contractcmd

import (
	"context"
	"time"

	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/repo"
)

const (
	// MaxSource is the largest size of a contract or query from a file or standard input. The
	// compiler has a lower limit of its own.
	MaxSource = 4 << 20
	// watchPoll is how often aergo test --watch polls the files. It acts on a change when two polls in a row agree.
	watchPoll = 200 * time.Millisecond
)

// Env is what the commands need from the command line.
type Env struct {
	*render.Printer
	Ctx    context.Context
	Disk   forward.Disk
	Status *int // the exit status of a command that returns no error

	Open func() (*repo.Repository, error)
	// ErrServed is the error of Open if a daemon has the repository. A command returns it to be forwarded there.
	ErrServed error
	// Document prints the JSON document of a command, only with --json.
	Document func(record any) error
	// Fail prints an error, and returns its exit status.
	Fail func(error) int
	// Path resolves the name of a file to read, and Output that of a file to write.
	Path     func(name string) string
	Output   func(name string) (string, error)
	ReadText func(file string, limit int64) (string, error)
}
