package webui

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

func TestMessagesAreShownAsText(t *testing.T) {
	s := open(t)
	add := repo.Call{Contract: "shop", Action: "add_item", Args: map[string]any{"sku": "tea", "stock": 1}, Message: "<b>Tea</b>\u202e\nfrom Assam"}
	res, err := s.Call(t.Context(), keyOf("alice"), add)
	if err != nil {
		t.Fatal(err)
	}
	const first = "&lt;b&gt;Tea&lt;/b&gt;\ufffd"
	for path, want := range map[string]string{
		"/shop/history":                                  "<q>" + first + " …</q>",
		"/shop/blocks/" + res.Block.String():             "<blockquote>" + first + "\nfrom Assam</blockquote>",
		"/shop/transactions/" + res.Transaction.String(): "<blockquote>" + first + "\nfrom Assam</blockquote>",
	} {
		if status, text := s.get("alice", path); !strings.Contains(text, want) || strings.Contains(text, "<b>Tea") {
			t.Errorf("%s: %d %s", path, status, text)
		}
	}
}
