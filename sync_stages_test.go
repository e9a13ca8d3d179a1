package aergo_test

import (
	"fmt"
	"slices"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

const unrelatedWrite = "INSERT INTO shop.item VALUES ('salt', 1, 1, NULL)"

func decideNothing(aergo.Conflict) aergo.Choice { return aergo.Choice{} }

func TestTheResolverSeesThePresentValueAfterAnotherWrite(t *testing.T) {
	o := newOffice(t)
	resolve := decideNothing
	van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'rice'")
	exec(van, "UPDATE shop.item SET price = 4 WHERE sku = 'rice'")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	exec(van, unrelatedWrite)
	exec(o.DB, "UPDATE shop.item SET price = 6 WHERE sku = 'rice'")

	var theirs []string
	resolve = func(c aergo.Conflict) aergo.Choice {
		theirs = append(theirs, fmt.Sprint(c.Theirs["price"]))
		return c.TakeOurs()
	}
	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
	if !slices.Equal(theirs, []string{"6.00"}) {
		t.Errorf("the resolver has seen the prices %q", theirs)
	}
	wantValue(t, o.SQL(), "4.00", priceOfRice)
	o.wantSame(van)
}

func TestAWriteThatHasUsedTheFetchedRowsKeepsItsEffect(t *testing.T) {
	o := newOffice(t)
	resolve := decideNothing
	van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'rice'")
	exec(o.DB, unrelatedWrite)
	exec(van, "UPDATE shop.item SET price = 4 WHERE sku = 'rice'")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	exec(van, "UPDATE shop.item SET stock = 9 WHERE sku = 'salt'")
	exec(o.DB, "UPDATE shop.item SET price = 6 WHERE sku = 'rice'")

	resolve = aergo.Conflict.TakeOurs
	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantValue(t, o.SQL(), "4.00", priceOfRice)
	wantValue(t, o.SQL(), "9", "SELECT stock FROM shop.item WHERE sku = 'salt'")
}

func TestAConflictEndsWithItsCauseAfterAnotherWrite(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(o.DB, "CALL shop.sell('tea', 5)")
	exec(van, "UPDATE shop.item SET stock = stock - 7 WHERE sku = 'tea'")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	exec(van, unrelatedWrite)
	exec(o.DB, "UPDATE shop.item SET stock = stock + 5 WHERE sku = 'tea'")

	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
	wantTea(t, o.DB, "stock", "3")
}

func TestAcceptingATransactionThatFailsLeavesItUndecided(t *testing.T) {
	o := newOffice(t)
	resolve := aergo.Conflict.TakeOurs
	van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	transact(van, unrelatedWrite, "CALL shop.sell('tea', 8)")
	exec(o.DB, "CALL shop.sell('tea', 5)")

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	wantCounts(t, synced, "0 delivered, 0 refused, 1 waiting, 1 conflicts")

	resolve = aergo.Conflict.TakeTheirs
	wantCounts(t, must(van.Sync(ctx)), "0 delivered, 0 refused, 0 waiting, 0 conflicts")
	o.wantSame(van)
}

func TestAConflictThatAnotherChoiceHasEndedIsNotReported(t *testing.T) {
	o := newOffice(t)
	van := vanWithSaleOfDeletedBeer(o, "INSERT INTO pub.sale (beer_id) VALUES (3)", func(c aergo.Conflict) aergo.Choice {
		if c.Reason != "" {
			return aergo.Choice{}
		}
		return c.TakeOurs()
	})
	wantCounts(t, must(van.Sync(ctx)), "2 delivered, 0 refused, 0 waiting, 0 conflicts")
}

func TestAConflictAboutACellHidesNoOtherWriteOfAPlainDatabase(t *testing.T) {
	o := newOffice(t)
	must(o.Database("garage").Exec(`CREATE TABLE car (id INTEGER PRIMARY KEY, note); INSERT INTO car VALUES (1, '');
		CREATE TABLE fuel (id INTEGER PRIMARY KEY AUTOINCREMENT, litres)`))
	resolve := decideNothing
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	van := open(t, "", options)
	must(o.Database("garage").Exec("UPDATE car SET note = 'office'"))
	must(van.Database("garage").Exec("UPDATE car SET note = 'van'"))
	must(van.Database("garage").Exec("INSERT INTO fuel (litres) VALUES (20)"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	must(van.Database("garage").Exec("INSERT INTO fuel (litres) VALUES (30)"))
	wantValue(t, van.Database("garage"), "20,30", "SELECT group_concat(litres) FROM fuel")
	resolve = aergo.Conflict.TakeOurs
	must(van.Sync(ctx))
	wantValue(t, o.Database("garage"), "20,30", "SELECT group_concat(litres) FROM fuel")
	wantValue(t, o.Database("garage"), "van", "SELECT note FROM car")
}
