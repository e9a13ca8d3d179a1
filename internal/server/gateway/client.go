package gateway

import (
	"crypto"
	"crypto/ed25519"
	"net/http"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/token"
)

// Client is an authenticated sender. The zero value is an anonymous client.
type Client struct {
	Key       []byte                              // public key
	Signer    crypto.Signer                       // for a token: the key with which the server signs
	May       func(contract, action string) error // for a token: returns an error if the action is not allowed
	HasSchema bool                                // for a token: it belongs to an application with its own schema
	Proposes  bool                                // for a token: see token.Token.Proposes

	// Signed is set for a token that accepts only signed messages. It fails if the sender's signature is missing or wrong.
	Signed func(h http.Header, body []byte) error

	// Activity learns the account of the client, and its refusals. It may be nil.
	Activity *activity.Session
}

// KeyClient returns the sender of a request, who has proven to hold a key. With a nil key it is anonymous.
func KeyClient(r *http.Request, key []byte) Client {
	return Client{Key: key, Activity: activity.From(r.Context())}
}

// TokenClient returns the client that has proven to hold a token.
func TokenClient(t token.Token) Client {
	c := Client{Key: t.Signer().Public().(ed25519.PublicKey), Signer: t.Signer(), May: t.May, HasSchema: t.Schema != "", Proposes: t.Proposes}
	if t.Sender != "" {
		c.Signed = func(h http.Header, body []byte) error { return t.Signed(h, body, time.Now()) }
	}
	return c
}

// Authenticator returns a function for [Options.Authenticate]. It accepts the tokens that find returns for a request, and the keys for which
// handshake vouches. If find returns no token and no error, the client is anonymous.
func Authenticator(find func(r *http.Request, name, secret string) (token.Token, error), handshake func(*http.Request) (key []byte, err error)) func(*http.Request) (Client, error) {
	return func(r *http.Request) (Client, error) {
		name, secret, isBasic := r.BasicAuth()
		isBearer := false
		if !isBasic {
			name, secret, isBearer = token.FromBearer(r.Header.Get("Authorization"))
		}
		if !isBasic && !isBearer {
			key, err := handshake(r)
			return KeyClient(r, key), err
		}
		anonymous := KeyClient(r, nil)
		if err := http.NewCrossOriginProtection().Check(r); err != nil { // a browser would add the token to the requests of any page
			return anonymous, fault.New(fault.PermissionDenied, "", "the request was refused, because a page of another site has sent it (protection against cross-site request forgery)")
		}
		t, err := find(r, name, secret)
		if err == nil && t.Name == "" && isBearer { // only Basic credentials may be meant for another server
			err = token.ErrInvalid
		}
		if err != nil {
			anonymous.Activity.Login(t.Name, activity.OutcomeOf(err))
		}
		if err != nil || t.Name == "" {
			return anonymous, err
		}
		c := TokenClient(t)
		c.Activity = anonymous.Activity
		c.Activity.Update(func(i *activity.Info) { i.User = t.Name }) // each request has the token, so this is no login
		return c, nil
	}
}
