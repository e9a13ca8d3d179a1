package api

import (
	"cmp"
	"context"
	"crypto"
	"crypto/x509"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/fair"
	"github.com/aergo-git/aergo-git/internal/fault"
	"github.com/aergo-git/aergo-git/internal/record"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// prefix is the path of the API. The path of a ledger follows, and then that of an operation.
const prefix = "/api/v1/"

// Ledger is an open ledger that the API serves.
type Ledger struct {
	*repo.Repository
	Producer crypto.Signer // makes blocks from the clients' requests; nil: requests wait for their producer

	// Carried tells whether waiting requests are forwarded to their producer at once; callers then wait for the answer. nil: no.
	Carried func() bool

	// These fields are set only by a host, which closes idle ledgers. The API has no streams there.
	Room func(bytes int) error // counts uploaded bytes against the quota, and fails if it is exceeded
	Done func()                // is called after the answer, by the same goroutine as Find
}

// Options configure a Handler.
type Options struct {
	// Find returns the ledger at the beginning of an escaped path, and the rest of the path, which begins
	// with a slash. It fails with [sync.Denied] if there is none, or if the holder of the key may not read it.
	Find func(path string, key []byte) (l Ledger, rest string, err error)
	// Client identifies the sender of a request.
	Client func(r *http.Request) (Client, error)
	// Certificate is the server's certificate, if no certificate authority has signed it.
	Certificate *x509.Certificate
	// Ending is closed when the server ends. Then streams end.
	Ending <-chan struct{}
	// Failed is called with an internal error. The client gets no details of the error.
	Failed func(path string, err error)
}

// Client is the sender of a request. The zero value is an anonymous client.
type Client struct {
	Key    []byte                              // public key
	Signer crypto.Signer                       // for a token: the key with which the server signs
	May    func(contract, action string) error // for a token: returns an error if the action is not allowed

	// Signed is set for a token that accepts only signed messages. It fails if the sender's signature is missing or wrong.
	Signed func(h http.Header, body []byte) error
}

// Handler answers below /api/v1/.
func Handler(o Options) http.Handler {
	mux := http.NewServeMux()
	api := humago.New(mux, config())
	api.UseMiddleware(share)
	operations(api)
	doc := describe(api.OpenAPI())
	all := newShares()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		writeError(w, &problem{status: http.StatusNotFound, Code: "AG0113", What: "there is no operation " + r.Method + " " + r.URL.Path, Next: seeReference})
	})
	return AnyOrigin(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := &call{Options: o, conn: http.NewResponseController(w), shares: all, sender: fair.Sender(r)}
		rest, err := c.enter(r)
		if c.Done != nil {
			defer c.Done()
		}
		switch {
		case doc.answers(w, r, c, rest, err):
		case err != nil:
			writeError(w, c.problem(err))
		default:
			r = r.WithContext(context.WithValue(r.Context(), callKey{}, c))
			u := *r.URL
			u.Path, u.RawPath = rest, ""
			if path, err := url.PathUnescape(rest); err == nil && path != rest {
				u.Path, u.RawPath = path, rest
			}
			r.URL = &u
			if c.hidden {
				c.veil = &veil{ResponseWriter: w, denial: func() *problem { return c.problem(sync.Denied()) }}
				w = c.veil
			}
			mux.ServeHTTP(w, r)
		}
	}))
}

// veil hides a ledger from a client until a signature proves the right to write: every error looks as if the ledger did not
// exist.
type veil struct {
	http.ResponseWriter
	denial       func() *problem
	lifted, down bool
}

func (v *veil) WriteHeader(status int) {
	if v.down = status >= http.StatusBadRequest && !v.lifted; v.down {
		writeError(v.ResponseWriter, v.denial())
		return
	}
	v.ResponseWriter.WriteHeader(status)
}

func (v *veil) Write(p []byte) (int, error) {
	if v.down {
		return len(p), nil
	}
	return v.ResponseWriter.Write(p)
}

