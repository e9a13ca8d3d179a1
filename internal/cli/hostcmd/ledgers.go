package hostcmd

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
)

// LedgerCommands returns the commands of aergo db that manage the ledgers of a host.
func (e Env) LedgerCommands() []*ucli.Command {
	return []*ucli.Command{
		{Name: "list", Usage: "list the ledgers that you can read on a host", ArgsUsage: "[HOST[/OWNER]]", Action: e.list},
		{Name: "rename", Usage: "rename a ledger on its host", ArgsUsage: "OWNER/NAME NEW", Action: e.manage(e.rename)},
		{Name: "archive", Usage: "make a ledger read-only on its host", ArgsUsage: "OWNER/NAME", Action: e.manage(func(_ *ucli.Context, s Session) (string, error) {
			_, err := hosting.OpArchive.Do(e.Ctx, s.Client, s.Path())
			return "is archived: it can be read, but not changed", err
		})},
		{Name: "unarchive", Usage: "let an archived ledger change again", ArgsUsage: "OWNER/NAME", Action: e.manage(func(_ *ucli.Context, s Session) (string, error) {
			_, err := hosting.OpUnarchive.Do(e.Ctx, s.Client, s.Path())
			return "can be changed again", err
		})},
		{Name: "delete", Usage: "delete a ledger from its host", ArgsUsage: "OWNER/NAME", Action: e.manage(e.delete)},
	}
}

func (e Env) list(c *ucli.Context) error {
	at, err := e.Locate(c.Args().First())
	if err != nil {
		return err
	}
	if c.NArg() == 0 {
		at.Owner = ""
	}
	return e.With(at, func(s Session) error {
		all, err := hosting.OpList.Do(e.Ctx, s.Client, s.Owner)
		if err != nil {
			return err
		}
		all = all.Ordinary()
		if e.Columns(slicesx.Map(all.Ledgers, func(l hosting.Ledger) []string { return []string{s.Host.URL + "/" + human.Clean(l.Place), l.State()} })); len(all.Ledgers) == 0 {
			e.Say("%s has no ledger that you can read.", s.Host.URL)
		}
		if len(all.Owners) > 0 {
			e.Say("You can create ledgers of %s.", human.Clean(strings.Join(all.Owners, ", ")))
		}
		return e.Document(all)
	})
}

// manage makes an action for the ledger that the first argument names. fn returns the end of a sentence about the ledger.
func (e Env) manage(fn func(*ucli.Context, Session) (string, error)) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := e.Locate(cmp.Or(c.Args().First(), "/")) // an empty word must not mean the current ledger
		if err := cmp.Or(err, at.NeedLedger()); err != nil {
			return err
		}
		return e.With(at, func(s Session) error {
			result, err := fn(c, s)
			if err != nil {
				return err
			}
			e.Done("%s %s.", s.Path(), result)
			return e.Document(map[string]string{"place": s.Path(), "done": c.Command.Name})
		})
	}
}

func (e Env) rename(c *ucli.Context, s Session) (string, error) {
	name := strings.TrimPrefix(c.Args().Get(1), s.Owner+"/")
	_, err := hosting.OpRename.Do(e.Ctx, s.Client, hosting.Named{Place: s.Path(), Name: name})
	if err == nil {
		s.Known.Remember(s.Owner+"/"+name, s.Known.Seen[s.Path()])
		delete(s.Known.Seen, s.Path())
	}
	return "is now " + s.Owner + "/" + name + ". The old address works until another ledger gets that name", err
}

func (e Env) delete(_ *ucli.Context, s Session) (string, error) {
	err := e.Confirm("Delete "+s.Path()+" with its history and tokens from "+s.Host.URL+"?", "aergo db delete "+s.Address().URL+" --yes")
	if err == nil {
		_, err = hosting.OpDelete.Do(e.Ctx, s.Client, s.Path())
	}
	if err == nil {
		delete(s.Known.Seen, s.Path())
	}
	return "is deleted from the host. Its clones remain, and aergo publish --revoke lets you make blocks in yours again", err
}
