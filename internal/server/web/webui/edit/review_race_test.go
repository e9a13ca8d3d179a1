package edit

import (
	"context"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/server/review"
	"github.com/aergo-git/aergo-git/internal/testing/ledgertest"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func (o office) participant(who string) review.Participant {
	r := o.repo.With(repo.Options{Sealer: ledgertest.Key("alice")})
	p, err := review.InClone(review.Clone{Repository: r, Key: ledgertest.Key(who)})
	o.check(err)
	return p
}

func (o office) expectState(want mergerequest.Kind) {
	o.Helper()
	book, err := mergerequest.Open(o.repo)
	o.check(err)
	q, err := book.Get(o.Context(), 1)
	o.check(err)
	if q.State != string(want) {
		o.Errorf("the request is %s, want %s", q.State, want)
	}
}

func independentEdits(t *testing.T) office {
	o, _ := diverged(t, "INSERT INTO d.t VALUES (2, 20, 'b')", "INSERT INTO d.t VALUES (3, 30, 'c')")
	return o
}

func TestNoRefusalComesBetweenTheCheckOfAMergeAndItsBlock(t *testing.T) {
	o := independentEdits(t)
	refusal, err := o.participant("alice").Close(t.Context(), 1, mergerequest.Refused, "")
	o.check(err)
	refused := make(chan error, 1)
	o.repo.Node(nil).OnMerge(func(context.Context, objectstore.Hash, string) error {
		go func() {
			_, err := refusal.Run(t.Context())
			refused <- err
		}()
		time.Sleep(200 * time.Millisecond)
		return nil
	})

	_, err = o.repo.Merge(t.Context(), ledgertest.Key("alice"), "draft", repo.MergeOptions{Into: "main"})
	o.check(err)
	if err := <-refused; !fault.Is(err, fault.MergeRequestClosed) {
		t.Errorf("the refusal gives %v", err)
	}
	o.expectState(mergerequest.Merged)
}

// The producer of this office does not look at the requests, like one that has not received the refusal yet.
func TestAMergeReportsARefusalThatItsProducerHasMissed(t *testing.T) {
	o := independentEdits(t)
	alice := o.participant("alice")
	merge, err := alice.Merge(t.Context(), 1, review.Seen{})
	o.check(err)
	refusal, err := alice.Close(t.Context(), 1, mergerequest.Refused, "")
	o.check(err)
	_, err = refusal.Run(t.Context())
	o.check(err)

	report, err := merge.Run(t.Context(), review.MergeOptions{})
	if !report.IsMerged || !fault.Is(err, fault.StateConflict) {
		t.Errorf("merged: %v, error: %v", report.IsMerged, err)
	}
	o.expectState(mergerequest.Merged)
}

func TestAnApprovalReleasesOnlyAMergeThatNeedsIt(t *testing.T) {
	o := independentEdits(t)
	approval, err := o.participant("carol").Approve(t.Context(), 1, review.Seen{})
	o.check(err)
	mergeMeanwhile := func(mergerequest.Review) error {
		_, err := o.repo.Merge(t.Context(), ledgertest.Key("alice"), "draft", repo.MergeOptions{Into: "main"})
		return err
	}

	report, err := approval.Run(t.Context(), review.ApprovalOptions{Confirm: mergeMeanwhile})
	o.check(err)
	if report.HasReleased {
		t.Error("the approval claims the merge")
	}
	o.expectState(mergerequest.Merged)
}
