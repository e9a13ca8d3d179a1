package aergo_test

import (
	"testing"

	aergo "github.com/aergo-git/aergo-git"
)

func TestAWaitingRowIsDeletedAfterAFetchAndItsRowidIsUsedAgain(t *testing.T) {
	o := newOffice(t)
	must(o.Database("app").Exec("CREATE TABLE note (name TEXT PRIMARY KEY, n); CREATE TABLE other (n)"))
	van := o.editor(expectNoConflict(t))
	must(van.Database("app").Exec("INSERT INTO note VALUES ('first', 1)"))
	must(o.Database("app").Exec("INSERT INTO other VALUES (1)"))
	o.failsAfterNext.Store(true)
	wantError(t, errorOf(van.Sync(ctx)), aergo.ErrNetwork)

	must(van.Database("app").Exec("DELETE FROM note"))
	must(van.Database("app").Exec("INSERT INTO note VALUES ('second', 2)"))
	o.isDown.Store(false)
	must(van.Sync(ctx))
	wantValue(t, o.Database("app"), "second", "SELECT group_concat(name) FROM note")
}
