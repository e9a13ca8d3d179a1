package sso

import (
	"cmp"
	"context"
	"crypto/hmac"
	"encoding/json"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

const (
	// deviceWait is how long a terminal waits for one answer. Then it asks again.
	deviceWait = 20 * time.Second
	// pollStep is the default interval between two polls, and what the response slow_down adds to it (RFC 8628, section 3.5).
	pollStep = 5 * time.Second
	// maxPollSeconds bounds the interval, which comes back from the terminal.
	maxPollSeconds = 60
)

var errNoDeviceFlow = errors.New("the identity provider does not offer the device flow to this client")

// deviceState is the state of a login from a terminal.
type deviceState struct {
	Code  string `json:"code"`
	Every int64  `json:"every"` // polling interval in seconds
	Proof string `json:"proof"`
}

// beginDeviceFlow fails with errNoDeviceFlow if the issuer lacks this optional flow, or does not allow it for the client.
func (i *oidcBackend) beginDeviceFlow(ctx context.Context, at issuer, key []byte) (Step, error) {
	if at.client.Endpoint.DeviceAuthURL == "" {
		return Step{}, errNoDeviceFlow
	}
	device, err := i.authorizeDevice(ctx, at.client)
	if slices.Contains([]string{"unauthorized_client", "unsupported_grant_type", "invalid_request"}, errorCode(err)) {
		return Step{}, errNoDeviceFlow
	}
	if err != nil {
		return Step{}, i.loginError(err)
	}

	state, err := json.Marshal(deviceState{Code: device.DeviceCode, Every: device.Interval, Proof: i.mac(key, device.DeviceCode, "device")})
	if err != nil {
		return Step{}, err
	}
	return Step{URL: cmp.Or(device.VerificationURIComplete, device.VerificationURI), Code: device.UserCode, State: string(state)}, nil
}

// authorizeDevice sends the client's secret in the form and, if the issuer refuses that, in the header. The library sends none.
func (i *oidcBackend) authorizeDevice(ctx context.Context, client oauth2.Config) (*oauth2.DeviceAuthResponse, error) {
	if client.ClientSecret == "" {
		return client.DeviceAuth(ctx)
	}
	device, err := client.DeviceAuth(ctx, oauth2.SetAuthURLParam("client_secret", client.ClientSecret))
	if !mayConcernClient(err) {
		return device, err
	}

	withHeader := &http.Client{Timeout: i.http.Timeout, Transport: basicAuth{client.ClientID, client.ClientSecret}}
	withHeader.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse } // the secret must not follow
	device, headerErr := client.DeviceAuth(oidc.ClientContext(ctx, withHeader))
	if errorCode(headerErr) == "invalid_client" {
		return nil, err
	}
	return device, headerErr
}

// basicAuth is a transport for the method client_secret_basic.
type basicAuth struct{ client, secret string }

// RoundTrip implements http.RoundTripper.
func (b basicAuth) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.SetBasicAuth(url.QueryEscape(b.client), url.QueryEscape(b.secret))
	return http.DefaultTransport.RoundTrip(r)
}

// endDeviceFlow polls for tokens at least once. It fails with ErrPending if the user has not logged in within deviceWait.
func (i *oidcBackend) endDeviceFlow(ctx context.Context, at issuer, key []byte, state string) (*oauth2.Token, error) {
	if forTerminal.began(state) {
		return nil, refused("Log in again, and paste that code. If aergo login does not ask for it, use a newer version.",
			"the identity provider has no device flow, so this login needs the code that the browser shows")
	}
	var d deviceState
	if json.Unmarshal([]byte(state), &d) != nil || !hmac.Equal([]byte(d.Proof), []byte(i.mac(key, d.Code, "device"))) {
		return nil, refused("Log in again.", "this login did not begin with this key, or the server has started again since")
	}

	interval := pollStep
	if d.Every > 0 {
		interval = time.Duration(min(d.Every, maxPollSeconds)) * time.Second
	}
	for start := time.Now(); time.Since(start) < deviceWait; {
		select {
		case <-ctx.Done():
			return nil, i.wrapError(ctx.Err())
		case <-time.After(interval):
		}

		t, err := pollDevice(ctx, at.client, d.Code)
		switch code := errorCode(err); {
		case err == nil:
			return t, nil
		case code == "slow_down":
			interval += pollStep
		case code != "authorization_pending":
			return nil, i.loginError(err)
		}
	}
	return nil, ErrPending
}

// pollDevice asks for the tokens once. The library's own loop would wait an interval before each method of authentication.
func pollDevice(ctx context.Context, client oauth2.Config, deviceCode string) (*oauth2.Token, error) {
	form := url.Values{"grant_type": {"urn:ietf:params:oauth:grant-type:device_code"}, "device_code": {deviceCode}, "client_id": {client.ClientID}}
	t, _, err := requestToken(client, false, func(c oauth2.Config) (*oauth2.Token, error) {
		request := clientcredentials.Config{
			ClientID: c.ClientID, ClientSecret: c.ClientSecret, Scopes: c.Scopes,
			TokenURL: c.Endpoint.TokenURL, AuthStyle: c.Endpoint.AuthStyle, EndpointParams: form,
		}
		return request.Token(ctx)
	})
	return t, err
}
