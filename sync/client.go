package sync

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"errors"
	"io"
	"net/http"
	"net/url"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
)

// Client asks one server for one ledger. Several goroutines can use it.
type Client struct {
	Address Address
	Key     crypto.Signer    // authenticates the client; nil: anonymous
	Now     func() time.Time // nil: the machine's clock
	// Peer also accepts the certificate of a known authority, if the key of Address.Server confirms the host name. On this machine it
	// also accepts plain HTTP, for which the directory has no form of address.
	Peer bool
	// Machine is the account of this machine's key, which Watch tells the server. It may be empty.
	Machine objectstore.Account
	// Serves is the [Address.ServerID] of this machine's own server, which Watch tells too. It may be empty.
	Serves string
	// HTTP sends the requests, without following redirects. If it is nil, the Client has connections of its own. If Address has the key
	// of the server, its Transport must be nil or an *http.Transport, of which the Client makes a copy that accepts only that key.
	HTTP *http.Client

	waits *pace          // shorter timeouts, for tests
	roots *x509.CertPool // the known authorities; nil: those of this machine

	mu    sync.Mutex // guards the following fields
	http  *http.Client
	token string
	trust trust // how the server is recognized

	ledger   objectstore.Hash // of the last Fetch
	location string           // see Location
}

// trust says how a client recognizes its server. Only a Client.Peer leaves byAddress.
type trust int

const (
	byAddress     trust = iota // as Client.Address says
	byEndorsement              // an authority vouches for its host name, which its key has confirmed
	byLoopback                 // it runs on this machine, and has no certificate
)

// pin returns the key that the server's certificate must have, or zero if there is none to check. The caller holds mu.
func (c *Client) pin() Pin {
	if c.trust != byAddress {
		return Pin{}
	}
	return c.Address.Server
}

// setTrust changes how a peer is recognized, and starts a new session.
func (c *Client) setTrust(t trust) {
	c.Close()
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trust, c.http, c.token = t, nil, ""
}

// isPlain reports whether the client uses plain HTTP in spite of its address.
func (c *Client) isPlain() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.trust == byLoopback
}

// errOtherKey means that the server's key is not the one in the address.
var errOtherKey = errors.New("its key is not the one in the address")

// errUntrusted means that no known authority vouches for the server's certificate.
var errUntrusted = errors.New("is not accepted")

// TLSConfig returns settings that accept only the server with this key. With the zero Pin, a known authority must vouch for the server.
func (p Pin) TLSConfig() *tls.Config {
	config := &tls.Config{MinVersion: tls.VersionTLS12} // many proxies have no TLS 1.3
	if p != (Pin{}) {
		config.InsecureSkipVerify = true // VerifyConnection checks the key instead
		config.VerifyConnection = func(s tls.ConnectionState) error {
			if len(s.PeerCertificates) == 0 || PinOf(s.PeerCertificates[0]) != p {
				return errOtherKey
			}
			return nil
		}
	}
	return config
}

func (c *Client) client() (*http.Client, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.http != nil {
		return c.http, nil
	}

	var client http.Client
	if c.HTTP != nil {
		client = *c.HTTP
	}
	client.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	if c.hasOwnTransport() {
		base, canPin := cmp.Or(client.Transport, http.DefaultTransport).(*http.Transport)
		if !canPin {
			return nil, fault.New(fault.InvalidValue, "Use an *http.Transport, or an address without the key of the server.",
				"the transport of the HTTP client cannot check the key of %s", c.Address.URL)
		}
		client.Transport = c.ownTransport(base)
	}
	c.http = &client
	return c.http, nil
}

// hasOwnTransport reports whether the connections are not those of Client.HTTP. The caller holds mu.
func (c *Client) hasOwnTransport() bool { return c.HTTP == nil || c.pin() != (Pin{}) }

// ownTransport returns a copy of a transport that checks the server as its address says. The caller holds mu.
func (c *Client) ownTransport(base *http.Transport) *http.Transport {
	t := base.Clone()
	t.DisableCompression = true // the answers are mostly hashes and signatures, which cannot be compressed
	t.DialTLSContext = nil      // it would skip the check
	config := c.pin().TLSConfig()
	config.RootCAs = c.roots
	if given := t.TLSClientConfig; given != nil {
		config.Certificates, config.GetClientCertificate = given.Certificates, given.GetClientCertificate
	}
	t.TLSClientConfig = config
	return t
}

// do sends a request.
func (c *Client) do(r *http.Request) (*http.Response, error) {
	client, err := c.client()
	if err != nil {
		return nil, err
	}
	if c.isPlain() {
		r.URL.Scheme = "http"
	}
	response, err := client.Do(r)
	if err != nil {
		return nil, c.cut(r.Context(), err)
	}
	return response, nil
}

// Close closes the connections, unless they are those of Client.HTTP.
func (c *Client) Close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.http != nil && c.hasOwnTransport() {
		c.http.CloseIdleConnections()
	}
}

// Answer is a Reader over a connection. Close it.
type Answer struct {
	*Reader
	Close func()
}

