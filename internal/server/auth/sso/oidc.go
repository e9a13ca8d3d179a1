package sso

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// oidcBackend is the backend for OpenID Connect. It identifies a user at login, and later by a refresh token.
type oidcBackend struct {
	Config
	secret      string
	redirectURL string
	macKey      []byte // HMAC key; see mac
	http        *http.Client

	mu       sync.Mutex
	provider *oidc.Provider // nil until the issuer has answered once
}

func newOIDCBackend(c Config, secret, back string) *oidcBackend {
	c.GroupsClaim = cmp.Or(c.GroupsClaim, "groups")
	return &oidcBackend{Config: c, secret: secret, redirectURL: back, macKey: []byte(rand.Text()), http: &http.Client{Timeout: checkTimeout}}
}

// mac returns a text that only this server can compute. The text depends on the key that began the login. So an attacker who
// sends a user a login link, or who steals a code, cannot complete the login with another key.
func (i *oidcBackend) mac(key []byte, state, what string) string {
	h := hmac.New(sha256.New, i.macKey)
	_, _ = fmt.Fprintf(h, "%x %s %s", key, what, state)
	return base64.RawURLEncoding.EncodeToString(h.Sum(nil))
}

// connect discovers the issuer's endpoints.
func (i *oidcBackend) connect(ctx context.Context) (context.Context, *oidc.Provider, oauth2.Config, error) {
	ctx = oidc.ClientContext(ctx, i.http)
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.provider == nil {
		p, err := oidc.NewProvider(ctx, i.Issuer)
		if err != nil {
			return ctx, nil, oauth2.Config{}, i.wrapError(err)
		}
		i.provider = p
	}
	var knows struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err := i.provider.Claims(&knows); err != nil {
		return ctx, nil, oauth2.Config{}, i.wrapError(err)
	}
	scopes := append([]string{oidc.ScopeOpenID}, i.Scopes...)
	for _, s := range []string{"profile", "groups", oidc.ScopeOfflineAccess} {
		if slices.Contains(knows.Scopes, s) { // some issuers reject unknown scopes
			scopes = append(scopes, s)
		}
	}
	return ctx, i.provider, oauth2.Config{ClientID: i.Client, ClientSecret: i.secret, Endpoint: i.provider.Endpoint(), RedirectURL: i.redirectURL, Scopes: scopes}, nil
}

func (i *oidcBackend) wrapError(err error) error {
	return fault.New(fault.Unreachable, "Try again later. The person who runs the server finds the reason in its log.", "the request to the identity provider failed: %w", err)
}

func (i *oidcBackend) begin(ctx context.Context, key []byte, terminal bool) (Step, error) {
	ctx, _, config, err := i.connect(ctx)
	if err != nil {
		return Step{}, err
	}
	if !terminal {
		state := rand.Text()
		to := config.AuthCodeURL(state, oidc.Nonce(i.mac(key, state, "nonce")), oauth2.S256ChallengeOption(i.mac(key, state, "verifier")))
		return Step{URL: to, State: state}, nil
	}
	var as []oauth2.AuthCodeOption
	if i.secret != "" {
		as = append(as, oauth2.SetAuthURLParam("client_secret", i.secret))
	}
	device, err := config.DeviceAuth(ctx, as...)
	if err != nil {
		return Step{}, i.wrapError(err)
	}
	waits := deviceState{Code: device.DeviceCode, Every: device.Interval}
	waits.Proof = i.mac(key, waits.Code, "device")
	state, err := json.Marshal(waits)
	step := Step{URL: device.VerificationURIComplete, Code: device.UserCode, State: string(state)}
	step.URL = cmp.Or(step.URL, device.VerificationURI)
	return step, err
}

// deviceState is the state of a login from a terminal.
type deviceState struct {
	Code  string `json:"code"`
	Every int64  `json:"every"` // polling interval in seconds
	Proof string `json:"proof"`
}

// deviceWait is how long a terminal waits for one answer. Then it asks again.
const deviceWait = 20 * time.Second

