package cli

import (
	"cmp"
	"context"
	"errors"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/contents"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/repo"
)

// forwardToDaemon lets the daemon of the repository run the command, if there is one. dir is the value of
// --repo. If done is true, the command has run, and a.status is its exit status.
func forwardToDaemon(a *command.Context, dir string) (done bool, err error) {
	if a.Forwarded != nil || a.Invocation.RunsLocally(a.Flags) {
		return false, nil
	}
	if a.Flags != nil && a.Flags.IsSet("server") {
		return false, nil
	}
	dir = a.Path(cmp.Or(dir, "."))
	found, err := repo.Find(dir)
	if a.Invocation.Command().ActsOnServer && tenant.Is(dir) {
		found, err = filepath.Abs(dir)
	}
	if err != nil {
		return false, nil // if the command needs a repository, it will report the error itself
	}
	c, err := forward.Dial(found)
	if c == nil || err != nil {
		return false, err
	}
	if a.Flags != nil && a.Flags.Bool("read-only") {
		return false, errors.Join(c.Close(), fault.New(fault.UnknownFlag, "Leave --read-only out, or run the command on a copy.", "--read-only is not possible: aergo serve has the ledger open, and writes to its folder"))
	}
	a.Status, err = runInDaemon(a, c, found)
	if errors.Is(err, control.ErrNobody) {
		a.Status = 0
		return false, nil
	}
	return true, err
}

// runInDaemon gives the command line to a daemon, and serves its requests until the command has run.
func runInDaemon(a *command.Context, c net.Conn, repository string) (status int, err error) {
	declared := a.Invocation.Command()
	signals := make(chan os.Signal, 1)
	if declared.OutlivesInterrupt && a.InTerminal {
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
		defer signal.Stop(signals)
	} else {
		defer context.AfterFunc(a.Ctx, func() { signals <- os.Interrupt })()
	}
	client := &forward.Client{
		Version: command.Build(), Args: a.Args, Dir: a.Dir, Env: a.Env,
		Stdin: a.Stdin, Stdout: a.Stdout, Stderr: a.Err, Terminals: [3]bool{a.InTerminal, a.OutTerminal, a.ErrTerminal},
		Keys: a.Keyring, InSight: func(file string) error { return contents.InSight(a, file) },
	}
	if a.Flags != nil { // a completion has no parsed command, and needs no files
		client.Arguments, client.Flags = a.Flags.Args().Slice(), flags.Texts(a.Flags)
		client.Format, _ = flags.TableFormat(a.Flags) // the command reports a wrong value
		if a.Request != nil {
			client.Flags["output"] = []string{cmp.Or(a.Request.Output, a.Flags.String("output"))}
		}
	}
	if declared.Rights != nil {
		client.Rights = declared.Rights(a.Flags)
	}
	return client.Run(c, repository, signals, places.Hangs(a, repository))
}
