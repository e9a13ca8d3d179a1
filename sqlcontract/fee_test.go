package sqlcontract

import "testing"

// The fee of this coin changes the total of an INVARIANT. Rebuild refuses a block in which that row exceeds the limit of its transaction.
func TestAFeeStaysWithinTheLimitOfChanges(t *testing.T) {
	w := newWorld(t, "")
	deployed := w.block(w.deployTx("owner", "coin", `DIALECT 1;
CREATE TABLE aergo_fee (holder TEXT PRIMARY KEY, amount INTEGER NOT NULL);
INVARIANT earned ON aergo_fee TOTAL sum(amount) CHECK (total >= 0);
CREATE ACTION idle() PUBLIC AS BEGIN REQUIRE 1; END;
CREATE ACTION payer(:account TEXT, :fee INTEGER) PUBLIC READONLY RETURNS (payer TEXT) AS BEGIN RETURN :account; END;
CREATE ACTION charge(:account TEXT, :payer TEXT, :to TEXT, :fee INTEGER) PRIVATE AS BEGIN INSERT INTO aergo_fee VALUES (:to, :fee); END;`, nil))
	if deployed[0].Status != StatusOK {
		t.Fatal(Explain(deployed[0]))
	}
	r := w.request("owner", "coin", "idle", nil)
	r.Price = 1e6
	tx := w.sign("owner", r)
	// run returns the size of the changes that the block records under a limit.
	run := func(limit int) (size int, err error) {
		price := &Price{PerMillion: r.Price, Coin: "coin", Owner: r.Account, To: "payee"}
		s, err := w.tree.Begin(Block{Branch: w.branch, Number: w.number + 1, Time: w.now + 1000, Price: price})
		if err != nil {
			t.Fatal(err)
		}
		defer s.Rollback()
		s.observer = func(Step) { s.capture.most = limit } // the true limit would take 60 MB of rows
		if _, err := s.Run(tx); err != nil {
			return 0, err
		}
		for _, row := range s.done[0].rows {
			size += changeSize(row.Key, row.Old, row.New)
		}
		return size, nil
	}
	size, err := run(maxChanges)
	if size == 0 || err != nil {
		t.Fatal(size, err)
	}
	if got, err := run(size); got != size || err != nil {
		t.Errorf("at the limit: %d bytes, %v", got, err)
	}
	if got, err := run(size - 1); !NotAdmitted(err) {
		t.Errorf("the block has %d bytes of changes, and the limit is %d: %v", got, size-1, err)
	}
}
