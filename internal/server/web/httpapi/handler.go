package httpapi

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"net/http"
	"net/url"
	"reflect"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sync"
)

// prefix is the path of the API. The path of a ledger follows, and then that of an operation.
const prefix = "/api/v1/"

// Handler answers below /api/v1/.
func Handler(g *gateway.Gateway) http.Handler {
	mux := http.NewServeMux()
	api := humago.New(mux, config())
	api.UseMiddleware(checkAudience, limitClient)
	routes(api)
	doc := describe(api.OpenAPI())
	all := newSharedLimits()
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) {
		next := seeReference
		if r.URL.Path == "/sql" {
			next = "POST /query reads with SQL, and POST /calls writes by calling an action. " + next
		}
		writeError(w, &problem{status: http.StatusNotFound, Code: fault.InvalidArgument, What: "there is no operation " + r.Method + " " + r.URL.Path, Next: next})
	})
	return AnyOrigin(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := &call{gateway: g, conn: http.NewResponseController(w), sharedLimits: all, sender: fairshare.Sender(r)}
		rest, err := c.authenticate(r)
		if c.Session != nil {
			defer c.Close()
		}
		if err == nil {
			err = c.tellLocation(w)
		}
		switch {
		case doc.serve(w, r, c, rest, err):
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
			if c.Hidden {
				c.hidden = &hiddenWriter{ResponseWriter: w, denial: func() *problem { return c.problem(sync.Denied()) }}
				w = c.hidden
			}
			mux.ServeHTTP(w, r)
		}
	}))
}

// hiddenWriter hides a ledger from a client until a signature proves the right to write: every error looks as if the ledger did not
// exist.
type hiddenWriter struct {
	http.ResponseWriter
	denial         func() *problem
	revealed, down bool
}

func (v *hiddenWriter) WriteHeader(status int) {
	if v.down = status >= http.StatusBadRequest && !v.revealed; v.down {
		writeError(v.ResponseWriter, v.denial())
		return
	}
	v.ResponseWriter.WriteHeader(status)
}

func (v *hiddenWriter) Write(p []byte) (int, error) {
	if v.down {
		return len(p), nil
	}
	return v.ResponseWriter.Write(p)
}

// Unwrap is for http.ResponseController.
func (v *hiddenWriter) Unwrap() http.ResponseWriter { return v.ResponseWriter }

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
	*gateway.Session // nil if the client was not admitted
	*sharedLimits
	gateway   *gateway.Gateway
	client    gateway.Client
	sender    string // the client's network address
	conn      *http.ResponseController
	path      string
	query     url.Values
	immutable bool             // the response never changes
	view      *repo.Repository // the view that the client may read; nil: none
	hidden    *hiddenWriter    // set if the ledger is hidden from the client, unless a signature identifies it
}

type callKey struct{}

func callFrom(ctx context.Context) *call { return ctx.Value(callKey{}).(*call) }

// authenticate finds the ledger and the client, and returns the path of the operation.
func (c *call) authenticate(r *http.Request) (rest string, err error) {
	c.path, c.query = r.URL.EscapedPath(), r.URL.Query()
	if c.client, err = c.gateway.Authenticate(r); err != nil {
		return "", err
	}
	if c.Session, rest, err = c.gateway.Enter(c.client, strings.TrimPrefix(c.path, prefix)); err != nil {
		return "", err
	}
	// A signed request needs no right to read: the signature identifies the sender.
	signs := c.client.Signed == nil && r.Method == http.MethodPost && (rest == "/transactions" || rest == "/prepared")
	if message := !c.Hidden && strings.HasPrefix(rest, "/in/"); !signs && !message {
		if err := c.Check(gateway.Callers); err != nil {
			return "", err
		}
	}
	c.view = c.View
	return rest, nil
}

// tellLocation sets a header if the ledger was renamed, or has moved to another host.
func (c *call) tellLocation(w http.ResponseWriter) error {
	if c.Hidden {
		return nil
	}
	location, err := c.MovedTo()
	if location != "" {
		w.Header().Set(gateway.LocationHeader, location)
	}
	return err
}

// orderKey is the metadata key for the position of an operation.
const orderKey = "place"

// config returns huma's configuration, without the fields that huma adds to responses.
func config() huma.Config {
	c := huma.DefaultConfig("aergo-git", "1")
	c.CreateHooks = nil // no "$schema" in each response
	c.DocsPath, c.SchemasPath, c.OpenAPIPath = "", "", ""
	c.RejectUnknownQueryParameters = true
	c.Components.Schemas = huma.NewMapRegistry("#/components/schemas/", schemaName)
	json := huma.Format{Marshal: jsonview.Write, Unmarshal: unmarshal}
	c.Formats = map[string]huma.Format{
		"application/json":                  json,
		"json":                              json, // any type with the suffix +json, such as that of CloudEvents
		"application/x-www-form-urlencoded": json, // the default content type of curl -d
	}
	added := 0
	c.OnAddOperation = append(c.OnAddOperation, func(_ *huma.OpenAPI, op *huma.Operation) {
		added++
		op.Metadata = map[string]any{orderKey: added}
	})
	return c
}

// schemaName names a type in the OpenAPI document. The types of merge requests get a prefix, because other packages have the same names.
func schemaName(t reflect.Type, hint string) string {
	name := huma.DefaultSchemaNamer(t, hint)
	if t.PkgPath() == reflect.TypeFor[mergerequest.Request]().PkgPath() {
		return "MergeRequest" + strings.TrimPrefix(name, "Request")
	}
	return name
}

// problem is an error as the client gets it.
type problem struct {
	status int
	after  time.Duration // when to try again; 0: not said

	Code string `json:"code" doc:"stable error code; the reference lists all codes" example:"AG0203"`
	What string `json:"what" doc:"error message" example:"there is no table shop.items"`
	Next string `json:"next" doc:"suggested next step" example:"aergo contract list names the contracts, aergo contract abi NAME its tables."`
}

// Error implements error.
func (p *problem) Error() string { return p.What }

// GetStatus implements huma.StatusError.
func (p *problem) GetStatus() int { return p.status }

// GetHeaders implements huma.HeadersError.
func (p *problem) GetHeaders() http.Header {
	h := http.Header{}
	gateway.Refusal{Status: p.status, RetryAfter: p.after}.SetHeaders(h)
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
		return &problem{status: status, Code: fault.InvalidArgument, What: cmp.Or(strings.Join(what, "; "), message), Next: seeReference}
	}
	huma.DefaultArrayNullable = false // a record has an empty list, not null
}

// problem converts an error for the client. An internal error is logged, and the client gets no details.
func (c *call) problem(err error) *problem {
	if p := (*problem)(nil); errors.As(err, &p) {
		c.client.Activity.FailWith(p.Code, p.status == http.StatusUnauthorized)
		return p
	}
	r := c.gateway.Refuse(c.path, c.client, err)
	f := r.Fault
	return &problem{status: r.Status, after: r.RetryAfter, Code: f.ID, What: f.Error(), Next: adviceOf(f)}
}

func writeError(w http.ResponseWriter, p *problem) {
	maps.Copy(w.Header(), p.GetHeaders())
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(p.status)
	_ = jsonview.Write(w, p)
}
