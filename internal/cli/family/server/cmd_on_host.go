package server

import (
	"fmt"
	"slices"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/serving"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
)

// This file is aergo on --host: the webhooks that the host of a ledger sends.

func onHostFlag() ucli.Flag {
	return &ucli.BoolFlag{Name: "host", Usage: "the webhook belongs to the ledger's host, not to this folder"}
}

// isForHost reports whether --host is given, before or after a subcommand.
func isForHost(c *ucli.Context) bool {
	return slices.ContainsFunc(c.Lineage(), func(level *ucli.Context) bool { return level.Bool("host") })
}

// withWebhookHost runs fn in a session with the host that sends the webhooks of the open ledger.
func withWebhookHost(a *command.Context, fn func(hosts.HostSession) error) error {
	if !hosts.Direct(a) {
		return fault.New(fault.NotHosted, "Run it in a clone of a published ledger, while no server runs in that folder.", "--host needs a host that this command can ask")
	}
	return hosts.WithOwnHost(a, fn)
}

func addHostWebhook(a *command.Context, h hook.Hook) error {
	if h.URL == "" {
		return fault.New(fault.InvalidArgument, "aergo on --host EVENT URL", "--host takes a URL, because a host runs no programs of its members")
	}
	return withWebhookHost(a, func(s hosts.HostSession) error {
		wanted := hosting.NewWebhook{On: h.On, Branch: h.Branch, URL: h.URL, Account: objectstore.Account(h.Account), Rows: h.Rows}
		wanted.Place, wanted.Name = s.Path(), h.Name
		w, err := hosting.OpPutWebhook.Do(a.Ctx, s.Client, wanted)
		if err != nil {
			return err
		}
		a.Done("The host sends %s a message at each %s of %s.", human.Clean(w.URL), human.Clean(w.On), human.Clean(w.Branch))
		serving.SayWebhookKey(a, w.ID, w.Key)
		a.Next("to see whether messages arrive: aergo on list --host")
		return a.Document(w)
	})
}

func listHostWebhooks(a *command.Context) error {
	return withWebhookHost(a, func(s hosts.HostSession) error {
		list, err := hosting.OpWebhooks.Do(a.Ctx, s.Client, s.Path())
		if err != nil {
			return err
		}
		lines, notes := [][]string{}, map[int]string{}
		for i, w := range list {
			progress := "has not run yet"
			if !w.Ran.IsZero() {
				progress = "ran " + a.Date(w.Ran)
			}
			if w.Failures > 0 {
				progress += fmt.Sprintf(", %d failed", w.Failures)
			}
			if w.Error != "" {
				notes[i] = human.Clean(w.Error)
			}
			lines = append(lines, []string{human.Clean(w.Name), human.Clean(w.On), human.Clean(w.Branch), human.Clean(w.URL), progress})
		}
		a.ColumnsWithNotes(lines, notes)
		if len(list) == 0 {
			a.Say("The host sends no webhooks for this ledger.")
		}
		return a.Document(list)
	})
}

func removeHostWebhook(a *command.Context, name string) error {
	return withWebhookHost(a, func(s hosts.HostSession) error {
		if _, err := hosting.OpRemoveWebhook.Do(a.Ctx, s.Client, hosting.Named{Place: s.Path(), Name: name}); err != nil {
			return err
		}
		a.Done("The host no longer sends the webhook %s.", name)
		return a.Document(map[string]string{"removed": name})
	})
}
