package cli

import (
	"cmp"
	"context"
	"crypto"
	"errors"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// forward lets the daemon of the repository run the command, if there is one. dir is the value of
// --repo. If done is true, the command has run, and a.status is its exit status.
func (a *app) forward(dir string) (done bool, err error) {
	if a.forwarded != nil || a.invocation.RunsLocally(a.cmd) {
		return false, nil
	}
	if a.cmd != nil && a.cmd.IsSet("server") {
		return false, nil
	}
	dir = a.path(cmp.Or(dir, "."))
	found, err := repo.Find(dir)
	if a.invocation.Command().ActsOnServer && tenant.Is(dir) {
		found, err = filepath.Abs(dir)
	}
	if err != nil {
		return false, nil // if the command needs a repository, it will report the error itself
	}
	c, err := forward.Dial(found)
	if c == nil || err != nil {
		return false, err
	}
	if a.cmd != nil && a.cmd.Bool("read-only") {
		return false, errors.Join(c.Close(), fault.New(fault.UnknownFlag, "Leave --read-only out, or run the command on a copy.", "--read-only is not possible: aergo serve has the ledger open, and writes to its folder"))
	}
	a.status, err = a.runInDaemon(c, found)
	if errors.Is(err, control.ErrNobody) {
		a.status = 0
		return false, nil
	}
	return true, err
}

// runInDaemon gives the command line to a daemon, and serves its requests until the command has run.
func (a *app) runInDaemon(c net.Conn, repository string) (status int, err error) {
	command := a.invocation.Command()
	signals := make(chan os.Signal, 1)
	if command.OutlivesInterrupt && a.inTerminal {
		signal.Notify(signals, os.Interrupt, syscall.SIGTERM)
		defer signal.Stop(signals)
	} else {
		defer context.AfterFunc(a.ctx, func() { signals <- os.Interrupt })()
	}
	client := &forward.Client{
		Version: build(), Args: a.args, Dir: a.dir, Env: a.env,
		Stdin: a.stdin, Stdout: a.stdout, Stderr: a.Err, Terminals: [3]bool{a.inTerminal, a.OutTerminal, a.ErrTerminal},
		Keys: a.keyring, InSight: a.inSight,
	}
	if a.cmd != nil { // a completion has no parsed command, and needs no files
		client.Arguments, client.Flags = a.cmd.Args().Slice(), flags.Texts(a.cmd)
		client.Format, _ = flags.TableFormat(a.cmd) // the command reports a wrong value
		if a.request != nil {
			client.Flags["output"] = []string{cmp.Or(a.request.Output, a.cmd.String("output"))}
		}
	}
	if command.Rights != nil {
		client.Rights = command.Rights(a.cmd)
	}
	return client.Run(c, repository, signals, a.hangs(repository))
}

// connects is the Rights of a command that logs in at another server, or reads a bundle in its place.
func connects(*ucli.Context) forward.Rights {
	return forward.Rights{LogsIn: true, Decrypts: true, RunsGit: true}
}

// usesLinkedLedger is the Rights of a command that also signs for a linked ledger.
func usesLinkedLedger(*ucli.Context) forward.Rights {
	return forward.Rights{LogsIn: true, OtherLedgers: true}
}

// hangs returns a function that says which daemon does not answer.
func (a *app) hangs(dir string) func() {
	return func() {
		a.Note("Waiting for %s, which has the ledger in %s open and does not answer. If it hangs, end its process.", cmp.Or(userOf(dir), "aergo serve"), dir)
	}
}

// folder opens the ledger in a folder with the read rights of a key. If a daemon has the ledger open, it reads through the
// daemon.
func (a *app) folder(dir string, key crypto.Signer) (repo.Source, error) {
	is, err := serves(dir)
	if err != nil {
		return nil, err
	}
	if !is && gitbridge.IsClone(dir) {
		return a.gitFolder(dir, key)
	}
	if !is {
		return repo.OpenFolder(dir, key, repo.Options{Bucket: bucket.Open})
	}
	r := forward.RelayedLedger{Dir: dir, Version: build(), Slow: a.hangs(dir)}
	if key != nil {
		r.Key, err = keys.PublicKey(key)
	}
	return r, err
}

// serves tells whether a daemon of this user has the repository in a folder open. If .aergo is a symlink, it may point to
// another ledger that only this user may read; repo.OpenFolder refuses such a folder.
func serves(dir string) (bool, error) {
	if info, err := os.Lstat(filepath.Join(dir, ".aergo")); err != nil || !info.IsDir() {
		return false, nil
	}
	c, err := forward.Dial(dir)
	if c == nil || err != nil {
		return false, err
	}
	return true, c.Close()
}

// standIn returns a folder in which the ledger can be opened. If a daemon has the ledger open, that is a temporary clone, which
// exists until done is called.
func (a *app) standIn(dir string, key crypto.Signer) (path string, done func(), err error) {
	if is, err := serves(dir); !is || err != nil {
		return dir, func() {}, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	from, err := a.folder(dir, key)
	if err != nil {
		return "", nil, err
	}
	tmp, err := tempdir.New("clone")
	if err != nil {
		return "", nil, err
	}
	done = func() { _ = tmp.Remove() }
	r, did, err := repo.Clone(a.ctx, filepath.Join(tmp.Path, filepath.Base(dir)), objectstore.Hash{}, from, repo.FetchOptions{}, repo.Options{})
	if err == nil {
		err = errors.Join(did.Err(), r.Close())
	}
	if err != nil {
		done()
		return "", nil, err
	}
	return r.Dir(), done, nil
}
