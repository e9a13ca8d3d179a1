package httpapi

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/server/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// add registers an operation that answers with a record. fn receives the client's call and the parameters.
func add[I, O any](api huma.API, method, path, id, summary string, fn func(ctx context.Context, c *call, in *I) (O, error)) {
	register(api, method, path, id, summary, jsonOf[O](api), func(ctx context.Context, c *call, in *I) (func(huma.Context), error) {
		out, err := fn(ctx, c, in)
		return func(to huma.Context) { c.writeRecord(to, out) }, err
	})
}

// content has the schemas of an answer by their content types.
type content = map[string]*huma.MediaType

func jsonOf[O any](api huma.API) content {
	return content{"application/json": {Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[O](), true, "")}}
}

// register adds an operation. fn returns a function that writes the answer.
func register[I any](api huma.API, method, path, id, summary string, answers content, fn func(ctx context.Context, c *call, in *I) (func(huma.Context), error)) {
	huma.Register(api, operation(method, path, id, summary, answers), func(ctx context.Context, in *I) (*huma.StreamResponse, error) {
		c := from(ctx)
		_ = c.conn.SetReadDeadline(time.Time{}) // the deadline was for the body; expiring later, it would look like a disconnect
		ctx, cancel := context.WithTimeout(ctx, patience)
		defer cancel()
		write, err := fn(ctx, c, in)
		if err != nil {
			return nil, c.problem(err)
		}
		return &huma.StreamResponse{Body: write}, nil
	})
}

func operation(method, path, id, summary string, answers content) huma.Operation {
	return huma.Operation{
		OperationID: id, Method: method, Path: path, Summary: summary, MaxBodyBytes: -1, BodyReadTimeout: patience, // share bounds the bytes
		Responses: map[string]*huma.Response{"200": {Description: "OK", Content: answers}},
	}
}

// writeRecord writes a record as JSON, indented for curl. If the client has the same text cached, the answer is 304.
func (c *call) writeRecord(to huma.Context, out any) {
	text, err := jsonview.Line(out)
	if err != nil {
		_, w := humago.Unwrap(to)
		writeError(w, c.problem(fmt.Errorf("writing an answer: %w", err)))
		return
	}
	if c.unchanged(to, text) {
		return
	}
	to.SetHeader("Content-Type", "application/json")
	data := []byte(text)
	if strings.HasPrefix(to.Header("User-Agent"), "curl/") {
		var lines bytes.Buffer
		if json.Indent(&lines, data, "", "  ") == nil {
			data = lines.Bytes()
		}
	}
	_, _ = to.BodyWriter().Write(append(data, '\n')) // fails only if the client has disconnected
}

// unchanged writes the cache headers. If the client already has this text, it answers 304 and returns true.
func (c *call) unchanged(to huma.Context, text string) bool {
	if to.Method() != http.MethodGet && to.Method() != http.MethodHead {
		to.SetHeader("Cache-Control", "no-store")
		return false
	}
	// The ETag is weak, because the JSON may be indented.
	sum := sha256.Sum256([]byte(text))
	tag := fmt.Sprintf(`W/"%x"`, sum[:16])
	to.SetHeader("ETag", tag)
	to.SetHeader("Vary", "Authorization")
	switch {
	case !c.forever:
		to.SetHeader("Cache-Control", "no-cache") // ask each time whether it has changed
	case c.Account == "":
		to.SetHeader("Cache-Control", "public, "+forever)
	default:
		to.SetHeader("Cache-Control", "private, "+forever)
	}
	known := strings.FieldsFunc(to.Header("If-None-Match"), func(r rune) bool { return r == ',' || r == ' ' })
	if !slices.Contains(known, tag) {
		return false
	}
	to.SetStatus(http.StatusNotModified)
	return true
}

// only notes that an answer depends only on these revisions. If all are block ids, the answer is immutable.
func (c *call) only(revs ...string) {
	c.forever = !slices.ContainsFunc(revs, func(rev string) bool { _, err := objectstore.ParseHash(rev); return err != nil })
}

// file returns a function that sends a file as the answer.
func file(name string, data []byte) func(huma.Context) {
	return func(to huma.Context) {
		to.SetHeader("Content-Type", "application/octet-stream")
		to.SetHeader("Content-Disposition", `attachment; filename="`+name+`"`)
		to.SetHeader("Cache-Control", "no-store")
		_, _ = io.Copy(to.BodyWriter(), bytes.NewReader(data))
	}
}
