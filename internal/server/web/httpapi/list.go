package httpapi

import (
	"bytes"
	"context"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"

	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// A list is a response that may have millions of entries. They go to the client as they are found, so the
// server holds few of them. A short list goes out as a whole, with a tag for caches.
type list struct {
	*call
	to      huma.Context
	text    bytes.Buffer // buffered, not sent yet
	kind    string       // content type
	end     string       // what follows the last entry
	entries int
	begun   bool // the client has a part of the list
}

// addList adds an operation that answers with a list.
func addList[I any](api huma.API, method, path, id, summary string, answers content, fn func(ctx context.Context, in *I, out *list) error) {
	huma.Register(api, operation(method, path, id, summary, answers), func(_ context.Context, in *I) (*huma.StreamResponse, error) {
		return &huma.StreamResponse{Body: func(to huma.Context) {
			out := &list{call: callFrom(to.Context()), to: to, kind: "application/json"}
			err := out.write(func(ctx context.Context) error { return fn(ctx, in, out) })
			switch _, w := humago.Unwrap(to); {
			case err != nil && out.begun:
				panic(http.ErrAbortHandler) // the connection breaks, so the client sees that the list is not whole
			case err != nil:
				writeError(w, out.problem(err))
			}
		}}, nil
	})
}

func (l *list) write(fn func(ctx context.Context) error) error {
	ctx, cancel := context.WithTimeout(l.to.Context(), max(listTimeout, l.gateway.RequestTimeout))
	defer cancel()
	_ = l.conn.SetReadDeadline(time.Time{}) // the deadline was for the body; expiring later, it would look like a disconnect
	if err := fn(ctx); err != nil {
		return err
	}
	l.text.WriteString(l.end)
	if l.begun || !l.notModified(l.to, l.text.String()) {
		return l.flush()
	}
	return nil
}

// head begins a JSON object whose last field is the list. about has the other fields.
func (l *list) head(about any, field string) error {
	text, err := jsonview.Line(about)
	l.text.WriteString(text[:max(len(text)-1, 0)] + `,"` + field + `":[`)
	l.end = "\n]}\n"
	return err
}

// entry adds an entry to the list in JSON, on a line of its own.
func (l *list) entry(v any) error {
	text, err := jsonview.Line(v)
	if err != nil {
		return err
	}
	return l.line(text)
}

// line adds an entry that is JSON already.
func (l *list) line(text string) error {
	if l.entries++; l.entries > 1 {
		l.text.WriteByte(',')
	}
	return l.add("\n" + text)
}

// add adds text.
func (l *list) add(text string) error {
	if l.text.WriteString(text); l.text.Len() < listBuffer {
		return nil
	}
	if !l.begun {
		l.to.SetHeader("Cache-Control", "no-store")
	}
	return l.flush()
}

func (l *list) flush() error {
	if !l.begun {
		l.to.SetHeader("Content-Type", l.kind)
		l.begun = true
	}
	_ = l.conn.SetWriteDeadline(time.Now().Add(writeTimeout)) // a test recorder supports no deadlines
	_, err := l.text.WriteTo(l.to.BodyWriter())
	return err
}
