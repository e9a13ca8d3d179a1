package signing

import (
	"context"
	"crypto/ed25519"
	"crypto/rand"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// changePath is followed by the place of a ledger and the name of a change.
const changePath = "/-/change/"

// Server offers changes to browsers.
type Server struct {
	Gateway *gateway.Gateway
	Changes map[string]Planner // by name
	// Restricted names the changes that are safe for accounts from which read rules hide something.
	Restricted []string

	pending sync.Map // the channel that waits for a signature, by the id of its question
	running sync.Map // has the accounts whose change runs, so that each can lock only one branch
}

// form is the body of a request.
type form struct {
	Input     json.RawMessage `json:"input"`
	Confirmed string          `json:"confirmed"` // digest of the summary; empty: only describe the change
}

// event is a line of a response.
type event struct {
	Summary *Summary        `json:"summary,omitempty"`
	Digest  string          `json:"digest,omitempty"`
	Sign    *question       `json:"sign,omitempty"`
	Result  *Result         `json:"result,omitempty"`
	Error   *jsonview.Error `json:"error,omitempty"`
	Details any             `json:"details,omitempty"` // of a detailedError
}

// detailedError is a refusal with data for the page's script, such as the cell that was refused.
type detailedError interface {
	error
	Details() any
}

// Mount adds the routes of the server.
func (s *Server) Mount(mux *http.ServeMux) {
	mux.HandleFunc("POST "+changePath, s.serveChange)
	mux.HandleFunc("POST /-/signature/{id}", s.receiveSignature)
}

func (s *Server) serveChange(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/x-ndjson")
	w.Header().Set("X-Accel-Buffering", "no") // nginx would hold the questions back
	out := &stream{w: w}
	var last event
	client, err := s.Gateway.Authenticate(r)
	if err == nil {
		last, err = s.respond(out, r, client)
	}
	if err != nil {
		last = event{Error: jsonview.Problem(s.Gateway.Refuse(r.URL.Path, client, err).Fault)}
		if detailed, ok := errors.AsType[detailedError](err); ok {
			last.Details = detailed.Details()
		}
	}
	out.finish(last)
}

// respond describes or runs a change, and returns the last event.
func (s *Server) respond(out *stream, r *http.Request, client gateway.Client) (event, error) {
	if len(client.Key) != ed25519.PublicKeySize || client.Signer != nil {
		return event{}, fault.New(fault.PermissionDenied, "Load the page again.", "a change needs the key of a browser")
	}
	ctx, cancel := context.WithTimeout(r.Context(), max(planTimeout, s.Gateway.RequestTimeout))
	defer cancel()
	slot, err := s.Gateway.Acquire(ctx, fairshare.Sender(r))
	if err != nil {
		return event{}, err
	}
	defer slot.Release()
	in, err := readForm(out.w, r)
	if err != nil {
		return event{}, err
	}
	session, name, err := s.Gateway.OpenFor(gateway.Readers, client, strings.TrimPrefix(r.URL.EscapedPath(), changePath))
	if err != nil {
		return event{}, err
	}
	defer session.Close()

	change, err := s.plan(ctx, session, strings.TrimPrefix(name, "/"), in.Input)
	switch {
	case err != nil:
		return event{}, err
	case in.Confirmed == "":
		return event{Summary: &change.Summary, Digest: change.digest()}, nil
	case in.Confirmed != change.digest():
		return event{}, fault.New(fault.StateConflict, "Load the page again, and review the change.", "nothing was signed, because the ledger has changed since you read the summary")
	}
	ctx, cancel = context.WithTimeout(r.Context(), max(runTimeout, s.Gateway.RequestTimeout))
	defer cancel()
	result, err := s.run(ctx, session, change, browserKey{ctx, client.Key, out, &s.pending})
	return event{Result: &result}, err
}

func readForm(w http.ResponseWriter, r *http.Request) (in form, err error) {
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(planTimeout)) // not every writer has deadlines
	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxInput))
	if _, tooLarge := errors.AsType[*http.MaxBytesError](err); tooLarge {
		return in, fault.New(fault.InvalidArgument, "Make the change in smaller parts.", "the form has more than %d MB", maxInput>>20)
	}
	if err == nil {
		err = errors.Join(jsonview.Check(body), json.Unmarshal(body, &in))
	}
	if err != nil {
		return in, unreadable(err)
	}
	return in, nil
}

func (s *Server) plan(ctx context.Context, session *gateway.Session, name string, input json.RawMessage) (Change, error) {
	if !session.Member && !(name == "call" && session.TakesCalls()) {
		return Change{}, fault.New(fault.PermissionDenied, "Ask an admin for the role writer.", "the key of this browser has no role in the ledger")
	}
	plan, ok := s.Changes[name]
	if !ok {
		return Change{}, fault.New(fault.InvalidArgument, "Load the page again.", "the server has no change %q", name)
	}
	if !slices.Contains(s.Restricted, name) {
		if err := session.Admit(gateway.Unrestricted, "make this change"); err != nil {
			return Change{}, err
		}
	}
	return plan(ctx, session, input)
}

func (s *Server) run(ctx context.Context, session *gateway.Session, change Change, key browserKey) (Result, error) {
	if _, err := key.Sign(nil, []byte("aergo-git confirmation 1\n"+change.digest()+rand.Text()), nil); err != nil {
		return Result{}, err
	}
	if _, busy := s.running.LoadOrStore(session.Account, true); busy {
		return Result{}, fault.New(fault.TooManyRequests, "Try again when it has ended.", "another change of yours is running")
	}
	defer s.running.Delete(session.Account)
	if session.Upload != nil { // a host takes the write lease, and refuses an archived ledger
		if err := session.Upload(0); err != nil {
			return Result{}, err
		}
	}
	session.Client.Signer = key
	session.Client.May = func(_, _ string) error { return nil } // unlike a token, a person has all rights of the account
	return change.Run(ctx, key)
}

// stream writes events. The commit pipeline signs blocks on a goroutine of its own, so it is safe for concurrent use.
type stream struct {
	mu       sync.Mutex
	w        http.ResponseWriter
	finished bool
}

// send reports whether the browser is still connected.
func (s *stream) send(e event) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.finished && json.NewEncoder(s.w).Encode(e) == nil && http.NewResponseController(s.w).Flush() == nil
}

func (s *stream) finish(last event) {
	s.send(last)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.finished = true
}
