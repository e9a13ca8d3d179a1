package remote

import (
	"crypto"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/client/gitremote"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

// gitPushFlags returns the flags of a push that only a Git repository takes.
func gitPushFlags() []ucli.Flag {
	return []ucli.Flag{
		&ucli.BoolFlag{Name: "encrypt", Usage: "in a Git repository: encrypt the ledger with age, for your key"},
		&ucli.StringSliceFlag{Name: "recipient", Usage: "in a Git repository: encrypt also for `KEY`: a name, a .pub file, ssh-ed25519 … or age1…; may be repeated"},
		&ucli.BoolFlag{Name: "rewrite", Usage: "in a Git repository: replace the ledger's old commits, as a push after an erasure does, or to remove recipients"},
		discloseFlag(),
		flags.DecryptWith(),
	}
}

func discloseFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "disclose", Usage: "in a Git repository: store also the data that read rules hide, unencrypted"}
}

// pushTarget returns a counterpart as the target of a push. It closes one that is none.
func pushTarget(a *command.Context, conn counterpart, key crypto.Signer) (repo.Target, error) {
	if !command.IsGit(conn.address) {
		for _, flag := range gitPushFlags() {
			if name := flag.Names()[0]; a.Flags.IsSet(name) {
				conn.Close()
				return nil, fault.New(fault.InvalidArgument, "Leave it out.", "--%s is only for a push to a Git repository", name)
			}
		}
		return places.AsTarget(conn.Source, conn.given)
	}

	conn.Close() // a folder was opened only for reading
	remote, err := places.GitRemote(a, conn.address, key)
	if err != nil {
		return nil, err
	}
	to := remote.Target(a.Repo)
	to.IsCopy, to.Disclose = a.Forwarded != nil, a.Flags.Bool("disclose")
	if to.Recipients, err = gitRecipients(a); err != nil {
		to.Close()
		return nil, err
	}
	return to, nil
}

// gitRecipients returns the keys that the flags of a push name, or nil. The user is among them, because each push reads the repository.
func gitRecipients(a *command.Context) ([]string, error) {
	named := a.Flags.StringSlice("recipient")
	if len(named) == 0 && !a.Flags.Bool("encrypt") {
		return nil, nil
	}
	if len(named) > 0 && a.Flags.IsSet("decrypt-with") {
		return keyring.Recipients(a.Keyring, named)
	}
	own, err := a.Keyring.OwnRecipient(a.LedgerKeyName())
	if fault.Is(err, fault.CannotDecrypt) {
		return nil, fault.New(fault.CannotDecrypt, "Name a key file of yours, and its public key: --decrypt-with FILE --recipient KEY", "%w", err)
	}
	if err != nil {
		return nil, err
	}
	return keyring.Recipients(a.Keyring, append([]string{own}, named...))
}

// push is client.Clone.Push with what a Git repository needs before and after. hasChanged tells that this has changed the repository.
func push(a *command.Context, clone client.Clone, o client.Options) (did client.Report, hasChanged bool, err error) {
	to, isGit := clone.Remote.(*gitremote.Target)
	if !isGit {
		did, err = clone.Push(a.Ctx, o)
		return did, false, err
	}

	to.OnErasure = func(removed int, isMirror bool) {
		sayRewritten(a, to, removed)
		if isMirror {
			a.LeftUndone("The readable commits there may still have erased data. To replace them: aergo git push --force %s", human.ShellWord(human.Clean(to.String())))
		}
	}
	isRewritten, err := rewriteGit(a, to)
	if err != nil {
		return did, false, err
	}
	if o.Branches, err = orUnnamed(a, to, o.Branches); err != nil {
		return did, false, err
	}
	begun, err := to.Begin(a.Ctx, sentNames(o.Branches))
	if err != nil {
		return did, false, err
	}
	if err := sayBegun(a, to, begun, isRewritten); err != nil {
		return did, false, err
	}

	did, err = clone.Push(a.Ctx, o)
	did.Stale = nil // End restores what is lost
	did.Unsent = slices.DeleteFunc(did.Unsent, func(name string) bool { return slices.Contains(begun.Lost.Branches, name) })
	did.Rights = did.Rights || begun.Directory
	for _, h := range slices.Backward(begun.Sent) {
		if !slices.ContainsFunc(did.Sent, func(b repo.SentBranch) bool { return b.Name == h.Name }) {
			did.Sent = slices.Insert(did.Sent, 0, repo.SentBranch{Name: h.Name, Head: h.Block, StoredAs: h.Name})
		}
	}
	if err != nil {
		return did, false, err
	}

	refusals, err := to.End(a.Ctx)
	if err != nil {
		return did, false, err
	}
	if lost := begun.Lost; !lost.IsEmpty() {
		hosts.WarnOfHost(a, "! The Git repository %s had gone back, and lacked %s. This push has sent them again.", to, lost)
	}
	if refusals > 0 {
		a.Done("%s pushed.", human.Plural(refusals, "refusal"))
	}
	return did, isRewritten || begun.Added > 0 || !begun.Lost.IsEmpty() || refusals > 0, nil
}

