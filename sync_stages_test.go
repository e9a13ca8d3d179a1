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

const (
	allVisits = "SELECT group_concat(note) FROM (SELECT note FROM visit ORDER BY note)"
	allTodos  = "SELECT group_concat(t) FROM (SELECT visit.note || ': ' || todo.note AS t FROM todo JOIN visit ON visit.id = visit ORDER BY 1)"
)

// vanWithHiddenVisit returns a clone that has gone on writing, although an undecided conflict hides a visit and its to-do.
func vanWithHiddenVisit(t *testing.T, o *office, resolve *func(aergo.Conflict) aergo.Choice) *aergo.DB {
	must(o.Database("crm").Exec(`CREATE TABLE visit (id INTEGER PRIMARY KEY, note); INSERT INTO visit (note) VALUES ('old');
		CREATE TABLE todo (id INTEGER PRIMARY KEY, visit INTEGER REFERENCES visit (id), note)`))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return (*resolve)(c) }
	van := open(t, "", options)
	crm := van.Database("crm")
	must(o.Database("crm").Exec("INSERT INTO visit (note) VALUES ('office')"))
	must(crm.Exec("INSERT INTO visit (note) VALUES ('van')"))
	must(crm.Exec("INSERT INTO todo (visit, note) VALUES (2, 'call back')"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	must(crm.Exec("INSERT INTO visit (note) VALUES ('later')"))
	must(crm.Exec("UPDATE visit SET note = 'older' WHERE id = 1"))
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	must(crm.Exec("INSERT INTO todo (visit, note) SELECT id, 'write' FROM visit WHERE note = 'later'"))
	wantValue(t, crm, "later,office,older", allVisits)
	wantValue(t, crm, "later: write", allTodos)
	return van
}

func TestAnUndecidedConflictAboutANumberHidesNoLaterWrite(t *testing.T) {
	o, resolve := newOffice(t), decideNothing
	van := vanWithHiddenVisit(t, o, &resolve)

	resolve = aergo.Conflict.KeepBoth
	must(van.Sync(ctx))
	wantValue(t, o.Database("crm"), "later,office,older,van", allVisits)
	wantValue(t, o.Database("crm"), "later: write,van: call back", allTodos)
	o.wantSame(van)
}

func TestHiddenAndLaterWritesArriveAfterTheCauseOfTheirConflictIsGone(t *testing.T) {
	o, resolve := newOffice(t), decideNothing
	van := vanWithHiddenVisit(t, o, &resolve)
	must(o.Database("crm").Exec("DELETE FROM visit WHERE note = 'office'"))

	resolve = aergo.Conflict.KeepBoth
	must(van.Sync(ctx))
	wantValue(t, o.Database("crm"), "later,older,van", allVisits)
	wantValue(t, o.Database("crm"), "later: write,van: call back", allTodos)
	o.wantSame(van)
}

func TestLaterWritesArriveIfTheHiddenOnesLose(t *testing.T) {
	o, resolve := newOffice(t), decideNothing
	van := vanWithHiddenVisit(t, o, &resolve)

	resolve = aergo.Conflict.TakeTheirs
	must(van.Sync(ctx))
	wantValue(t, o.Database("crm"), "later,office,older", allVisits)
	wantValue(t, o.Database("crm"), "later: write", allTodos)
	o.wantSame(van)
}

func TestASyncThatBreaksAfterItsFetchHidesNoWrite(t *testing.T) {
	o := newOffice(t)
	must(o.Database("crm").Exec("CREATE TABLE customer (id INTEGER PRIMARY KEY, name)"))
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = aergo.Conflict.KeepBoth
	van := open(t, "", options)
	must(van.Database("crm").Exec("INSERT INTO customer (name) VALUES ('Ann')"))
	must(o.Database("crm").Exec("INSERT INTO customer (name) VALUES ('Otto')"))

	o.failsAfterNext.Store(true)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	wantValue(t, van.Database("crm"), "Otto,Ann", "SELECT group_concat(name) FROM customer")

	o.isDown.Store(false)
	must(van.Database("crm").Exec("UPDATE customer SET name = 'Anna' WHERE name = 'Ann'"))
	must(van.Sync(ctx))
	wantValue(t, o.Database("crm"), "Otto,Anna", "SELECT group_concat(name) FROM customer")
}

func TestTwoEqualChangesOfACellNameTheirBase(t *testing.T) {
	o := newOffice(t)
	must(o.Database("garage").Exec("CREATE TABLE tank (id INTEGER PRIMARY KEY, litres INTEGER); INSERT INTO tank VALUES (1, 10)"))
	van := o.editor(decideNothing)
	must(o.Database("garage").Exec("UPDATE tank SET litres = litres - 1"))
	must(van.Database("garage").Exec("UPDATE tank SET litres = litres - 1"))

	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	const want = "[garage.tank (id=1): both sides have changed litres from 10 to 9, which may be two changes, such as two sales]"
	if got := fmt.Sprint(synced.Conflicts); got != want {
		t.Errorf("the conflicts are %s", got)
	}
}

func TestANewWriteDoesNotDependOnJoinedCommitsThatNoLongerFit(t *testing.T) {
	o := newOffice(t)
	must(o.Database("tour").Exec("CREATE TABLE visit (id INTEGER PRIMARY KEY, place)"))
	resolve := decideNothing
	options := o.options(o.hire(aergo.Editor))
	options.Resolve = func(c aergo.Conflict) aergo.Choice { return resolve(c) }
	van := open(t, t.TempDir(), options)
	visit := func(db *aergo.DB, place string) {
		must(db.Database("tour").Exec("INSERT INTO visit (place) VALUES (?)", place))
	}
	visit(van, "Peru")
	visit(van, "Cuba")
	visit(o.DB, "Italy")

	resolve = func(c aergo.Conflict) aergo.Choice {
		o.isDown.Store(true)
		return c.KeepBoth()
	}
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	o.isDown.Store(false)
	resolve = decideNothing
	visit(o.DB, "Spain")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)

	visit(van, "Chile")
	wantValue(t, van.Database("tour"), "1", "SELECT count(*) FROM visit WHERE place = 'Chile'")
	resolve = aergo.Conflict.KeepBoth
	must(van.Sync(ctx))
	wantValue(t, o.Database("tour"), "Chile,Cuba,Italy,Peru,Spain", "SELECT group_concat(place ORDER BY place) FROM visit")
}

