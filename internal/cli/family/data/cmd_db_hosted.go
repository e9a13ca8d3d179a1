package data

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// dbLedgerCommands returns the commands of aergo db that manage the ledgers of a host.
func dbLedgerCommands(a *command.Context) []*cmdline.Command {
	return []*cmdline.Command{
		{
			Name: "list", Usage: "list the ledgers that you can read on a host", ArgsUsage: "[HOST[/OWNER]]", Action: a.Action(listHostedLedgers),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "rename", Usage: "rename a ledger on its host", ArgsUsage: "OWNER/NAME NEW", Action: manageHostedLedger(a, renameHostedLedger),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "archive", Usage: "make a ledger read-only on its host", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, func(a *command.Context, _ *ucli.Context, s hosts.HostSession) (string, error) {
				err := s.SetArchived(a.Ctx, s.Path(), true)
				return "is archived: it can be read, but not changed", err
			}),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "unarchive", Usage: "let an archived ledger change again", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, func(a *command.Context, _ *ucli.Context, s hosts.HostSession) (string, error) {
				err := s.SetArchived(a.Ctx, s.Path(), false)
				return "can be changed again", err
			}),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "delete", Usage: "delete a ledger from its host", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, deleteHostedLedger),
			Flags:       []ucli.Flag{&ucli.BoolFlag{Name: "purge", Usage: "delete it for good"}},
			RunsLocally: cmdline.Always,
			Description: `Deletes a ledger with its history and tokens. The ledger can be restored for 30 days, or for the
keep-days of the host's configuration, and its bytes count towards the quota meanwhile. Its name is
free at once. A host with a store cannot restore a ledger, and needs --purge.

If no ledger has the name now, --purge purges the deleted ledgers that had it.`,
		},
		{
			Name: "restore", Usage: "bring a deleted ledger back on its host", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, restoreHostedLedger),
			RunsLocally: cmdline.Always,
			Description: `Brings back the ledger that was deleted last under this name, with its members, tokens and invitations.
The admins of the organisation can do this, and aergo db list shows them what the host still keeps.`,
		},
	}
}

func listHostedLedgers(a *command.Context, c *ucli.Context) error {
	at, err := hosts.LocateOnHost(a, c.Args().First())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		at.Owner = ""
	}
	return hosts.WithHost(a, at, func(s hosts.HostSession) error {
		all, err := hosting.OpList.Do(a.Ctx, s.Client, s.Owner)
		if err != nil {
			return err
		}
		all = all.Ordinary()
		if a.Columns(slicesx.Map(all.Ledgers, func(l hosting.Ledger) []string { return []string{s.Host.URL + "/" + human.Clean(l.Place), l.State()} })); len(all.Ledgers) == 0 {
			a.Say("%s has no ledger that you can read.", s.Host.URL)
		}
		for _, d := range all.Deleted {
			a.Say("%s", hosts.RestoreAdvice(a, s, d))
		}
		if len(all.Owners) > 0 {
			a.Say("You can create ledgers of %s.", human.Clean(strings.Join(all.Owners, ", ")))
		}
		return a.Document(all)
	})
}

// manageHostedLedger makes an action for the ledger that the first argument names. fn returns the end of a sentence about the ledger.
func manageHostedLedger(a *command.Context, fn func(*command.Context, *ucli.Context, hosts.HostSession) (string, error)) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := hosts.LocateOnHost(a, cmp.Or(c.Args().First(), "/")) // an empty word must not mean the current ledger
		if err := cmp.Or(err, at.NeedLedger()); err != nil {
			return err
		}
		err = hosts.WithHost(a, at, func(s hosts.HostSession) error {
			result, err := fn(a, c, s)
			if err != nil {
				return err
			}
			a.Done("%s %s.", s.Path(), result)
			return a.Document(map[string]string{"place": s.Path(), "done": c.Command.Name})
		})
		return hosts.WithRestoreAdvice(a, err, c.Args().First())
	}
}

func renameHostedLedger(a *command.Context, c *ucli.Context, s hosts.HostSession) (string, error) {
	name := strings.TrimPrefix(c.Args().Get(1), s.Owner+"/")
	_, err := hosting.OpRename.Do(a.Ctx, s.Client, hosting.Named{Place: s.Path(), Name: name})
	if err == nil {
		s.Known.Remember(s.Owner+"/"+name, s.Known.Seen[s.Path()])
		delete(s.Known.Seen, s.Path())
	}
	return "is now " + s.Owner + "/" + name + ". The old address works until another ledger gets that name", err
}

func deleteHostedLedger(a *command.Context, c *ucli.Context, s hosts.HostSession) (string, error) {
	question, again := "Delete "+s.Path()+" with its history and tokens from "+s.Host.URL, "aergo db delete "+s.Address().URL
	if c.Bool("purge") {
		question, again = question+" for good", again+" --purge"
	}
	if err := a.Confirm(question+"?", again+" --yes"); err != nil {
		return "", err
	}

	var deleted hosting.Deleted
	var err error
	if c.Bool("purge") {
		_, err = hosting.OpPurge.Do(a.Ctx, s.Client, s.Path())
	} else {
		deleted, err = hosting.OpDelete.Do(a.Ctx, s.Client, s.Path())
	}
	if err != nil {
		return "", err
	}

	delete(s.Known.Seen, s.Path())
	if deleted.Until.IsZero() {
		return "is deleted from the host. Its clones remain, and aergo publish --revoke lets you make blocks in yours again", nil
	}
	return "is deleted from the host. Until " + a.Date(deleted.Until) + ", an admin of " + s.Owner + " can bring it back with aergo db restore", nil
}

func restoreHostedLedger(a *command.Context, _ *ucli.Context, s hosts.HostSession) (string, error) {
	if _, err := hosting.OpRestore.Do(a.Ctx, s.Client, s.Path()); err != nil {
		return "", err
	}

	delete(s.Known.Seen, s.Path()) // another ledger may have had the name meanwhile
	return "is back, with the members and tokens that it had. If somebody has left since, remove them again", nil
}
