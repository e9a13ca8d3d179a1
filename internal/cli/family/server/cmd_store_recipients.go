package server

import (
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/agefile"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
)

// storeRecipientsCommand returns aergo store recipients.
func storeRecipientsCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "recipients", Usage: "list or change the keys that can decrypt the store", Action: a.InRepo(storeRecipients),
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "add", Usage: "add the recipient `KEY`; may be repeated"},
			&ucli.StringSliceFlag{Name: "remove", Usage: "remove the recipient `KEY`; may be repeated"},
		},
		Rights: func(*ucli.Context) forward.Rights { return forward.Rights{HidesArguments: true, HidesFlags: true} },
		Description: `A recipient can decrypt all data in an encrypted store, whatever their rights in the ledger. Change
the list on the machine that writes the store. KEY is the name of a key, a .pub file, or a public key
of SSH or age. After a removal, new data gets a new key; earlier data keeps its key.`,
	}
}

func storeRecipients(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	add, err := keyring.Recipients(a.Keyring, c.StringSlice("add"))
	if err != nil {
		return err
	}
	remove, err := keyring.Recipients(a.Keyring, c.StringSlice("remove"))
	if err != nil {
		return err
	}
	if len(remove) > 0 {
		if err := confirmRemoval(a, r, add, remove); err != nil {
			return err
		}
	}
	if len(add)+len(remove) > 0 {
		if err := r.Node(nil).ChangeRecipients(a.Ctx, add, remove); err != nil {
			return err
		}
		a.Done("These keys can decrypt the store now:")
	}
	recipients, err := r.Node(nil).Recipients(a.Ctx)
	if err != nil {
		return err
	}
	var lines [][]string
	for _, line := range recipients {
		lines = append(lines, []string{human.Clean(line)})
	}
	a.Columns(lines)
	if len(remove) > 0 {
		a.Say("  New data gets a new key. A removed recipient may have kept the key of all earlier data.")
		a.Say("  A replica goes on following only if its machine is in this list.")
		a.SayNote("  A removed standby cannot take over from the store. A removed key keeps its roles, so servers still let it read: aergo dd show")
	}
	return a.Document(map[string]any{"recipients": recipients})
}

// confirmRemoval asks before a change that leaves this machine as the only recipient.
func confirmRemoval(a *command.Context, r *repo.Repository, add, remove []string) error {
	before, err := r.Node(nil).Recipients(a.Ctx)
	if fault.Is(err, fault.CannotDecrypt) { // this machine does not write the store, and the change is refused for that
		return nil
	} else if err != nil {
		return err
	}
	machine, err := repo.MachineKey(r.Dir())
	if err != nil {
		return err
	}
	own := keys.PublicLine(machine, "machine")
	isOther := func(line string) bool { return !agefile.SameRecipient(line, own) }
	otherStays := func(line string) bool {
		return isOther(line) && !slices.ContainsFunc(remove, func(gone string) bool { return agefile.SameRecipient(line, gone) })
	}
	if !slices.ContainsFunc(before, isOther) || slices.ContainsFunc(slices.Concat(before, add), otherStays) {
		return nil
	}
	a.Warn("Only this machine's key would decrypt the store. If the machine is lost, nobody can restore the ledger from the store.")
	return a.Confirm("Remove the last other recipient?", "Name another recipient with --add KEY, or repeat the command with --yes.")
}
