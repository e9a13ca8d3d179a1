package upkeepcmd

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/keyring"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/repo"
)

// RecipientsCommand returns aergo store recipients.
func (a Env) RecipientsCommand() *ucli.Command {
	return &ucli.Command{
		Name: "recipients", Usage: "list or change the keys that can decrypt the store", Action: a.InRepo(a.storeRecipients),
		Flags: []ucli.Flag{
			&ucli.StringSliceFlag{Name: "add", Usage: "add the recipient `KEY`; may be repeated"},
			&ucli.StringSliceFlag{Name: "remove", Usage: "remove the recipient `KEY`; may be repeated"},
		},
	}
}

func (a Env) storeRecipients(c *ucli.Context, r *repo.Repository) error {
	add, err := keyring.Recipients(a.Keys(), c.StringSlice("add"))
	if err != nil {
		return err
	}
	remove, err := keyring.Recipients(a.Keys(), c.StringSlice("remove"))
	if err != nil {
		return err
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
	}
	return a.Document(map[string]any{"recipients": recipients})
}
