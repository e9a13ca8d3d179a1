package hosts

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"maps"
	"reflect"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sync"
)

// InvitationJSON is the result of a command that invites somebody.
type InvitationJSON struct {
	Name    string    `json:"name,omitempty"`
	Role    dd.Role   `json:"role,omitempty"`
	Link    string    `json:"link,omitempty"` // none if the person is known already
	Expires time.Time `json:"expires,omitzero"`
}

// A Session is the connection of one command to a host.
type HostSession struct {
	*hosting.Client
	places.HostPlace
}

// WithHost runs fn in a session with the host of a place, and then stores what the client has learnt.
func WithHost(a *command.Context, at places.HostPlace, fn func(HostSession) error) error {
	key, err := folderKey(a)
	if err != nil {
		return err
	}
	return withHostAs(a, key, at, fn)
}

// withHostAs is WithHost with any key.
func withHostAs(a *command.Context, key crypto.Signer, at places.HostPlace, fn func(HostSession) error) error {
	known, err := places.KnownHosts(a).Get(at.Host)
	if err != nil {
		return err
	}
	send, done := hosting.Dial(at.Host)
	defer done()
	client, before := &hosting.Client{Send: send, Key: key, Known: &known, Now: time.Now()}, known
	before.Seen = maps.Clone(known.Seen)
	_, _ = rand.Read(client.Seed[:]) // it never fails
	client.Copies = places.KnownHosts(a).Copies()
	s := HostSession{client, at}
	if err = followRename(a, &s); err == nil {
		err = fn(s)
	}
	if err == nil {
		noteSkipped(a, client.Skipped)
	}
	finishRecovery(a, s)
	if !reflect.DeepEqual(known, before) {
		err = errors.Join(err, places.KnownHosts(a).Put(known))
	}
	return err
}

func noteSkipped(a *command.Context, list []hosting.SkippedLedger) {
	named := map[string]bool{}
	for _, l := range list {
		if !named[l.Place] {
			a.LeftUndone("Skipped %s: %s", human.Clean(l.Place), human.Clean(l.Why.Error()))
		}
		named[l.Place] = true
	}
}

// WithOwnHost runs fn in a session with the host of the open ledger.
func WithOwnHost(a *command.Context, fn func(HostSession) error) error {
	at, err := LocateOnHost(a, "")
	if err != nil {
		return err
	}
	return WithHost(a, at, fn)
}

// WarnOfFewAdmins says if a ledger or organisation depends on one person.
func WarnOfFewAdmins(a *command.Context, state dd.State, place string) error {
	warning, err := hosting.FewAdminsWarning(state, place)
	if warning != "" {
		a.Note("%s", human.Clean(warning))
	}
	return err
}

// LocateOnHost returns the place that the user means. If given names no host, that of the current ledger counts, or else the only one that the user has
// joined. An empty text means the current ledger, or else the user's first organisation.
func LocateOnHost(a *command.Context, given string) (places.HostPlace, error) {
	if at, is, err := places.KnownHosts(a).Parse(given); is || err != nil {
		return at, err
	}
	if first, _, _ := strings.Cut(given, "/"); strings.Contains(first, ":") { // it has a port, so it is no owner
		return places.HostPlace{}, places.KnownHosts(a).NotJoined(first)
	}
	origin, err := HostedOrigin(a)
	if err != nil {
		return places.HostPlace{}, err
	}
	at, cloned, err := places.KnownHosts(a).Parse(origin)
	if err == nil && (!cloned || at.Name == "") {
		at, err = places.KnownHosts(a).Only()
	} else {
		at.IsOrigin = true
	}
	if given == "" || err != nil {
		return at, err
	}
	at, _, err = places.KnownHosts(a).Parse(sync.Address{URL: at.Host.URL + "/" + given, Server: at.Host.Server}.String())
	return at, err
}

// OnFlag returns the flag that names a place. what says which kind.
func OnFlag(what string) ucli.Flag {
	return &ucli.StringFlag{Name: "on", Usage: "use `" + what + "`, and not that of the current folder"}
}

// SessionAction is the part of a command that runs in a session.
type SessionAction func(*command.Context, *ucli.Context, HostSession) error

// InHostSession makes an action that runs in a session with the place of --on.
func InHostSession(a *command.Context, fn SessionAction) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := LocateOnHost(a, c.String("on"))
		if err != nil {
			return err
		}
		a.OnlyAskedHost = true
		return WithHost(a, at, func(s HostSession) error {
			s.Owner = cmp.Or(s.Owner, s.Known.Home)
			return fn(a, c, s)
		})
	}
}

// ChangingOrg is InHostSession for an action that changes rights. No other such action runs in the organisation meanwhile.
func ChangingOrg(a *command.Context, fn SessionAction) ucli.ActionFunc {
	return InHostSession(a, func(a *command.Context, c *ucli.Context, s HostSession) error {
		return s.Exclusively(a.Ctx, s.Owner, func() error { return fn(a, c, s) })
	})
}

// ChangingDevices is ChangingOrg for all organisations of the user.
func ChangingDevices(a *command.Context, fn SessionAction) ucli.ActionFunc {
	return InHostSession(a, func(a *command.Context, c *ucli.Context, s HostSession) error {
		return s.Exclusively(a.Ctx, "", func() error { return fn(a, c, s) })
	})
}

// ChangingLedger runs fn, which gives access to the open ledger. In a clone of a host, it does so as ChangingOrg does.
func ChangingLedger(a *command.Context, fn func() error) error {
	if !Direct(a) || a.Request != nil {
		return fn()
	}
	hasRun := false
	err := WithOwnHost(a, func(s HostSession) error {
		return s.Exclusively(a.Ctx, s.Owner, func() error {
			hasRun = true
			return fn()
		})
	})
	if !hasRun && fault.Of(err) != nil { // fn may work offline, and otherwise it meets the same error
		return fn()
	}
	return err
}

// OwnDirectory returns the directory of the session's ledger, or that of its organisation if it names no ledger.
func (s HostSession) OwnDirectory(ctx context.Context) (*hosting.Directory, error) {
	if s.Name == "" {
		return s.Org(ctx, s.Owner)
	}
	return s.Directory(ctx, s.Path(), s.Ledger)
}

// Link returns the link of an invitation.
func (s HostSession) Link(owner string, once ed25519.PrivateKey) string {
	return hosting.Link{Host: s.Host, Owner: owner, Key: once}.String()
}
