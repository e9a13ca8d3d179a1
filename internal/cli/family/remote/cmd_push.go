package remote

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/base/tracking"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func PushCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "push", Usage: "send your calls and new blocks, and fetch the results", ArgsUsage: "[SOURCE [BRANCH…]]", Category: "work",
		UpdatesTeam: true,
		Flags: append([]ucli.Flag{
			&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be sent, with the results on the newest blocks of this replica"},
			&ucli.StringSliceFlag{Name: "delete", Aliases: []string{"d"}, Usage: "delete branch `B` on the server"},
			&ucli.BoolFlag{Name: "force", Aliases: []string{"f"}, Usage: "replace another branch of yours that has the name on the server"},
			flags.Careful(),
			&ucli.BoolFlag{Name: "set-upstream", Aliases: []string{"u"}, Usage: "without BRANCH: send the current branch, also if the server lacks it"},
			&ucli.BoolFlag{Name: "tags", Usage: "as in Git; every push sends the tags, but a tagged block goes only with its branch"},
		}, gitPushFlags()...),
		Action:   a.InRepo(runPush),
		Everyday: 14, Copies: cmdline.Follow, Rights: places.Connects,
		Description: `When another machine creates a branch's blocks, aergo call and aergo deploy queue your change as a
request. aergo push sends the fully signed requests to the server SOURCE in order, then fetches. If
no remote is named origin, SOURCE gets that name. While aergo serve runs here, a connected peer
stands in for an origin that is missing or does not answer. An admin's push of a private ledger to a
host that gossips admits that host, so that it can keep the ledger current.

Your waiting changes are checked like a merge into the newest head. If an edit would
overwrite a value that you have not seen, or would not arrive whole, the push stops with conflicts
for aergo resolve. It lists the values that calls of actions overwrite. A refused edit stays in this
clone.

A pushed request (a signed change that waits to be run) never runs twice. If the server cannot
create the branch's blocks, it keeps the request for the machine that can. The request is then
reported as "waiting", and the next push checks again.

A new branch is sent if you name it, or add -u. Later pushes then send its new blocks. A push to
origin also sends the current branch without that.
If you renamed a branch, aergo push renames it on the server. :BRANCH is short for --delete, and
+BRANCH for --force. The push fails if any branch or request is rejected.

SOURCE can be a Git repository, also one with source code: a folder, git@HOST:PATH or
https://HOST/PATH.git. The first push there sends the registered branches, or main and the named
ones. A later one also sends the current branch, if it is an unregistered one of yours. Whoever
reads that repository reads the ledger, unless you add --encrypt. A ledger with read rules needs
that, or --disclose with each push.`,
	}
}

