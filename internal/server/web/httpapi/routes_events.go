package httpapi

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
)

// eventRoutes adds the route that streams the events of a branch. One message covers a whole block, so a client that stores
// the message id together with its own results processes each event once.
func eventRoutes(api huma.API) {
	update := jsonOf[jsonview.Update](api)["application/json"]
	huma.Register(api, huma.Operation{
		OperationID: "events", Method: "GET", Path: "/events", Summary: "Stream the new blocks of a branch with their events",
		Responses: map[string]*huma.Response{"200": {Description: "OK", Content: content{"text/event-stream": update}}},
	}, func(ctx context.Context, in *struct {
		Branch string `query:"branch" doc:"branch name (default: main)"`
		Since  string `query:"since" doc:"start after this block, or 0 to start at the first block (default: new blocks only)"`
		Last   string `header:"Last-Event-ID" doc:"id of the last message received, after which the stream resumes; browsers send it when they reconnect"`
		Rows   bool   `query:"rows" doc:"include the changed rows"`
	}) (*huma.StreamResponse, error) {
		c := callFrom(ctx)
		if c.Done != nil {
			return nil, c.problem(fault.New(fault.InvalidArgument, "Poll /log instead. Send the header If-None-Match, so that the response is empty when nothing is new.", "a server that hosts many ledgers has no event streams"))
		}
		since := cmp.Or(in.Last, in.Since)
		var after objectstore.Hash
		if since != "0" {
			since = cmp.Or(since, in.Branch)
			var err error
			if after, err = c.view.Ledger().Resolve(since); err != nil {
				return nil, c.problem(err)
			}
		}
		rec, err := c.view.Ledger().Record(in.Branch)
		if err != nil {
			return nil, c.problem(err)
		}
		// A stream that cannot read a block just ends. The client learns the cause here, when it connects again.
		if err := c.view.Ledger().Updates(ctx, string(rec.Name), after, func(ledger.Update) error { return errMore }); err != nil && err != errMore {
			return nil, c.problem(err)
		}
		return &huma.StreamResponse{Body: func(to huma.Context) {
			to.SetHeader("Content-Type", "text/event-stream")
			to.SetHeader("Cache-Control", "no-store")
			to.SetHeader("X-Accel-Buffering", "no") // nginx would hold the events back
			r, w := humago.Unwrap(to)
			if r.Method == http.MethodHead {
				return
			}
			c.stream(ctx, w, r, string(rec.Name), after, in.Rows)
		}}, nil
	})
}

// errMore ends the reading of updates after one block.
var errMore = errors.New("there may be more")

// stillAdmitted repeats the checks of a running request: the client's token, key or role may have been revoked since.
func (c *call) stillAdmitted(r *http.Request) error {
	client, err := c.gateway.Authenticate(r)
	if err != nil {
		return err
	}
	return c.Renew(client)
}

// stream sends updates until the client leaves or may not read the branch any more.
func (c *call) stream(ctx context.Context, w http.ResponseWriter, r *http.Request, branch string, after objectstore.Hash, rows bool) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	go func() {
		select {
		case <-c.Closing:
			stop()
		case <-c.gateway.Ending:
			stop()
		case <-ctx.Done():
		}
	}()
	conn := http.NewResponseController(w)
	send := func(text string) error {
		_ = conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // a test recorder supports no deadlines
		_, err := w.Write([]byte(text))
		return errors.Join(err, conn.Flush())
	}
	// next sends the next block and returns errMore, or returns nil if there is no block. An update can have many megabytes, so
	// next takes a slot for each block. Other requests from the same address can run between blocks.
	next := func() error {
		slot, err := c.gateway.Acquire(ctx, c.sender)
		if err != nil {
			return err
		}
		defer slot.Release()
		if err := c.stillAdmitted(r); err != nil {
			return err
		}
		return c.view.Ledger().Updates(ctx, branch, after, func(u ledger.Update) error {
			if !rows {
				u.Rows = nil
			}
			text, err := jsonview.Line(jsonview.UpdateOf(u))
			if err == nil {
				err = send(fmt.Sprintf("id: %s\nevent: block\ndata: %s\n\n", u.Block, text))
			}
			after = u.Block
			return cmp.Or(err, errMore)
		})
	}
	served := c.view.Node(nil)
	for err := send(": open\n\n"); err == nil; {
		moved := served.Moved() // before reading, otherwise a block could be missed
		for err = errMore; err == errMore; {
			err = next()
		}
		if err != nil {
			return
		}
		select {
		case <-moved:
		case <-ctx.Done():
			return
		case <-time.After(keepAliveInterval):
			err = send(": still here\n\n")
		}
	}
}
