package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// TestOneKeyForAllActions: two programs decide about order 7, and the first one counts, also if its call fails.
func TestOneKeyForAllActions(t *testing.T) {
	l := newLater(t, 1)
	account, err := l.Ledger().AccountFor(l.key)
	if err != nil {
		t.Fatal(err)
	}
	used := func(key string, want bool) {
		t.Helper()
		if got, err := l.Ledger().Used("", account, key); got != want || err != nil {
			t.Errorf("%s is used: %v, %v", key, got, err)
		}
	}
	pay := repo.Call{Contract: "bank", Action: "pay", Args: args{"a": 1, "b": 2, "n": 5}, IdempotencyKey: "order 7", AnyAction: true}
	reward := repo.Call{Contract: "bank", Action: "reward", Args: args{"a": 1}, IdempotencyKey: "order 7", AnyAction: true}
	used("order 7", false)
	if _, err := l.Call(ctx, l.key, pay); err != nil {
		t.Fatal(err)
	}
	used("order 7", true)
	if _, err := l.Call(ctx, l.key, reward); code(err) != "AG0434" {
		t.Errorf("the second decision counts, too: %v", err)
	}
	if res, err := l.Call(ctx, l.key, pay); err != nil || !res.Repeated {
		t.Errorf("the same call: %+v, %v", res, err)
	}
	reward.AnyAction = false
	if _, err := l.Call(ctx, l.key, reward); err != nil {
		t.Errorf("a key of one action alone: %v", err)
	}
	pay.IdempotencyKey, pay.Args = "order 8", args{"a": 1, "b": 2, "n": 5000}
	if _, err := l.Call(ctx, l.key, pay); err == nil {
		t.Error("nobody has 5000")
	}
	used("order 8", true)
}
