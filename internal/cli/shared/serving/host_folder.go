package serving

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
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/host/tenant"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// A HostAction is what a command does in the folder of a host.
type HostAction func(*command.Context, *ucli.Context, tenant.Folder) error

// OrInHost makes the action of a command that also works in the folder of a host. The command must have ActsOnServer.
func OrInHost(a *command.Context, inLedger ucli.ActionFunc, inHost HostAction) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		root, err := filepath.Abs(a.AbsolutePath(cmp.Or(c.String("repo"), ".")))
		if err != nil {
			return err
		}
		if !tenant.Is(root) {
			return inLedger(c)
		}
		if a.Forwarded != nil && a.Forwarded.Host != nil {
			return inHost(a, c, a.Forwarded.Host.Folder())
		}

		set, err := daemon.InitHost(root)
		if err != nil {
			return err
		}
		return inHost(a, c, tenant.Folder{Root: root, Store: set.Tenants.Store.Address})
	}
}

// WithStore opens the store of a stopped host for an action, because the folder of such a host is only a cache.
func WithStore(action HostAction) HostAction {
	return func(a *command.Context, c *ucli.Context, f tenant.Folder) error {
		if f.Host != nil || f.Store == "" {
			return action(a, c, f)
		}
		if err := RefuseFlags(c, "a host with a store writes to its folder when it reads", "read-only"); err != nil {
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

// RefuseFlags fails if the command line has one of some flags.
func RefuseFlags(c *ucli.Context, why string, names ...string) error {
	for _, name := range names {
		if c.IsSet(name) {
			return fault.New(fault.InvalidArgument, "Run the command without --"+name+".", "--%s is not possible here: %s", name, why)
		}
	}
	return nil
}

// RefuseOtherFlags fails if the command line has a flag of the command that is not among the allowed ones.
func RefuseOtherFlags(c *ucli.Context, why string, allowed ...string) error {
	var others []string
	for _, f := range c.Command.Flags {
		if name := f.Names()[0]; !slices.Contains(allowed, name) {
			others = append(others, name)
		}
	}
	return RefuseFlags(c, why, others...)
}

// LedgerResult is what a command has found or done in one ledger of a host.
type LedgerResult struct {
	Place   string          `json:"place"`
	Deleted bool            `json:"deleted,omitempty"`
	Ledger  string          `json:"ledger,omitempty"`
	Store   string          `json:"store,omitempty"` // from which a backup has detached it
	Aside   string          `json:"aside,omitempty"` // where a restore has left it
	Error   *jsonview.Error `json:"error,omitempty"`

	Unpublished  string                 `json:"unpublished,omitempty"` // why a backup lacks the signatures of the newest heads
	Verification *jsonview.Verification `json:"verification,omitempty"`

	Path    string       `json:"-"` // for tenant.Folder.Use
	Failure *fault.Error `json:"-"`
}

// Name returns the place of the ledger for people.
func (l *LedgerResult) Name() string {
	if l.Deleted {
		return human.Clean(l.Place) + " (deleted)"
	}
	return human.Clean(l.Place)
}

// Fail records an error, unless it is nil.
func (l *LedgerResult) Fail(err error) {
	if err == nil {
		return
	}
	l.Failure = fault.Shown(err)
	if l.Failure == nil {
		l.Failure = fault.New(fault.Damaged, "", "%w", err)
	}
	l.Error = jsonview.Problem(fault.New(l.Failure.ID, l.Failure.Next, "%s", human.WithoutPasswords(err.Error())))
}

// LedgersOf returns an empty result for each ledger of a host, and then for each deleted one that it keeps.
func LedgersOf(f tenant.Folder) ([]*LedgerResult, error) {
	places, err := f.Places()
	if err != nil {
		return nil, err
	}
	deleted, err := f.Deleted()
	if err != nil {
		return nil, err
	}

	list := []*LedgerResult{}
	for _, place := range places {
		list = append(list, &LedgerResult{Place: place, Path: place})
	}
	for _, d := range deleted {
		list = append(list, &LedgerResult{Place: cmp.Or(d.Place, d.Path), Deleted: true, Path: d.Path})
	}
	return list, nil
}

// CountLedgers says how many ledgers have no error.
func CountLedgers(list []*LedgerResult) string {
	var live, deleted int
	for _, l := range list {
		switch {
		case l.Failure != nil:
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

// FailedLedgers returns an error that names each ledger with an error, or nil. what says what holds for them.
func FailedLedgers(list []*LedgerResult, what string) error {
	var lines, advice []string
	code := audit.IncompleteCode // any other code is worse
	for _, l := range list {
		if l.Failure == nil {
			continue
		}
		lines = append(lines, fmt.Sprintf("  %s: %s %s", l.Name(), l.Failure.ID, human.Clean(l.Error.What)))
		if l.Failure.Next != "" && !slices.Contains(advice, l.Failure.Next) {
			advice = append(advice, l.Failure.Next)
		}
		if code == audit.IncompleteCode {
			code = l.Failure.ID
		}
	}
	if len(lines) == 0 {
		return nil
	}
	return fault.New(code, strings.Join(advice, "\n"), "%d of %s %s:\n%s", len(lines), human.Plural(len(list), "ledger"), what, strings.Join(lines, "\n"))
}

// OtherLedgerError is the error for a folder that does not hold the ledger of --ledger.
func OtherLedgerError(r *repo.Repository, expected fmt.Stringer) error {
	return fault.New(fault.BadSignature, "aergo status shows the ledger of this folder.", "this folder holds ledger %s, not %s, the ledger that you asked for", r.Ledger().ID(), expected)
}

// VerifyAcceptingGaps verifies a ledger. If it executes the transactions, it accepts the gaps that the flags of GapFlags name.
func VerifyAcceptingGaps(a *command.Context, c *ucli.Context, r *repo.Repository, isFull bool) (audit.Report, error) {
	report, err := VerifyWithProgress(a, r, isFull)
	if isFull && (err == nil || fault.Is(err, audit.IncompleteCode)) {
		_, err = places.AcceptGaps(a, c, r.Ledger(), report)
	}
	return report, err
}

// VerifyWithProgress verifies a ledger, and shows a progress bar.
func VerifyWithProgress(a *command.Context, r *repo.Repository, isFull bool) (audit.Report, error) {
	bar := a.Progress("blocks", -1)
	defer bar.End()
	return r.Verify(a.Ctx, audit.Options{Full: isFull, Progress: bar.Set})
}
