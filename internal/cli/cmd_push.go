package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"net/url"
	"path"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func (a *app) pushCommand() *ucli.Command {
	return &ucli.Command{
		Name: "push", Usage: "send your calls and new blocks, and fetch the results", ArgsUsage: "[SOURCE [BRANCH…]]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be sent, with the results on the newest blocks of this replica"},
			&ucli.StringSliceFlag{Name: "delete", Aliases: []string{"d"}, Usage: "delete branch `B` on the server"},
			&ucli.BoolFlag{Name: "force", Aliases: []string{"f"}, Usage: "replace another branch of yours that has the name on the server"},
		},
		Action: a.inRepo(a.push),
	}
}

func (a *app) push(c *ucli.Context, r *repo.Repository) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	source, names, err := a.pushArguments(c, r)
	if err != nil {
		return err
	}
	if c.Bool("dry-run") {
		return a.pushDry(r, key, source, names)
	}
	given, err := a.remoteOr(source)
	if err != nil {
		return err
	}
	to, address, err := a.target(given, key)
	if err != nil {
		return err
	}
	defer to.Close()
	did, err := r.Push(a.ctx, key, to, names, repo.FetchOptions{Remote: remoteID(address)})
	if len(did.Sent)+len(did.Answers) == 0 {
		err = a.unlisted(r, key, given, err)
	}
	if fault.Is(err, fault.Unreachable) && len(keptIn(r)) > 0 {
		err = fault.New(fault.Unreachable, "Your requests remain in this replica: push again later. To send them without a network: aergo request -o FILE", "%w", err)
	}
	fetched := did.Fetched // without the branches that the error of the push names
	fetched.Branches = slices.DeleteFunc(slices.Clone(did.Branches), func(f repo.FetchedBranch) bool {
		return f.Refused != nil && slices.ContainsFunc(did.Sent, func(b repo.SentBranch) bool { return b.Name == f.Name && b.Err != nil })
	})
	a.sayFetched(fetched)
	for _, b := range did.Sent {
		if b.Err == nil && b.Deleted {
			a.Done("Branch %s deleted on the server. Its head was %s.", b.Name, b.Head.Short())
		} else if b.Err == nil {
			a.Done("Branch %s pushed%s up to block %s.", b.Name, storedAs(b), b.Head.Short())
		}
	}
	if did.Rights {
		a.Done("Changes to identities, rights or branch registrations were pushed. To list them: aergo dd log")
	}
	if did.Rejections > 0 {
		a.Done("%s pushed.", human.Plural(did.Rejections, "rejection"))
	}
	if did.SentFiles > 0 {
		a.Say("  %s sent", human.Plural(did.SentFiles, "file"))
	}
	if err != nil && len(did.Answers)+len(did.Sent) == 0 {
		return err
	}
	stuck := a.sayStuck(keptIn(r))
	refused := a.pushAnswers(did.Answers, false, jsonview.Push{
		Branches: jsonview.PushedBranches(did.Sent), Directory: did.Rights, Files: did.SentFiles, Unsent: did.Unsent,
		Fetched: jsonview.FetchedOf(r.Ledger().ID(), did.Fetched).Branches,
	})
	a.sayUnsent(source, did.Unsent)
	if err := errors.Join(err, notPushed(did.Sent, "was not")); err != nil {
		return err
	}
	a.failRefused(fetched)
	if e, _ := a.reviews(); len(did.Answers)+len(did.Sent) > 0 && cmp.Or(source, defaultRemote) == defaultRemote {
		refused = cmp.Or(refused, e.CatchUp())
	}
	if len(did.Answers)+len(did.Sent) > 0 {
		return errors.Join(a.rememberOrigin(address), cmp.Or(refused, stuck))
	}
	if !did.Rights && did.SentFiles+did.Rejections == 0 && stuck == nil && fetched.Err() == nil {
		a.nothingToPush(r, did.Unsent)
	}
	return cmp.Or(a.unsent(r, cmp.Or(source, defaultRemote), did.Fetched), stuck)
}

// pushArguments returns the source of the command line, and its branches in the form of Repository.Push.
func (a *app) pushArguments(c *ucli.Context, r *repo.Repository) (source string, names []string, err error) {
	source, names = c.Args().First(), c.Args().Tail()
	mark := ""
	switch deleted := c.StringSlice("delete"); {
	case len(deleted) > 0 && c.Bool("force"):
		return "", nil, fault.New(fault.InvalidArgument, "aergo push origin --delete BRANCH", "--delete cannot be used with --force")
	case len(deleted) > 0:
		isSource := func(word string) bool {
			address, err := a.remoteOr(word)
			return err == nil && strings.Contains(address, "://")
		}
		if source != "" && !isSource(source) && isSource(deleted[0]) { // Git also takes push --delete origin BRANCH
			source, deleted[0] = deleted[0], source
		}
		names, mark = append(deleted, names...), ":"
	case c.Bool("force") && len(names) == 0:
		names, mark = []string{r.Ledger().Current()}, "+"
	case c.Bool("force"):
		mark = "+"
	}
	return source, slicesx.Map(names, func(name string) string { return mark + name }), nil
}

