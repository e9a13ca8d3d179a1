package cli

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// A hostAction is what a command does in the folder of a host.
type hostAction func(*app, *ucli.Context, tenant.Folder) error

// orInHost makes the action of a command that also works in the folder of a host. The command must have ActsOnServer.
func (a *app) orInHost(inLedger ucli.ActionFunc, inHost hostAction) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		root, err := filepath.Abs(a.absolutePath(cmp.Or(c.String("repo"), ".")))
		if err != nil {
			return err
		}
		if !tenant.Is(root) {
			return inLedger(c)
		}
		if a.forwarded != nil && a.forwarded.Host != nil {
			return inHost(a, c, a.forwarded.Host.Folder())
		}

		set, err := daemon.InitHost(root)
		if err != nil {
			return err
		}
		return inHost(a, c, tenant.Folder{Root: root, Store: set.Tenants.Store.Address})
	}
}

// withStore opens the store of a stopped host for an action, because the folder of such a host is only a cache.
func withStore(action hostAction) hostAction {
	return func(a *app, c *ucli.Context, f tenant.Folder) error {
		if f.Host != nil || f.Store == "" {
			return action(a, c, f)
		}
		if err := refuseFlags(c, "a host with a store writes to its folder when it reads", "read-only"); err != nil {
			return err
		}
		set, err := daemon.InitHost(f.Root)
		if err != nil {
			return err
		}
		h, err := tenant.Open(f.Root, set.Tenants, slog.New(slog.NewTextHandler(a.Err, nil)))
		if err != nil {
			return err
		}

		if err := h.UseProducerKey(); err != nil {
			return errors.Join(err, h.Close())
		}
		err = action(a, c, h.Folder())
		return errors.Join(err, h.Close())
	}
}

// refuseFlags fails if the command line has one of some flags.
func refuseFlags(c *ucli.Context, why string, names ...string) error {
	for _, name := range names {
		if c.IsSet(name) {
			return fault.New(fault.InvalidArgument, "Run the command without --"+name+".", "--%s is not possible here: %s", name, why)
		}
	}
	return nil
}

// refuseOtherFlags fails if the command line has a flag of the command that is not among the allowed ones.
func refuseOtherFlags(c *ucli.Context, why string, allowed ...string) error {
	var others []string
	for _, f := range c.Command.Flags {
		if name := f.Names()[0]; !slices.Contains(allowed, name) {
			others = append(others, name)
		}
	}
	return refuseFlags(c, why, others...)
}

// ledgerResult is what a command has found or done in one ledger of a host.
type ledgerResult struct {
	Place   string          `json:"place"`
	Deleted bool            `json:"deleted,omitempty"`
	Ledger  string          `json:"ledger,omitempty"`
	Store   string          `json:"store,omitempty"` // from which a backup has detached it
	Aside   string          `json:"aside,omitempty"` // where a restore has left it
	Error   *jsonview.Error `json:"error,omitempty"`

	Unpublished  string                 `json:"unpublished,omitempty"` // why a backup lacks the signatures of the newest heads
	Verification *jsonview.Verification `json:"verification,omitempty"`

	path    string // for tenant.Folder.Use
	failure *fault.Error
}

func (l *ledgerResult) name() string {
	if l.Deleted {
		return human.Clean(l.Place) + " (deleted)"
	}
	return human.Clean(l.Place)
}

// fail records an error, unless it is nil.
func (l *ledgerResult) fail(err error) {
	if err == nil {
		return
	}
	l.failure = fault.Shown(err)
	if l.failure == nil {
		l.failure = fault.New(fault.Damaged, "", "%w", err)
	}
	l.Error = jsonview.Problem(fault.New(l.failure.ID, l.failure.Next, "%s", human.WithoutPasswords(err.Error())))
}

// ledgersOf returns an empty result for each ledger of a host, and then for each deleted one that it keeps.
func ledgersOf(f tenant.Folder) ([]*ledgerResult, error) {
	places, err := f.Places()
	if err != nil {
		return nil, err
	}
	deleted, err := f.Deleted()
	if err != nil {
		return nil, err
	}

	list := []*ledgerResult{}
	for _, place := range places {
		list = append(list, &ledgerResult{Place: place, path: place})
	}
	for _, d := range deleted {
		list = append(list, &ledgerResult{Place: cmp.Or(d.Place, d.Path), Deleted: true, path: d.Path})
	}
	return list, nil
}

// countLedgers says how many ledgers have no error.
func countLedgers(list []*ledgerResult) string {
	var live, deleted int
	for _, l := range list {
		switch {
		case l.failure != nil:
		case l.Deleted:
			deleted++
		default:
			live++
		}
	}
	if deleted == 0 {
		return human.Plural(live, "ledger")
	}
	return human.Plural(live, "ledger") + " and " + human.Plural(deleted, "deleted ledger")
}

// failedLedgers returns an error that names each ledger with an error, or nil. what says what holds for them.
func failedLedgers(list []*ledgerResult, what string) error {
	var lines, advice []string
	code := audit.IncompleteCode // any other code is worse
	for _, l := range list {
		if l.failure == nil {
			continue
		}
		lines = append(lines, fmt.Sprintf("  %s: %s %s", l.name(), l.failure.ID, human.Clean(l.Error.What)))
		if l.failure.Next != "" && !slices.Contains(advice, l.failure.Next) {
			advice = append(advice, l.failure.Next)
		}
		if code == audit.IncompleteCode {
			code = l.failure.ID
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fault.New(code, strings.Join(advice, "\n"), "%d of %s %s:\n%s", len(lines), human.Plural(len(list), "ledger"), what, strings.Join(lines, "\n"))
}
