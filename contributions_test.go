package aergo_test

import (
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

// sharedTour returns the branch tour in the van that has created it, and in that of a colleague.
func sharedTour(t *testing.T) (creator, colleague *aergo.DB) { return sharedTourWith(t, nil) }

// sharedTourWith is sharedTour for a colleague who has a resolver.
func sharedTourWith(t *testing.T, resolve func(aergo.Conflict) aergo.Choice) (creator, colleague *aergo.DB) {
	o := newOffice(t)
	options := o.options(o.hire(aergo.Writer, "shop.clerk"))
	options.Resolve = resolve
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
	for stock, choose := range map[string]func(aergo.Conflict) aergo.Choice{"3": aergo.Conflict.TakeOurs, "7": aergo.Conflict.TakeTheirs} {
		t.Run(stock, func(t *testing.T) {
			resolve := decideNothing
			creator, colleague := sharedTourWith(t, func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			exec(creator, "UPDATE shop.item SET stock = 7")
			exec(colleague, "UPDATE shop.item SET price = 9")
			contribute(t, colleague, "UPDATE shop.item SET stock = 3 WHERE sku = 'tea'")
			must(creator.Sync(ctx))
			wantTea(t, creator, "stock", "7")

			synced, err := colleague.Sync(ctx)
			wantError(t, err, aergo.ErrConflict)
			wantCounts(t, synced, "0 delivered, 0 refused, 2 waiting, 1 conflicts")

			resolve = choose
			if synced, err := colleague.Sync(ctx); len(synced.Refused)+len(synced.Conflicts) > 0 {
				t.Fatalf("the result is %+v, and the error %v", synced, err)
			}
			must(creator.Sync(ctx))
			wantTea(t, creator, "stock", stock)
			wantTea(t, creator, "price", "9.00")
			must(colleague.Sync(ctx))
			wantTea(t, colleague, "stock", stock)
		})
	}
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
