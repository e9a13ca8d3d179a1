package httpapi

import (
	"net/http"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
)

// TestAdviceNamesFields asks for a merge that would disclose a branch. The error names the field of the API, not the flag, and
// the merge succeeds with that field.
func TestAdviceNamesFields(t *testing.T) {
	t.Parallel()
	m := open(t)
	m.change(dd.Grant{Role: dd.Reader, Pattern: "main", Account: accountOf("carol")})
	if _, err := m.CreateBranch("eu", "main", keyOf("alice"), false); err != nil {
		t.Fatal(err)
	}
	m.call("eu", "sell", map[string]any{"sku": "tea", "n": 3})
	merge := func(fields string) string {
		w := m.ask("alice", `POST /prepare/merge {"source":"eu",`+fields+`"key":"`+publicOf("alice")+`"}`)
		if w.Code == http.StatusOK {
			w = m.ask("alice", "POST /prepared "+signed(t, w.Body.Bytes()))
		}
		return w.Body.String()
	}
	if got := merge(""); !strings.Contains(got, `add \"disclose\": true`) {
		t.Fatal(got)
	}
	if got := merge(`"disclose": true,`); !strings.Contains(got, `"status":"ok"`) {
		t.Error(got)
	}
}
