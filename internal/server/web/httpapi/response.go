package httpapi

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
)

// content has the schemas of a response by their content types.
type content = map[string]*huma.MediaType

func jsonOf[O any](api huma.API) content {
	return content{"application/json": {Schema: api.OpenAPI().Components.Schemas.Schema(reflect.TypeFor[O](), true, "")}}
}

// writeRecord writes a record as JSON, indented for curl. If the client has the same text cached, the response is 304.
func (c *call) writeRecord(to huma.Context, out any) {
	text, err := jsonview.Line(out)
	if err != nil {
		_, w := humago.Unwrap(to)
		writeError(w, c.problem(fmt.Errorf("writing a response: %w", err)))
		return
	}
	if c.notModified(to, text) {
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

// notModified writes the cache headers. If the client already has this text, it answers 304 and returns true.
func (c *call) notModified(to huma.Context, text string) bool {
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
	case !c.immutable:
		to.SetHeader("Cache-Control", "no-cache") // ask each time whether it has changed
	case c.Account == "":
		to.SetHeader("Cache-Control", "public, "+immutableCache)
	default:
		to.SetHeader("Cache-Control", "private, "+immutableCache)
	}
	known := strings.FieldsFunc(to.Header("If-None-Match"), func(r rune) bool { return r == ',' || r == ' ' })
	if !slices.Contains(known, tag) {
		return false
	}
	to.SetStatus(http.StatusNotModified)
	return true
}

// dependsOn notes that a response depends only on these revisions. If all are block ids, the response is immutable, unless
// read rules apply to it.
func (c *call) dependsOn(revs ...string) {
	c.immutable = !slices.ContainsFunc(revs, func(rev string) bool { _, err := objectstore.ParseHash(rev); return err != nil }) &&
		c.Admit(gateway.Unrestricted, "") == nil
}

// sendFile returns a function that sends a file as the response.
func sendFile(name string, data []byte) func(huma.Context) {
	return func(to huma.Context) {
		to.SetHeader("Content-Type", "application/octet-stream")
		to.SetHeader("Content-Disposition", `attachment; filename="`+name+`"`)
		to.SetHeader("Cache-Control", "no-store")
		_, _ = io.Copy(to.BodyWriter(), bytes.NewReader(data))
	}
}
