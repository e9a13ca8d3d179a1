package cli

import (
	"io"
	"io/fs"
	"path/filepath"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/tool/importer"
)

// borrowImport returns a path at which the importer can read an argument several times, until done is called. It reads a pipe to its end.
// That must happen before the ledger is opened, because the other end may be a command that has the same ledger.
func (a *app) borrowImport(name string) (path string, done func(), err error) {
	if name != "-" {
		info, err := a.disk.Stat(a.path(name))
		if err != nil || info.Mode()&(fs.ModeNamedPipe|fs.ModeSocket) == 0 { // the importer reports the error
			return a.disk.BorrowImport(a.path(name))
		}
	}

	called := filepath.Base(name)
	if isNamelessPipe(name) {
		called = importer.PipeName
		if a.cmd.NArg() > 1 {
			return "", nil, fault.New(fault.InvalidArgument, "Save it in a file that is named after its table.", "%s is a pipe without a name, so it cannot be one of several files", name)
		}
		if a.cmd.String("as") == "" {
			return "", nil, fault.New(fault.InvalidArgument, "aergo import - --as NAME", "a pipe has no name that its contract could get")
		}
	}

	var saved string
	var remove func()
	err = notify.Await(a.ctx, func() (err error) {
		saved, remove, err = a.savePipe(name, called)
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

func (a *app) savePipe(name, called string) (path string, done func(), err error) {
	var pipe io.Reader = a.stdin
	if name != "-" && name != "/dev/stdin" {
		file, err := a.disk.Open(a.path(name))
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
