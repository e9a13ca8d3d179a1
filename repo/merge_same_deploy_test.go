package repo_test

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/repo"
)

// TestMergeOfADeployThatTheTargetHasHad: both branches raise a fee and a tax alike. Then main raises the fee further, and
// lowers the tax to its first value. The merge keeps main's fee, and takes the tax that only the branch has changed in the end.
func TestMergeOfADeployThatTheTargetHasHad(t *testing.T) {
	t.Parallel()
	rates := func(fee, tax int) string {
		return fmt.Sprintf(`DIALECT 1;
CREATE TABLE sale (id INTEGER PRIMARY KEY);
CREATE VIEW fee AS SELECT %d AS rate;
CREATE VIEW tax AS SELECT %d AS rate;
`, fee, tax)
	}

	for _, consistent := range []bool{false, true} {
		s := begin(t, fixed(1))
		s.deploy("main", "shop", rates(1, 10))
		s.branch("work")
		s.deploy("work", "shop", rates(2, 20))
		s.deploy("main", "shop", rates(2, 20))
		s.deploy("main", "shop", rates(3, 10))

		merged := s.merge("work", "main", repo.MergeOptions{Consistent: consistent})
		s.wantMerge(merged, "deploy shop: included \n")
		if got := s.query("main", "SELECT fee.rate, tax.rate FROM shop.fee, shop.tax"); got != "3|20\n" {
			t.Errorf("consistent %v: fee and tax are %q, want 3 and 20", consistent, got)
		}
		s.verify()
	}
}