// orUnnamed returns the arguments of a push, or without any the branches that it sends unasked.
func orUnnamed(a *command.Context, to *gitremote.Target, arguments []string) ([]string, error) {
	if len(arguments) > 0 {
		return arguments, nil
	}
	return to.Unnamed(a.Ctx)
}

// sentNames returns the branches that the arguments of a push send.
func sentNames(arguments []string) (names []string) {
	for _, name := range arguments {
		if !strings.HasPrefix(name, ":") {
			names = append(names, strings.TrimPrefix(name, "+"))
		}
	}
	return names
}

// rewriteGit does what --rewrite asks for, and reports whether there was anything to replace.
func rewriteGit(a *command.Context, to *gitremote.Target) (bool, error) {
	if !a.Flags.Bool("rewrite") {
		return false, nil
	}
	isNew, err := to.IsNew(a.Ctx)
	if err != nil || isNew {
		return false, err
	}
	carriesErasure, err := to.LacksErasure(a.Ctx)
	if err != nil || carriesErasure { // then the push itself rewrites
		return carriesErasure, err
	}
	removed, err := to.Rewrite(a.Ctx)
	if err != nil {
		return false, err
	}
	sayRewritten(a, to, removed)
	return true, nil
}

func sayRewritten(a *command.Context, to *gitremote.Target, removed int) {
	a.Done("The ledger in %s is rewritten.", human.Clean(to.String()))
	a.Say("  Ask the Git host to delete unreachable commits. In a repository of your own: git gc --prune=now")
	sayRemovedRequests(a, removed)
}

func sayRemovedRequests(a *command.Context, removed int) {
	if removed > 0 {
		a.Note("The rewrite has removed %s. Each author's next aergo push sends theirs again.", human.Plural(removed, "waiting request"))
	}
}

// sayBegun says who can read the repository, if that is news to the user, and what a first push has left out.
func sayBegun(a *command.Context, to *gitremote.Target, begun gitremote.Begun, isRewritten bool) error {
	address := human.Clean(to.String())
	if begun.WasRemoved {
		hosts.WarnOfHost(a, "! The Git repository %s had lost the whole ledger, so this push sends it again.", address)
	}
	switch {
	case !begun.IsFirst && !isRewritten && begun.Added == 0:
	case begun.Recipients > 0:
		a.Say("The ledger in %s is encrypted for %s, who can read all of it, whatever their roles.", address, human.Plural(begun.Recipients, "recipient"))
		a.Say("  Keep a copy of a private key elsewhere: without one, nobody can restore it.")
	default:
		a.Say("Whoever can read %s can read all that is pushed there, also without a role in the ledger.", address)
		a.Say("  To encrypt it for your key, add --rewrite --encrypt to a push.")
	}
	if len(begun.Sent) == 0 {
		return nil
	}
	isPartial, err := a.Repo.Ledger().Partial()
	if err != nil {
		return err
	}
	if isPartial {
		a.LeftUndone("The Git repository has only the headers of old blocks, as this replica does. Run aergo fetch --unshallow SOURCE, and then: aergo push --rewrite")
	}
	return places.CheckCopyHasFiles(a, "The Git repository")
}

// planGitPush is repo.Repository.PlanPushTo for a Git repository, which may have no ledger yet.
func planGitPush(a *command.Context, to *gitremote.Target, key crypto.Signer, conn counterpart, names []string) (plan repo.PushPlan, err error) {
	if err := to.CheckHidesNothing(a.Ctx); err != nil {
		return plan, err
	}
	isNew, err := to.IsNew(a.Ctx)
	if err != nil {
		return plan, err
	}
	if !isNew {
		carriesErasure, err := to.LacksErasure(a.Ctx)
		if err != nil {
			return plan, err
		}
		if carriesErasure || a.Flags.Bool("rewrite") {
			a.Say("  The old commits of the ledger would be replaced.")
		}
		if names, err = orUnnamed(a, to, names); err != nil {
			return plan, err
		}
		return a.Repo.PlanPushTo(a.Ctx, key, to, conn.remote(), names)
	}

	if to.Recipients == nil {
		a.Say("  Whoever can read %s could read all that is pushed there. To prevent that, add --encrypt.", human.Clean(to.String()))
	}
	plan.Branches, err = to.PlanFirst(sentNames(names))
	return plan, err
}
