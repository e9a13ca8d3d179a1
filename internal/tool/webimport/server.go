// Package webimport offers package importer to the import page of package webui. The other side is static/js/import.js there.
//
//  1. POST /-/import/PLACE/upload?branch=B&name=N takes the bytes of a file, and returns the id of the upload.
//  2. POST /-/import/PLACE/preview takes that id with the person's choices, and returns what would be stored, a question, or a problem.
//     The page repeats this after each choice.
//  3. The change "import" takes the same choices, and loads the rows with the browser's key. Meanwhile
//     POST /-/import/PLACE/progress?upload=ID returns a percentage.
//
// An upload stays only in memory and for a short time, so a file that nobody confirms leaves nothing behind.
package webimport

import (
	"context"
	"encoding/json"
	"net/http"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/gateway"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/edit"
	"github.com/aergo-git/aergo-git/internal/server/web/webui/signing"
)

const prefix = "/-/import/"

type server struct {
	gateway *gateway.Gateway
	uploads uploads
	readers chan struct{} // has an element for each file that is being parsed
}

// Mount adds the routes for uploads and previews, and returns the change that imports. It is a webui.Importer.
func Mount(mux *http.ServeMux, g *gateway.Gateway) signing.Planner {
	s := &server{gateway: g, readers: make(chan struct{}, maxReaders)}
	mux.Handle("POST "+prefix, s)
	return signing.Typed(s.plan)
}

func (s *server) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	w.Header().Set("Content-Type", "application/json")
	var response any
	client, err := s.gateway.Authenticate(r)
	if err == nil {
		response, err = s.respond(w, r, client)
	}
	if err != nil {
		refusal := s.gateway.Refuse(r.URL.Path, client, err)
		w.WriteHeader(refusal.Status)
		response = jsonview.Problem(refusal.Fault)
	}
	_ = json.NewEncoder(w).Encode(response) // fails only if the client has disconnected
}

func (s *server) respond(w http.ResponseWriter, r *http.Request, client gateway.Client) (any, error) {
	if client.Key == nil || client.Signer != nil {
		return nil, fault.New(fault.PermissionDenied, "Load the page again.", "an import needs the key of a browser")
	}
	ctx, cancel := context.WithTimeout(r.Context(), max(requestTimeout, s.gateway.RequestTimeout))
	defer cancel()
	slot, err := s.gateway.Acquire(ctx, fairshare.Sender(r))
	if err != nil {
		return nil, err
	}
	defer slot.Release()
	session, step, err := s.gateway.Open(client, strings.TrimPrefix(r.URL.EscapedPath(), prefix))
	if err != nil {
		return nil, err
	}
	defer session.Close()
	_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(requestTimeout)) // not every writer has deadlines

	switch step {
	case "/upload":
		if _, err := edit.NewTarget(session, r.URL.Query().Get("branch")); err != nil {
			return nil, err
		}
		u, err := readUpload(r)
		if err != nil {
			return nil, err
		}
		return s.uploads.add(session, u), nil
	case "/progress":
		u, err := s.uploads.find(session, r.URL.Query().Get("upload"))
		if err != nil {
			return nil, err
		}
		return u.percent.Load(), nil
	case "/preview":
		var in choices
		decoder := json.NewDecoder(http.MaxBytesReader(w, r.Body, maxChoices))
		decoder.DisallowUnknownFields()
		if err := decoder.Decode(&in); err != nil {
			return nil, fault.New(fault.InvalidArgument, "Load the page again.", "the form cannot be read: %v", err)
		}
		return s.preview(ctx, session, in)
	}
	return nil, fault.New(fault.InvalidArgument, "Load the page again.", "an import has no step %q", step)
}
