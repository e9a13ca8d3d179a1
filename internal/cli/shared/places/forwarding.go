package places

import (
	"cmp"
	"crypto"
	"errors"
	"os"
	"path/filepath"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/tempdir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/objectstore/bucket"
	"github.com/aergo-git/aergo-git/repo"
)

// Connects is the Rights of a command that logs in at another server, or reads a bundle in its place.
func Connects(*ucli.Context) forward.Rights {
	return forward.Rights{LogsIn: true, Decrypts: true, RunsGit: true}
}

// UsesLinkedLedger is the Rights of a command that also signs for a linked ledger.
func UsesLinkedLedger(*ucli.Context) forward.Rights {
	return forward.Rights{LogsIn: true, OtherLedgers: true}
}

// Hangs returns a function that says which daemon does not answer.
func Hangs(a *command.Context, dir string) func() {
	return func() {
		a.Aside("Waiting for %s, which has the ledger in %s open and does not answer. If it hangs, end its process.", cmp.Or(command.UserOf(dir), "aergo serve"), dir)
	}
}

// folder opens the ledger in a folder with the read rights of a key. If a daemon has the ledger open, it reads through the
// daemon.
func folder(a *command.Context, dir string, key crypto.Signer) (repo.Source, error) {
	is, err := Serves(dir)
	if err != nil {
		return nil, err
	}
	if !is && gitbridge.IsClone(dir) {
		return gitFolder(a, dir, key)
	}
	if !is {
		return repo.OpenFolder(dir, key, repo.Options{Bucket: bucket.Open})
	}
	r := forward.RelayedLedger{Dir: dir, Version: command.Build(), Slow: Hangs(a, dir)}
	if key != nil {
		r.Key, err = keys.PublicKey(key)
	}
	return r, err
}

// Serves tells whether a daemon of this user has the repository in a folder open. If .aergo is a symlink, it may point to
// another ledger that only this user may read; repo.OpenFolder refuses such a folder.
func Serves(dir string) (bool, error) {
	if info, err := os.Lstat(filepath.Join(dir, ".aergo")); err != nil || !info.IsDir() {
		return false, nil
	}
	c, err := forward.Dial(dir)
	if c == nil || err != nil {
		return false, err
	}
	return true, c.Close()
}

// StandIn returns a folder in which the ledger can be opened. If a daemon has the ledger open, that is a temporary clone, which
// exists until done is called.
func StandIn(a *command.Context, dir string, key crypto.Signer) (path string, done func(), err error) {
	if is, err := Serves(dir); !is || err != nil {
		return dir, func() {}, err
	}
	if dir, err = filepath.Abs(dir); err != nil {
		return "", nil, err
	}
	from, err := folder(a, dir, key)
	if err != nil {
		return "", nil, err
	}
	tmp, err := tempdir.New("clone")
	if err != nil {
		return "", nil, err
	}
	done = func() { _ = tmp.Remove() }
	folder := filepath.Join(tmp.Path, filepath.Base(dir))
	options := repo.FetchOptions{Execute: repo.ExecuteNone}
	r, did, err := repo.Clone(a.Ctx, folder, objectstore.Hash{}, from, options, repo.Options{})
	if err == nil {
		err = errors.Join(did.Err(), r.Close())
	}
	if err != nil {
		done()
		return "", nil, err
	}
	return r.Dir(), done, nil
}
