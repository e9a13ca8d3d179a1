package webui

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/auth/sso"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
)

// logins adds the handlers for single sign-on, from a browser or from aergo login. Each request needs a session, which proves
// possession of a key.
func (p *Pages) logins(mux *http.ServeMux) {
	step := func(do func(ctx context.Context, key []byte, body *json.Decoder) (any, error)) http.HandlerFunc {
		return func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).SetReadDeadline(time.Now().Add(formTimeout))
			slot, err := p.Acquire(r.Context(), fairshare.Sender(r))
			if err != nil {
				return // the client has disconnected
			}
			defer slot.Release()
			key, err := p.proven(r)
			var answer any
			if err == nil {
				answer, err = do(r.Context(), key, json.NewDecoder(http.MaxBytesReader(w, r.Body, maxLogin)))
			}
			if who, ends := answer.(sso.Identity); (ends || err != nil) && !errors.Is(err, sso.ErrPending) {
				activity.From(r.Context()).Login(who.Name, activity.OutcomeOf(err))
			}
			w.Header().Set("Content-Type", "application/json")
			w.Header().Set("Cache-Control", "no-store")
			switch f := fault.Of(err); {
			case err == nil:
			case errors.Is(err, sso.ErrPending):
				w.WriteHeader(http.StatusAccepted)
				return
			case activity.OutcomeOf(err) == activity.Failed: // details go only to the log
				p.Failed(r.URL.Path, err)
				err = fault.New(fault.Unreachable, "Try again later. The reason is in the log of the server.", "the identity provider does not answer")
				fallthrough
			default:
				if f != nil && f.ID == fault.LoginRefused {
					time.Sleep(failedLoginDelay) // hold the client's slot, to slow down password guessing
				}
				answer = jsonview.Problem(err)
				w.WriteHeader(http.StatusForbidden)
			}
			_ = jsonview.Write(w, answer)
		}
	}
	mux.HandleFunc("POST /-/login/begin", step(func(ctx context.Context, key []byte, body *json.Decoder) (any, error) {
		var in struct{ Terminal bool }
		if err := body.Decode(&in); err != nil {
			return nil, badLogin(err)
		}
		return p.Login.Begin(ctx, key, in.Terminal)
	}))
	mux.HandleFunc("POST /-/login/end", step(func(ctx context.Context, key []byte, body *json.Decoder) (any, error) {
		var in sso.Response
		if err := body.Decode(&in); err != nil {
			return nil, badLogin(err)
		}
		who, err := p.Login.End(ctx, key, in)
		if next, ok := errors.AsType[sso.NextStep](err); ok {
			return next.Step, nil
		}
		return who, err
	}))
	mux.HandleFunc("GET /-/login", func(w http.ResponseWriter, r *http.Request) { // the identity provider sends browsers back to it
		securityHeaders(w.Header())
		w.Header().Set("Content-Type", "text/html; charset=utf-8")
		w.Header().Set("Cache-Control", "no-store")
		if err := templates()["login"].ExecuteTemplate(w, "back", p.Server); err != nil {
			p.Failed(r.URL.Path, err)
		}
	})
}

func badLogin(err error) error {
	return fault.New(fault.InvalidValue, "Use a newer version of aergo.", "the server does not understand the request: %w", err)
}

// proven returns the key whose possession a visitor has proven. A link of aergo serve --open proves nothing, and the key of a
// token belongs to the server.
func (p *Pages) proven(r *http.Request) ([]byte, error) {
	if c, err := r.Cookie(cookieOf(r)); err == nil && r.Header.Get("Authorization") == "" {
		r.Header.Set("Authorization", "Bearer "+c.Value)
	}
	c, err := p.Authenticate(r)
	if err == nil && (c.Key == nil || c.Signer != nil) {
		err = fault.New(fault.Unauthenticated, "Load the page again.", "only a device with a key of its own can log in, and this browser did not present one")
	}
	return c.Key, err
}
