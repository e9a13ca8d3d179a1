package vcs

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/migrate"
)

func MigrateCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "migrate", Usage: "upgrade a ledger of an earlier release", ArgsUsage: "[OLD NEW]", Category: "start", Action: a.Action(runMigrate),
		RunsLocally: func(c *ucli.Context) bool { return c.Args().Present() }, Rights: sending.Fetches,
		Description: `Without arguments, upgrades this ledger in place: it activates the newest engine, makes the ledger
the team's, and moves the contracts of main to dialect 2. It names each contract that stays, and
why. A ledger of engine 1 takes no write before. Rows, ids, proofs, waiting changes and open merges
stay valid. The upgrade cannot be undone, and needs an admin. For a ledger on a host, run it in a
clone. Run it again after an interruption, or after other admins have signed its request.

With arguments, reads the ledger of format 0 that commit 3b70cc67 wrote in the folder OLD, and
creates a ledger with the same history and rights in NEW. That needs only the key of the ledger's
owner, which signs the imported blocks. OLD is not changed. See docs/how-to/upgrade.md.`,
	}
}

func runMigrate(a *command.Context, c *ucli.Context) error {
	switch c.NArg() {
	case 0:
		return migrateInPlace(a)
	case 1:
		return fault.New(fault.InvalidArgument, "To upgrade that ledger in place: aergo -C "+human.ShellWord(c.Args().First())+" migrate",
			"aergo migrate takes no argument, or the two folders OLD and NEW")
	}
	return migrateFormat0(a, c)
}

func migrateFormat0(a *command.Context, c *ucli.Context) error {
	from, to := a.Path(c.Args().Get(0)), c.Args().Get(1)
	if err := c.Set("key", a.ChosenKeyIn(from)); err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	did, err := migrate.Run(a.Ctx, from, a.Path(to), key, a.RecordKey)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(did)
	}
	a.Done("Imported %s, %s, %s and %s.  id %s", human.Plural(did.Blocks, "block"), human.Plural(did.Transactions, "transaction"),
		human.Plural(did.Branches, "branch"), human.Plural(did.Tags, "tag"), did.Ledger)
	a.SayNote("  Proofs, signed requests and idempotency keys of the old ledger do not count in the new one.")
	for _, note := range did.Notes {
		a.Say("  %s", human.Clean(note))
	}
	a.Next("cd %s && aergo status", human.ShellWord(to))
	return nil
}
