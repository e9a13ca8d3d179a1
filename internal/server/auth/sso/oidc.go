package sso

import (
	"cmp"
	"context"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"sync"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// oidcBackend is the backend for OpenID Connect. It identifies a user at login, and later by a refresh token if it gets one.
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

// issuer is what discovery has told about the identity provider.
type issuer struct {
	*oidc.Provider
	client oauth2.Config
}

// connect discovers the issuer's endpoints. The returned context has the HTTP client for them.
func (i *oidcBackend) connect(ctx context.Context) (context.Context, issuer, error) {
	ctx = oidc.ClientContext(ctx, i.http)
	i.mu.Lock()
	defer i.mu.Unlock()
	if i.provider == nil {
		p, err := oidc.NewProvider(ctx, i.Issuer)
		if err != nil {
			return ctx, issuer{}, i.wrapError(err)
		}
		i.provider = p
	}

	var knows struct {
		Scopes []string `json:"scopes_supported"`
	}
	if err := i.provider.Claims(&knows); err != nil {
		return ctx, issuer{}, i.wrapError(err)
	}
	if knows.Scopes == nil { // the list is optional, and these two are standard
		knows.Scopes = []string{"profile", oidc.ScopeOfflineAccess}
	}
	scopes := append([]string{oidc.ScopeOpenID}, i.Scopes...)
	for _, s := range []string{"profile", "groups", oidc.ScopeOfflineAccess} {
		if slices.Contains(knows.Scopes, s) { // some issuers reject unknown scopes
			scopes = append(scopes, s)
		}
	}

	client := oauth2.Config{ClientID: i.Client, ClientSecret: i.secret, Endpoint: i.provider.Endpoint(), RedirectURL: i.redirectURL, Scopes: scopes}
	return ctx, issuer{i.provider, client}, nil
}

func (i *oidcBackend) wrapError(err error) error {
	return fault.New(fault.Unreachable, "Try again later. The person who runs the server finds the reason in its log.", "the request to the identity provider failed: %w", err)
}

func (i *oidcBackend) begin(ctx context.Context, key []byte, terminal bool) (Step, error) {
	ctx, at, err := i.connect(ctx)
	if err != nil {
		return Step{}, err
	}
	if !terminal {
		return i.beginCodeFlow(at, key, inBrowser), nil
	}

	step, err := i.beginDeviceFlow(ctx, at, key)
	if errors.Is(err, errNoDeviceFlow) {
		return i.beginCodeFlow(at, key, forTerminal), nil
	}
	return step, err
}

func (i *oidcBackend) end(ctx context.Context, key []byte, a Response) (userRecord, error) {
	ctx, at, err := i.connect(ctx)
	if err != nil {
		return userRecord{}, err
	}

	var t *oauth2.Token
	isDeviceFlow := a.Code == ""
	nonce := ""
	if isDeviceFlow {
		t, err = i.endDeviceFlow(ctx, at, key, a.State)
	} else {
		nonce = i.mac(key, a.State, "nonce")
		t, err = i.endCodeFlow(ctx, at, key, a)
	}
	if err != nil {
		return userRecord{}, err
	}

	p := userRecord{Issuer: i.Issuer, Refresh: t.RefreshToken, Public: isDeviceFlow}
	is, err := i.read(ctx, at.Provider, t, &p)
	if err != nil {
		return userRecord{}, i.wrapError(err)
	}
	if is == nil || is.Nonce != nonce {
		return userRecord{}, i.wrapError(errors.New("the response belongs to another login"))
	}
	if p.Refresh == "" {
		p.Lease = newLease(p.groups)
	}
	return p, nil
}

// loginError explains why the issuer has not granted a request during a login.
func (i *oidcBackend) loginError(err error) error {
	no, ok := errors.AsType[*oauth2.RetrieveError](err)
	switch {
	case !ok || no.ErrorCode == "":
		return i.wrapError(err)
	case no.ErrorCode == "invalid_client" || no.ErrorCode == "unauthorized_client":
		return refused("The person who runs the server checks client and secret in .aergo/login.toml. The provider must allow the client to use client_secret_basic, client_secret_post or none.",
			"the identity provider refuses this server: %s", no.ErrorCode)
	}
	return refused("Log in again.", "the identity provider refuses this login: %s", no.ErrorCode)
}

// read gets a user's identity and groups from the ID token, or else from the UserInfo endpoint. For a known user the subject
// must not change. The returned ID token is nil if the issuer sends none, as some do for a refresh token.
func (i *oidcBackend) read(ctx context.Context, provider *oidc.Provider, t *oauth2.Token, p *userRecord) (is *oidc.IDToken, err error) {
	isLogin := p.Subject == ""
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
	hasUserInfo := provider.UserInfoEndpoint() != ""
	if hasUserInfo && says.get(i.GroupsClaim) == nil {
		if err := addUserInfo(ctx, provider, t, p.Subject, &says); err != nil {
			return nil, err
		}
	} else if hasUserInfo && isLogin && !says.hasName(i.NameClaim) { // an ID token need not have the claims of the scope profile
		var profile claims
		p.nameError = addUserInfo(ctx, provider, t, p.Subject, &profile)
		p.name = profile.userName(i.NameClaim)
	}
	if says.get(i.GroupsClaim) == nil && is == nil { // at login, the groups came from an ID token
		return nil, refusal{errors.New("it does not report the user's groups")}
	}
	user, err := says.standard(i.Config)
	if err != nil {
		return nil, refusal{err}
	}
	p.name, p.groups, p.claims = cmp.Or(p.name, user.Name), user.Groups, slices.Sorted(maps.Keys(says))
	return is, nil
}

// addUserInfo adds the claims of the UserInfo endpoint about a subject.
func addUserInfo(ctx context.Context, provider *oidc.Provider, t *oauth2.Token, subject string, to *claims) error {
	info, err := provider.UserInfo(ctx, oauth2.StaticTokenSource(t))
	if err != nil {
		var status int
		if _, e := fmt.Sscanf(err.Error(), "%d ", &status); e == nil && isDenial(status) { // the library gives the status only as text
			return refusal{err}
		}
		return err
	}
	if info.Subject != subject {
		return errors.New("its response is about another user")
	}
	if err := info.Claims(to); err != nil {
		return refusal{err}
	}
	return nil
}
