package cli

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// dbLedgerCommands returns the commands of aergo db that manage the ledgers of a host.
func dbLedgerCommands(a *app) []*cmdline.Command {
	return []*cmdline.Command{
		{
			Name: "list", Usage: "list the ledgers that you can read on a host", ArgsUsage: "[HOST[/OWNER]]", Action: a.action(listHostedLedgers),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "rename", Usage: "rename a ledger on its host", ArgsUsage: "OWNER/NAME NEW", Action: manageHostedLedger(a, renameHostedLedger),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "archive", Usage: "make a ledger read-only on its host", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, func(a *app, _ *ucli.Context, s hostSession) (string, error) {
				_, err := hosting.OpArchive.Do(a.ctx, s.Client, s.Path())
				return "is archived: it can be read, but not changed", err
			}),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "unarchive", Usage: "let an archived ledger change again", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, func(a *app, _ *ucli.Context, s hostSession) (string, error) {
				_, err := hosting.OpUnarchive.Do(a.ctx, s.Client, s.Path())
				return "can be changed again", err
			}),
			RunsLocally: cmdline.Always,
		},
		{
			Name: "delete", Usage: "delete a ledger from its host", ArgsUsage: "OWNER/NAME", Action: manageHostedLedger(a, deleteHostedLedger),
			RunsLocally: cmdline.Always,
		},
	}
}

func listHostedLedgers(a *app, c *ucli.Context) error {
	at, err := a.locateOnHost(c.Args().First())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		at.Owner = ""
	}
	return a.withHost(at, func(s hostSession) error {
		all, err := hosting.OpList.Do(a.ctx, s.Client, s.Owner)
		if err != nil {
			return err
		}
		all = all.Ordinary()
		if a.Columns(slicesx.Map(all.Ledgers, func(l hosting.Ledger) []string { return []string{s.Host.URL + "/" + human.Clean(l.Place), l.State()} })); len(all.Ledgers) == 0 {
			a.Say("%s has no ledger that you can read.", s.Host.URL)
		}
		if len(all.Owners) > 0 {
			a.Say("You can create ledgers of %s.", human.Clean(strings.Join(all.Owners, ", ")))
		}
		return a.document(all)
	})
}

// manageHostedLedger makes an action for the ledger that the first argument names. fn returns the end of a sentence about the ledger.
func manageHostedLedger(a *app, fn func(*app, *ucli.Context, hostSession) (string, error)) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := a.locateOnHost(cmp.Or(c.Args().First(), "/")) // an empty word must not mean the current ledger
		if err := cmp.Or(err, at.NeedLedger()); err != nil {
			return err
		}
		return a.withHost(at, func(s hostSession) error {
			result, err := fn(a, c, s)
			if err != nil {
				return err
			}
			a.Done("%s %s.", s.Path(), result)
			return a.document(map[string]string{"place": s.Path(), "done": c.Command.Name})
		})
	}
}

func renameHostedLedger(a *app, c *ucli.Context, s hostSession) (string, error) {
	name := strings.TrimPrefix(c.Args().Get(1), s.Owner+"/")
	_, err := hosting.OpRename.Do(a.ctx, s.Client, hosting.Named{Place: s.Path(), Name: name})
	if err == nil {
		s.Known.Remember(s.Owner+"/"+name, s.Known.Seen[s.Path()])
		delete(s.Known.Seen, s.Path())
	}
	return "is now " + s.Owner + "/" + name + ". The old address works until another ledger gets that name", err
}

func deleteHostedLedger(a *app, _ *ucli.Context, s hostSession) (string, error) {
	err := a.confirm("Delete "+s.Path()+" with its history and tokens from "+s.Host.URL+"?", "aergo db delete "+s.Address().URL+" --yes")
	if err == nil {
		_, err = hosting.OpDelete.Do(a.ctx, s.Client, s.Path())
	}
	if err == nil {
		delete(s.Known.Seen, s.Path())
	}
	return "is deleted from the host. Its clones remain, and aergo publish --revoke lets you make blocks in yours again", err
}