func runPush(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	key, err := a.Key()
	if err != nil {
		return err
	}
	source, names, err := pushArguments(a, c, r)
	if err != nil {
		return err
	}
	if c.Bool("dry-run") {
		return pushDry(a, r, key, source, names)
	}
	conn, err := connect(a, source, key)
	if err != nil {
		return err
	}
	to, err := pushTarget(a, conn, key)
	if err != nil {
		return err
	}
	defer to.Close()
	o := client.Options{PushOptions: sending.PushOptions(a), Branch: r.Ledger().Current()}
	o.Branches = names
	o.SignsAgain = len(names) == 0 || slices.Contains(names, o.Branch)
	o.Remote = conn.remote()
	o.GiveBack = conn.isOrigin
	defer hosts.NoteLocation(a, to, conn.address)
	did, hasChanged, err := push(a, client.Clone{Repository: r, Key: key, Remote: to}, o)
	a.Merges().Adopted(did.SignedAgain, false)
	if err == nil && o.GiveBack {
		defer hosts.RecoverHost(a, did.Fetched)
	}
	if len(did.Sent)+len(did.Answers) == 0 && !command.IsGit(conn.address) {
		err = places.Unlisted(a, r, key, conn.given, err)
		err = withHandOverAdvice(r, err)
	}
	if fault.Is(err, fault.Unreachable) && len(places.KeptIn(r)) > 0 {
		err = fault.New(fault.Unreachable, "Your requests remain in this replica: push again later. To send them without a network: aergo request -o FILE", "%w", err)
	}
	fetched := did.Fetched // without the branches that the error of the push names
	fetched.Branches = slices.DeleteFunc(slices.Clone(did.Branches), func(f repo.FetchedBranch) bool {
		return f.Refused != nil && slices.ContainsFunc(did.Sent, func(b repo.SentBranch) bool { return b.Name == f.Name && b.Err != nil })
	})
	sayFetched(a, fetched)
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
	records, unreadable := sending.PlanRecords(a, did.Plans)
	if unreadable != nil {
		return errors.Join(err, unreadable)
	}
	stuck := cmp.Or(sending.SayPlans(a, did.Plans, false), signing.SayStuck(a, sending.WithoutJustStranded(places.KeptIn(r), did.Answers)))
	refused := pushAnswers(a, did.Answers, false, jsonview.Push{
		Branches: jsonview.PushedBranches(did.Sent), Directory: did.Rights, Files: did.SentFiles, Unsent: did.Unsent,
		Fetched: jsonview.FetchedOf(r.Ledger().ID(), did.Fetched).Branches, Plans: records,
	})
	sayUnsent(a, source, did.Unsent)
	if err := errors.Join(err, notPushed(did.Sent, "was not")); err != nil {
		return err
	}
	failRefused(a, fetched)
	if isFirstPush := did.Directory.Block.IsZero(); !command.IsGit(conn.address) && (isFirstPush || !conn.isOrigin && !conn.isPeer()) {
		if err := admitHost(a, r, key, to, conn); err != nil {
			return err
		}
	}
	if e, _ := merging.Reviews(a); len(did.Answers)+len(did.Sent) > 0 && cmp.Or(source, tracking.Origin) == tracking.Origin && !conn.isPeer() {
		failed := e.CatchUp()
		if failed == nil {
			failed = e.SayTooLate(did.Sent)
		}
		refused = cmp.Or(refused, failed)
	}
	if len(did.Answers)+len(did.Sent) > 0 {
		return errors.Join(rememberOrigin(a, conn), cmp.Or(refused, stuck))
	}
	onlyHere, err := currentIfMissing(r, did.Fetched)
	if err != nil {
		return err
	}
	if !hasChanged && !did.Rights && did.SentFiles+did.Rejections == 0 && stuck == nil && fetched.Err() == nil {
		nothingToPush(a, r, slices.Concat(did.Unsent, onlyHere))
	}
	sayOnlyHere(a, source, onlyHere)
	return stuck
}

// pushArguments returns the source of the command line, and its branches in the form of Repository.Push.
func pushArguments(a *command.Context, c *ucli.Context, r *repo.Repository) (source string, names []string, err error) {
	source, names = c.Args().First(), c.Args().Tail()
	if c.Bool("set-upstream") {
		if names, err = upstreamBranches(a, c, r); err != nil {
			return "", nil, err
		}
	}
	if i := slices.Index(names, "HEAD"); i >= 0 {
		names[i] = r.Ledger().Current()
	}
	mark := ""
	switch deleted := c.StringSlice("delete"); {
	case len(deleted) > 0 && c.Bool("force"):
		return "", nil, fault.New(fault.InvalidArgument, "aergo push origin --delete BRANCH", "--delete cannot be used with --force")
	case len(deleted) > 0:
		isSource := func(word string) bool {
			address, err := places.RemoteOr(a, word)
			return err == nil && command.TakesPushes(address)
		}
		if source != "" && !isSource(source) && isSource(deleted[0]) { // Git also takes push --delete origin BRANCH
			source, deleted[0] = deleted[0], source
		}
		names, mark = append(deleted, names...), ":"
	case c.Bool("force") && len(names) == 0:
		names, mark = []string{r.Ledger().Current()}, "+"
	case c.Bool("force"):
		mark = "+"
	case len(names) == 0 && !c.Bool("tags") && cmp.Or(source, tracking.Origin) == tracking.Origin:
		if names, err = newCurrentBranch(a, r); err != nil {
			return "", nil, err
		}
	}
	return source, slicesx.Map(names, func(name string) string { return mark + name }), nil
}

// newCurrentBranch returns the name of the current branch if the origin lacked it at the last fetch or push.
// Otherwise the list is empty.
func newCurrentBranch(a *command.Context, r *repo.Repository) ([]string, error) {
	origin, err := places.RemoteNamed(a, tracking.Origin)
	if err != nil || origin.Address == "" {
		return nil, err
	}
	heads, err := tracking.ReadHeads(r.Ledger().Store(), tracking.SourceOf(origin.Address))
	if err != nil {
		return nil, err
	}
	b, err := r.Ledger().Branch("")
	if err != nil {
		return nil, err
	}
	if _, isThere := heads[b.ID]; isThere || b.Scratch || b.Name == string(branch.Main) {
		return nil, nil
	}
	return []string{b.Name}, nil
}

