package vcs

import (
	"cmp"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// branchProtectCommands are the sub-verbs of aergo branch.
func branchProtectCommands(a *command.Context) []*cmdline.Command {
	return []*cmdline.Command{
		{
			Name: "protect", Usage: "set rules for merges and deploys on a registered branch", ArgsUsage: "[NAME]", Action: a.InRepo(protectBranch),
			Flags: []ucli.Flag{
				&ucli.StringFlag{Name: "producer", Usage: "let `WHO` make the blocks of the branch"},
				&ucli.StringFlag{Name: "producers", Usage: "make `A,B,…` the BFT validator set of the branch; give one name to return to a single producer"},
				&ucli.BoolFlag{Name: "crash", Usage: "tolerate only crashed validators, not malicious ones: a simple majority is a quorum"},
				&ucli.StringSliceFlag{Name: "standby", Usage: "make `WHO` a standby, who may take over from a producer that fails or equivocates; may be repeated"},
				&ucli.BoolFlag{Name: "require-invariants", Usage: "no deploy can remove an INVARIANT, and each new contract must declare one"},
				&ucli.StringFlag{Name: "merge", Usage: "allow only this kind of merge, `automatic|consistent`"},
				&ucli.IntFlag{Name: "approvals", Usage: "require each merge to be approved by `N` accounts, not counting its producer; implies --require-review"},
				&ucli.BoolFlag{Name: "require-review", Usage: "refuse direct writes; somebody else than its author must approve or merge each change"},
			},
			Requestable: true, Rights: sending.Fetches, Completes: cmdline.Branch,
			Description: `A protected branch accepts other branches' changes only by merge, never by fast-forward. Each flag
of this command adds a rule for merges, and existing rules remain. To remove a rule, use --approvals
0 or --require-invariants=false. You need the admin role on the branch.

With --require-review, nobody writes to the branch directly. People work on their own branches, and
run aergo request open. Roles of contracts can still be granted and revoked. Merging counts as a
review, so a team of two needs no --approvals.

--standby replaces the list of standbys, and --standby '' empties it. If the branch's producer also
produces the directory, the same accounts can take over the directory.`,
		},
		{
			Name: "unprotect", Usage: "remove the protection of a branch", ArgsUsage: "[NAME]", Action: a.InRepo(unprotectBranch),
			Requestable: true, Completes: cmdline.Branch,
		},
		branchPriceCommand(a),
		{
			Name: "takeover", Usage: "take over a branch as its standby producer", ArgsUsage: "[NAME]", Action: a.InRepo(takeOver),
			Flags:       []ucli.Flag{rights.AbandonBlocksFlag()},
			Requestable: true, Rights: sending.Fetches,
			Description: `Makes you a branch's producer (its block signer) after the producer's machine is lost. The change is
recorded in the directory, the ledger's record of rights. If the lost machine also signed the
directory and you are its standby (named successor), you become the directory's producer too.
Otherwise the directory's producer must apply the change.

When you take over signing a branch's blocks, the branch continues from this replica's head, and any
newer blocks are abandoned. A replica that has such blocks can resend their calls with aergo push.
The old signer goes to the end of the list of standbys, the accounts that may take over. If this
machine is the standby, its server key becomes the signer.`,
		},
		{
			Name: "producer", Usage: "appoint the producer of a registered branch", ArgsUsage: "[NAME] WHO", Action: a.InRepo(appointProducer),
			Flags:       []ucli.Flag{&ucli.StringFlag{Name: "at", Usage: "continue after block `REV`"}, rights.AbandonBlocksFlag()},
			Requestable: true, Rights: sending.Fetches,
			Description: `Makes WHO the branch's producer (its block signer), starting after this replica's head or after REV.
Blocks that only other replicas have are abandoned. To continue a branch whose newest blocks were
lost, name the current producer again. You need the admin role on the branch.

This also repairs a branch that has a revoked signature (AG0509). The branch goes back to its last
valid block, and the later calls of other accounts run again.`,
		},
		{
			Name: "restore", Usage: "resume a branch from its local head, as after restoring a backup", ArgsUsage: "[NAME]",
			Action: serving.OrInHost(a, a.Action(restoreHead), serving.WithStore(resumeHost)), ActsOnServer: true,
			Flags:     []ucli.Flag{&ucli.BoolFlag{Name: "all", Usage: "resume all branches, as after moving the folder to another disk"}},
			Completes: cmdline.Branch,
			Description: `A ledger restored from a backup refuses to create blocks (AG0557). This command allows new blocks
again, on the branch and in the ledger's record of rights. Use the command only if no other replica
has newer blocks. It also resets a branch head that another program has moved (AG0556).

In the folder of a host, --all resumes all its ledgers.`,
		},
	}
}

func protectBranch(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if err := fetchBeforeProtection(a, c, r); err != nil {
		return err
	}

	b, err := a.BranchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	p := ledger.Protection{}
	if b.Protection != nil {
		p = *b.Protection
	}
	if c.IsSet("producer") && c.IsSet("producers") {
		return fault.New(fault.InvalidArgument, "aergo branch protect NAME --producers A,B,C", "--producer and --producers cannot be used together")
	}
	p.Producer, p.Policy = "", ""
	if c.IsSet("producer") {
		if p.Producer, err = a.AccountOf(c.String("producer")); err != nil {
			return err
		}
		p.Standbys = slices.DeleteFunc(slices.Clone(p.Standbys), func(s objectstore.Account) bool { return s == p.Producer })
	}
	if c.IsSet("producers") {
		if p.Council, err = a.AccountsOf(strings.Split(c.String("producers"), ",")); err != nil {
			return err
		}
		if len(p.Council) == 1 {
			p.Producer, p.Council, p.Crash = p.Council[0], nil, false
		}
		p.Standbys = nil
	}
	if c.IsSet("crash") {
		p.Crash = c.Bool("crash")
	}
	if c.IsSet("standby") {
		if p.Standbys, err = rights.NamedStandbys(a, c.StringSlice("standby")); err != nil {
			return err
		}
	}
	if c.IsSet("require-invariants") {
		p.Invariants = c.Bool("require-invariants")
	}
	if c.IsSet("approvals") {
		p.Approvals = c.Int("approvals")
	}
	if c.IsSet("merge") {
		p.Policy = c.String("merge")
		if err := branch.CheckPolicy(p.Policy); err != nil {
			return err
		}
	}
	protect, err := change.Protection(r.Ledger(), b.Name, p)
	if err != nil {
		return err
	}
	changes, err := protectionChanges(c, r, b, protect, p.Approvals)
	if err != nil {
		return err
	}
	if c.IsSet("standby") && len(p.Council) == 0 {
		ofDirectory, err := directoryStandbyChanges(a, r, b, p)
		if err != nil {
			return err
		}
		changes = append(ofDirectory, changes...) // first, because it names the newest block of the directory
	}
	if done, err := changeProtection(a, r, changes); done || err != nil {
		return err
	}
	if b, err = a.BranchNamed(r, b.Name); err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(jsonview.BranchOf(b))
	}
	a.Done("Branch %s is protected: %s.", b.Name, a.Protection(b))
	if err := a.SayHandover(r, b); err != nil {
		return err
	}
	peers, err := r.Ledger().Peers()
	lost := slices.DeleteFunc(slices.Clone(p.Council), func(who objectstore.Account) bool {
		return slices.ContainsFunc(peers, func(p dd.Peer) bool { return p.Account == who })
	})
	if len(lost) > 0 && err == nil {
		a.SayNote("  The directory has no address for %s. Calls will wait until a quorum of validators can reach each other.", a.Merges().Approvers(lost))
		a.Next("for each of them: aergo peers add NAME WHO https://HOST:PORT/PATH")
	}
	return err
}

