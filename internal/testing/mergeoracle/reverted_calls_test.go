package mergeoracle

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/repo"
)

// A sale leaves no receipt, so equal sales of two branches give equal rows.
const stallSource = `DIALECT 2;
CREATE TABLE item (id INTEGER PRIMARY KEY, stock INTEGER NOT NULL CHECK (stock >= 0));
CREATE ACTION setup() CONSTRUCTOR AS BEGIN INSERT INTO item VALUES (0, 10), (1, 10), (2, 10); END;
CREATE ACTION sell(:id INTEGER, :n INTEGER) PUBLIC AS BEGIN UPDATE item SET stock = stock - :n WHERE id = :id; END;
`

const stallItems, openingStock = 3, 10

// TestRevertedCallsCountNowhere lets two sides sell each item at most once, and revert some of their sales.
func TestRevertedCallsCountNowhere(t *testing.T) {
	tier.Slow(t)
	forEachSeed(t, historyCount(t, 36, 1), func(seed uint64) {
		w, where := ways[seed%uint64(len(ways))], inFolder
		isRequested := w.command == mergeCommand && seed/uint64(len(ways))%3 == 0
		if w.command == pushCommand || isRequested {
			where = onServer
		}
		s := stall{driver: newDriver(t.Context(), where, t.TempDir()), random: rand.New(rand.NewPCG(seed, 0))}
		err := s.play(w)
		if err := errors.Join(err, s.close()); err != nil {
			t.Errorf("AERGO_SEED=%d: %v\n%s", seed, err, strings.Join(s.commands, "\n"))
		}
	})
}

// A stall is a history of sales on main and on b, which is a branch or a clone.
type stall struct {
	*driver
	random *rand.Rand
}

func (s stall) play(w way) error {
	if err := s.begin(w); err != nil {
		return err
	}
	soldOnMain, err := s.trade("main")
	if err != nil {
		return err
	}
	soldOnB, err := s.trade("b")
	if err != nil {
		return err
	}

	o := operation{command: w.command, revision: "b", into: "main"}
	first, second := soldOnMain, soldOnB
	switch {
	case w.command == rebaseCommand:
		o.revision, o.into = "main", "b"
	case w.command == pickCommand:
		o.revision = "main..b"
	case w.target == "b":
		o.revision, o.into = "main", "b"
		first, second = second, first
	}
	var want [][]string
	for item := range stallItems {
		stock := openingStock - first[item]
		if stock >= second[item] {
			stock -= second[item]
		}
		want = append(want, []string{fmt.Sprint(stock)})
	}
	if err := s.check(o, want); err != nil {
		return err
	}

	if o.command != pushCommand {
		other := map[string]string{"main": "b", "b": "main"}[o.into]
		if err := s.check(operation{command: mergeCommand, revision: other, into: o.into}, want); err != nil {
			return err
		}
		for item := range stallItems {
			if first[item]+second[item] > openingStock { // each side would keep its own sale
				return nil
			}
		}
		if err := s.check(operation{command: mergeCommand, revision: o.into, into: other}, want); err != nil {
			return err
		}
	}
	_, err = s.repo.Verify(s.ctx, audit.Options{Full: true})
	return err
}

func (s stall) begin(w way) error {
	if err := s.open(""); err != nil {
		return err
	}
	if err := s.deploy(stallSource); err != nil {
		return err
	}
	if w.command != pushCommand {
		return s.createBranch("b")
	}
	return s.addClone("b")
}

// trade sells each item on a branch, and returns the quantities that stay sold.
func (s stall) trade(branch string) (sold [stallItems]int, err error) {
	s.noteSwitch(branch)
	for item := range stallItems {
		sold[item] = oneOf(s.random, 2, 3, 8, 8)
		if err := s.runSQL(branch, []string{fmt.Sprintf("CALL d.sell(%d, %d)", item, sold[item])}); err != nil {
			return sold, err
		}
		if err := s.deliverEdit(branch); err != nil {
			return sold, err
		}

		reverts := oneOf(s.random, 0, 0, 1, 1, 1, 2) // the second one reverts the first
		for range reverts {
			if err := s.revertNewest(branch); err != nil {
				return sold, err
			}
		}
		if reverts == 1 {
			sold[item] = 0
		}
	}
	return sold, nil
}

func (s stall) revertNewest(branch string) error {
	r, name := s.locate(branch)
	head := name
	if s.isClone(branch) { // only this name includes the waiting work
		head = "HEAD"
	}
	s.note("aergo revert HEAD --yes")
	if _, err := r.Revert(s.ctx, s.key, head, repo.RevertOptions{Into: name}); err != nil {
		return err
	}
	return s.deliverEdit(branch)
}

// check fails unless an operation gives the stock without a question.
func (s stall) check(o operation, want [][]string) error {
	s.note("%s # into %s", o, o.into)
	result, err := s.run(o)
	if err != nil || len(result.Conflicts) > 0 {
		return failf(needlessStop, "%s (%v)", describeAll(result.Conflicts), err)
	}
	if err := s.fetch(o.into); err != nil {
		return err
	}
	got, err := s.query(o.into, "SELECT stock FROM d.item ORDER BY id")
	if err != nil {
		return err
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		return failf(wrongMoney, "the stock is %v instead of %v", got, want)
	}
	return nil
}
