package sqlcontract

import (
	"context"
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

func TestATreeKeepsFewPersonalContractsOpen(t *testing.T) {
	tier.Slow(t)
	const source = "DIALECT 2; CREATE TABLE note (id INTEGER PRIMARY KEY);"
	w := newAlterWorld(t, source)
	nameOf := func(i int) string { return personal.Name(w.person("alice").account, fmt.Sprint("n", i)) }
	fill := func(i int) {
		w.deploy("alice", nameOf(i), source)
		w.write(fmt.Sprintf("INSERT INTO %s.note VALUES (%d), (1000)", nameOf(i), i))
	}

	// A query of the first contract is still open when the tree closes that file, and when it writes there again.
	fill(0)
	early, err := w.tree.Query(context.Background(), "SELECT id FROM "+nameOf(0)+".note")
	for i := 1; i < maxOpenPersonal+20; i++ {
		fill(i)
	}
	if open := len(w.tree.open); open > maxOpenPersonal+5 || w.tree.open["crm"] == nil {
		t.Errorf("%d files are open, and that of the ordinary contract: %v", open, w.tree.open["crm"] != nil)
	}
	w.write("INSERT INTO " + nameOf(0) + ".note VALUES (2000)")
	if got, want := w.read(early, err), w.query("VALUES (0), (1000)"); got != want {
		t.Errorf("the open query gives %q, not %q", got, want)
	}

	w.shows("SELECT sum(id) FROM "+nameOf(0)+".note", "3000")
	for i := 1; i < maxOpenPersonal+20; i++ {
		w.shows("SELECT sum(id) FROM "+nameOf(i)+".note", fmt.Sprint(1000+i))
	}
}