// fetchBeforeProtection fetches the head at which the protection begins. New producers may replace an origin that is lost.
func fetchBeforeProtection(a *command.Context, c *ucli.Context, r *repo.Repository) (err error) {
	if c.IsSet("producer") || c.IsSet("producers") {
		_, err = sending.TryFetchFirst(a)
	} else {
		_, err = sending.FetchFirst(a, r)
	}
	return err
}

func unprotectBranch(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	b, err := a.BranchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	state, err := r.Ledger().DD().Head()
	if err != nil {
		return err
	}
	if _, registered, err := state.Branch(b.ID); err != nil {
		return err
	} else if !registered {
		unchanged := "branch " + b.Name + " is not protected"
		a.Done("Nothing to do: %s.", unchanged)
		return a.Document(map[string]any{"unchanged": unchanged})
	}
	changes, err := mergerequest.ReviewChanges(r.Ledger(), b.Name, false)
	if err != nil {
		return err
	}
	if done, err := changeProtection(a, r, append(changes, dd.ProtectBranch{ID: b.ID, Off: true})); done || err != nil {
		return err
	}
	a.Done("Branch %s is no longer protected.", b.Name)
	if err := a.SayHandover(r, b); err != nil {
		return err
	}
	return branchDocument(a, r, b.Name)
}

