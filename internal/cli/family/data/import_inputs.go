package data

import (
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// borrowImport returns a path at which the importer can read an argument several times, until done is called. It reads a pipe to its end.
// That must happen before the ledger is opened, because the other end may be a command that has the same ledger.
func borrowImport(a *command.Context, name string) (path string, done func(), err error) {
	if name != "-" {
		info, err := a.Disk.Stat(a.Path(name))
		if err != nil || info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) == 0 { // the importer reports the error
			return a.Disk.BorrowImport(a.Path(name))
		}
	}

	called := filepath.Base(name)
	if isNamelessPipe(name) {
		called = importer.PipeName
		if a.Flags.NArg() > 1 {
			return "", nil, fault.New(fault.InvalidArgument, "Save it in a file that is named after its table.", "%s is a pipe without a name, so it cannot be one of several files", name)
		}
		if a.Flags.String("as") == "" {
			return "", nil, fault.New(fault.InvalidArgument, "aergo import - --as NAME", "a pipe has no name that its contract could get")
		}
	}

	var saved string
	var remove func()
	err = notify.Await(a.Ctx, func() (err error) {
		saved, remove, err = savePipe(a, name, called)
		return err
	}, func() { remove() })
	if err != nil {
		return "", nil, err
	}
	return saved, remove, nil
}

// isNamelessPipe tells whether the path of a pipe is standard input, or one that the shell has made up for <(COMMAND).
func isNamelessPipe(name string) bool {
	return name == "-" || name == "/dev/stdin" || strings.HasSuffix(filepath.Dir(name), "/fd")
}

func savePipe(a *command.Context, name, called string) (path string, done func(), err error) {
	var pipe io.Reader = a.Stdin
	if name != "-" && name != "/dev/stdin" {
		file, err := a.Disk.Open(a.Path(name))
		if err != nil {
			return "", nil, importer.Readable(name, nil, err)
		}
		defer func() { _ = file.Close() }() // it was only read
		pipe = file
	}

	path, done, err = forward.SavePipe(called, pipe)
	if err != nil {
		return "", nil, fault.New(fault.FileAccess, "", "%s cannot be saved in a temporary file: %w", called, err)
	}
	return path, done, nil
}
