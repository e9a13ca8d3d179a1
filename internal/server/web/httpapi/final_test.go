package httpapi

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// TestNothingIsFinalAlone: who asks for a final block on a branch with one producer learns that there is none, and nothing runs.
func TestNothingIsFinalAlone(t *testing.T) {
	m := open(t)
	st, err := m.Ask(t.Context(), keyOf("alice"), repo.Call{Contract: "shop", Action: "add_item", Args: map[string]any{"sku": "final", "stock": int64(1)}}, "")
	if err != nil {
		t.Fatal(err)
	}
	line, err := st.Request.Encode()
	if err != nil {
		t.Fatal(err)
	}
	if w := m.ask("alice", "POST /transactions?until=final "+line); w.Code != 400 || !strings.Contains(w.Body.String(), "AG0111") {
		t.Errorf("%d %s", w.Code, w.Body)
	}
	if w := m.ask("alice", "POST /transactions "+line); w.Code != 200 || !strings.Contains(w.Body.String(), `"stage":"sealed"`) {
		t.Errorf("%d %s", w.Code, w.Body)
	}
}
