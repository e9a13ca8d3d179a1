package cli

import (
	"context"
	"crypto"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/gitbridge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// The two caches of a Git repository.
const (
	gitDataCache   = "data"
	gitCommitCache = "commits"
)

// gitOptions returns how the command runs git. Without a cache, it uses a temporary one.
func (a *app) gitOptions(cache string) gitstore.Options {
	o := gitstore.Options{Cache: cache, WorkDir: a.absolutePath(".")}
	for _, name := range gitstore.LoginVariables {
		if value := a.env(name); value != "" {
			o.Environment = append(o.Environment, name+"="+value)
		}
	}
	if a.forwarded != nil { // the terminal of a daemon is not that of the user
		o.Environment = append(o.Environment, "GIT_TERMINAL_PROMPT=0")
	}
	return o
}

// openGit opens a Git repository with one of its caches, which is in the folder of the open or the future ledger.
func (a *app) openGit(address, kind string) (*gitstore.Repository, error) {
	dir := a.cloneDir
	if a.repo != nil {
		dir = a.repo.Dir()
	}
	if dir == "" || a.cmd.Bool("read-only") {
		return gitstore.Open(address, a.gitOptions(""))
	}
	dir, err := filepath.Abs(metadir.Path(dir, metadir.GitRemotes))
	if err != nil {
		return nil, err
	}
	name := objectstore.Sum(objectstore.KindSalt, []byte(gitstore.WithoutSecret(address))).String()[:16] + "-" + kind
	return gitstore.Open(address, a.gitOptions(filepath.Join(dir, name)))
}

// gitRemote opens the ledger in a Git repository.
func (a *app) gitRemote(address string, key crypto.Signer) (*gitremote.Remote, error) {
	repository, err := a.openGit(address, gitDataCache)
	if err != nil {
		return nil, err
	}
	return gitremote.New(gitstore.NewStore(repository, a.decrypter()), key), nil
}

// gitRemoteInPlace is gitRemote for a repository on this machine, which needs no copy.
func (a *app) gitRemoteInPlace(dir string, key crypto.Signer) (*gitremote.Remote, error) {
	repository, err := gitstore.Open(dir, gitstore.Options{InPlace: true})
	if err != nil {
		return nil, err
	}
	return gitremote.New(gitstore.NewStore(repository, a.decrypter()), key), nil
}

// gitFolder opens a Git repository on this machine. It reads the readable commits if the replication data is missing or lacks their
// newest block, as in a git clone, or in a mirror that an earlier release writes.
func (a *app) gitFolder(dir string, key crypto.Signer) (repo.Source, error) {
	hasData, err := gitstore.HasStore(dir)
	if err != nil || !hasData {
		return readableCommits(dir), err
	}
	remote, err := a.gitRemoteInPlace(dir, key)
	if err != nil {
		return nil, err
	}
	newest, isMirror := gitbridge.MainBlock(dir)
	if !isMirror {
		return remote, nil
	}
	isCurrent, err := remote.HasBlock(a.ctx, newest)
	if err != nil || !isCurrent {
		return readableCommits(dir), err
	}
	return remote, nil
}

// readableCommits is the ledger in the commits of a folder. They are read only for a fetch, because a push needs none.
type readableCommits string

func (dir readableCommits) Fetch(ctx context.Context, q sync.Request) (sync.Answer, error) {
	clone, err := gitbridge.OpenClone(ctx, string(dir))
	if err != nil {
		return sync.Answer{}, err
	}
	return clone.Fetch(ctx, q)
}

func (readableCommits) Close() {}

// sayRefusedInGit tells the author of requests that their refusals wait in a Git repository.
func (a *app) sayRefusedInGit(from repo.Source) {
	if remote, isGit := from.(*gitremote.Remote); isGit && len(remote.Refused) > 0 {
		a.Note("! The producer has not accepted %s of yours. To see why, and to send again what can be merged: aergo push", human.Plural(len(remote.Refused), "change"))
	}
}

// sayRanForOthers prints the answers to the requests that a pull has run for their authors.
func (a *app) sayRanForOthers(answers []repo.Answer) (records []jsonview.Answer) {
	if len(answers) == 0 {
		return nil
	}
	a.Say("Changes that have waited for you in the Git repository:")
	for _, answer := range answers {
		records = append(records, a.answer(answer, false))
	}
	a.unpushed = true
	return records
}

// isDecidingOnly reports whether requests are stored here, of which the user can run none. A Git repository gives an admin the merges that
// wait for another producer.
func (a *app) isDecidingOnly() bool {
	if a.repo == nil || len(keptIn(a.repo)) == 0 {
		return false
	}
	runnable, err := request.For(a.repo.Ledger(), a.account())
	return err == nil && len(runnable) == 0
}
