package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/control"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

const (
	// openWait is how long a command waits for another one that has the repository open, and openStep how often it looks
	// for a daemon meanwhile.
	openWait = 10 * time.Second
	openStep = openWait / 20
)

// errServed means that a daemon has opened the repository since the command began. The daemon then runs the command.
var errServed = errors.New("aergo serve has begun")

// openSigning opens the repository, and the key that signs.
func (a *app) openSigning() (*repo.Repository, crypto.Signer, error) {
	r, err := a.open()
	if err != nil {
		return nil, nil, err
	}
	key, err := a.key()
	return r, key, err
}

// repoDir returns the folder in which the search for the repository begins.
func (a *app) repoDir() string {
	return a.path(cmp.Or(a.cmd.String("repo"), "."))
}

// findLedger returns the folder of the ledger without opening it. A daemon has another working folder than its client, so it does not search.
func (a *app) findLedger() (string, error) {
	if a.forwarded != nil && a.forwarded.Repository != nil {
		return a.forwarded.Repository.Dir(), nil
	}
	return repo.Find(a.repoDir())
}

// inRepo makes an action that first opens the repository.
func (a *app) inRepo(action func(*app, *ucli.Context, *repo.Repository) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		r, err := a.open()
		if err != nil {
			return err
		}
		return action(a, c, r)
	}
}

// open opens the repository in the folder of --repo, -C or the working folder.
func (a *app) open() (*repo.Repository, error) { return a.openWith(repo.Options{}) }

// openMoved opens the repository even if another program has moved a head (AG0556).
func openMoved(a *app) (*repo.Repository, error) {
	return a.openWith(repo.Options{Moved: true})
}

// ledgerClock replaces the machine's clock in tests.
var ledgerClock func() time.Time

func (a *app) openWith(o repo.Options) (*repo.Repository, error) {
	if a.repo != nil {
		return a.repo, nil
	}
	if _, err := a.openReal(o); err != nil {
		return nil, err
	}
	if a.invocation.Command().ShowsWaiting {
		return a.openPresent()
	}
	return a.repo, nil
}

// openReal opens the repository, or takes that of the daemon.
func (a *app) openReal(o repo.Options) (*repo.Repository, error) {
	dir := a.repoDir()
	o.Untouched, o.Bucket, o.Now = a.cmd.Bool("read-only"), bucket.Open, ledgerClock
	o.Slow = func(why string) { a.Note("%s", why) }
	o.Patience = a.cmd.Duration("patience") // only submit has the flag
	if a.forwarded != nil {
		if a.forwarded.Err != nil {
			return nil, a.forwarded.Err
		}
		a.repo, a.names = a.forwarded.Repository.With(o).WithMessage(a.message), nil
		return a.repo, nil
	}
	var r *repo.Repository
	o.Wait = openStep
	err := notify.Await(a.ctx, func() (err error) { // another process may have it open, or the disk may be stuck
		for began, told := time.Now(), false; ; {
			if r, err = repo.Open(dir, o); !fault.Is(err, fault.LedgerLocked) || time.Since(began) > openWait {
				return err
			}
			if forward.IsServed(dir) {
				return errServed
			}
			if !told && time.Since(began) > control.SlowAfter {
				told = true
				a.Note("Waiting for %s, which has the ledger open.", cmp.Or(userOf(dir), "another program"))
			}
		}
	}, func() { _ = r.Close() })
	if fault.Is(err, fault.LedgerLocked) {
		err = inUse(dir, err)
	}
	if err != nil {
		return nil, err
	}
	mergerequest.EnforceRefusals(r)
	r = r.WithMessage(a.message)
	a.repo, a.names = r, nil
	if o.Untouched {
		return r, nil
	}
	who := fmt.Sprintf("%s, process %d, since %s", a.cmd.Command.HelpName, os.Getpid(), a.Date(time.Now()))
	_ = os.WriteFile(metadir.Path(r.Dir(), "user"), []byte(who), 0o644) // only inUse reads this file, so errors do not matter
	return r, nil
}

// inUse adds the command that has the ledger open to the error.
func inUse(dir string, err error) error {
	who := userOf(dir)
	if who == "" {
		return err
	}
	return fault.New(fault.LedgerLocked, "Try again when that command is finished, or end it. Blocks that it has confirmed are not lost.", "the ledger is in use by %s", who)
}

// userOf returns the command that has the ledger in a folder open, or "" if it is not known.
func userOf(dir string) string {
	dir, err := repo.Find(dir)
	if err != nil {
		return ""
	}
	who, err := os.ReadFile(metadir.Path(dir, "user"))
	if err != nil {
		return ""
	}
	return human.Clean(string(who))
}

func (a *app) close() error {
	if a.repo == nil || a.forwarded != nil {
		a.repo = nil
		return nil
	}
	if !a.cmd.Bool("read-only") {
		_ = os.Remove(metadir.Path(a.repo.Dir(), "user"))
	}
	err := a.repo.Close()
	a.repo = nil
	return err
}

// expectedLedger returns --ledger, or the ledger of the current repository, or nil.
func (a *app) expectedLedger(c *ucli.Context) (*objectstore.Hash, error) {
	if h, err := flags.Ledger(c); err != nil || !h.IsZero() {
		return &h, err
	}
	r, err := a.open()
	switch {
	case err == nil:
		h := r.Ledger().ID()
		return &h, nil
	case fault.ExitStatus(err) == 3 || errors.Is(err, fs.ErrNotExist):
		return nil, nil
	}
	return nil, err
}
