package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/tenant"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) pushCommand() *ucli.Command {
	return &ucli.Command{
		Name: "push", Usage: "send your calls and the new blocks of your branches, and fetch the results", ArgsUsage: "[SOURCE [BRANCH…]]", Category: "work",
		Flags:  []ucli.Flag{&ucli.BoolFlag{Name: "dry-run", Usage: "show what would be sent, with the results on the newest blocks of this copy"}},
		Action: a.inRepo(a.push),
	}
}

func (a *app) push(c *ucli.Context, r *repo.Repository) error {
	key, err := a.key()
	if err != nil {
		return err
	}
	if c.Bool("dry-run") {
		return a.pushDry(c, r, key)
	}
	given, err := a.remoteOr(c.Args().First())
	if err != nil {
		return err
	}
	to, address, err := a.target(given, key)
	if err != nil {
		return err
	}
	defer to.Close()
	did, err := r.Push(a.ctx, key, to, c.Args().Tail(), repo.FetchOptions{})
	if len(did.Sent)+len(did.Answers) == 0 {
		err = a.unlisted(r, key, given, err)
	}
	if fault.Is(err, fault.Unreachable) && len(keptIn(r)) > 0 {
		err = fault.New(fault.Unreachable, "Your requests wait in this copy: push again later. To send them without a network: aergo request -o FILE", "%w", err)
	}
	fetched := did.Fetched // without the branches that the error of the push names
	fetched.Branches = slices.DeleteFunc(slices.Clone(did.Branches), func(f repo.FetchedBranch) bool {
		return f.Refused != nil && slices.ContainsFunc(did.Sent, func(b repo.SentBranch) bool { return b.Name == f.Name && b.Err != nil })
	})
	a.sayFetched(fetched)
	for _, b := range did.Sent {
		if b.Err == nil {
			a.Done("Branch %s pushed%s up to block %s.", b.Name, storedAs(b), b.Head.Short())
		}
	}
	if did.Rights {
		a.Done("The changes of the directory are pushed: aergo dd log")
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
	a.sayUnsent(c, did.Unsent)
	if err := errors.Join(err, notPushed(did.Sent, "was not")); err != nil {
		return err
	}
	a.failRefused(fetched)
	if len(did.Answers)+len(did.Sent) > 0 {
		return errors.Join(a.rememberOrigin(address), cmp.Or(refused, stuck))
	}
	if !did.Rights && did.SentFiles == 0 && stuck == nil && fetched.Err() == nil {
		a.nothingToPush(r, did.Unsent)
	}
	return cmp.Or(a.unsent(r, cmp.Or(c.Args().First(), defaultRemote), did.Fetched), stuck)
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
		if b.Err != nil {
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
func (a *app) sayUnsent(c *ucli.Context, names []string) {
	for _, name := range names {
		a.Say("  Branch %s has newer blocks here, which another key made. To send them: aergo push %s %[1]s", name, human.ShellWord(cmp.Or(c.Args().First(), defaultRemote)))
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
	a.Say("  This server is the remote origin now. To send what is new later: aergo push")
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
		return fault.New(fault.PermissionDenied, "The host has a folder name for your account, and takes new ledgers only there. Write that name instead of OWNER: aergo push "+at.String(), "%w", err)
	}
	if place := path.Base(path.Dir(at.Path)) + "/" + path.Base(at.Path); !tenant.IsPlace(place) {
		return fault.New(fault.InvalidValue, "Use lower-case letters, digits, dots, hyphens and underscores, and no dot at the end.", "%q cannot be the name of a ledger on a host", place)
	}
	return fault.New(fault.PermissionDenied, fmt.Sprintf("The host takes new ledgers only from accounts that it lists, each in its own folder. If the host does not list you yet, send this line to the person who runs the host, for [accounts] in .aergo/config.toml:\n%s = %q", path.Base(path.Dir(at.Path)), keys.Account(key)), "%w", err)
}

// nothingToPush says so, unless there are unsent branches, and prints which requests are not ready.
func (a *app) nothingToPush(r *repo.Repository, unsent []string) {
	if len(unsent) == 0 {
		a.Done("Nothing to push.")
	}
	if n := len(keptIn(r)); n > 0 {
		a.Say("  %s cannot run yet: aergo request", human.Plural(n, "request"))
	}
}

// keptIn returns the requests that wait in this copy, for a hint.
func keptIn(r *repo.Repository) []request.Status {
	kept, _ := request.Kept(r.Ledger()) // after an error the hint is left out
	return kept
}

// unsent says how to send the current branch to a server that lacks it.
func (a *app) unsent(r *repo.Repository, to string, has repo.Fetched) error {
	list, err := r.Ledger().Branches()
	for _, b := range list {
		there := slices.ContainsFunc(has.Branches, func(f repo.FetchedBranch) bool { return f.Name == b.Name })
		if b.Current && !b.Scratch && !there {
			a.Say("  Branch %s is only in this copy. To send it: aergo push %s %s", b.Name, human.ShellWord(to), b.Name)
		}
	}
	return err
}

const byFile = "aergo request -o FILE"

// pushes reports whether the repository has a server to push to.
func (a *app) pushes() bool { return a.sends() || a.sendBy() == "aergo push" }

// queues reports whether calls wait in this copy if another machine produces their branch.
func (a *app) queues() bool { return a.sends() || a.sendBy() != "" }

// sendBy gives the command that sends waiting calls to the producer: a push if this is a copy of a server, a file if it
// is a copy of a bundle, and otherwise "".
func (a *app) sendBy() (command string) {
	list, _ := a.readRemotes() // after an error there is no remote to send to
	for _, r := range list {
		if (r.Followed || r.Name == defaultRemote) && strings.Contains(r.Address, "://") {
			return "aergo push"
		}
		if r.Name != defaultRemote {
			continue
		}
		if info, err := os.Stat(r.Address); err != nil || !info.IsDir() { // the bundle may be gone with its stick
			command = byFile
		}
	}
	return command
}

// sends tells whether the daemon forwards waiting requests to their producer automatically.
func (a *app) sends() bool { return a.forwarded != nil && a.forwarded.Follower.ForwardsRequests() }

// nextPushChange suggests pushing a local change to the server, unless another next step was printed.
func (a *app) nextPushChange() {
	if a.repo != nil && a.unpushed && !a.Advised && !a.sends() && a.pushes() { // serve has closed it
		a.Next("aergo push")
	}
}

// nextPush says how a call that waits here reaches its producer.
func (a *app) nextPush() {
	if a.sends() {
		a.Say("  It is sent to the producer by itself, which can still refuse it. To see its block: aergo log")
		return
	}
	a.Next("%s", cmp.Or(a.sendBy(), "aergo push"))
}

// waiting returns the calls on a branch (empty: the current one) that wait here for another machine to run them. The
// calls that this user runs with aergo submit are not among them.
func (a *app) waiting(r *repo.Repository, branch string) ([]repo.Answer, error) {
	if !a.queues() {
		return nil, nil
	}
	list, err := r.Waiting(a.ctx, branch)
	if len(list) == 0 || err != nil {
		return nil, err
	}
	rec, err := r.Ledger().Record(branch)
	if err != nil {
		return nil, err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil || r.Ledger().MayProduce(state, a.account(), rec) == nil {
		return nil, err
	}
	own, err := request.For(r.Ledger(), a.account())
	if err != nil || slices.ContainsFunc(own, func(st request.Status) bool { return st.Branch == string(rec.Name) }) {
		return nil, err
	}
	return list, nil
}

// ahead returns a view of the repository that includes the calls that still wait for the producer of a branch.
func (a *app) ahead(r *repo.Repository, rev string) *repo.Repository {
	waiting, err := a.waiting(r, rev)
	if err != nil || len(waiting) == 0 || fault.Is(waiting[0].Err, branch.ShallowCode) { // an error means that rev is not a branch
		return r
	}
	waiting = slices.DeleteFunc(slices.Clone(waiting), func(w repo.Answer) bool { return w.Err != nil }) // these are not admitted
	if !a.toldAhead && len(waiting) > 0 {
		how, err := a.onTheWay(r, waiting)
		if err != nil {
			return r // the query finds the same error
		}
		a.Note("The result includes %s that no block has yet. %s", human.Plural(len(waiting), "call"), cmp.Or(how, "To send them to the producer: "+a.sendBy()))
	}
	a.toldAhead = true
	return r.Ahead()
}

// onTheWay says how the calls that wait here reach their producer, or returns "" if the user has to push them.
func (a *app) onTheWay(r *repo.Repository, waiting []repo.Answer) (string, error) {
	if a.sends() {
		return "The server sends such calls to the producer.", nil
	}
	for _, w := range waiting {
		if sent, err := request.Sent(r.Ledger(), w.Summary.Transaction); !sent || err != nil {
			return "", err
		}
	}
	return "The server keeps them for the producer.", nil
}

// aheadText describes the calls on the current branch that wait for the producer, or returns "".
func (a *app) aheadText(r *repo.Repository) (string, error) {
	waiting, err := a.waiting(r, "")
	if len(waiting) == 0 || err != nil {
		return "", err
	}
	fail := 0
	for _, w := range waiting {
		if !fault.Is(w.Err, branch.ShallowCode) && (w.Err != nil || w.Receipt.Status != sqlcontract.StatusOK) {
			fail++
		}
	}
	how, err := a.onTheWay(r, waiting)
	if err != nil {
		return "", err
	}
	text := human.Plural(len(waiting), "call") + " that no block has yet: " + a.sendBy()
	if how != "" {
		text = human.Plural(len(waiting), "call") + " that no block has yet. " + how
	}
	if fail > 0 {
		text += fmt.Sprintf(" (%d would fail now: aergo push --dry-run)", fail)
	}
	return text, nil
}

// waitingLine describes a transaction that waits for the producer, with the error if it would fail
// now.
func (a *app) waitingLine(w repo.Answer) string {
	line := a.callLine(w.Summary, "")
	if w.Err != nil {
		line += "  " + a.Paint("31", human.Clean(w.Err.Error()))
	}
	return line
}

// undoWaiting deletes the last n calls that wait for the producer of a branch. done is false if
// fewer calls wait.
func (a *app) undoWaiting(r *repo.Repository, branch string, n int) (done bool, err error) {
	if n == 0 {
		return false, nil
	}
	waiting, err := a.waiting(r, branch)
	if len(waiting) < n || err != nil {
		return false, err
	}
	for _, w := range waiting[len(waiting)-n:] {
		if err := a.dropRequest(r, w.Summary.Transaction); err != nil {
			return false, err
		}
		a.Done("Call %s is deleted from this copy: %s", w.Summary.Transaction.Short(), human.Clean(w.Summary.Text))
	}
	return true, nil
}

// waits reports whether an error means that another machine produces the branch, so that the
// request can be pushed.
func (a *app) waits(err error) bool { return fault.Is(err, fault.NotProducer) && a.queues() }
