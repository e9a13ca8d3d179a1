package sso

import (
	"errors"
	"net/http"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// logsWithConsent expects that the first visit is not enough.
func (o *office) logsWithConsent(key string) Identity {
	o.Helper()
	_, err := o.logs(key)
	next, ok := errors.AsType[NextStep](err)
	if !ok {
		o.Fatalf("the first visit ends with %v", err)
	}
	who, err := o.End(ctx, public(key), o.follows(next.Step))
	o.must(err)
	return who
}

func TestConsentBringsARefreshToken(t *testing.T) {
	o := open(t)
	o.NeedsConsent = true
	if who := o.logsWithConsent("laptop"); !who.Until.IsZero() {
		t.Errorf("the login ends at %s", who.Until)
	}
	o.Here.Groups = []string{"legal"}
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "reader on eu/books")
}

func TestALoginWithoutARefreshTokenEnds(t *testing.T) {
	o := open(t)
	o.NoRefresh = true
	for _, shift := range []time.Duration{-maxSilence, time.Hour} { // the time passes, or the clock is set back
		if who := o.logsWithConsent("laptop"); time.Until(who.Until).Round(time.Minute) != maxSilence {
			t.Errorf("the login ends at %s", who.Until)
		}
		o.starts(o.Config, o.Dir, o.Repository)
		o.must(o.SyncRoles(ctx))
		o.wants("laptop", "writer on eu/*")

		user := &o.users[0]
		wasValid := !o.HasExpired(user.Account)
		user.Lease.Until = user.Lease.Until.Add(shift)
		if !wasValid || !o.HasExpired(user.Account) {
			t.Error("the pages offer the next login at the wrong time")
		}
		o.must(o.SyncRoles(ctx))
		o.wants("laptop")
	}
}

func TestATerminalWithoutTheDeviceFlow(t *testing.T) {
	o := open(t)
	o.NeedsConsent = true
	o.behind(func(r *http.Request) answer {
		if r.URL.Path == "/device" {
			return answer{400, "unauthorized_client"}
		}
		return answer{}
	})
	step, err := o.Begin(ctx, public("laptop"), true)
	o.must(err)
	if !step.Paste {
		t.Fatalf("the terminal is told %+v", step)
	}

	pasted := o.follows(step)
	_, err = o.End(ctx, public("laptop"), Response{State: step.State})
	o.refused("AG0807", err)
	_, err = o.End(ctx, public("mallory"), pasted)
	o.refused("AG0807", err)
	who, err := o.End(ctx, public("laptop"), pasted)
	o.must(err)
	if who.Name != "chris" || !who.Until.IsZero() {
		t.Errorf("welcome %+v", who)
	}
}

func TestAnIssuerThatTakesOnlyBasicAuthentication(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	o := open(t)
	polls := 0
	o.behind(func(r *http.Request) answer {
		_, secret, _ := r.BasicAuth()
		if r.Method == http.MethodPost && secret == "" {
			return answer{401, "invalid_client"}
		}
		if r.FormValue("device_code") != "" {
			if polls++; polls == 1 {
				return answer{400, "authorization_pending"}
			}
		}
		return answer{}
	})
	step, err := o.Begin(ctx, public("laptop"), true)
	o.must(err)
	_, err = o.End(ctx, public("laptop"), Response{State: step.State})
	o.must(err)

	o.Here.Gone = true
	o.must(o.SyncRoles(ctx)) // the operator is not to blame
	o.wants("laptop")
}

func TestTheNameIsOnlyAtUserInfo(t *testing.T) {
	o := open(t)
	o.Spoil = func(says map[string]any) { delete(says, "preferred_username") }
	who, err := o.logs("laptop")
	o.must(err)
	if who.Name != "chris" {
		t.Errorf("welcome %+v", who)
	}
}
