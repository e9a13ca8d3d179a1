package history

import (
	"testing"

	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

const bell = `DIALECT 1;
CREATE TABLE n (id INTEGER PRIMARY KEY);
CREATE ACTION ring(:id INTEGER) PUBLIC AS BEGIN INSERT INTO n VALUES (:id); END;
`

// TestWaitingAfter: blocks arrive while aergo log runs. A call waits exactly if the printed blocks do not have it.
func TestWaitingAfter(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	key, err := keys.New(nil)
	must(err)
	r, err := repo.Init(t.TempDir(), key, repo.Options{})
	must(err)
	defer r.Close()
	_, err = r.Deploy(t.Context(), key, "", "bell", bell)
	must(err)
	var calls []repo.Answer
	var blocks []objectstore.Hash
	for id := range int64(3) {
		res, err := r.Call(t.Context(), key, repo.Call{Contract: "bell", Action: "ring", Args: map[string]any{"id": id}})
		must(err)
		calls, blocks = append(calls, repo.Answer{Summary: ledger.CallSummary{Transaction: res.Transaction}}), append(blocks, res.Block)
	}
	waiting, err := waitingAfter(r.Ledger(), blocks[1], calls)
	must(err)
	if len(waiting) != 1 || waiting[0].Summary.Transaction != calls[2].Summary.Transaction {
		t.Errorf("only the last call waits after the second block, not %+v", waiting)
	}
}
