package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Alice signs a sale which claims to restate one of Bob's. She is still its author, so she cannot merge it without a review.
func TestAClaimOfAnotherAuthorReplacesNoReview(t *testing.T) {
	t.Parallel()
	s := guardedTown(t, 230, ledger.Protection{})
	if err := s.Direct(s.key, dd.ReviewGrant("main")); err != nil {
		t.Fatal(err)
	}
	s.branch("claimed")
	sale := s.ownSale("alice", func(q *sqlcontract.Request) {
		q.Branch = s.branchID("claimed")
		q.Price = 0
		q.Restates = &sqlcontract.Original{Transaction: objectstore.Hash{1}, Account: accountOf("bob"), Created: q.Created.UnixMilli()}
	})
	answer := sure(s.Submit(ctx, s.key, "claimed", []sqlcontract.Transaction{sale}))[0]
	if answer.Err != nil || answer.Receipt.Code != "" {
		t.Fatalf("the sale has failed: %v %s", answer.Err, answer.Receipt.Code)
	}

	_, err := s.Merge(ctx, s.key, "claimed", repo.MergeOptions{})
	s.wants("AG0551", err)

	if _, err := s.approve("carol", "claimed", "main"); err != nil {
		t.Fatal(err)
	}
	s.merge("claimed", "main", repo.MergeOptions{})
}
