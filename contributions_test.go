package aergo_test

import (
	"strings"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

// sharedTour returns the branch tour in the van that has created it, and in that of a colleague.
func sharedTour(t *testing.T) (creator, colleague *aergo.DB) {
	o := newOffice(t)
	options := o.options(o.hire(aergo.Writer, "shop.clerk"))
	first := open(t, t.TempDir(), o.options(o.hire(aergo.Writer, "shop.clerk")))
	creator = must(first.Branch(ctx, "tour"))
	exec(creator, "UPDATE shop.item SET stock = 10")
	must(creator.Sync(ctx))
	second := open(t, t.TempDir(), options)
	return creator, must(second.Branch(ctx, "tour"))
}

// contribute writes on a colleague's branch, and sends the write.
func contribute(t *testing.T, db *aergo.DB, statement string) {
	t.Helper()
	exec(db, statement)
	if synced, err := db.Sync(ctx); synced.Waiting == 0 {
		t.Fatalf("the result is %+v, and the error %v; want a waiting write", synced, err)
	}
}

func TestAColleagueDoesNotOverwriteWhatTheCreatorHasNotSent(t *testing.T) {
	creator, colleague := sharedTour(t)
	exec(creator, "UPDATE shop.item SET stock = 7")
	contribute(t, colleague, "UPDATE shop.item SET stock = 3")
	must(creator.Sync(ctx))
	wantTea(t, creator, "stock", "7")

	synced, err := colleague.Sync(ctx)
	if len(synced.Refused) != 1 || !strings.Contains(synced.Refused[0].Err.Error(), "collide at") {
		t.Fatalf("the result is %+v, and the error %v; want the collision", synced, err)
	}
	check(colleague.Discard(ctx, synced.Refused[0].ID))
	contribute(t, colleague, "UPDATE shop.item SET stock = 3")
	must(creator.Sync(ctx))
	wantTea(t, creator, "stock", "3")
}

func TestTheSubtractionsOfACreatorAndAColleagueAddUp(t *testing.T) {
	creator, colleague := sharedTour(t)
	exec(creator, "UPDATE shop.item SET stock = stock - 1")
	contribute(t, colleague, "UPDATE shop.item SET stock = stock - 2")
	must(creator.Sync(ctx))
	wantTea(t, creator, "stock", "7")
}

func TestAColleagueCorrectsAWriteThatHasRunMeanwhile(t *testing.T) {
	creator, colleague := sharedTour(t)
	contribute(t, colleague, "UPDATE shop.item SET stock = 3")
	must(creator.Sync(ctx))
	contribute(t, colleague, "UPDATE shop.item SET stock = 4")
	must(creator.Sync(ctx))
	wantTea(t, creator, "stock", "4")
}
