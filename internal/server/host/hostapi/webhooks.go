package hostapi

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/hook"
	"github.com/aergo-git/aergo-git/internal/server/hook/stdwebhook"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// The admins of a ledger manage its webhooks here. Hooks that run a program stay with the host's operator.

func hooksFolder(s *gateway.Session) string { return metadir.Path(s.Dir(), "") }

func (c caller) webhooks(place string) (list []hosting.Webhook, err error) {
	list = []hosting.Webhook{}
	err = c.admin(place, func(place string, s *gateway.Session) error {
		hooks, err := hook.List(hooksFolder(s))
		if err != nil {
			return err
		}
		for _, h := range hooks {
			if h.URL == "" {
				continue
			}
			described, err := describeWebhook(place, s, h)
			if err != nil {
				return err
			}
			list = append(list, described)
		}
		return nil
	})
	return list, err
}

func (c caller) putWebhook(w hosting.NewWebhook) (stored hosting.Webhook, err error) {
	err = c.admin(w.Place, func(place string, s *gateway.Session) error {
		if w.URL == "" {
			return fault.New(fault.InvalidArgument, "", "a webhook needs a URL")
		}
		if w.Account != "" && w.Account != s.Account {
			return fault.New(fault.PermissionDenied, "Add it under your own name: aergo on --host EVENT URL", "a webhook on a host reads with the rights of the admin who adds it, and not with those of another account")
		}
		on, err := s.Repository.As(w.Account).Ledger().Branch(w.Branch)
		if err != nil {
			return err
		}
		h := hook.Hook{Name: w.Name, On: w.On, Branch: on.Name, URL: w.URL, Account: string(w.Account), Rows: w.Rows, After: on.Head.String()}
		if h, err = hook.Set(hooksFolder(s), h); err != nil {
			return err
		}
		c.HooksChanged()
		stored, err = describeWebhook(place, s, h)
		return err
	})
	return stored, err
}

func (c caller) removeWebhook(named hosting.Named) error {
	return c.admin(named.Place, func(_ string, s *gateway.Session) error {
		h, err := hook.Get(hooksFolder(s), named.Name)
		if err != nil {
			return err
		}
		if h.URL == "" {
			return fault.New(fault.PermissionDenied, "Ask the operator of the host.", "the hook %s runs a program", h.Name)
		}
		defer c.HooksChanged()
		return hook.Remove(hooksFolder(s), h.Name)
	})
}

func describeWebhook(place string, s *gateway.Session, h hook.Hook) (w hosting.Webhook, err error) {
	machine, err := repo.MachineKey(s.Dir())
	if err != nil {
		return w, err
	}
	key, err := keys.PublicKey(machine)
	if err != nil {
		return w, err
	}

	state := hook.StateOf(hooksFolder(s), h)
	w = hosting.Webhook{ID: h.ID, Key: stdwebhook.PublicKey(key), Ran: state.Ran, Error: state.Error, Failures: state.Failures}
	w.NewWebhook = hosting.NewWebhook{
		Named: hosting.Named{Place: place, Name: h.Name},
		On:    h.On, Branch: h.Branch, URL: human.WithoutPasswords(h.URL), Account: objectstore.Account(h.Account), Rows: h.Rows,
	}
	if w.Error == "" && len(state.Failed) > 0 {
		w.Error = state.Failed[0].Error
	}
	return w, nil
}
