package data

import (
	"bytes"
	"context"
	"crypto"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
	"github.com/aergo-git/aergo-git/internal/server/daemon"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

func dbPassword(a *command.Context, _ *ucli.Context, _ *repo.Repository) error {
	given, err := places.RemoteOr(a, "")
	if err != nil {
		return err
	}
	at, err := sync.ParseAddress(given)
	if err != nil {
		return err
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	address, err := newPassword(a, at, key)
	if err != nil {
		return err
	}
	a.Done("The old password no longer works. The new one can read all of this ledger, and is shown only now.")
	a.Say("  psql %s", address)
	return a.Document(map[string]string{"sql": address})
}

// newPassword gives a ledger on a host a new password, and returns the address for psql.
func newPassword(a *command.Context, at sync.Address, key crypto.Signer) (string, error) {
	u, err := url.Parse(at.URL)
	if err != nil {
		return "", err
	}
	secret := rand.Text()
	login, err := token.NewLogin(secret)
	if err != nil {
		return "", err
	}
	text, _ := json.Marshal(login) // it has only plain fields
	ctx, end := context.WithTimeout(a.Ctx, time.Minute)
	defer end()
	q, err := http.NewRequestWithContext(ctx, http.MethodPost, u.Scheme+"://"+u.Host+daemon.PasswordPath+u.Path[1:], bytes.NewReader(text))
	if err != nil {
		return "", err
	}
	host := &sync.Client{Address: at, Key: key}
	defer host.Close()
	answer, err := host.Do(q)
	if err != nil {
		return "", err
	}
	defer func() { _ = answer.Body.Close() }()
	var port uint16
	if _, err := fmt.Fscan(io.LimitReader(answer.Body, 10), &port); err != nil || answer.StatusCode != http.StatusOK {
		next := "Only the ledger's owner can set it, on a host that runs with: aergo serve --root DIR --sql :5432\n" +
			"Other members, and the admins after the owner has left, get a login with: aergo token new NAME"
		return "", fault.New(fault.PasswordNotAccepted, next, "%s did not accept a password for psql", at.URL)
	}
	if err := rememberPassword(a, at, login); err != nil {
		a.LeftUndone("The password is set, but aergo rejoin will not be able to check it: %s", err)
	}
	return fmt.Sprintf("postgres://%s:%s@%s%s", daemon.PasswordUser, secret, net.JoinHostPort(u.Hostname(), fmt.Sprint(port)), u.Path), nil
}

// rememberPassword notes a new password, so that aergo rejoin can tell whether a restored host has an older one.
func rememberPassword(a *command.Context, at sync.Address, login token.Login) error {
	place, err := places.HostPlaceAt(at.String())
	if err != nil {
		return err
	}
	known, err := places.KnownHosts(a).Get(place.Host)
	if err != nil || known.Home == "" { // only those who have joined a host can rejoin it
		return err
	}
	known.NotePassword(place.Path(), login)
	return places.KnownHosts(a).Put(known)
}
