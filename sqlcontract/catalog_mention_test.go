package sqlcontract

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/opaque"
)

func TestAQueryCompilesOnlyContractsThatContainItsNames(t *testing.T) {
	w := newWorld(t, "")
	w.rules = 2
	w.succeeds(w.deployTx("owner", "small", `DIALECT 2; CREATE TABLE "Item" (id INTEGER PRIMARY KEY);`, nil))
	w.succeeds(w.deployTx("owner", "similar", `DIALECT 2; CREATE TABLE line (item INTEGER PRIMARY KEY);`, nil))
	w.succeeds(w.deployTx("owner", "large", `DIALECT 2; CREATE TABLE other (id INTEGER PRIMARY KEY);`, nil))
	w.engine.Forget()

	root := w.tree.Root()
	if got := w.queryAt(root, "SELECT count(*) FROM ITEM"); got != "0\n" {
		t.Errorf("the query gives %q", got)
	}
	for contract, want := range map[string]bool{"small": true, "similar": true, "large": false} {
		if _, isCompiled := opaque.MemoOf(w.engine.activeAt(root)).Get(contract); isCompiled != want {
			t.Errorf("contract %s is compiled: %v", contract, isCompiled)
		}
	}

	// The remembered answer must not outlast a deploy.
	w.succeeds(w.deployTx("owner", "large", `DIALECT 2; CREATE TABLE other (id INTEGER PRIMARY KEY); CREATE TABLE item (id INTEGER PRIMARY KEY);`, nil))
	if contract, err := w.engine.catalogAt(w.tree.Root()).ContractOfTable("item"); err == nil {
		t.Errorf("two contracts have the table, but the result is %s", contract)
	}
}