// branchDocument prints the record of a branch with --json.
func branchDocument(a *command.Context, r *repo.Repository, name string) error {
	b, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	return a.Document(jsonview.BranchOf(b))
}

func appointProducer(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	at, err := client.PinRevision(r, c.String("at"))
	if err != nil {
		return err
	}
	if _, err := sending.TryFetchFirst(a); err != nil {
		return err
	}

	name := ""
	if c.NArg() == 2 {
		name = c.Args().First()
	}
	b, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	who, err := a.AccountOf(c.Args().Get(c.NArg() - 1))
	if err != nil {
		return err
	}
	return beginEpoch(a, r, b.Name, who, at)
}

func beginEpoch(a *command.Context, r *repo.Repository, name string, who objectstore.Account, rev string) error {
	before, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	change, lost, err := change.Epoch(r.Ledger(), name, who, rev)
	if err != nil {
		return err
	}
	if err := rights.AcceptLost(a, lost, change); err != nil {
		return err
	}
	if done, err := rights.Change(a, r, change); done || err != nil {
		return err
	}
	if err := rights.SayEpoch(a, r, name, change); err != nil {
		return err
	}
	return nextSubmitDropped(a, r, name, before.Head, who)
}

// nextSubmitDropped says how to run the calls of the blocks that a new epoch has dropped here, unless a server has done that.
func nextSubmitDropped(a *command.Context, r *repo.Repository, name string, oldHead objectstore.Hash, producer objectstore.Account) error {
	b, err := a.BranchNamed(r, name)
	if err != nil {
		return err
	}
	kept, err := ledger.Before(r.Ledger().History(), oldHead, b.Head)
	if err != nil || kept {
		return err
	}

	a.Say("  The blocks from the first invalid one on are dropped. To read them: aergo log %s", oldHead.Short())
	waiting, err := request.For(r.Ledger(), producer)
	if err != nil {
		return err
	}
	if len(waiting) > 0 && !places.Hosted(a) {
		a.Next("to run the calls of other accounts again: aergo submit")
	}
	return nil
}

func restoreHead(a *command.Context, c *ucli.Context) error {
	r, err := command.OpenMoved(a)
	if err != nil {
		return err
	}
	if !c.Bool("all") {
		did, err := restoreBranch(a, r, cmp.Or(c.Args().First(), r.Ledger().Current()))
		if err != nil {
			return err
		}
		return a.Document(did)
	}
	if c.NArg() > 0 {
		return fault.New(fault.InvalidArgument, "aergo branch restore --all", "give either --all or the name of a branch")
	}
	records, err := branch.Branches(r.Ledger().Store())
	if err != nil {
		return err
	}
	all := make([]map[string]any, len(records))
	for i, rec := range records {
		if all[i], err = restoreBranch(a, r, string(rec.Name)); err != nil {
			return err
		}
	}
	return a.Document(all)
}

// restoreBranch continues one branch, and returns the result for --json.
func restoreBranch(a *command.Context, r *repo.Repository, name string) (map[string]any, error) {
	from, to, err := r.RestoreHead(name)
	if err != nil {
		return nil, a.BranchError(r, name, err)
	}
	did := map[string]any{"branch": name, "from": jsonview.ID(from), "head": jsonview.ID(to)}
	if from == to {
		b, err := r.Ledger().Branch(name)
		if err != nil {
			return nil, err
		}
		directory, err := r.Ledger().DD().Head()
		if err != nil {
			return nil, err
		}
		a.Done("Branch %s continues after block #%d %s, and the directory after block #%d %s.", name, b.Number, to.Short(), directory.Block().Number, directory.Block().ID.Short())
		if !b.Registered && !a.SignsFor(b.Creator) {
			a.Say("  Only %s makes its blocks.", a.Who(b.Creator))
		}
		return did, nil
	}
	a.Done("The head of %s is restored to block %s; it was moved to %s.", name, to.Short(), from.Short())
	a.Next("aergo verify")
	return did, nil
}
