package sso

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// answer is a response of the issuer that replaces its own. A zero status changes nothing.
type answer struct {
	status int
	code   string
}

// behind puts a filter in front of the issuer, gives the client a secret, and starts the server.
func (o *office) behind(filter func(*http.Request) answer) {
	front := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		a := filter(r)
		if a.status == 0 {
			o.Company.ServeHTTP(w, r)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		w.WriteHeader(a.status)
		fmt.Fprintf(w, `{"error": %q}`, a.code)
	}))
	o.Cleanup(front.Close)
	c := o.Config
	o.Company.URL, c.Issuer, c.Secret = front.URL, front.URL, o.TempDir()+"/secret"
	o.must(os.WriteFile(c.Secret, []byte("word"), 0o600))
	o.starts(c, o.Dir, o.Repository)
}

func isRenewal(r *http.Request) bool { return r.FormValue("grant_type") == "refresh_token" }

func hasSecret(r *http.Request) bool {
	_, secret, _ := r.BasicAuth()
	return secret+r.FormValue("client_secret") != ""
}

// passes lets time pass while the server is stopped.
func (o *office) passes(d time.Duration) {
	o.Helper()
	for i := range o.users {
		o.users[i].Answered = o.users[i].Answered.Add(-d)
	}
	o.must(o.save())
	o.starts(o.Config, o.Dir, o.Repository)
}

func TestARefusedRenewalRevokes(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for _, x := range []struct {
		path string
		answer
		revokes bool
		problem string
	}{
		{"/token", answer{400, "invalid_grant"}, true, ""},
		{"/token", answer{400, "interaction_required"}, true, ""},
		{"/token", answer{401, "invalid_client"}, true, "AG0572"},
		{"/token", answer{400, "something_new"}, true, "AG0572"},
		{"/token", answer{403, ""}, true, "AG0572"},
		{"/userinfo", answer{403, ""}, true, "AG0572"},
		{"/userinfo", answer{502, ""}, false, "AG0573"},
		{"/token", answer{404, ""}, false, "AG0573"},
		{"/token", answer{429, "too_many_requests"}, false, "AG0573"},
		{"/token", answer{400, "temporarily_unavailable"}, false, "AG0573"},
		{"/token", answer{500, "unknown_error"}, false, "AG0573"},
	} {
		t.Run(fmt.Sprint(x.path, x.answer), func(t *testing.T) {
			t.Parallel()
			o := open(t)
			o.InUserInfo = true
			var now answer
			o.behind(func(r *http.Request) answer {
				if r.URL.Path != x.path {
					return answer{}
				}
				return now
			})
			_, err := o.logs("laptop")
			o.must(err)
			now = x.answer
			if err := o.SyncRoles(ctx); x.problem != "" {
				o.refused(x.problem, err)
			} else {
				o.must(err)
			}
			if x.revokes {
				o.wants("laptop")
			} else {
				o.wants("laptop", "writer on eu/*")
			}
			if now = (answer{}); x.problem == "" {
				_, err = o.logs("laptop")
				o.must(err)
			}
			o.must(o.SyncRoles(ctx))
			o.wants("laptop", "writer on eu/*")
		})
	}
}

func TestGroupsThatAreTooManyToTellRevoke(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	o.InUserInfo, o.Spoil = true, func(says map[string]any) {
		says["_claim_names"] = map[string]string{"groups": "src1"}
		says["_claim_sources"] = map[string]any{"src1": map[string]string{"endpoint": o.Company.URL}}
	}
	o.refused("AG0572", o.SyncRoles(ctx))
	o.wants("laptop")
}

func TestDeviceTokensAreRenewedAsTheIssuerWants(t *testing.T) {
	t.Parallel()
	for issuer, wantsSecret := range map[string]bool{"Entra ID": false, "Keycloak": true} {
		t.Run(issuer, func(t *testing.T) {
			t.Parallel()
			o := open(t)
			refusals := 0
			o.behind(func(r *http.Request) answer {
				if !isRenewal(r) || hasSecret(r) == wantsSecret {
					return answer{}
				}
				refusals++
				return answer{401, "invalid_client"}
			})
			step, err := o.Begin(ctx, public("laptop"), true)
			o.must(err)
			_, err = o.End(ctx, public("laptop"), Response{State: step.State})
			o.must(err)
			for range 3 {
				o.must(o.SyncRoles(ctx))
				o.wants("laptop", "writer on eu/*")
			}
			if refusals > 1 || refusals == 1 && !wantsSecret {
				t.Errorf("the issuer has refused %d renewals", refusals)
			}
			o.users[0].Public = false // as an earlier release has stored it
			o.must(o.SyncRoles(ctx))
			o.wants("laptop", "writer on eu/*")
			o.Here.Gone = true
			o.must(o.SyncRoles(ctx))
			o.wants("laptop")
		})
	}
}

func TestSilenceRevokesAfterAnHour(t *testing.T) {
	t.Parallel()
	o := open(t)
	var now answer
	o.behind(func(*http.Request) answer { return now })
	_, err := o.logs("laptop")
	o.must(err)
	now = answer{status: 503}
	o.passes(40 * time.Minute)
	o.refused("AG0573", o.SyncRoles(ctx))
	o.wants("laptop", "writer on eu/*")

	o.passes(21 * time.Minute)
	stopped, stop := context.WithCancel(ctx)
	stop()
	o.Provider.Run(stopped) // a server that stops before it has asked has learned nothing
	o.wants("laptop", "writer on eu/*")
	if err := o.SyncRoles(ctx); !fault.Is(err, "AG0573") || !strings.Contains(err.Error(), "chris has no roles") {
		t.Errorf("after an hour: %v", err)
	}
	o.wants("laptop")

	now = answer{}
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "writer on eu/*")
}

func TestRolesWithoutARecordEndAfterAnHour(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	o.must(os.Remove(o.path()))
	o.starts(o.Config, o.Dir, o.Repository)
	o.refused("AG0573", o.SyncRoles(ctx))
	o.passes(61 * time.Minute)
	o.refused("AG0573", o.SyncRoles(ctx))
	o.wants("laptop")
	o.must(o.SyncRoles(ctx))
	_, err = o.logs("laptop")
	o.must(err)
	o.wants("laptop", "writer on eu/*")
}

func TestARefusedGrantDoesNotDelayARevocation(t *testing.T) {
	t.Parallel()
	o := open(t)
	_, err := o.logs("laptop")
	o.must(err)
	c := o.Config
	c.Rights = map[string]string{"sales": "writer on us/*"} // the server is no registrar there
	o.starts(c, o.Dir, o.Repository)
	if err := o.SyncRoles(ctx); err == nil {
		t.Error("the refused grant is not reported")
	}
	o.wants("laptop")
}
