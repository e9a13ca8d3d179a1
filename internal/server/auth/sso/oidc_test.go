package sso

import (
	"maps"
	"net/http"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func TestClaimsOfIssuers(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	const id = "0f8fad5b-d9cb-469f-a165-70867728950e"
	o := open(t)
	o.Here.Name, o.Here.Groups = "", nil
	for issuer, x := range map[string]struct {
		nameClaim, groupsClaim string
		sends                  claims
		name, refusal          string
	}{
		"AD FS":    {"", "group", claims{"upn": "ann@corp.example", "group": "sales"}, "ann", ""},
		"Keycloak": {"nickname", "realm_access.roles", claims{"nickname": "ben", "email": "b@example.org", "realm_access": claims{"roles": []string{"sales"}}}, "ben", ""},
		"Auth0":    {"", "https://example.org/groups", claims{"email": "cy@example.org", "https://example.org/groups": []string{"sales"}}, "cy", ""},
		"Entra ID": {"", "", claims{"preferred_username": "di@example.org", "groups": []string{id}}, "di", ""},

		"another claim":   {"", "", claims{"group": "sales"}, "", `"group"`},
		"another group":   {"", "", claims{"groups": "Sales"}, "", `the groups ["Sales"]`},
		"too many groups": {"", "", claims{"hasgroups": true}, "", "in many groups"},
		"numbers":         {"", "", claims{"groups": []int{1}}, "", "not a list of strings"},
	} {
		c := o.Config
		c.NameClaim, c.GroupsClaim, c.Rights[strings.ToUpper(id)] = x.nameClaim, x.groupsClaim, "writer on eu/*"
		o.starts(c, o.Dir, o.Repository)
		o.Here.Subject, o.Spoil = issuer, func(says map[string]any) { maps.Copy(says, x.sends) }
		if w, err := o.logs(issuer); w.Name != x.name || err != nil && !strings.Contains(err.Error(), x.refusal) {
			t.Errorf("%s: %+v, %v", issuer, w, err)
		}
	}
}

func TestATerminalIsAPublicClientOfEntraID(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	o := open(t)
	o.Scopes = []string{"email"}
	o.behind(func(r *http.Request) answer {
		switch {
		case r.URL.Path == "/device" && !strings.Contains(r.FormValue("scope"), "email"):
			return answer{400, "invalid_scope"}
		case r.URL.Path == "/token" && hasSecret(r):
			return answer{401, "invalid_client"}
		}
		return answer{}
	})
	step, err := o.Begin(ctx, public("laptop"), true)
	o.must(err)
	_, err = o.End(ctx, public("laptop"), Response{State: step.State})
	o.must(err)
	o.must(o.SyncRoles(ctx))
	o.wants("laptop", "writer on eu/*")
}

func TestAnExpiredSecretIsNamed(t *testing.T) {
	t.Parallel()
	o := open(t)
	o.behind(func(r *http.Request) answer {
		switch {
		case !isRenewal(r):
			return answer{}
		case hasSecret(r):
			return answer{401, "secret_expired"}
		}
		return answer{401, "secret_missing"}
	})
	_, err := o.logs("laptop")
	o.must(err)
	if err := o.SyncRoles(ctx); err == nil || !strings.Contains(err.Error(), "secret_expired") {
		t.Errorf("the operator reads: %v", err)
	}
}
