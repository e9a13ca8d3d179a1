package cli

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
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/sync"
)

type invitationJSON struct {
	Name    string    `json:"name,omitempty"`
	Role    dd.Role   `json:"role,omitempty"`
	Link    string    `json:"link,omitempty"` // none if the person is known already
	Expires time.Time `json:"expires,omitzero"`
}

// A Session is the connection of one command to a host.
type hostSession struct {
	*hosting.Client
	hostPlace
}

// withHost runs fn in a session with the host of a place, and then stores what the client has learnt.
func (a *app) withHost(at hostPlace, fn func(hostSession) error) error {
	key, err := a.folderKey()
	if err != nil {
		return err
	}
	return a.withHostAs(key, at, fn)
}

// withHostAs is withHost with any key.
func (a *app) withHostAs(key crypto.Signer, at hostPlace, fn func(hostSession) error) error {
	known, err := a.knownHosts().Get(at.Host)
	if err != nil {
		return err
	}
	send, done := hosting.Dial(at.Host)
	defer done()
	client, before := &hosting.Client{Send: send, Key: key, Known: &known, Now: time.Now()}, known
	before.Seen = maps.Clone(known.Seen)
	_, _ = rand.Read(client.Seed[:]) // it never fails
	client.Copies = a.knownHosts().copies()
	s := hostSession{client, at}
	if err = a.followRename(&s); err == nil {
		err = fn(s)
	}
	if err == nil {
		a.noteSkipped(client.Skipped)
	}
	a.finishRecovery(s)
	if !reflect.DeepEqual(known, before) {
		err = errors.Join(err, a.knownHosts().put(known))
	}
	return err
}

func (a *app) noteSkipped(list []hosting.SkippedLedger) {
	named := map[string]bool{}
	for _, l := range list {
		if !named[l.Place] {
			a.Note("Skipped %s: %s", human.Clean(l.Place), human.Clean(l.Why.Error()))
		}
		named[l.Place] = true
	}
}

// withOwnHost runs fn in a session with the host of the open ledger.
func (a *app) withOwnHost(fn func(hostSession) error) error {
	at, err := a.locateOnHost("")
	if err != nil {
		return err
	}
	return a.withHost(at, fn)
}

// warnOfFewAdmins says if a ledger or organisation depends on one person.
func (a *app) warnOfFewAdmins(state dd.State, place string) error {
	warning, err := hosting.FewAdminsWarning(state, place)
	if warning != "" && !a.JSON {
		a.Note("%s", human.Clean(warning))
	}
	return err
}

// locateOnHost returns the place that the user means. If given names no host, that of the current ledger counts, or else the only one that the user has
// joined. An empty text means the current ledger, or else the user's first organisation.
func (a *app) locateOnHost(given string) (hostPlace, error) {
	if at, is, err := a.knownHosts().Parse(given); is || err != nil {
		return at, err
	}
	if first, _, _ := strings.Cut(given, "/"); strings.Contains(first, ":") { // it has a port, so it is no owner
		return hostPlace{}, a.knownHosts().notJoined(first)
	}
	origin, err := a.hostedOrigin()
	if err != nil {
		return hostPlace{}, err
	}
	at, cloned, err := a.knownHosts().Parse(origin)
	if err == nil && (!cloned || at.Name == "") {
		at, err = a.knownHosts().only()
	} else {
		at.isOrigin = true
	}
	if given == "" || err != nil {
		return at, err
	}
	at, _, err = a.knownHosts().Parse(sync.Address{URL: at.Host.URL + "/" + given, Server: at.Host.Server}.String())
	return at, err
}

// onFlag returns the flag that names a place. what says which kind.
func onFlag(what string) ucli.Flag {
	return &ucli.StringFlag{Name: "on", Usage: "use `" + what + "`, and not that of the current folder"}
}

// inHostSession makes an action that runs in a session with the place of --on.
func (a *app) inHostSession(fn func(*app, *ucli.Context, hostSession) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := a.locateOnHost(c.String("on"))
		if err != nil {
			return err
		}
		a.onlyAskedHost = true
		return a.withHost(at, func(s hostSession) error {
			s.Owner = cmp.Or(s.Owner, s.Known.Home)
			return fn(a, c, s)
		})
	}
}

// directory returns the directory of the session's ledger, or that of its organisation if it names no ledger.
func (s hostSession) directory(ctx context.Context) (*hosting.Directory, error) {
	if s.Name == "" {
		return s.Org(ctx, s.Owner)
	}
	return s.Directory(ctx, s.Path(), s.Ledger)
}

// link returns the link of an invitation.
func (s hostSession) link(owner string, once ed25519.PrivateKey) string {
	return hosting.Link{Host: s.Host, Owner: owner, Key: once}.String()
}

// knownHosts returns the hosts that the user has joined.
func (a *app) knownHosts() knownHosts { return a.keyFiles().Folder }
