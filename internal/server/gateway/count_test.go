package gateway_test

import (
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestFollowerCountsRows writes at a follower. The producer's block does not say how many rows a statement has matched.
func TestFollowerCountsRows(t *testing.T) {
	tier.Slow(t)
	f := newFollower(t)
	f.check(os.WriteFile(f.path("shop.sql"), []byte(shop+"ROLE (clerk) MAY WRITE;\n"), 0o600))
	f.ok("shop", "deploy", f.path("shop.sql"), "--yes")
	f.ok("shop", "grant", "clerk", "--contract", "shop", "--to", "till")
	f.stock("milk") // so the follower has the new version, too
	f.ok("replica", "token", "edit", "till", "--call", "shop.*")
	const unchanged = "UPDATE shop.item SET stock = stock"
	conn, err := f.connect(t.Context(), f.till, "main")
	f.check(err)
	if tag, err := conn.Exec(t.Context(), unchanged); err != nil || tag.String() != "UPDATE 2" {
		t.Errorf("the port says %q, %v", tag, err)
	}
	if out, err := f.command(t.Context(), "replica", f.till, "sql", unchanged); err != nil || !strings.Contains(out, "matched 2 rows") {
		t.Errorf("the shell says %q, %v", out, err)
	}
}