// Fetch sends a request. It fails with AG0801 if the server cannot be reached or stops answering,
// with AG0802 if its key is wrong, and with AG0501 if the ledger does not exist or the client
// cannot read it.
func (c *Client) Fetch(ctx context.Context, q Request) (Answer, error) {
	body, err := q.encode()
	if err != nil {
		return Answer{}, err
	}
	c.noteLedger(q.Ledger)
	ctx = withKnownNamings(ctx, q.Namings)
	answer, err := c.ask(ctx, "fetch", bytesOf(body), pace{left: firstWait, pause: frameWait})
	if err != nil {
		return Answer{}, err
	}
	buffer := bufio.NewReaderSize(answer.from, MaxFrame)
	answer.from, answer.buffer = buffer, buffer
	answer.takesPacked = true
	return answer, nil
}

// body is the body of a request, which can be sent again.
type body struct {
	open func() io.ReadCloser
	size int64 // in bytes; -1 if unknown
}

func bytesOf(data []byte) body {
	return body{func() io.ReadCloser { return io.NopCloser(bytes.NewReader(data)) }, int64(len(data))}
}

// ask sends a request for the ledger. A peer may have changed between its own certificate and that of an authority.
func (c *Client) ask(ctx context.Context, what string, b body, p pace) (Answer, error) {
	a, err := c.askWithToken(ctx, what, b, p)
	switch {
	case c.Peer && errors.Is(err, errOtherKey):
		if err := c.checkEndorsement(ctx); err != nil {
			return Answer{}, err
		}
		c.setTrust(byEndorsement)
	case c.Peer && errors.Is(err, errUntrusted):
		c.setTrust(byAddress)
	case c.Peer && errors.Is(err, http.ErrSchemeMismatch) && c.Address.IsLocal():
		c.setTrust(byLoopback)
	case err != nil && c.isPlain(): // the server may come back with a certificate
		c.setTrust(byAddress)
		return a, err
	default:
		return a, err
	}
	return c.askWithToken(ctx, what, b, p)
}

// askWithToken sends a request with a valid token.
func (c *Client) askWithToken(ctx context.Context, what string, b body, p pace) (Answer, error) {
	for again := false; ; again = true {
		token, err := c.greet(ctx)
		if err != nil {
			return Answer{}, err
		}
		a, status, err := c.post(ctx, c.Address.URL+"/v1/"+what, token, b, p)
		if err != nil {
			return Answer{}, err
		}
		if status != http.StatusUnauthorized || again || c.Key == nil {
			return a, nil
		}
		a.Close()
		c.forget(token) // it has expired
	}
}

func (c *Client) known() (token string, server Pin) {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.token, c.pin()
}

func (c *Client) forget(token string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.token == token {
		c.token = ""
	}
}

// A TokenHolder is a [Client.Key] that stands for an access token. The client sends its name and secret with each request, in place of
// a handshake.
type TokenHolder interface {
	// TokenFor returns the token, if it belongs to the server of a URL.
	TokenFor(at *url.URL) (name, secret string, ok bool)
}

// authorize adds the credentials of the client to a request. session is a result of greet.
func (c *Client) authorize(r *http.Request, session string) {
	if session != "" {
		r.Header.Set("Authorization", "Bearer "+session)
	}
	if holder, is := c.Key.(TokenHolder); is {
		if name, secret, ok := holder.TokenFor(r.URL); ok {
			r.SetBasicAuth(name, secret)
		}
	}
}

