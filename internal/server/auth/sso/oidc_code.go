package sso

import (
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
)

// codeFlow is a variant of the authorization code flow. It is the prefix of the parameter state, so the server stores nothing.
type codeFlow string

const (
	// inBrowser does not ask for consent. Some issuers need none, and others let only an admin give it.
	inBrowser codeFlow = "browser."
	// withConsent repeats a login that has given no refresh token. An issuer must ignore the scope offline_access without
	// prompt=consent, unless it has another arrangement (OpenID Connect Core, section 11).
	withConsent codeFlow = "consent."
	// forTerminal replaces the device flow. The page /-/login knows this prefix, and shows the code for the user to paste.
	forTerminal codeFlow = "terminal."
)

func (f codeFlow) began(state string) bool { return strings.HasPrefix(state, string(f)) }

func (at issuer) offersOfflineAccess() bool {
	return slices.Contains(at.client.Scopes, oidc.ScopeOfflineAccess)
}

func (i *oidcBackend) beginCodeFlow(at issuer, key []byte, flow codeFlow) Step {
	state := string(flow) + rand.Text()
	options := []oauth2.AuthCodeOption{oidc.Nonce(i.mac(key, state, "nonce")), oauth2.S256ChallengeOption(i.mac(key, state, "verifier"))}
	if flow != inBrowser && at.offersOfflineAccess() {
		options = append(options, oauth2.SetAuthURLParam("prompt", "consent"))
	}
	return Step{URL: at.client.AuthCodeURL(state, options...), State: state, Paste: flow == forTerminal}
}

// endCodeFlow exchanges the code for tokens. It fails with a NextStep if the user's consent may add a refresh token.
func (i *oidcBackend) endCodeFlow(ctx context.Context, at issuer, key []byte, a Response) (*oauth2.Token, error) {
	verifier := oauth2.VerifierOption(i.mac(key, a.State, "verifier"))
	t, _, err := requestToken(at.client, false, func(c oauth2.Config) (*oauth2.Token, error) {
		return c.Exchange(ctx, a.Code, verifier)
	})
	if err != nil {
		return nil, i.loginError(err)
	}

	if t.RefreshToken == "" && at.offersOfflineAccess() && inBrowser.began(a.State) {
		return nil, NextStep{i.beginCodeFlow(at, key, withConsent)}
	}
	return t, nil
}
