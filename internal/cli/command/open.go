package command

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

// ErrServed means that a daemon has opened the repository since the command began. The daemon then runs the command.
var ErrServed = errors.New("aergo serve has begun")

// OpenSigning opens the repository, and the key that signs.
func (a *Context) OpenSigning() (*repo.Repository, crypto.Signer, error) {
	r, err := a.Open()
	if err != nil {
		return nil, nil, err
	}
	key, err := a.Key()
	return r, key, err
}

// RepoDir returns the folder in which the search for the repository begins.
func (a *Context) RepoDir() string {
	return a.Path(cmp.Or(a.Flags.String("repo"), "."))
}

// FindLedger returns the folder of the ledger without opening it. A daemon has another working folder than its client, so it does not search.
func (a *Context) FindLedger() (string, error) {
	if a.Forwarded != nil && a.Forwarded.Repository != nil {
		return a.Forwarded.Repository.Dir(), nil
	}
	return repo.Find(a.RepoDir())
}

// InRepo makes an action that first opens the repository.
func (a *Context) InRepo(action func(*Context, *ucli.Context, *repo.Repository) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		r, err := a.Open()
		if err != nil {
			return err
		}
		return action(a, c, r)
	}
}

// Open opens the repository in the folder of --repo, -C or the working folder.
func (a *Context) Open() (*repo.Repository, error) { return a.OpenWith(repo.Options{}) }

// OpenMoved opens the repository even if another program has moved a head (AG0556).
func OpenMoved(a *Context) (*repo.Repository, error) {
	return a.OpenWith(repo.Options{Moved: true})
}

// LedgerClock replaces the machine's clock in tests.
var LedgerClock func() time.Time

// OpenWith is [Context.Open] with options. A repository that is open already is returned as it is.
func (a *Context) OpenWith(o repo.Options) (*repo.Repository, error) {
	if a.Repo != nil {
		return a.Repo, nil
	}
	if _, err := a.openReal(o); err != nil {
		return nil, err
	}
	if a.Invocation.Command().ShowsWaiting {
		return a.OpenPresent()
	}
	return a.Repo, nil
}

// openReal opens the repository, or takes that of the daemon.
func (a *Context) openReal(o repo.Options) (*repo.Repository, error) {
	dir := a.RepoDir()
	o.Untouched, o.Bucket, o.Now = a.Flags.Bool("read-only"), bucket.Open, LedgerClock
	o.Slow = func(why string) { a.Aside("%s", why) }
	o.Patience = a.Flags.Duration("patience") // only submit has the flag
	if a.Forwarded != nil {
		if a.Forwarded.Err != nil {
			return nil, a.Forwarded.Err
		}
		a.Repo, a.Names = a.Forwarded.Repository.With(o).WithMessage(a.Message), nil
		return a.Repo, nil
	}
	var r *repo.Repository
	o.Wait = openStep
	err := notify.Await(a.Ctx, func() (err error) { // another process may have it open, or the disk may be stuck
		for began, told := time.Now(), false; ; {
			if r, err = repo.Open(dir, o); !fault.Is(err, fault.LedgerLocked) || time.Since(began) > openWait {
				return err
			}
			if forward.IsServed(dir) {
				return ErrServed
			}
			if !told && time.Since(began) > control.SlowAfter {
				told = true
				a.Aside("Waiting for %s, which has the ledger open.", cmp.Or(UserOf(dir), "another program"))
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
	r = r.WithMessage(a.Message)
	a.Repo, a.Names = r, nil
	if o.Untouched {
		return r, nil
	}
	who := fmt.Sprintf("%s, process %d, since %s", a.Flags.Command.HelpName, os.Getpid(), a.Date(time.Now()))
	_ = os.WriteFile(metadir.Path(r.Dir(), "user"), []byte(who), 0o644) // only inUse reads this file, so errors do not matter
	return r, nil
}

// inUse adds the command that has the ledger open to the error.
func inUse(dir string, err error) error {
	who := UserOf(dir)
	if who == "" {
		return err
	}
	return fault.New(fault.LedgerLocked, "Try again when that command is finished, or end it. Blocks that it has confirmed are not lost.", "the ledger is in use by %s", who)
}

// UserOf returns the command that has the ledger in a folder open, or "" if it is not known.
func UserOf(dir string) string {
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

// Close closes the repository, unless a daemon has it open.
func (a *Context) Close() error {
	if a.Repo == nil || a.Forwarded != nil {
		a.Repo = nil
		return nil
	}
	if !a.Flags.Bool("read-only") {
		_ = os.Remove(metadir.Path(a.Repo.Dir(), "user"))
	}
	err := a.Repo.Close()
	a.Repo = nil
	return err
}

// KnownLedger returns --ledger, or the ledger of the current repository. A check fails without either, because anybody can make a
// ledger that has any rows and rights.
func (a *Context) KnownLedger(c *ucli.Context) (objectstore.Hash, error) {
	if id, err := flags.Ledger(c); err != nil || !id.IsZero() {
		return id, err
	}
	r, err := a.Open()
	if fault.ExitStatus(err) == 3 || errors.Is(err, fs.ErrNotExist) {
		return objectstore.Hash{}, flags.ErrNeedsLedger
	}
	if err != nil {
		return objectstore.Hash{}, err
	}
	return r.Ledger().ID(), nil
}
