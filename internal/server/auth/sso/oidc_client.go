package sso

import (
	"errors"
	"net/http"
	"slices"

	"golang.org/x/oauth2"
)

// authMethod is a way in which a client authenticates at the token endpoint.
type authMethod struct {
	style  oauth2.AuthStyle
	public bool // it sends no secret
}

var (
	secretBasic  = authMethod{style: oauth2.AuthStyleInHeader}
	secretPost   = authMethod{style: oauth2.AuthStyleInParams}
	publicClient = authMethod{style: oauth2.AuthStyleInParams, public: true}
)

// requestToken tries the methods of authentication until the issuer accepts the client, and reports whether that was without the
// secret. Discovery does not tell which method is registered for a client. For the device flow, Entra ID forbids the secret and
// Keycloak requires it.
//
// The library's own probing goes on after any error, and would hide a response about the user behind the refusal of the next method.
func requestToken(client oauth2.Config, publicFirst bool, request func(oauth2.Config) (*oauth2.Token, error)) (t *oauth2.Token, public bool, err error) {
	methods := []authMethod{secretBasic, secretPost, publicClient}
	if client.ClientSecret == "" {
		methods = []authMethod{publicClient, secretBasic}
	} else if publicFirst {
		methods = []authMethod{publicClient, secretBasic, secretPost}
	}

	var reported error
	for _, method := range methods {
		c := client
		c.Endpoint.AuthStyle = method.style
		if method.public {
			c.ClientSecret = ""
		}
		t, err := request(c)
		if !mayConcernClient(err) {
			return t, method.public, err
		}

		lacksSecret := c.ClientSecret != client.ClientSecret // such a complaint tells the operator nothing
		if reported == nil && !lacksSecret {
			reported = err
		}
	}
	return nil, false, reported
}

// mayConcernClient reports whether the issuer has refused a request that another method of authentication might get granted.
func mayConcernClient(err error) bool {
	no := refusedBy(err)
	return no != nil && !aboutUser(no)
}

// errorCode returns the field error of the issuer's response, or "".
func errorCode(err error) string {
	if no, ok := errors.AsType[*oauth2.RetrieveError](err); ok {
		return no.ErrorCode
	}
	return ""
}

// refusedBy returns the response with which the issuer has refused a request. It returns nil if err is no definite response: a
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
	return slices.Contains([]string{
		"invalid_grant", "access_denied", "interaction_required", "login_required", "consent_required", "authorization_pending", "expired_token",
	}, no.ErrorCode)
}