// greet returns a token for the key. It is empty without a key, and for a TokenHolder.
func (c *Client) greet(ctx context.Context) (string, error) {
	known, server := c.known()
	if _, hasSecret := c.Key.(TokenHolder); c.Key == nil || hasSecret || known != "" {
		return known, nil
	}
	u, err := url.Parse(c.Address.URL)
	if err != nil {
		return "", err
	}
	now := time.Now
	if c.Now != nil {
		now = c.Now
	}
	body, err := greet(c.Key, u.Host, server, now(), rand.Reader)
	if err != nil {
		return "", err
	}
	a, status, err := c.postGreeting(ctx, u, body)
	if err != nil {
		return "", err
	}
	defer a.Close()
	if status != http.StatusOK {
		var refused *Refused
		if _, err = a.Next(); !errors.As(err, &refused) {
			err = fault.New(fault.Unauthenticated, "Use the address that aergo serve prints.", "%s does not answer like a ledger server", u.Host)
		}
		return "", err
	}
	token, err := io.ReadAll(io.LimitReader(a.from, maxGreeting))
	if err == nil && len(token) < 32 {
		err = io.ErrUnexpectedEOF
	}
	if err != nil {
		return "", c.cut(ctx, err)
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.token = hex.EncodeToString(token)
	return c.token, nil
}

// postGreeting sends a greeting to the root of the server. If no ledger server responds there, the ledger's handler is mounted
// below a path of another program, and takes the greeting itself.
func (c *Client) postGreeting(ctx context.Context, ledger *url.URL, greeting []byte) (Answer, int, error) {
	waits := pace{left: firstWait, pause: frameWait}
	a, status, err := c.post(ctx, ledger.Scheme+"://"+ledger.Host+"/v1/session", "", bytesOf(greeting), waits)
	if err != nil || !a.isForeign {
		return a, status, err
	}
	a.Close()
	return c.post(ctx, c.Address.URL+"/v1/session", "", bytesOf(greeting), waits)
}

// Do sends a request to another endpoint of the same server, authenticated with the key.
func (c *Client) Do(r *http.Request) (*http.Response, error) {
	token, err := c.greet(r.Context())
	if err != nil {
		return nil, err
	}
	c.authorize(r, token)
	return c.do(r)
}

// errSlow ends a request whose answer has stopped.
var errSlow = errors.New("the connection delivers less than 1 KB per second")

// post sends a request. It cancels the request if the answer stops.
func (c *Client) post(ctx context.Context, to, token string, b body, p pace) (Answer, int, error) {
	if c.waits != nil {
		p = *c.waits
	}
	ctx, cancel := context.WithCancelCause(ctx)
	first := p.left
	late := time.AfterFunc(first, func() { cancel(errSlow) })
	end := func() { late.Stop(); cancel(nil) }
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, to, nil)
	if err != nil {
		end()
		return Answer{}, 0, err
	}
	r.Body, r.ContentLength = sending{b.open(), func() { late.Reset(max(first, frameWait)) }, func() { late.Reset(first) }}, b.size
	r.Header.Set("Content-Type", "application/cbor")
	if b.size < 0 || b.size > maxRequest {
		r.Header.Set("Expect", "100-continue") // get a denial before sending a large body
	}
	c.authorize(r, token)
	c.nameLedger(r)
	writePeer(r)
	writeKnownNamings(r)
	r.Header.Set(listsHeader, packedLists)
	if err := writeCondition(r); err != nil {
		end()
		return Answer{}, 0, err
	}
	resp, err := c.do(r)
	if err != nil {
		end()
		return Answer{}, 0, err
	}
	c.noteLocation(resp)
	if err := cmp.Or(c.proxyError(resp), c.checkRelease(resp)); err != nil {
		_ = resp.Body.Close()
		end()
		return Answer{}, 0, err
	}
	p.left = p.pause // the answer has begun
	late.Stop()
	from := &paced{resp.Body, p, func(left time.Duration) { late.Reset(left) }, func() { late.Stop() }}
	reader := &Reader{Live: true, from: reading{from, func(err error) error { return c.cut(ctx, err) }}}
	reader.isForeign = resp.Header.Get("Content-Type") != answerType
	return Answer{reader, func() { _ = resp.Body.Close(); end() }}, resp.StatusCode, nil
}

// proxyError returns an error if a response is the error page of a proxy.
func (c *Client) proxyError(resp *http.Response) error {
	if resp.Header.Get("Content-Type") == answerType {
		return nil
	}
	next := "Try again when the server behind the proxy runs."
	switch resp.StatusCode {
	case http.StatusBadGateway, http.StatusServiceUnavailable, http.StatusGatewayTimeout:
	case http.StatusRequestEntityTooLarge:
		next = "The operator of the proxy must lift its limit. In nginx: client_max_body_size 0"
	default:
		return nil
	}
	return fault.New(fault.Unreachable, next, "%s does not answer: its proxy says %d %s", c.Address.URL, resp.StatusCode, http.StatusText(resp.StatusCode))
}

// sending is the body of a request. It calls moves at each read, and sent at the end.
type sending struct {
	io.ReadCloser
	moves, sent func()
}

func (s sending) Read(p []byte) (int, error) {
	s.moves()
	n, err := s.ReadCloser.Read(p)
	if err != nil {
		s.sent()
	}
	return n, err
}

// reading replaces the errors of a connection by their reasons.
type reading struct {
	io.Reader
	why func(error) error
}

func (r reading) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if err != nil && err != io.EOF {
		err = r.why(err)
	}
	return n, err
}

// cut returns the error for a connection that failed or broke off.
func (c *Client) cut(ctx context.Context, err error) error {
	if why := context.Cause(ctx); errors.Is(why, errSlow) {
		err = why
	} else if why != nil {
		return why
	}
	if errors.Is(err, errOtherKey) {
		return fault.New(fault.ServerKeyMismatch, "Somebody may be listening between you and the server. Ask the person who runs the server for the new address, for example by telephone.", "the machine that answers at %s is not the server of this address: %w", c.Address.URL, err)
	}
	if u := (*url.Error)(nil); errors.As(err, &u) { // its text repeats the address
		err = u.Err
	}
	if e := (*tls.CertificateVerificationError)(nil); errors.As(err, &e) {
		return fault.New(fault.Unreachable, "If the server made its own certificate, the address needs the part after # that aergo serve prints.", "the certificate of %s %w: %w", c.Address.URL, errUntrusted, e.Err)
	}
	return fault.New(fault.Unreachable, "Try again. Blocks that have arrived are stored.", "%s does not answer: %w", c.Address.URL, err)
}
