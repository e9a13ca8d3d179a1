package sso

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"golang.org/x/oauth2"
)

func (i *oidcBackend) refresh(ctx context.Context, p *userRecord) error {
	if p.Issuer != i.Issuer || p.Refresh == "" {
		return errGone
	}
	ctx, provider, config, err := i.connect(ctx)
	if err != nil {
		return err
	}
	t, public, err := asEitherClient(config, p.Public, func(c oauth2.Config) (*oauth2.Token, error) {
		return c.TokenSource(ctx, &oauth2.Token{RefreshToken: p.Refresh}).Token()
	})
	switch no := refusedBy(err); {
	case no != nil && aboutUser(no):
		if no.ErrorCode == "invalid_grant" {
			p.Refresh = "" // it never becomes valid again
		}
		return errGone
	case no != nil:
		return refusal{err}
	case err != nil:
		return i.wrapError(err)
	}
	p.Refresh, p.Public = t.RefreshToken, public
	if _, err = i.read(ctx, provider, t, p); err != nil {
		return i.wrapError(err)
	}
	return nil
}

// asEitherClient requests tokens as a public client, which sends no secret, or as a confidential one. If the issuer refuses the
// client, it tries the other way: for the device flow, Entra ID forbids the secret and Keycloak requires it.
func asEitherClient(config oauth2.Config, publicFirst bool, request func(oauth2.Config) (*oauth2.Token, error)) (t *oauth2.Token, public bool, err error) {
	var withSecret error // tells the operator more than the complaint about a missing secret
	for _, public := range []bool{publicFirst, !publicFirst} {
		c := config
		if public {
			c.ClientSecret, c.Endpoint.AuthStyle = "", oauth2.AuthStyleInParams
		}
		t, err := request(c)
		if no := refusedBy(err); no == nil || aboutUser(no) || config.ClientSecret == "" {
			return t, public, err
		}
		if !public {
			withSecret = err
		}
	}
	return nil, false, withSecret
}

// refusedBy returns the response with which the issuer has refused a renewal. It returns nil if err is no definite response: a
// network error, an overload, or the error page of a proxy.
func refusedBy(err error) *oauth2.RetrieveError {
	no, ok := errors.AsType[*oauth2.RetrieveError](err)
	if !ok || aboutUser(no) {
		return no
	}
	status := no.Response.StatusCode
	switch {
	case status >= http.StatusInternalServerError, status == http.StatusTooManyRequests, status == http.StatusRequestTimeout,
		slices.Contains([]string{"temporarily_unavailable", "server_error", "slow_down"}, no.ErrorCode),
		no.ErrorCode == "" && !isDenial(status):
		return nil
	}
	return no
}

func isDenial(status int) bool {
	return status == http.StatusBadRequest || status == http.StatusUnauthorized || status == http.StatusForbidden
}

// aboutUser reports whether a refusal concerns the user, and so needs nothing from the operator.
func aboutUser(no *oauth2.RetrieveError) bool {
	return slices.Contains([]string{"invalid_grant", "access_denied", "interaction_required", "login_required", "consent_required"}, no.ErrorCode)
}
