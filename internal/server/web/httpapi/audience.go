package httpapi

import (
	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/server/gateway"
)

// audiences has the operations that more than unrestricted readers may use, by their ids. TestNonInterference asks each of them.
//
// Preparing a call is not among them, because the server tries the call in the name of any key.
var audiences = map[string]gateway.Audience{
	"status":          gateway.Callers,
	"contracts":       gateway.Callers,
	"contract":        gateway.Callers,
	"submit":          gateway.Callers,
	"submit-prepared": gateway.Callers,
	"call":            gateway.Callers,
	"receive":         gateway.Callers,

	"branches":          gateway.Readers,
	"branch":            gateway.Readers,
	"log":               gateway.Readers,
	"block":             gateway.Readers,
	"transaction":       gateway.Readers,
	"diff":              gateway.Readers,
	"query":             gateway.Readers,
	"query-table":       gateway.Readers,
	"events":            gateway.Readers,
	"prove-row":         gateway.Readers,
	"prove-transaction": gateway.Readers,
	"prove-consistency": gateway.Readers,
	"check-proof":       gateway.Readers,
}

// checkAudience runs an operation if it is meant for the client.
func checkAudience(ctx huma.Context, next func(huma.Context)) {
	c, op := callFrom(ctx.Context()), ctx.Operation()
	if !c.Hidden { // otherwise it submits requests, whose signatures decide
		if err := c.Admit(audiences[op.OperationID], "use "+op.Method+" "+op.Path); err != nil {
			_, w := humago.Unwrap(ctx)
			writeError(w, c.problem(err))
			return
		}
	}
	next(ctx)
}