// pushAnswers prints the answers to the requests of a push. With --json, their record also has the rest of the push.
func (a *app) pushAnswers(answers []repo.Answer, dry bool, rest jsonview.Push) error {
	if len(answers) == 0 && !a.JSON {
		return nil
	}
	return a.extended(func() (any, error) { return rest, a.answered(answers, dry) })
}

// notPushed returns the errors of the rejected branches.
func notPushed(list []repo.SentBranch, wasNot string) (err error) {
	for _, b := range list {
		if b.Err != nil && b.Deleted {
			err = errors.Join(err, fmt.Errorf("branch %s %s deleted: %w", b.Name, wasNot, b.Err))
		} else if b.Err != nil {
			err = errors.Join(err, fmt.Errorf("branch %s %s pushed: %w", b.Name, wasNot, b.Err))
		}
	}
	return err
}

// storedAs names a branch as the server knows it, if that differs from the local name.
func storedAs(b repo.SentBranch) string {
	if b.StoredAs == "" || b.StoredAs == b.Name {
		return ""
	}
	return " as " + b.StoredAs + ", its name on the server,"
}

// sayUnsent says how to send the branches on which the server stays behind.
func (a *app) sayUnsent(source string, names []string) {
	for _, name := range names {
		a.Say("  Branch %s has newer blocks here, which another key made. To send them: aergo push %s %[1]s", name, human.ShellWord(cmp.Or(source, defaultRemote)))
	}
}

// target opens the server that takes a push.
func (a *app) target(given string, key crypto.Signer) (repo.Target, string, error) {
	from, address, _, err := a.source(given, key)
	if err != nil {
		return nil, "", err
	}
	to, ok := from.(repo.Target)
	if !ok {
		from.Close()
		return nil, "", fault.New(fault.NoRemote, "To send your calls in a file: "+byFile+". Or let the producer run aergo serve, and then: aergo remote add origin ADDRESS", "push needs the address of a server, and %s is a folder or a file", human.Clean(given))
	}
	return to, address, nil
}

// rememberOrigin makes the server to which a push went the origin of a repository that has none.
func (a *app) rememberOrigin(address string) error {
	list, err := a.readRemotes()
	if err != nil || slices.ContainsFunc(list, func(r daemon.Remote) bool { return r.Name == defaultRemote || r.Address == address }) {
		return err
	}
	if err := a.setRemotes(append(list, daemon.Remote{Name: defaultRemote, Address: address})); err != nil {
		return err
	}
	a.Say("  This server is now the remote named origin. To send later changes: aergo push")
	return nil
}

// unlisted adds to the error of a denied push how to get the ledger admitted.
func (a *app) unlisted(r *repo.Repository, key crypto.Signer, address string, err error) error {
	address, _, _ = strings.Cut(address, "#")
	at, e := url.Parse(address)
	account, e2 := r.Ledger().AccountFor(key)
	if errors.Join(e, e2) != nil || !fault.Is(err, fault.PermissionDenied) || account != r.Ledger().Owner() {
		return a.stranger(key, dd.Writer, err) // only its owner can store a ledger
	}
	if at.Path = strings.TrimSuffix(at.Path, "/"); path.Dir(at.Path) == "/" {
		at.Path = "/OWNER" + at.Path
		return fault.New(fault.PermissionDenied, "The host has a folder name for your account, and accepts new ledgers only there. Write that name instead of OWNER: aergo push "+at.String(), "%w", err)
	}
	if place := path.Base(path.Dir(at.Path)) + "/" + path.Base(at.Path); !tenant.IsPlace(place) {
		return fault.New(fault.InvalidValue, "Use lower-case letters, digits, dots, hyphens and underscores, and no dot at the end.", "%q cannot be the name of a ledger on a host", place)
	}
	return fault.New(fault.PermissionDenied, fmt.Sprintf("The host accepts new ledgers only from accounts that it lists, each in its own folder. If the host does not list you yet, send this line to the person who runs the host, for [accounts] in .aergo/config.toml:\n%s = %q", path.Base(path.Dir(at.Path)), keys.Account(key)), "%w", err)
}

// nothingToPush says so, unless there are unsent branches, and prints which requests are not ready.
func (a *app) nothingToPush(r *repo.Repository, unsent []string) {
	if len(unsent) == 0 {
		a.Done("Nothing to push.")
	}
	if n := len(keptIn(r)); n > 0 {
		a.Say("  %s not sent, and still waiting in this replica. To see why: aergo request", human.Plural(n, "request"))
	}
}

// keptIn returns the requests that wait in this copy, for a hint.
func keptIn(r *repo.Repository) []request.Status {
	kept, _ := request.Kept(r.Ledger()) // after an error the hint is left out
	return slices.DeleteFunc(kept, func(st request.Status) bool { return fault.Is(st.Problem, fault.Rejected) })
}

// unsent says how to send the current branch to a server that lacks it.
func (a *app) unsent(r *repo.Repository, to string, has repo.Fetched) error {
	list, err := r.Ledger().Branches()
	for _, b := range list {
		there := slices.ContainsFunc(has.Branches, func(f repo.FetchedBranch) bool { return f.Name == b.Name })
		if b.Current && !b.Scratch && !there {
			a.Say("  Branch %s is only in this replica. To send it: aergo push %s %s", b.Name, human.ShellWord(to), b.Name)
		}
	}
	return err
}