func (i *oidcBackend) end(ctx context.Context, key []byte, a Response) (p userRecord, err error) {
	ctx, provider, config, err := i.connect(ctx)
	if err != nil {
		return p, err
	}
	var t *oauth2.Token
	nonce := ""
	if a.Code != "" {
		nonce = i.mac(key, a.State, "nonce")
		t, err = config.Exchange(ctx, a.Code, oauth2.VerifierOption(i.mac(key, a.State, "verifier")))
	} else {
		var d deviceState
		if json.Unmarshal([]byte(a.State), &d) != nil || !hmac.Equal([]byte(d.Proof), []byte(i.mac(key, d.Code, "device"))) {
			return p, refused("Log in again.", "this login did not begin with this key, or the server has started again since")
		}
		wait, cancel := context.WithTimeout(ctx, deviceWait)
		defer cancel()
		t, _, err = asEitherClient(config, false, func(c oauth2.Config) (*oauth2.Token, error) {
			return c.DeviceAccessToken(wait, &oauth2.DeviceAuthResponse{DeviceCode: d.Code, Interval: d.Every})
		})
		if errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil {
			return p, ErrPending
		}
	}
	if no := (*oauth2.RetrieveError)(nil); errors.As(err, &no) && no.ErrorCode != "" && no.ErrorCode != "invalid_client" {
		return p, refused("Log in again.", "the identity provider refuses this login: %s", no.ErrorCode)
	}
	if err != nil {
		return p, i.wrapError(err)
	}
	if t.RefreshToken == "" { // without it, the server could not notice that the user has left
		return p, refused("Its admin has to allow the scope offline_access for "+i.Client+".", "the identity provider gives no refresh token")
	}
	p.Issuer, p.Refresh, p.Public = i.Issuer, t.RefreshToken, a.Code == ""
	is, err := i.read(ctx, provider, t, &p)
	if err == nil && (is == nil || is.Nonce != nonce) {
		err = errors.New("the response belongs to another login")
	}
	if err != nil {
		return p, i.wrapError(err)
	}
	return p, nil
}

// read gets a user's identity and groups from the ID token, or else from the UserInfo endpoint. For a known user the subject
// must not change. The returned ID token is nil if the issuer sends none, as some do for a refresh token.
func (i *oidcBackend) read(ctx context.Context, provider *oidc.Provider, t *oauth2.Token, p *userRecord) (is *oidc.IDToken, err error) {
	var says claims
	if raw, ok := t.Extra("id_token").(string); ok {
		if is, err = provider.VerifierContext(ctx, &oidc.Config{ClientID: i.Client}).Verify(ctx, raw); err != nil {
			return nil, err
		}
		if err := is.Claims(&says); err != nil {
			return nil, refusal{err}
		}
		p.Subject = cmp.Or(p.Subject, is.Subject)
		if is.Subject != p.Subject || p.Subject == "" {
			return nil, errors.New("the ID token is about somebody else")
		}
	}
	if _, err := says.standard(i.Config); err != nil {
		return nil, refusal{err}
	}
	if says.get(i.GroupsClaim) == nil && provider.UserInfoEndpoint() != "" {
		info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(t))
		if err != nil {
			var status int
			if _, e := fmt.Sscanf(err.Error(), "%d ", &status); e == nil && isDenial(status) { // the library gives the status only as text
				err = refusal{err}
			}
			return nil, err
		}
		if info.Subject != p.Subject {
			return nil, errors.New("its response is about another user")
		}
		if err := info.Claims(&says); err != nil {
			return nil, refusal{err}
		}
	}
	if says.get(i.GroupsClaim) == nil && is == nil { // at login, the groups came from an ID token
		return nil, refusal{errors.New("it does not report the user's groups")}
	}
	user, err := says.standard(i.Config)
	if err != nil {
		return nil, refusal{err}
	}
	p.name, p.groups, p.claims = user.Name, user.Groups, slices.Sorted(maps.Keys(says))
	return is, nil
}
