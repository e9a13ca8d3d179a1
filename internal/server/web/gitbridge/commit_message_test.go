package gitbridge_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

func TestCommitsBeginWithTheSignedMessage(t *testing.T) {
	w := newWorld(t)
	w.begin("eu", "main")
	add := repo.Call{Branch: "eu", Contract: "shop", Action: "add", Args: map[string]any{"from": 0, "to": 1}, Message: "Stock \x1b[2J\r\n\nFrom Assam\n"}
	if _, err := w.Call(ctx, w.key, add); err != nil {
		t.Fatal(err)
	}
	if _, err := w.WithMessage("Close the week").Merge(ctx, w.key, "eu", repo.MergeOptions{NoFF: true}); err != nil {
		t.Fatal(err)
	}
	w.run("", "clone", w.url, "shop")
	w.has(w.run("shop", "log", "--format=%s", "--topo-order"), "Close the week\nStock \\u{1b}[2J\ndeploy shop\n")
	w.has(w.run("shop", "log", "-1"), "-> ok\n        Stock \\u{1b}[2J\n    \n        From Assam\n")
}