// upstreamBranches returns the branches of push -u: the named ones, or else the current one.
func upstreamBranches(a *command.Context, c *ucli.Context, r *repo.Repository) ([]string, error) {
	if c.IsSet("delete") {
		return nil, fault.New(fault.InvalidArgument, "aergo push origin --delete BRANCH", "--delete cannot be used with -u")
	}
	remote, err := places.RemoteNamed(a, c.Args().First())
	if err != nil {
		return nil, err
	}
	if remote.Name != "" && remote.Name != tracking.Origin {
		a.Note("A branch has no remote of its own, so name this one in later pushes, too: aergo push %s", remote.Name)
	}

	if c.NArg() > 1 {
		return c.Args().Tail(), nil
	}
	return []string{r.Ledger().Current()}, nil
}

// pushAnswers prints the answers to the requests of a push. With --json, their record also has the rest of the push.
func pushAnswers(a *command.Context, answers []repo.Answer, dry bool, rest jsonview.Push) error {
	if len(answers) == 0 && !a.JSON {
		return nil
	}
	return a.Extended(func() (any, error) { return rest, merging.Answered(a, answers, dry) })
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
func sayUnsent(a *command.Context, source string, names []string) {
	for _, name := range names {
		a.Say("  Branch %s has newer blocks here, which another key made. To send them: aergo push %s %[1]s", name, sourceWord(source))
	}
}

// sourceWord returns the source of a command line for a suggested command.
func sourceWord(source string) string {
	return human.ShellWord(tracking.WithoutLogin(cmp.Or(source, tracking.Origin)))
}

// rememberOrigin makes the server to which a push went the origin of a repository that has none.
func rememberOrigin(a *command.Context, conn counterpart) error {
	if conn.isPeer() {
		return nil
	}
	isAdded, err := client.RememberOrigin(a.Repo, conn.address)
	if err != nil || !isAdded {
		return err
	}
	if _, err := a.KeepLogin(conn.address); err != nil {
		return err
	}
	kind := "server"
	if command.IsGit(conn.address) {
		kind = "Git repository"
	}
	a.Say("  This %s is now the remote named origin. To send later changes: aergo push", kind)
	return nil
}

// nothingToPush says so, unless there are unsent branches, and prints which requests are not ready.
func nothingToPush(a *command.Context, r *repo.Repository, unsent []string) {
	if len(unsent) == 0 {
		a.Done("Nothing to push.")
	}
	if n := len(places.KeptIn(r)); n > 0 {
		a.SayNote("  %s not sent, and still waiting in this replica. To see why: aergo request", human.Plural(n, "request"))
	}
}

// currentIfMissing returns the name of the current branch if the server lacks it and could get it. Otherwise the list is empty.
func currentIfMissing(r *repo.Repository, has repo.Fetched) ([]string, error) {
	b, err := r.Ledger().Branch("")
	if err != nil {
		return nil, err
	}
	isThere := slices.ContainsFunc(has.Branches, func(f repo.FetchedBranch) bool { return f.Name == b.Name })
	if isThere || b.Scratch {
		return nil, nil
	}
	return []string{b.Name}, nil
}

// sayOnlyHere says how to send branches to a server that lacks them.
func sayOnlyHere(a *command.Context, source string, names []string) {
	for _, name := range names {
		a.SayNote("Branch %s was not pushed, and is only in this replica. To send it: aergo push %s %[1]s", name, sourceWord(source))
	}
}

// withHandOverAdvice adds to the error of a denied push how somebody who has left can pass on their waiting changes.
func withHandOverAdvice(r *repo.Repository, err error) error {
	hasWork := slices.ContainsFunc(places.KeptIn(r), func(st request.Status) bool { return st.Request.HasTransactions() })
	if !fault.Is(err, fault.PermissionDenied) || !hasWork {
		return err
	}
	next := fault.Of(err).Next + "\nIf you have been removed, move your waiting changes to a branch, and give an admin the file: " +
		"aergo switch -c NAME, then: aergo bundle create FILE"
	return fault.New(fault.PermissionDenied, strings.TrimSpace(next), "%w", err)
}
