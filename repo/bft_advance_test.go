package repo_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// A validator tries a failed commit again whenever the repository signals a change. So the failure itself must not signal one.
func TestAFailedCommitDoesNotWakeTheValidator(t *testing.T) {
	t.Parallel()
	s := begin(t, repo.Options{})
	s.deploy("", "shop", pricesSource)
	s.branch("fork")
	sure(s.Exec(ctx, s.key, "fork", "INSERT INTO shop.item VALUES ('tea', 400, 10, NULL)"))
	sure(s.Exec(ctx, s.key, "main", "INSERT INTO shop.item VALUES ('jam', 300, 10, NULL)"))

	isWoken, err := repo.AdvanceSignals(s.Repository, s.head("fork").Head)
	if err == nil || !strings.Contains(err.Error(), "is not above the head") {
		t.Fatalf("the commit of a fork: %v", err)
	}
	if isWoken {
		t.Error("the failed commit has signaled a change")
	}
}
