package witness

import (
	"crypto/x509"
	"net/http"
	"net/url"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// timeout is how long a witness may take for one request.
const timeout = 30 * time.Second

// Remote says how to reach a witness. A schedule stores it.
type Remote struct {
	URL   string `json:"url"`             // may have a name and a secret
	Roots string `json:"roots,omitempty"` // of an authority, as PEM; without them, URL is the address of a ledger
}

// Open returns the witness, and does not contact it yet. If via is not nil, its settings decide which addresses can be reached.
func (at Remote) Open(via *http.Transport) (Witness, error) {
	u, err := url.Parse(at.URL)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Host == "" {
		return Witness{}, fault.New(fault.InvalidArgument, "", "the address of a witness must be a URL that begins with http:// or https://")
	}
	if via == nil {
		via = http.DefaultTransport.(*http.Transport)
	}
	c := connection{via.Clone(), u.User}
	c.transport.DisableKeepAlives = true // stamps are rare
	u.User = nil                         // errors quote the URL
	if at.Roots == "" {
		return servedLedger(c, u)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM([]byte(at.Roots)) // without any, no token is accepted
	return authority(c, u, roots), nil
}

// connection sends requests with the credentials of a Remote.
type connection struct {
	transport *http.Transport
	user      *url.Userinfo
}

// RoundTrip implements http.RoundTripper.
func (c connection) RoundTrip(r *http.Request) (*http.Response, error) {
	if secret, _ := c.user.Password(); c.user != nil {
		r = r.Clone(r.Context())
		r.SetBasicAuth(c.user.Username(), secret)
	}
	return c.transport.RoundTrip(r)
}

func (c connection) client() *http.Client {
	return &http.Client{Transport: c, Timeout: timeout, CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }}
}

func noStamp(name string, err error) error {
	return fault.New(fault.Unreachable, "Check its address, or try again later.", "%s gives no stamp: %w", name, err)
}