func TestALaterWriteDoesNotUndoAChoice(t *testing.T) {
	const refused, delivered = "0 delivered, 1 refused, 1 waiting, 0 conflicts", "1 delivered, 0 refused, 0 waiting, 0 conflicts"
	for _, c := range []struct{ later, price, counts string }{
		{"UPDATE shop.item SET price = 3 WHERE sku = 'rice'", "5.00", refused},
		{"UPDATE shop.item SET price = 4 WHERE sku = 'rice'", "5.00", refused},
		{"DELETE FROM shop.item WHERE sku = 'rice'", "5.00", refused},
		{"UPDATE shop.item SET price = price + 1 WHERE sku = 'rice'", "6.00", delivered},
		{"UPDATE shop.item SET stock = 77 WHERE sku = 'rice'", "5.00", delivered},
	} {
		t.Run(c.later, func(t *testing.T) {
			o, resolve := newOffice(t), decideNothing
			van := o.van(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
			exec(o.DB, "UPDATE shop.item SET price = 5 WHERE sku = 'rice'")
			exec(van, "UPDATE shop.item SET price = 4 WHERE sku = 'rice'")
			wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
			exec(van, c.later)

			resolve = aergo.Conflict.TakeTheirs
			synced, err := van.Sync(ctx)
			if (err == nil) != (c.counts == delivered) {
				t.Errorf("the error is %v", err)
			}
			wantCounts(t, synced, c.counts)
			wantValue(t, o.SQL(), c.price, priceOfRice)
			wantValue(t, van.SQL(), c.price, priceOfRice)
		})
	}
}

func TestALaterWriteDoesNotUndoAChoiceAfterARename(t *testing.T) {
	o, resolve := newOffice(t), decideNothing
	exec(o.DB, "CREATE TABLE lab.t (id TEXT PRIMARY KEY, v INTEGER); INSERT INTO lab.t VALUES ('a', 2)")
	van := o.editor(func(c aergo.Conflict) aergo.Choice { return resolve(c) })
	exec(van, "UPDATE lab.t SET v = 3 WHERE id = 'a'")
	exec(o.DB, "UPDATE lab.t SET v = 4 WHERE id = 'a'")
	exec(o.DB, "ALTER TABLE lab.t RENAME COLUMN v TO w")
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrConflict)
	wantValue(t, van.SQL(), "4", "SELECT w FROM lab.t")
	exec(van, "UPDATE lab.t SET w = 50 WHERE id = 'a'")

	resolve = func(c aergo.Conflict) aergo.Choice { return c.Set(35) }
	synced, err := van.Sync(ctx)
	wantError(t, err, aergo.ErrConflict)
	wantCounts(t, synced, "1 delivered, 1 refused, 1 waiting, 0 conflicts")
	wantValue(t, o.SQL(), "35", "SELECT w FROM lab.t")
}
