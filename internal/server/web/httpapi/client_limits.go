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
	"github.com/aergo-git/aergo-git/internal/base/membudget"
	"github.com/aergo-git/aergo-git/sync"
)

// sharedLimits are the resources that all clients share. A client is identified by its network address.
type sharedLimits struct {
	streams fairshare.Pool
	memory  fairshare.Pool // for request bodies
	ahead   aheadCache
}

func newSharedLimits() *sharedLimits {
	return &sharedLimits{
		streams: fairshare.Pool{Limit: maxStreams}, memory: fairshare.Pool{Limit: maxBodyMemory},
		ahead: aheadCache{memory: fairshare.Pool{Limit: maxAheadMemory}, kept: map[aheadKey]*readAhead{}},
	}
}

// limitClient runs an operation when its client has a slot. The server does not read the body before that.
func limitClient(ctx huma.Context, next func(huma.Context)) {
	c, op := callFrom(ctx.Context()), ctx.Operation()
	r, w := humago.Unwrap(ctx)
	leave := func() {}
	var err error
	switch op.OperationID {
	case "submit", "submit-prepared": // They wait for a block, and not for somebody's slow queries.
	case "call", "receive", "preview", "preview-deploy", "preview-end", // the same
		"create-branch", "open-merge-request", "comment-merge-request", "close-merge-request", "token-key", "token-sign":
		if reads := op.OperationID == "call" && c.Account != ""; c.client.Signer == nil && !reads {
			err = needsToken()
		} else if strings.HasPrefix(op.OperationID, "preview") && !c.mayPreview(op.OperationID) {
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
		b := &limitedBody{ReadCloser: r.Body, c: c, headers: w.Header(), announced: r.ContentLength, limit: maxText, json: op.RequestBody.Content["application/json"] != nil}
		if c.Member {
			b.limit = maxMemberText
		} else if b.json {
			b.limit = maxJSON
		}
		b.discards = c.Member && r.Header.Get("Expect") == ""
		b.budget = membudget.HoldFor(ctx.Context())
		defer b.budget.Release()
		defer func() { c.memory.Hold(c.sender, -b.held) }()
		r.Body = b
	}
	next(ctx)
}

func needsToken() error {
	return &problem{status: http.StatusUnauthorized, Code: fault.PermissionDenied, What: "only a token can call without a signature", Next: "Sign the call yourself, or ask the person who runs the server for a token: aergo token new NAME"}
}

func busy(why string) error {
	return &sync.Busy{Why: fault.New(fault.TooManyRequests, "Try again in a moment.", "%s", why), After: time.Second}
}

// limitedBody is a request body. It counts against the limit of its address and the server's memory budget until the response is sent.
type limitedBody struct {
	io.ReadCloser
	c         *call
	headers   http.Header // of the response
	announced int64       // bytes; -1: unknown
	limit     int64       // bytes
	came      int64       // bytes
	held      int         // bytes of memory
	budget    membudget.Hold
	refused   bool
	discards  bool // see Close

	json              bool
	structure         int64 // bytes of JSON outside strings
	inString, escaped bool  // escaped: the last byte was a backslash in a string
}

// countStructure returns how many of the next bytes are JSON outside strings.
func (b *limitedBody) countStructure(p []byte) (n int) {
	if !b.json {
		return 0
	}
	for _, c := range p {
		if !b.inString {
			n++
		}
		if c == '"' && !b.escaped {
			b.inString = !b.inString
		}
		b.escaped = b.inString && c == '\\' && !b.escaped
	}
	return n
}

// Read implements io.Reader. It fails with a problem if the client sends too much.
func (b *limitedBody) Read(p []byte) (n int, err error) {
	if b.announced <= b.limit {
		n, err = b.ReadCloser.Read(p[:min(int64(len(p)), b.limit+1-b.came, maxJSON+1-b.structure)])
	}
	structure := b.countStructure(p[:n])
	memory := structure*jsonMemoryFactor + (n-structure)*textMemoryFactor
	b.came, b.structure = b.came+int64(n), b.structure+int64(structure)
	var refused *problem
	switch {
	case max(b.came, b.announced) > b.limit:
		refused = tooLarge(fmt.Sprintf("the request is larger than %d MB", b.limit>>20))
	case b.structure > maxJSON:
		refused = tooLarge(fmt.Sprintf("the request is larger than %d MB, not counting its strings", maxJSON>>20))
	case !b.c.memory.Hold(b.c.sender, memory):
		refused = b.c.problem(busy("the server has too little free memory for your request"))
	default:
		b.held += memory
		overBudget := b.budget.Resize(b.held)
		if overBudget == nil {
			return n, err
		}
		refused = b.c.problem(overBudget)
	}
	b.refused = true
	if !b.c.Hidden { // the headers would reveal that the ledger exists
		maps.Copy(b.headers, refused.GetHeaders())
	}
	return 0, refused
}

// Close skips the rest of a refused body. Many clients read the response only after they have sent everything, and would
// otherwise see a broken connection.
func (b *limitedBody) Close() error {
	if b.refused && b.discards && b.c.conn.SetReadDeadline(time.Now().Add(discardTimeout)) == nil {
		_, _ = io.Copy(io.Discard, b.ReadCloser) // after an error the connection is closed
	}
	return b.ReadCloser.Close()
}

func tooLarge(what string) *problem {
	return &problem{status: http.StatusRequestEntityTooLarge, Code: fault.InvalidArgument, What: what, Next: "Send it in several parts. " + seeReference}
}
