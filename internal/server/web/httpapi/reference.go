package httpapi

import (
	"bytes"
	"cmp"
	"crypto/sha256"
	"embed"
	"encoding/base64"
	"encoding/json"
	"html/template"
	"io"
	"net/http"
	"reflect"
	"slices"
	"strings"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/lazyregexp"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// examples has the responses to the curl examples. A test gets them from a server.
//
//go:embed examples reference.html
var examples embed.FS

// exampleURL is the address of the ledger in the examples, and examplePath its path.
const (
	exampleURL  = "http://localhost:7070" + examplePath
	examplePath = prefix + "shop"
)

// document is the OpenAPI document, and the reference that is made from it.
type document struct {
	json []byte
	Reference
}

// Reference describes the API for people.
type Reference struct {
	About   []string // paragraphs
	Groups  []Group
	Records []Record
}

// Group is a part of the reference.
type Group struct {
	Name, Text string
	Operations []Operation
}

// Operation is one operation. Answer is an example.
type Operation struct {
	ID, Method, Path, Summary, Text, Curl, Answer string
	Parameters                                    []Field
	Body, Returns                                 Type
}

// Record is an object of the JSON.
type Record struct {
	Name   string
	Fields []Field
}

// Field is a parameter, or a field of a record.
type Field struct {
	Name, Text string
	Type       Type
	Required   bool
}

// Type is the type of a field. Record is the name of the record in it, or empty.
type Type struct{ Before, Record, After string }

// describe completes the document that huma has made from the types, and makes the reference from it.
func describe(api *huma.OpenAPI) *document {
	d := &document{Reference: Reference{About: strings.Split(about, "\n\n")}}
	api.Info.Description = about
	api.Info.License = &huma.License{Name: "Apache License 2.0", Identifier: "Apache-2.0"}
	api.Servers = []*huma.Server{{URL: examplePath}}
	api.Security = []map[string][]string{{}, {"token": {}}, {"session": {}}}
	api.Components.SecuritySchemes = map[string]*huma.SecurityScheme{
		"token":   {Type: "http", Scheme: "basic", Description: "name and secret of a token"},
		"session": {Type: "http", Scheme: "bearer", Description: "session obtained by signing a handshake at /v1/session"},
	}
	api.Components.Responses = map[string]*huma.Response{"Error": {
		Description: "An error",
		Headers:     map[string]*huma.Param{"Retry-After": {Description: "seconds to wait before retrying", Schema: &huma.Schema{Type: "integer"}}},
		Content:     content{"application/json": {Schema: api.Components.Schemas.Schema(reflect.TypeFor[problem](), true, "")}},
	}}
	sent := map[string]bool{"": true} // records that clients send
	for _, g := range groups {
		api.Tags = append(api.Tags, &huma.Tag{Name: g.name, Description: g.text})
		part := Group{Name: g.name, Text: g.text}
		for _, op := range operationsOf(api) {
			if e := manual[op.OperationID]; e.group == g.name {
				part.Operations = append(part.Operations, complete(op, e))
				sent[strings.Join(refsOf(op.RequestBody), " ")] = true
			}
		}
		d.Groups = append(d.Groups, part)
	}
	records := api.Components.Schemas
	for name, fields := range unsent {
		for _, field := range strings.Fields(fields) {
			delete(records.Map()[name].Properties, field)
		}
	}
	for gone := true; gone; { // remove the records that only those fields refer to
		d.json, gone = encoded(api), false
		for name := range records.Map() {
			if !bytes.Contains(d.json, []byte(`"`+refs+name+`"`)) {
				delete(records.Map(), name)
				gone = true
			}
		}
	}
	d.Records = recordsOf(records, sent)
	d.json = encoded(api)
	return d
}

// unsent are fields that only the command prints.
var unsent = map[string]string{
	"Transaction": "trace why",
}

// refs is the prefix of a reference to a record's schema.
const refs = "#/components/schemas/"

func encoded(api *huma.OpenAPI) []byte {
	data, err := json.Marshal(api)
	if err != nil {
		panic(err) // independent of input, so the tests would catch it
	}
	return data
}

// operationsOf lists all operations in the order in which they were added, see config.
func operationsOf(api *huma.OpenAPI) (list []*huma.Operation) {
	for _, item := range api.Paths {
		for _, op := range []*huma.Operation{item.Get, item.Post, item.Delete} {
			if op != nil {
				list = append(list, op)
			}
		}
	}
	slices.SortFunc(list, func(x, y *huma.Operation) int { return x.Metadata[orderKey].(int) - y.Metadata[orderKey].(int) })
	return list
}

// complete adds the entry of the manual to an operation, and the example.
func complete(op *huma.Operation, e entry) Operation {
	op.Tags, op.Description = []string{e.group}, e.text
	op.Extensions = map[string]any{"x-codeSamples": []map[string]string{{"lang": "Shell", "label": "curl", "source": exampleSample.in(e.curl)}}}
	for status := range op.Responses {
		if status != "200" {
			delete(op.Responses, status)
		}
	}
	for _, status := range []string{"4XX", "5XX"} {
		op.Responses[status] = &huma.Response{Ref: "#/components/responses/Error"}
	}
	out := Operation{ID: op.OperationID, Method: op.Method, Path: op.Path, Summary: op.Summary, Text: e.text, Curl: e.curl}
	if data, err := examples.ReadFile("examples/" + op.OperationID); err == nil {
		out.Answer = strings.TrimSpace(string(data))
	}
	for kind, media := range op.Responses["200"].Content {
		if kind == "application/json" && out.Answer != "" && json.Valid([]byte(out.Answer)) {
			media.Example = json.RawMessage(out.Answer)
		}
		if t := typeOf(media.Schema); kind != "text/csv" {
			out.Returns = t
		}
	}
	for _, p := range op.Parameters {
		out.Parameters = append(out.Parameters, Field{Name: p.Name, Text: p.Description, Type: typeOf(p.Schema), Required: p.Required})
	}
	if op.RequestBody != nil {
		for kind, media := range op.RequestBody.Content {
			if kind == "text/plain" {
				media.Schema.Format = ""
			}
			out.Body = typeOf(media.Schema)
		}
	}
	return out
}

// refsOf names the record that a client sends.
func refsOf(body *huma.RequestBody) (names []string) {
	if body != nil {
		for _, media := range body.Content {
			names = append(names, typeOf(media.Schema).Record)
		}
	}
	return names
}

func typeOf(s *huma.Schema) Type {
	switch {
	case s.Ref != "":
		return Type{Record: strings.TrimPrefix(s.Ref, refs)}
	case len(s.OneOf) > 0:
		t := typeOf(s.OneOf[0])
		t.After += " or null"
		return t
	case s.Type == "array":
		t := typeOf(s.Items)
		t.Before = "list of " + t.Before
		return t
	case s.Format == "binary":
		return Type{Before: "file"}
	case s.ContentEncoding != "":
		return Type{Before: s.ContentEncoding}
	case s.Nullable:
		return Type{Before: s.Type + " or null"}
	}
	return Type{Before: cmp.Or(s.Type, "any value")}
}

// recordsOf lists the records by name. It allows new fields in those that only the server sends.
func recordsOf(all huma.Registry, sent map[string]bool) (list []Record) {
	all.Map()["Branch"].Properties["protection"] = &huma.Schema{
		Description: "null if the branch is not protected", OneOf: []*huma.Schema{{Ref: refs + "Protection"}, {Type: "null"}},
	}
	for name, s := range all.Map() {
		if !sent[name] {
			s.AdditionalProperties = nil
		}
		r := Record{Name: name}
		for _, f := range reflect.VisibleFields(all.TypeFromRef(refs + name)) {
			field, _, _ := strings.Cut(f.Tag.Get("json"), ",")
			if is := s.Properties[field]; is != nil {
				r.Fields = append(r.Fields, Field{Name: field, Text: is.Description, Type: typeOf(is), Required: slices.Contains(s.Required, field)})
			}
		}
		list = append(list, r)
	}
	slices.SortFunc(list, func(x, y Record) int { return strings.Compare(x.Name, y.Name) })
	return list
}

// quoted gives a text as it appears in a JSON string.
func quoted(text string) string {
	data, _ := json.Marshal(text) // a string is always JSON
	return string(data[1 : len(data)-1])
}

// sample has the values for the placeholders in curl examples.
type sample struct {
	url, contract, table, column, key, value, action, arguments, public, transaction, earlier, source, reviewed string
}

var exampleSample = sample{
	url: exampleURL, contract: "shop", table: "shop.item", column: "sku", key: "tea", value: `"tea"`, action: "sell", arguments: `{"sku": "tea", "n": 2}`,
	public: "Zsel8QXYZQlFPJ5pRbZ8XkRgz3f2sFqqn9hZlVDSJrQ=", transaction: "f9c5f2b", earlier: "main~1", source: "eu",
	reviewed: "5b0c7e1d9a4f2386c1e0d7b45a9f3e28716c0d4be5a2f9138c7d60e4b1a5f392",
}

// in replaces the placeholders in a line.
func (s sample) in(line string) string {
	return strings.NewReplacer("URL", s.url, "CONTRACT", s.contract, "TABLE", s.table, "COLUMN", s.column, "KEY", s.key, "VALUE", s.value, "ACTION", s.action,
		"ARGUMENTS", s.arguments, "PUBLIC", s.public, "TRANSACTION", s.transaction, "EARLIER", s.earlier, "SOURCE", s.source,
		"REVIEWED", s.reviewed).Replace(line)
}

// plain matches ledger names and values that are safe in a shell command.
var plain = lazyregexp.New(`^[A-Za-z0-9][A-Za-z0-9_.-]*$`)

// address matches URLs that are safe in a shell command. The path is untrusted: it can come from a link.
var address = lazyregexp.New(`^https?://[A-Za-z0-9.:\[\]-]+/[A-Za-z0-9._~%/-]+$`)

// sampleOf takes sample values from the client's ledger, or else from the example ledger.
func (c *call) sampleOf(url string) sample {
	s := exampleSample
	s.url = url
	if c.view == nil || c.CallsOnly {
		return s
	}
	l := c.view.Ledger()
	if g, err := l.DD().Genesis(); err == nil {
		if d, err := sign.ParseDescriptor(g.Owner); err == nil {
			s.public = base64.StdEncoding.EncodeToString(d.Keys()[0])
		}
	}
	if b, err := l.Block(""); err == nil {
		if b.Number == 0 {
			s.earlier = "main"
		}
		if len(b.Calls) > 0 {
			s.transaction = jsonview.ID(b.Calls[0].Transaction)[:7]
		}
	}
	if all, err := l.Branches(); err == nil {
		if i := slices.IndexFunc(all, func(b ledger.Branch) bool { return b.Name != "main" && plain().MatchString(b.Name) }); i >= 0 {
			s.source = all[i].Name
		}
	}
	all, err := l.Contracts("")
	if err != nil {
		return s
	}
	for _, info := range all {
		is, _, err := l.Contract("", info.Name)
		if err != nil || len(is.Tables) == 0 || !plain().MatchString(is.Name) {
			continue
		}
		t := is.Tables[0]
		first := t.Columns[t.Key[0]]
		if !plain().MatchString(t.Name) || !plain().MatchString(first.Name) {
			continue
		}
		s.contract, s.table, s.column, s.key, s.value = is.Name, is.Name+"."+t.Name, first.Name, "1", "1"
		if first.Type != "INTEGER" {
			s.key, s.value = "KEY", `"KEY"`
		}
		for _, a := range is.Actions {
			if a.Visibility == sqlcontract.Private || a.Constructor {
				continue
			}
			args := map[string]any{}
			for _, p := range a.Params {
				args[p.Name] = jsonview.Example(p.Type)
			}
			text, _ := json.Marshal(args)
			s.action, s.arguments = a.Name, string(text)
			break
		}
		break
	}
	return s
}

var (
	page  = template.Must(template.ParseFS(examples, "reference.html"))
	style = lazyregexp.New(`(?s)<style>(.*?)</style>`)
)

// serve responds with the OpenAPI document and the reference. Both look the same for a ledger that the client may not read and for a
// ledger that does not exist.
func (d *document) serve(w http.ResponseWriter, r *http.Request, c *call, rest string, denied error) bool {
	at := r.URL.EscapedPath()
	if denied == nil && rest == "/" && !strings.HasSuffix(at, "/") { // links on the page need the slash
		http.Redirect(w, r, at[strings.LastIndex(at, "/")+1:]+"/", http.StatusTemporaryRedirect)
		return true
	}
	base, isDocument := strings.CutSuffix(at, "/openapi.json")
	base, isPage := strings.CutSuffix(base, "/")
	if r.Method != http.MethodGet && r.Method != http.MethodHead || !isDocument && !isPage || denied == nil && rest != "/" && rest != "/openapi.json" {
		return false
	}
	scheme := "http://"
	if r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" {
		scheme = "https://"
	}
	base = scheme + r.Host + base
	if !address().MatchString(base) {
		return false
	}
	h := w.Header()
	h.Set("Cache-Control", "no-cache")
	if isDocument {
		url, path := quoted(base), quoted(strings.TrimPrefix(base, scheme+r.Host))
		h.Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, strings.NewReplacer(exampleURL, url, `"url":"`+examplePath+`"`, `"url":"`+path+`"`).Replace(string(d.json)))
		return true
	}
	trust := ""
	if r.TLS != nil && c.gateway.Certificate != nil {
		key := sha256.Sum256(c.gateway.Certificate.RawSubjectPublicKeyInfo)
		trust = "-k --pinnedpubkey sha256//" + base64.StdEncoding.EncodeToString(key[:]) + " "
	}
	s := c.sampleOf(base)
	view := d.Reference
	view.Groups = slices.Clone(view.Groups)
	for i, g := range view.Groups {
		view.Groups[i].Operations = slices.Clone(g.Operations)
		for j, op := range g.Operations {
			view.Groups[i].Operations[j].Curl = strings.Replace(s.in(op.Curl), "curl ", "curl "+trust, 1)
		}
	}
	var text bytes.Buffer
	if err := page.Execute(&text, struct {
		Reference
		URL   string
		Reads bool
	}{view, base, denied == nil}); err != nil {
		writeError(w, c.problem(err))
		return true
	}
	sum := sha256.Sum256(style().FindSubmatch(text.Bytes())[1])
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'sha256-"+base64.StdEncoding.EncodeToString(sum[:])+"'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'")
	h.Set("Content-Type", "text/html; charset=utf-8")
	_, _ = w.Write(text.Bytes())
	return true
}
