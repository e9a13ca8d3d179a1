package httpapi

import (
	"context"
	"net/url"
	"reflect"
	"slices"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
)

// routes adds all routes of the API, in the order in which the reference lists them.
//
// To add a route, call [addRoute] in the routes_*.go file of its group, and describe it in manual.go under its operation id.
// A response that is not one JSON record needs [addRawRoute], or [addList] if it can be long.
func routes(api huma.API) {
	readRoutes(api)
	queryRoutes(api)
	eventRoutes(api)
	writeRoutes(api)
	webhookRoutes(api)
	previewRoutes(api)
	requestRoutes(api)
	tokenRoutes(api)
	proofRoutes(api)
}

// addRoute registers an operation that answers with a record. fn receives the client's call and the parameters.
func addRoute[I, O any](api huma.API, method, path, id, summary string, fn func(ctx context.Context, c *call, in *I) (O, error)) {
	addRawRoute(api, method, path, id, summary, jsonOf[O](api), func(ctx context.Context, c *call, in *I) (func(huma.Context), error) {
		out, err := fn(ctx, c, in)
		return func(to huma.Context) { c.writeRecord(to, out) }, err
	})
}

// addRawRoute adds an operation. fn returns a function that writes the response.
func addRawRoute[I any](api huma.API, method, path, id, summary string, answers content, fn func(ctx context.Context, c *call, in *I) (func(huma.Context), error)) {
	huma.Register(api, operation(method, path, id, summary, answers), func(ctx context.Context, in *I) (*huma.StreamResponse, error) {
		c := callFrom(ctx)
		if err := checkRepeated[I](c.query); err != nil {
			return nil, c.problem(err)
		}
		_ = c.conn.SetReadDeadline(time.Time{}) // the deadline was for the body; expiring later, it would look like a disconnect
		ctx, cancel := context.WithTimeout(ctx, c.gateway.RequestTimeout)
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
		OperationID: id, Method: method, Path: path, Summary: summary, MaxBodyBytes: -1, BodyReadTimeout: bodyTimeout, // limitClient bounds the bytes
		Responses: map[string]*huma.Response{"200": {Description: "OK", Content: answers}},
	}
}

// checkRepeated fails if a parameter of I that takes one value has got several. huma would keep only the first.
func checkRepeated[I any](query url.Values) error {
	for name, values := range query {
		if len(slices.Compact(slices.Clone(values))) == 1 {
			continue
		}
		takesOne := func(field reflect.StructField) bool {
			return field.Tag.Get("query") == name && field.Type.Kind() != reflect.Slice
		}
		if slices.ContainsFunc(reflect.VisibleFields(reflect.TypeFor[I]()), takesOne) {
			return fault.New(fault.InvalidArgument, "Give it once.", "the parameter %q takes one value, but has got several", name)
		}
	}
	return nil
}
