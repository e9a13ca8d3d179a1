package access

import (
	"strconv"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/repo"
)

// ddRootCommands are the sub-verbs of aergo dd for root matters and for anchors.
func ddRootCommands(a *command.Context) []*cmdline.Command {
	return []*cmdline.Command{
		{
			Name: "threshold", Usage: "set how many admins must sign a multi-admin operation", ArgsUsage: "N", Action: a.Action(setThreshold),
			Requestable: true,
			Description: `Sets how many admins must sign a multi-admin operation: revoking a key, or changing the admins of
all branches, another person's keys, this threshold, the engine version, or the signer of the
ledger's record of rights. At least N admins of all branches must exist.`,
		},
		{
			Name: "engine", Usage: "upgrade the engine of the ledger", ArgsUsage: "N", Action: a.Action(setEngine),
			Requestable: true,
			Description: `The engine is the version of the execution rules: SQLite, the contract language and gas. It can
only increase, by one at a time, and your program must support the new engine. All ids and proofs
stay valid. The upgrade cannot be undone, and programs without the new engine can no longer use the
ledger, so update every replica first. A new ledger has engine 3, and aergo share activates it.
In that engine, links also follow changes of validators, and strangers can relay coins.`,
		},
		{
			Name: "producer", Usage: "appoint the producer of the directory and its standbys, or its validators", ArgsUsage: "[WHO]", Action: a.InRepo(directoryProducer),
			Flags:       []ucli.Flag{&ucli.StringSliceFlag{Name: "standby", Usage: "make `WHO` a standby, who may take over; may be repeated (default: the present standbys)"}, &ucli.StringFlag{Name: "after", Usage: "continue after directory block `BLOCK`, and drop the blocks after it"}},
			Requestable: true, Rights: sending.Fetches,
			Description: `Makes WHO the producer (signer) of the directory, the ledger's record of rights. The old producer
need not cooperate. Without WHO, the producer stays. --standby names an account that may take over
later. That account runs this command to take over only the directory, or aergo branch takeover to
take over a branch too. The flag replaces the list of standbys, and --standby '' empties it.

A list such as acme,bolt,cargo,dock appoints BFT validators, which sign the directory together.
The present producer or validators must record that change. One name replaces them again.

--after BLOCK continues the ledger's record of rights from BLOCK. Use it to choose between
conflicting histories (AG0607), or to drop blocks with a wrong time (AG0508). With this flag, the
new signer WHO may be the account that already signs the record. BLOCK is a number or an id prefix.`,
		},
		{
			Name: "anchor", Usage: "record a branch's head in the directory, so that its history cannot be rewritten", ArgsUsage: "[BRANCH]", Action: a.InRepo(anchorBranch),
			Requestable: true, Rights: sending.Fetches,
			Description: `Anchoring pins a branch's current head: all later blocks must descend from it, even if a key is
stolen. The branch's producer (its block signer) or an admin should anchor daily, and before rights
change.`,
		},
		{
			Name: "resolve", Usage: "choose one of two heads that were published with the same sequence number", ArgsUsage: "BRANCH BLOCK", Action: a.InRepo(resolveHeads),
			Requestable: true,
			Description: `If a branch's producer signs two conflicting histories, the branch accepts no blocks (AG0606). With
this command, a branch admin chooses the valid history. This choice is made only once.`,
		},
	}
}

func setThreshold(a *command.Context, c *ucli.Context) error {
	n, err := strconv.ParseUint(c.Args().First(), 10, 8)
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "aergo dd threshold 2", "the threshold must be a number of admins, not %q", c.Args().First())
	}
	r, err := sending.OpenCurrent(a) // admins may have joined on the host
	if err != nil {
		return err
	}
	return rights.ChangeAndTell(a, r, dd.SetThreshold{Threshold: n})
}

func setEngine(a *command.Context, c *ucli.Context) error {
	n, err := strconv.ParseUint(c.Args().First(), 10, 53)
	if err != nil {
		return fault.New(fault.InvalidFlagValue, "aergo help dd engine", "the engine must be a number, not %q", c.Args().First())
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	return rights.ChangeAndTell(a, r, dd.SetEngine{Engine: n})
}

func anchorBranch(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	if _, err := sending.FetchFirst(a, r); err != nil {
		return err
	}

	b, err := a.BranchNamed(r, c.Args().First())
	if err != nil {
		return err
	}
	change, err := change.Anchor(r.Ledger(), b.Name)
	if err != nil {
		return err
	}
	return rights.ChangeAndTell(a, r, change)
}

func resolveHeads(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	change, err := change.Resolution(r.Ledger(), c.Args().Get(0), c.Args().Get(1))
	if err != nil {
		return a.BranchError(r, c.Args().First(), err)
	}
	return rights.ChangeAndTell(a, r, change)
}
