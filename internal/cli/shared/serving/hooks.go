package serving

import (
	"cmp"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// HookJSON is a hook with its progress.
type HookJSON struct {
	hook.Hook
	hook.State
	Waiting int       `json:"waiting"`              // undelivered messages, at most MaxCounted
	Next    time.Time `json:"next,omitzero"`        // next run of a scheduled hook
	Key     string    `json:"public_key,omitempty"` // the key that signs webhook messages
}

// ErrHookOnNode refuses a change of hooks on a node.
var ErrHookOnNode = fault.New(fault.InvalidArgument, "In the owner's replica: aergo on …, then aergo node use", "a node runs only the hooks that ledger owners assign to it")

// OnNode reports whether the daemon of a node runs the command.
func OnNode(a *command.Context) bool {
	return a.DaemonTarget() != nil && a.DaemonTarget().HooksChanged == nil
}

// AddHook stores a hook that may call some actions, and prints the result.
func AddHook(a *command.Context, r *repo.Repository, h hook.Hook, actions []string) error {
	if OnNode(a) {
		return ErrHookOnNode
	}
	done, err := allowHook(a, r, &h, actions)
	if done || err != nil {
		return err
	}
	dir := metadir.Path(r.Dir(), "")
	if h, err = hook.Set(dir, h); err != nil {
		return err
	}
	HooksChanged(a)
	j, err := HookRecord(a, r, h)
	if err != nil {
		return err
	}
	if h.URL != "" && hosts.Direct(a) {
		a.Note("This webhook runs only in this clone. To let the host send it, an admin adds --host.")
	}
	if a.JSON {
		return a.Emit(j)
	}
	when := "at each " + h.On + " of " + human.Clean(h.Branch)
	if !j.Next.IsZero() {
		when = "at " + h.On + ", next " + human.LocalDate(j.Next)
	}
	if h.URL != "" {
		a.Done("%s gets a message %s.", human.Clean(j.URL), when)
		SayWebhookKey(a, h.ID, j.Key)
	} else {
		a.Done("%s runs %s.", human.Clean(h.Target()), when)
		if h.Sandboxed() {
			a.Say("  It runs in a sandbox, without files, and can reach %s.", cmp.Or(human.Clean(strings.Join(h.Fetch, ", ")), "no network"))
		}
		if h.Signs {
			a.Say("  With its own key it can call %s.", strings.Join(actions, ", "))
		}
	}
	if a.DaemonTarget() == nil {
		a.Next("aergo serve, because hooks run only while a server is running")
	}
	return nil
}

// SayWebhookKey prints what the receiver of a webhook needs to verify it.
func SayWebhookKey(a *command.Context, endpoint, key string) {
	a.Say("  The receiver can verify the signatures with these values:\n  endpoint  %s\n  key       %s", human.Clean(endpoint), human.Clean(key))
}

// allowHook gives a hook a key of its own, if its program makes calls. If others must sign first, it returns done.
func allowHook(a *command.Context, r *repo.Repository, h *hook.Hook, names []string) (done bool, err error) {
	if len(names) == 0 {
		return false, nil
	}
	actions, err := TokenActions(a, r, h.Branch, names)
	if err != nil {
		return false, err
	}
	dir := metadir.Path(r.Dir(), "")
	t, err := token.Make(token.Folder(dir), h.Name)
	if err != nil {
		return false, err
	}
	if t.Hash != nil {
		return false, fault.New(fault.AlreadyExists, "aergo on … --name NAME", "the name %s belongs to an API token, and a hook needs another name", h.Name)
	}
	if done, err := AdmitToken(a, r, t, h.Branch, true); done || err != nil {
		return done, err
	}
	if t, err = token.Allow(token.Folder(dir), t.Name, names); err != nil {
		return false, err
	}
	h.Signs, h.Account = true, string(keys.Account(t.Key))
	return false, MissingRoles(a, r, t, actions)
}

// HooksChanged tells the server, if there is one.
func HooksChanged(a *command.Context) {
	if a.DaemonTarget() != nil && a.DaemonTarget().HooksChanged != nil {
		a.DaemonTarget().HooksChanged()
	}
}

// HookRecord returns the JSON form of a hook, with its state.
func HookRecord(a *command.Context, r *repo.Repository, h hook.Hook) (j HookJSON, err error) {
	j = HookJSON{Hook: h, State: hook.StateOf(metadir.Path(r.Dir(), ""), h)}
	j.Witness = nil // it may have a secret
	if h.URL != "" {
		j.URL = human.WithoutPasswords(h.URL)
		machine, err := repo.MachineKey(r.Dir())
		if err != nil {
			return j, err
		}
		key, err := keys.PublicKey(machine)
		if err != nil {
			return j, err
		}
		j.Key = stdwebhook.PublicKey(key)
	}
	if t, err := hook.ParseSchedule(h.On); err == nil {
		j.Next = t.Next(time.Now())
		return j, nil
	}
	j.Waiting, err = daemon.CountWaiting(a.Ctx, r.As(objectstore.Account(h.Account)).Ledger(), h, j.Last)
	if fault.Of(err) != nil { // the hook may no longer read the branch; its own error reports that
		err = nil
	}
	if a.DaemonTarget() == nil { // they wait for the next server
		j.Waiting, j.Running = min(j.Waiting+j.Running, daemon.MaxCounted), 0
	}
	return j, err
}
