package cli

import (
	"cmp"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// hookJSON is a hook with its progress.
type hookJSON struct {
	hook.Hook
	hook.State
	Waiting int       `json:"waiting"`              // undelivered messages, at most MaxCounted
	Next    time.Time `json:"next,omitzero"`        // next run of a scheduled hook
	Key     string    `json:"public_key,omitempty"` // the key that signs webhook messages
}

var errHookOnNode = fault.New(fault.InvalidArgument, "In the owner's replica: aergo on …, then aergo node use", "a node runs only the hooks that ledger owners assign to it")

func (a *app) onNode() bool { return a.daemonTarget() != nil && a.daemonTarget().HooksChanged == nil }

// addHook stores a hook that may call some actions, and prints the result.
func (a *app) addHook(r *repo.Repository, h hook.Hook, actions []string) error {
	if a.onNode() {
		return errHookOnNode
	}
	done, err := a.allowHook(r, &h, actions)
	if done || err != nil {
		return err
	}
	dir := metadir.Path(r.Dir(), "")
	if h, err = hook.Set(dir, h); err != nil {
		return err
	}
	a.hooksChanged()
	j, err := a.hookRecord(r, h)
	if err != nil {
		return err
	}
	if a.JSON {
		return a.emit(j)
	}
	when := "at each " + h.On + " of " + human.Clean(h.Branch)
	if !j.Next.IsZero() {
		when = "at " + h.On + ", next " + human.LocalDate(j.Next)
	}
	if h.URL != "" {
		a.Done("%s gets a message %s.", human.Clean(j.URL), when)
		a.sayWebhookKey(h.ID, j.Key)
	} else {
		a.Done("%s runs %s.", human.Clean(h.Target()), when)
		if h.Sandboxed() {
			a.Say("  It runs in a sandbox, without files, and can reach %s.", cmp.Or(human.Clean(strings.Join(h.Fetch, ", ")), "no network"))
		}
		if h.Signs {
			a.Say("  With its own key it can call %s.", strings.Join(actions, ", "))
		}
	}
	if a.daemonTarget() == nil {
		a.Next("aergo serve, because hooks run only while a server is running")
	}
	if h.URL != "" && a.direct() {
		a.Note("This webhook runs only in this clone. To let the host send it, an admin adds --host.")
	}
	return nil
}

func (a *app) sayWebhookKey(endpoint, key string) {
	a.Say("  The receiver can verify the signatures with these values:\n  endpoint  %s\n  key       %s", human.Clean(endpoint), human.Clean(key))
}

// allowHook gives a hook a key of its own, if its program makes calls. If others must sign first, it returns done.
func (a *app) allowHook(r *repo.Repository, h *hook.Hook, names []string) (done bool, err error) {
	if len(names) == 0 {
		return false, nil
	}
	actions, err := a.tokenActions(r, h.Branch, names)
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
	if done, err := a.admitToken(r, t, h.Branch, true); done || err != nil {
		return done, err
	}
	if t, err = token.Allow(token.Folder(dir), t.Name, names); err != nil {
		return false, err
	}
	h.Signs, h.Account = true, string(keys.Account(t.Key))
	return false, a.missingRoles(r, t, actions)
}

// hooksChanged tells the server, if there is one.
func (a *app) hooksChanged() {
	if a.daemonTarget() != nil && a.daemonTarget().HooksChanged != nil {
		a.daemonTarget().HooksChanged()
	}
}

func (a *app) hookRecord(r *repo.Repository, h hook.Hook) (j hookJSON, err error) {
	j = hookJSON{Hook: h, State: hook.StateOf(metadir.Path(r.Dir(), ""), h)}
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
	j.Waiting, err = daemon.CountWaiting(a.ctx, r.As(objectstore.Account(h.Account)).Ledger(), h, j.Last)
	if fault.Of(err) != nil { // the hook may no longer read the branch; its own error reports that
		err = nil
	}
	if a.daemonTarget() == nil { // they wait for the next server
		j.Waiting, j.Running = min(j.Waiting+j.Running, daemon.MaxCounted), 0
	}
	return j, err
}
