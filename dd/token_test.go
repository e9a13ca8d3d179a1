package dd

import (
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/wire"
)

func TestOnlyAdminsSetTokens(t *testing.T) {
	w := newWorld(t)
	set := SetToken{Name: "kiosk", Settings: []byte{7}}
	if got := hex.EncodeToString(must(wire.Marshal(set))); got != "a201656b696f736b024107" {
		t.Errorf("the format has changed: %s", got)
	}
	w.refused("AG0449", w.do("alice", set))
	w.ok(w.do("alice", SetEngine{Engine: 2}))
	if w.do("alice", set) == nil {
		t.Error("a token needs no identity")
	}
	w.ok(w.do("alice", AddIdentity{Name: "kiosk", Descriptor: descriptor("kiosk").Bytes()}))
	w.ok(w.do("alice", Grant{Role: Admin, Pattern: "main", Account: account("kiosk")}))
	w.refused("AG0501", w.do("kiosk", set))
	w.ok(w.do("alice", set))
	w.refused("AG0501", w.do("kiosk", SetToken{Name: "kiosk"}))
	w.ok(w.do("alice", SetToken{Name: "kiosk"}))
	if left := must(w.head().Tokens()); len(left) > 0 {
		t.Errorf("after the deletion: %v", left)
	}

	for i := range maxTokens + 1 {
		set.Name = fmt.Sprint("kiosk", i)
		w.ok(w.do("alice", AddIdentity{Name: set.Name, Descriptor: descriptor(set.Name).Bytes()}))
		if err := w.do("alice", set); (err == nil) != (i < maxTokens) {
			t.Fatalf("token %d: %v", i, err)
		}
	}
	w.ok(w.do("alice", SetToken{Name: "kiosk0", Settings: []byte{8}}))
}