// Unwrap is for http.ResponseController.
func (v *veil) Unwrap() http.ResponseWriter { return v.ResponseWriter }

// AnyOrigin allows cross-origin requests from all sites. That is safe only for a handler that authenticates by a header, which
// the client must set explicitly, and not by a cookie.
func AnyOrigin(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Access-Control-Allow-Origin", "*")
		h.Set("Access-Control-Expose-Headers", "ETag, Retry-After")
		h.Set("X-Content-Type-Options", "nosniff")
		if r.Method != http.MethodOptions {
			next.ServeHTTP(w, r)
			return
		}
		h.Set("Access-Control-Allow-Methods", "GET, HEAD, POST")
		h.Set("Access-Control-Allow-Headers", "Authorization, Content-Type, Idempotency-Key, If-None-Match, Last-Event-ID")
		h.Set("Access-Control-Max-Age", "86400")
		w.WriteHeader(http.StatusNoContent)
	})
}

// call is one request of a client.
type call struct {
	Options
	Ledger
	*shares
	client  Client
	sender  string // the client's network address
	conn    *http.ResponseController
	url     *url.URL // as the client sent it
	path    string
	forever bool                // the answer never changes
	account objectstore.Account // of the client; empty: anonymous
	member  bool                // the account may send requests
	sees    *repo.Repository    // the view that the client may read; nil: none
	hidden  bool                // the client may not read the ledger, unless a signature identifies it
	veil    *veil               // set if hidden is true

	promised func(repo.Ordered) // receives the promises; may be nil
}

type callKey struct{}

func from(ctx context.Context) *call { return ctx.Value(callKey{}).(*call) }

// enter finds the ledger and the client, and returns the path of the operation.
func (c *call) enter(r *http.Request) (rest string, err error) {
	c.url, c.path = r.URL, r.URL.EscapedPath()
	if c.client, err = c.Client(r); err != nil {
		return "", err
	}
	if c.Ledger, rest, err = c.Find(strings.TrimPrefix(c.path, prefix), c.client.Key); err != nil {
		return "", err
	}
	state, err := c.Repository.Ledger().DD().Head()
	if err == nil && c.client.Key != nil {
		if c.account, _, err = state.Signer(nil, keys.Public(c.client.Key)); err == nil {
			c.member, err = state.IsMember(c.account)
		}
	}
	if err != nil {
		return "", err
	}
	// A signed request needs no session: the signature identifies the sender.
	signs := r.Method == http.MethodPost && (rest == "/transactions" || rest == "/prepared")
	if c.hidden = ledger.MayRead(state, c.account, nil) != nil; c.hidden && !signs {
		return "", sync.Denied()
	}
	if c.client.Signed != nil && !strings.HasPrefix(rest, "/in/") {
		return "", fault.New("AG0501", "Use another token.", "this token is only for signed messages to /in")
	}
	c.sees = c.As(c.account)
	return rest, nil
}

// place is the metadata key for the position of an operation.
const place = "place"

// config returns huma's configuration, without the fields that huma adds to answers.
func config() huma.Config {
	c := huma.DefaultConfig("aergo-git", "1")
	c.CreateHooks = nil // no "$schema" in each answer
	c.DocsPath, c.SchemasPath, c.OpenAPIPath = "", "", ""
	c.RejectUnknownQueryParameters = true
	json := huma.Format{Marshal: record.Write, Unmarshal: unmarshal}
	c.Formats = map[string]huma.Format{
		"application/json":                  json,
		"application/x-www-form-urlencoded": json, // the default content type of curl -d
	}
	added := 0
	c.OnAddOperation = append(c.OnAddOperation, func(_ *huma.OpenAPI, op *huma.Operation) {
		added++
		op.Metadata = map[string]any{place: added}
	})
	return c
}

