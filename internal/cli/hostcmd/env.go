// Package hostcmd has the commands with which people use a multi-ledger host: join, invite, device, org, team, access, remove, and those that
// manage its ledgers. They read the command line and print; package hosting does the work.
package hostcmd

import (
	"cmp"
	"context"
	"crypto"
	"crypto/ed25519"
	"crypto/rand"
	"errors"
	"maps"
	"reflect"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/host/hosting"
	"github.com/aergo-git/aergo-git/sync"
)

// Env is what the commands need from the program.
type Env struct {
	*render.Printer
	Ctx   context.Context
	Hosts Hosts
	// Key opens the user's key. NewKey also makes it if the user has none.
	Key, NewKey func() (crypto.Signer, error)
	// Origin returns the address of the ledger from which the current folder was cloned, or "".
	Origin   func() (string, error)
	Confirm  func(question, command string) error
	Document func(record any) error
	Browse   func(url string)
}

// A Session is the connection of one command to a host.
type Session struct {
	*hosting.Client
	Place
}

// With runs fn in a session with the host of a place, and then stores what the client has learnt.
func (e Env) With(at Place, fn func(Session) error) error {
	key, err1 := e.Key()
	known, err2 := e.Hosts.Get(at.Host)
	if err := cmp.Or(err1, err2); err != nil {
		return err
	}
	send, done := hosting.Dial(at.Host)
	defer done()
	client, before := &hosting.Client{Send: send, Key: key, Known: &known, Now: time.Now()}, known
	before.Seen = maps.Clone(known.Seen)
	_, _ = rand.Read(client.Seed[:]) // it never fails
	err := fn(Session{client, at})
	if !reflect.DeepEqual(known, before) {
		err = errors.Join(err, e.Hosts.put(known))
	}
	return err
}

// Locate returns the place that the user means. If given names no host, that of the current ledger counts, or else the only one that the user has
// joined. An empty text means the current ledger, or else the user's first organisation.
func (e Env) Locate(given string) (Place, error) {
	if at, is, err := e.Hosts.Parse(given); is || err != nil {
		return at, err
	}
	origin, err := e.Origin()
	if err != nil {
		return Place{}, err
	}
	at, cloned, err := e.Hosts.Parse(origin)
	if err == nil && (!cloned || at.Name == "") {
		at, err = e.Hosts.only()
	}
	if given == "" || err != nil {
		return at, err
	}
	at, _, err = e.Hosts.Parse(sync.Address{URL: at.Host.URL + "/" + given, Server: at.Host.Server}.String())
	return at, err
}

// onFlag returns the flag that names a place. what says which kind.
func onFlag(what string) ucli.Flag {
	return &ucli.StringFlag{Name: "on", Usage: "use `" + what + "`, and not that of the current folder"}
}

// action makes an action that runs in a session with the place of --on.
func (e Env) action(fn func(*ucli.Context, Session) error) ucli.ActionFunc {
	return func(c *ucli.Context) error {
		at, err := e.Locate(c.String("on"))
		if err != nil {
			return err
		}
		return e.With(at, func(s Session) error {
			s.Owner = cmp.Or(s.Owner, s.Known.Home)
			return fn(c, s)
		})
	}
}

// directory returns the directory of the session's ledger, or that of its organisation if it names no ledger.
func (s Session) directory(ctx context.Context) (*hosting.Directory, error) {
	if s.Name == "" {
		return s.Org(ctx, s.Owner)
	}
	return s.Directory(ctx, s.Path(), s.Ledger)
}

// link returns the link of an invitation.
func (s Session) link(owner string, once ed25519.PrivateKey) string {
	return hosting.Link{Host: s.Host, Owner: owner, Key: once}.String()
}
