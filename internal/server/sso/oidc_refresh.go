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
	// Entra ID renews a token of the device flow only without the client secret, and Keycloak only with it. So a refusal of the
	// client is followed by an attempt in the other way, which is kept if it succeeds.
	t, err := renew(ctx, config, p.Refresh, p.Public)
	if no := refusedBy(err); no != nil && !aboutUser(no) && i.secret != "" {
		if t, err = renew(ctx, config, p.Refresh, !p.Public); err == nil {
			p.Public = !p.Public
		}
	}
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
	p.Refresh = t.RefreshToken
	if _, err = i.read(ctx, provider, t, p); err != nil {
		return i.wrapError(err)
	}
	return nil
}

// renew exchanges a refresh token for new tokens. A public client sends no secret.
func renew(ctx context.Context, config oauth2.Config, refresh string, public bool) (*oauth2.Token, error) {
	if public {
		config.ClientSecret, config.Endpoint.AuthStyle = "", oauth2.AuthStyleInParams
	}
	return config.TokenSource(ctx, &oauth2.Token{RefreshToken: refresh}).Token()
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
