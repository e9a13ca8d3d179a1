package sso

import (
	"context"
	"time"

	"golang.org/x/oauth2"
)

// lease replaces a refresh token that an issuer does not give. Nobody can be asked about the user then, so the groups of the login
// count for as long as they would while an issuer is silent.
type lease struct {
	Until  time.Time `json:"until"`
	Groups []string  `json:"groups"`
}

func newLease(groups []string) lease {
	return lease{Until: time.Now().UTC().Add(maxSilence).Truncate(time.Second), Groups: groups}
}

func (l lease) isValid() bool {
	left := time.Until(l.Until)
	return left > 0 && left <= maxSilence // more is left only if the clock was set back
}

func (i *oidcBackend) refresh(ctx context.Context, p *userRecord) error {
	if p.Issuer == i.Issuer && p.Lease.isValid() {
		p.groups = p.Lease.Groups
		return nil
	}
	if p.Issuer != i.Issuer || p.Refresh == "" {
		p.Lease = lease{}
		return errGone
	}

	ctx, at, err := i.connect(ctx)
	if err != nil {
		return err
	}
	t, public, err := requestToken(at.client, p.Public, func(c oauth2.Config) (*oauth2.Token, error) {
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
	if _, err = i.read(ctx, at.Provider, t, p); err != nil {
		return i.wrapError(err)
	}
	return nil
}