// problem is an error as the client gets it.
type problem struct {
	status int
	after  time.Duration // when to try again; 0: not said

	Code string `json:"code" doc:"stable code; aergo explain CODE tells more" example:"AG0203"`
	What string `json:"what" doc:"what happened, and why" example:"there is no table shop.items"`
	Next string `json:"next" doc:"what to do next" example:"aergo contract list names the contracts, aergo contract abi NAME its tables."`
}

// Error implements error.
func (p *problem) Error() string { return p.What }

// GetStatus implements huma.StatusError.
func (p *problem) GetStatus() int { return p.status }

// GetHeaders implements huma.HeadersError.
func (p *problem) GetHeaders() http.Header {
	h := http.Header{"Cache-Control": {"no-store"}}
	if p.after > 0 {
		h.Set("Retry-After", strconv.Itoa(int((p.after+time.Second-1)/time.Second)))
	}
	if p.status == http.StatusUnauthorized { // spreadsheets send a token only after this
		h.Set("WWW-Authenticate", `Basic realm="aergo-git", charset="UTF-8"`)
	}
	return h
}

// seeReference is the advice after an invalid request.
const seeReference = "The page /api/v1/LEDGER/ of this server describes all operations."

func init() {
	// huma makes an error for a parameter that does not fit.
	huma.NewError = func(status int, message string, errs ...error) huma.StatusError {
		var what []string
		for _, err := range errs {
			if p := (*problem)(nil); errors.As(err, &p) { // of body
				return p
			}
			what = append(what, err.Error())
		}
		if status == http.StatusUnprocessableEntity { // as for all errors of usage
			status = http.StatusBadRequest
		}
		return &problem{status: status, Code: "AG0113", What: cmp.Or(strings.Join(what, "; "), message), Next: seeReference}
	}
	huma.DefaultArrayNullable = false // a record has an empty list, not null
}

// statuses are the HTTP statuses by the first digits of an error's code.
var statuses = map[string]int{
	"AG01": http.StatusBadRequest, "AG02": http.StatusNotFound, "AG03": http.StatusUnprocessableEntity, "AG04": http.StatusUnprocessableEntity,
	"AG05": http.StatusForbidden, "AG06": http.StatusUnprocessableEntity, "AG07": http.StatusConflict, "AG08": http.StatusBadGateway,
	"AG09": http.StatusServiceUnavailable,
}

// problem converts an error for the client. An internal error is logged, and the client gets no details.
func (c *call) problem(err error) *problem {
	if p := (*problem)(nil); errors.As(err, &p) {
		return p
	}
	f, busy := fault.Public(err), (*sync.Busy)(nil)
	switch {
	case errors.As(err, &busy):
		return &problem{status: http.StatusTooManyRequests, after: max(busy.After, 1), Code: "AG0804", What: busy.Error(), Next: fault.Of(busy).Next}
	case errors.Is(err, context.DeadlineExceeded), errors.Is(err, context.Canceled):
		return &problem{status: http.StatusServiceUnavailable, Code: "AG0804", What: "the answer takes too long", Next: "Ask for less."}
	case f == nil || fault.Trouble(err) || len(f.ID) < 4 || statuses[f.ID[:4]] == 0:
		c.Failed(c.path, err)
		return &problem{status: http.StatusInternalServerError, Code: "AG0904", What: "the server has a problem", Next: "Try again later. The reason is in the log of the server."}
	}
	status := statuses[f.ID[:4]]
	switch f.ID {
	case "AG0803":
		status = http.StatusUnauthorized
	case "AG0401": // there is no such contract or action
		status = http.StatusNotFound
	case "AG0523": // the body is not a request
		status = http.StatusBadRequest
	case "AG0501":
		if f == sync.Denied() {
			status = http.StatusNotFound
			if c.client.Key == nil {
				status = http.StatusUnauthorized
			}
		}
	}
	return &problem{status: status, Code: f.ID, What: f.Error(), Next: adviceOf(f)}
}

func writeError(w http.ResponseWriter, p *problem) {
	maps.Copy(w.Header(), p.GetHeaders())
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(p.status)
	_ = record.Write(w, p)
}
