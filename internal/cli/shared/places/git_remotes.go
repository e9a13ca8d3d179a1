package places

import (
	"context"
	"crypto"
	"path/filepath"

	"github.com/aergo-git/aergo-git/internal/base/gitstore"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/command"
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
	GitDataCache   = "data"
	GitCommitCache = "commits"
)

// GitOptions returns how the command runs git. Without a cache, it uses a temporary one.
func GitOptions(a *command.Context, cache string) gitstore.Options {
	o := gitstore.Options{Cache: cache, WorkDir: a.AbsolutePath(".")}
	for _, name := range gitstore.LoginVariables {
		if value := a.Env(name); value != "" {
			o.Environment = append(o.Environment, name+"="+value)
		}
	}
	if a.Forwarded != nil { // the terminal of a daemon is not that of the user
		o.Environment = append(o.Environment, "GIT_TERMINAL_PROMPT=0")
	}
	return o
}

// OpenGit opens a Git repository with one of its caches, which is in the folder of the open or the future ledger.
func OpenGit(a *command.Context, address, kind string) (*gitstore.Repository, error) {
	address, err := a.Keyring.WithLogin(address)
	if err != nil {
		return nil, err
	}
	dir := a.CloneDir
	if a.Repo != nil {
		dir = a.Repo.Dir()
	}
	if dir == "" || a.Flags.Bool("read-only") {
		return gitstore.Open(address, GitOptions(a, ""))
	}
	dir, err = filepath.Abs(metadir.Path(dir, metadir.GitRemotes))
	if err != nil {
		return nil, err
	}
	name := objectstore.Sum(objectstore.KindSalt, []byte(tracking.WithoutLogin(address))).String()[:16] + "-" + kind
	return gitstore.Open(address, GitOptions(a, filepath.Join(dir, name)))
}

// GitRemote opens the ledger in a Git repository.
func GitRemote(a *command.Context, address string, key crypto.Signer) (*gitremote.Remote, error) {
	repository, err := OpenGit(a, address, GitDataCache)
	if err != nil {
		return nil, err
	}
	return gitremote.New(gitstore.NewStore(repository, a.Decrypter()), key), nil
}

// GitRemoteInPlace is GitRemote for a repository on this machine, which needs no copy.
func GitRemoteInPlace(a *command.Context, dir string, key crypto.Signer) (*gitremote.Remote, error) {
	repository, err := gitstore.Open(dir, gitstore.Options{InPlace: true})
	if err != nil {
		return nil, err
	}
	return gitremote.New(gitstore.NewStore(repository, a.Decrypter()), key), nil
}

// gitFolder opens a Git repository on this machine. It reads the readable commits if the replication data is missing or lacks their
// newest block, as in a git clone, or in a mirror that an earlier release writes.
func gitFolder(a *command.Context, dir string, key crypto.Signer) (repo.Source, error) {
	hasData, err := gitstore.HasStore(dir)
	if err != nil || !hasData {
		return readableCommits(dir), err
	}
	remote, err := GitRemoteInPlace(a, dir, key)
	if err != nil {
		return nil, err
	}
	newest, isMirror := gitbridge.MainBlock(dir)
	if !isMirror {
		return remote, nil
	}
	isCurrent, err := remote.HasBlock(a.Ctx, newest)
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

// SayRefusedInGit tells the author of requests that their refusals wait in a Git repository.
func SayRefusedInGit(a *command.Context, from repo.Source) {
	if remote, isGit := from.(*gitremote.Remote); isGit && len(remote.Refused) > 0 {
		a.Warn("! The producer has not accepted %s of yours. To see why, and to send again what can be merged: aergo push", human.Plural(len(remote.Refused), "change"))
	}
}

// SayRanForOthers prints the answers to the requests that a pull has run for their authors.
func SayRanForOthers(a *command.Context, answers []repo.Answer) (records []jsonview.Answer) {
	if len(answers) == 0 {
		return nil
	}
	a.Say("Changes that have waited for you in the Git repository:")
	for _, answer := range answers {
		records = append(records, Answer(a, answer, false))
	}
	a.Unpushed = true
	return records
}

// IsDecidingOnly reports whether requests are stored here, of which the user can run none. A Git repository gives an admin the merges that
// wait for another producer.
func IsDecidingOnly(a *command.Context) bool {
	if a.Repo == nil || len(KeptIn(a.Repo)) == 0 {
		return false
	}
	runnable, err := request.For(a.Repo.Ledger(), a.Account())
	return err == nil && len(runnable) == 0
}

// IsGitAddress reports whether a source is a Git repository at a host. A folder or file of that name comes first.
func IsGitAddress(a *command.Context, given string) bool {
	if !gitstore.IsAddress(given) {
		return false
	}
	_, missing := a.Disk.Stat(a.Path(given))
	return missing != nil
}
