package httpapi

import (
	"context"
	"fmt"
	"io"
	"maps"
	"net/http"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/sync"
)

// sharedLimits are the resources that all clients share. A client is identified by its network address.
type sharedLimits struct {
	streams fairshare.Pool
	memory  fairshare.Pool // for request bodies
}

func newSharedLimits() *sharedLimits {
	return &sharedLimits{streams: fairshare.Pool{Limit: maxStreams}, memory: fairshare.Pool{Limit: maxBodyMemory}}
}

// limitClient runs an operation when its client has a slot. The server does not read the body before that.
func limitClient(ctx huma.Context, next func(huma.Context)) {
	c, op := callFrom(ctx.Context()), ctx.Operation()
	r, w := humago.Unwrap(ctx)
	leave := func() {}
	var err error
	switch op.OperationID {
	case "submit", "submit-prepared": // They wait for a block, and not for somebody's slow queries.
	case "call", "receive", "preview", "preview-deploy", "preview-end": // the same
		if c.client.Signer == nil {
			err = &problem{status: http.StatusUnauthorized, Code: fault.PermissionDenied, What: "only a token can call without a signature", Next: "Sign the call yourself, or ask the person who runs the server for a token: aergo token new NAME"}
		} else if strings.HasPrefix(op.OperationID, "preview") && c.client.May("*", "*") != nil { // the owner's key signs what it deploys
			err = fault.New(fault.PermissionDenied, "A preview is a temporary branch for a pull request. Use the token that aergo db preview shows.", "only the token for previews can make or change a preview")
		}
	case "events": // A stream takes a slot for each block.
		var ok bool
		if leave, ok = c.streams.Acquire(c.sender); !ok {
			err = busy("you have reached the server's limit of open streams")
		}
	default:
		waits, cancel := context.WithTimeout(ctx.Context(), listTimeout)
		defer cancel()
		c.Slot, err = c.gateway.Acquire(waits, c.sender)
		leave = c.Slot.Release
	}
	if err != nil {
		writeError(w, c.problem(err))
		return
	}
	defer leave()
	if op.RequestBody != nil {
		b := &limitedBody{ReadCloser: r.Body, c: c, headers: w.Header(), announced: r.ContentLength, limit: maxJSON, memoryFactor: jsonMemoryFactor}
		if op.RequestBody.Content["application/json"] == nil {
			b.limit, b.memoryFactor = maxText, textMemoryFactor
			if c.Member {
				b.limit = maxMemberText
			}
		}
		defer func() { c.memory.Hold(c.sender, -b.held) }()
		r.Body = b
	}
	next(ctx)
}

func busy(why string) error {
	return &sync.Busy{Why: fault.New(fault.TooManyRequests, "Try again in a moment.", "%s", why), After: time.Second}
}

// limitedBody is a request body. It counts against the shared memory limit until the response is sent.
type limitedBody struct {
	io.ReadCloser
	c            *call
	headers      http.Header // of the response
	announced    int64       // bytes; -1: unknown
	limit        int64       // bytes
	memoryFactor int         // bytes of memory for each byte
	held         int         // bytes of memory
}

// Read implements io.Reader. It fails with a problem if the client sends too much.
func (b *limitedBody) Read(p []byte) (n int, err error) {
	came := int64(b.held / b.memoryFactor)
	if b.announced <= b.limit {
		n, err = b.ReadCloser.Read(p[:min(int64(len(p)), b.limit+1-came)])
	}
	var refused *problem
	if max(came+int64(n), b.announced) > b.limit {
		refused = &problem{status: http.StatusRequestEntityTooLarge, Code: fault.InvalidArgument, What: fmt.Sprintf("the request is larger than %d MB", b.limit>>20), Next: "Send it in several parts. " + seeReference}
	} else if !b.c.memory.Hold(b.c.sender, n*b.memoryFactor) {
		refused = b.c.problem(busy("the server has too little free memory for your request"))
	}
	if refused == nil {
		b.held += n * b.memoryFactor
		return n, err
	}
	if !b.c.Hidden { // the headers would reveal that the ledger exists
		maps.Copy(b.headers, refused.GetHeaders())
	}
	return 0, refused
}
