package cli

import (
	"cmp"
	"crypto"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
)

// nothingToSign refuses aergo request for a command that does not change the directory.
func (a *app) nothingToSign() error {
	if a.request == nil {
		return nil
	}
	return fault.New(fault.InvalidArgument, "Run the command without the word request.", "only changes of the directory can be requested, and this command does not change it (the directory is the ledger's record of rights)")
}

// branchNote describes the special properties of a new branch.
func branchNote(b ledger.Branch) string {
	note := ""
	if b.Policy != "" {
		note = ", merge policy " + b.Policy
	}
	if b.Scratch {
		note += ", a scratch branch: its calls can never be merged or published"
	}
	if b.LocalOnly {
		note += ", a local-only branch: it was made without the right to write, so it cannot be pushed"
	}
	return note
}

func mergePolicyFlag() ucli.Flag {
	return &ucli.StringFlag{Name: "merge", Usage: "with a new branch: its default kind of merge, `automatic|consistent`"}
}

// A newBranchPlan is a branch to create, whose flags and key have been checked.
type newBranchPlan struct {
	name, start string // start is empty for the head of the current branch
	policy      string // empty if the user has named none
	scratch     bool
	key         crypto.Signer
}

// planBranch reads the flags for a new branch; args are its name and, optionally, where it starts.
func (a *app) planBranch(c *ucli.Context, args []string) (plan newBranchPlan, err error) {
	plan = newBranchPlan{name: args[0], policy: c.String("merge"), scratch: c.Bool("scratch")}
	if len(args) > 1 {
		plan.start = args[1]
	}
	if c.IsSet("merge") {
		if err := branch.CheckPolicy(plan.policy); err != nil {
			return plan, err
		}
	}

	plan.key, err = a.key()
	return plan, err
}

// createBranch creates a branch. The caller has pushed the waiting work that its start includes.
func (a *app) createBranch(r *repo.Repository, plan newBranchPlan) (ledger.Branch, error) {
	b, err := r.CreateOwnBranch(plan.name, plan.start, plan.key, plan.scratch)
	if err != nil || plan.policy == "" {
		return b, err
	}
	b.Policy = plan.policy
	return b, r.SetPolicy(a.ctx, plan.key, plan.name, plan.policy)
}

// branchError adds a "did you mean" hint if the branch does not exist.
func (a *app) branchError(r *repo.Repository, name string, err error) error {
	if fault.Of(err) == nil || fault.ExitStatus(err) != 3 {
		return err
	}
	list, _ := r.Ledger().Branches() // without them there is no hint
	names := slicesx.Map(list, func(b ledger.Branch) string { return b.Name })
	if end := strings.IndexAny(name, "~^@"); end > 0 && slices.Contains(names, name[:end]) { // the branch of the revision exists
		return err
	}
	return withSuggestion(err, name, names)
}

// withSuggestion adds to a fault the name that the user probably meant.
func withSuggestion(err error, typed string, names []string) error {
	if slices.Contains(names, typed) { // something else is missing
		return err
	}
	if f, hint := fault.Of(err), suggest.DidYouMean(typed, names); hint != "" {
		return fault.New(f.ID, suggest.JoinHints(hint, f.Next), "%w", err)
	}
	return err
}

// sayHandover says if a validator set still makes the blocks of a branch for which the directory names other producers.
func (a *app) sayHandover(r *repo.Repository, b ledger.Branch) error {
	pending, err := validatorset.HandoverPending(r.Ledger(), b.ID)
	if pending {
		a.Say("  The handover is pending: the previous validators make the blocks of %s until they have agreed on it. Keep their servers running.", b.Name)
		a.Say("  If their quorum is lost, see \"Restore a validator\" in docs/how-to/run-validators.md.")
	}
	return err
}

// branchNamed describes a branch; an empty name means the current one.
func (a *app) branchNamed(r *repo.Repository, name string) (ledger.Branch, error) {
	name = cmp.Or(name, r.Ledger().Current())
	b, err := r.Ledger().Branch(name)
	return b, a.branchError(r, name, err)
}

func (a *app) protection(b ledger.Branch) string {
	p := b.Protection
	list := []string{"no fast-forward"}
	if b.Policy != "" {
		list = append(list, "merge policy "+b.Policy)
	}
	if p.Approvals > 0 {
		list = append(list, human.Plural(p.Approvals, "approval"))
	}
	if b.RequiresReview {
		list = append(list, "review required")
	}
	if p.Invariants {
		list = append(list, "INVARIANTs cannot be removed")
	}
	if len(p.Standbys) > 0 {
		list = append(list, "standby "+a.WhoAll(p.Standbys))
	}
	if len(p.Council) > 0 {
		return strings.Join(append(list, "validators "+a.merges().Approvers(p.Council)), ", ")
	}
	return strings.Join(append(list, "producer "+a.Who(p.Producer)), ", ")
}
