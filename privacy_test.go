package aergo_test

import (
	"database/sql"
	"slices"
	"testing"

	aergo "github.com/aergo-git/aergo-git"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/request"
)

func TestARefusedStatementGetsNoBlock(t *testing.T) {
	db := newShop(t)
	head := headOf(db)
	const insert = "INSERT INTO shop.item VALUES ('secret', 1, -1, NULL)"

	wantError(t, errorOf(db.SQL().Exec(insert)), aergo.ErrRefused)
	wantError(t, db.Update(ctx, func(tx *sql.Tx) error { return errorOf(tx.Exec(insert)) }), aergo.ErrRefused)
	if headOf(db) != head {
		t.Error("a refused statement has made a block")
	}

	wantError(t, errorOf(db.SQL().Exec("CALL shop.sell('tea', 11)")), aergo.ErrRefused)
	if headOf(db) == head {
		t.Error("no block records the failed call of an action")
	}
}

func TestAHandlerOffersOnlyTheDraftsThatTheProgramHasNamed(t *testing.T) {
	o := newOffice(t)
	must(o.Branch(ctx, "season"))
	must(o.Repository().CreateBranch("draft", "main", o.Key(), false))

	if got := must(o.van(nil).Branches(ctx)); !slices.Equal(got, []string{"main", "season"}) {
		t.Errorf("the clone has the branches %v", got)
	}
}

func TestAChangeOfRolesSendsNoOtherWork(t *testing.T) {
	o := newOffice(t)
	admin := open(t, "", o.options(o.hire(aergo.Admin)))
	check(admin.Migrate(ctx, files("bar.sql", shopSource)))
	must(admin.Sync(ctx))
	tour := must(admin.Branch(ctx, "tour"))
	must(tour.Sync(ctx))
	exec(tour, "CALL shop.sell('tea', 1)")
	exec(admin, "CALL shop.sell('tea', 3)")

	colleague := keys.PublicLine(must(keys.New(nil)), "")
	for _, role := range []aergo.Role{aergo.Writer, "bar.clerk"} {
		check(admin.Grant(ctx, colleague, role))
		check(admin.Revoke(ctx, colleague, role))
	}
	wantTea(t, o.DB, "stock", "10")
	wantTea(t, must(o.Branch(ctx, "tour")), "stock", "10")

	must(admin.Sync(ctx))
	wantTea(t, o.DB, "stock", "7")
}

func TestAWriteWhoseAnswerWasLostCannotBeDiscarded(t *testing.T) {
	o := newOffice(t)
	van := o.van(nil)
	exec(van, "CALL shop.sell('tea', 3)")
	sale := must(request.Kept(van.Repository().Ledger()))[0].ID

	o.losesVerdicts.Store(true)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)
	wantError(t, van.Discard(ctx, sale.String()), aergo.ErrConflict)
}
