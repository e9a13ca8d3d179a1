package repo_test

import (
	"fmt"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// manyEdits has six statements on the branch work, and blocks with room for one of them. The last one edits row 0, and main
// writes the row idOnMain.
func manyEdits(t *testing.T, idOnMain int) *story {
	s := begin(t, repo.Options{})
	s.execOn("", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, x TEXT)")
	s.execOn("", "INSERT INTO d.t VALUES (0, 'old')")
	s.branch("work")
	for id := 1; id <= 5; id++ {
		s.execOn("work", fmt.Sprintf("INSERT INTO d.t VALUES (%d, 'new')", id))
	}
	s.execOn("work", "UPDATE d.t SET x = 'work' WHERE id = 0")
	s.execOn("", fmt.Sprintf("INSERT INTO d.t VALUES (%d, 'main') ON CONFLICT (id) DO UPDATE SET x = 'main'", idOnMain))
	s.SetBudget(1, 1)
	return s
}

func (s *story) execOn(branch, sql string) {
	s.Helper()
	if _, err := s.Exec(ctx, s.key, branch, sql); err != nil {
		s.Fatal(err)
	}
}

func (s *story) hasEdits(branch, want string) {
	s.Helper()
	if got := s.query(branch, "SELECT count(*), (SELECT x FROM d.t WHERE id = 0) FROM d.t"); got != want+"\n" {
		s.Errorf("%s has %q, want %q", branch, got, want)
	}
}

// TestAFindingInTheLastBlockStopsAllBlocks: work that needs several blocks is judged as a whole, in a preview too.
func TestAFindingInTheLastBlockStopsAllBlocks(t *testing.T) {
	commands := map[string]func(s *story, dryRun bool) (repo.MergeResult, error){
		"merge": func(s *story, dryRun bool) (repo.MergeResult, error) {
			return s.Merge(ctx, s.key, "work", repo.MergeOptions{DryRun: dryRun})
		},
		"cherry-pick": func(s *story, dryRun bool) (repo.MergeResult, error) {
			return s.CherryPick(ctx, s.key, "..work", repo.PickOptions{DryRun: dryRun})
		},
	}
	for name, command := range commands {
		t.Run(name, func(t *testing.T) {
			s := manyEdits(t, 0)
			if preview, err := command(s, true); err != nil || len(preview.Conflicts) != 1 {
				t.Fatalf("the preview has %d conflicts: %v", len(preview.Conflicts), err)
			}
			if stopped, err := command(s, false); !fault.Is(err, fault.ReplayDiffers) || len(stopped.Conflicts) != 1 {
				t.Fatalf("%d conflicts: %v", len(stopped.Conflicts), err)
			}
			s.hasEdits("main", "1|main")

			both := request.Choice{Contract: "d", Table: "t", Key: []string{"0"}, Column: "x", Take: merge.Value, Value: "both"}
			if _, err := s.Settle(ctx, s.key, "", both); err != nil {
				t.Fatal(err)
			}
			s.hasEdits("main", "6|both")
			s.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
			s.verify()
		})
	}
}

// TestEditsInSeveralBlocksMoveTheHeadOnce: nobody sees a part of them, and one entry of the reflog undoes them.
func TestEditsInSeveralBlocksMoveTheHeadOnce(t *testing.T) {
	s := manyEdits(t, 6)
	before, err := s.Ledger().Reflog()
	if err != nil {
		t.Fatal(err)
	}
	m := s.merge("work", "", repo.MergeOptions{})
	if m.Blocks != 6 || m.Included != 6 {
		t.Errorf("%d blocks, %d included", m.Blocks, m.Included)
	}
	s.hasEdits("main", "7|work")

	after, err := s.Ledger().Reflog()
	if err != nil || len(after) != len(before)+1 {
		t.Errorf("the head has moved %d times: %v", len(after)-len(before), err)
	}
	s.SetBudget(sqlcontract.BlockGas, sqlcontract.BlockBytes)
	s.verify()
}

// TestAMigrationIsSignedAgainForMoreRows: the target has far more rows than the gas of the backfill allows.
func TestAMigrationIsSignedAgainForMoreRows(t *testing.T) {
	s := begin(t, repo.Options{})
	s.execOn("", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, euros INTEGER, cents INTEGER)")
	s.execOn("", "INSERT INTO d.t VALUES (0, 1, NULL)")
	s.branch("work")
	backfill := repo.Call{Branch: "work", Contract: "d", Action: "UPDATE t SET cents = euros * 100;", GasLimit: 500}
	if _, err := s.Call(ctx, s.key, backfill); err != nil {
		t.Fatal(err)
	}
	s.execOn("work", "ALTER TABLE d.t DROP euros")
	s.execOn("", "INSERT INTO d.t (id, euros) WITH RECURSIVE c(i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM c WHERE i < 200) SELECT i, 2 FROM c")

	if m := s.merge("work", "", repo.MergeOptions{}); m.Excluded != 0 || !m.Verdicts[0].Restated {
		t.Errorf("%d excluded, verdicts %v", m.Excluded, m.Verdicts)
	}
	if got := s.query("main", "SELECT sum(cents) FROM d.t"); got != "40100\n" {
		t.Errorf("the cents are %s", got)
	}
	s.verify()
}

// twoCounters has two rows on main and on the branch work.
func twoCounters(t *testing.T) *story {
	s := begin(t, repo.Options{})
	s.execOn("", "CREATE TABLE d.t (id INTEGER PRIMARY KEY, x TEXT, n INTEGER)")
	s.execOn("", "INSERT INTO d.t VALUES (1, 'old', 10), (2, 'old', 10)")
	s.branch("work")
	return s
}

func (s *story) hasCounters(want string) {
	s.Helper()
	if got := s.query("", "SELECT group_concat(id || ':' || x || ':' || n, ' ') FROM d.t"); got != want+"\n" {
		s.Errorf("main has %q, want %q", got, want)
	}
}

// TestAResetCounterKeepsBothSales has an ORM write back an old count, which a sale then lowers to the target's value.
func TestAResetCounterKeepsBothSales(t *testing.T) {
	s := twoCounters(t)
	s.execOn("", "UPDATE d.t SET n = n - 1 WHERE id = 1")
	s.execOn("work", "UPDATE d.t SET x = 'work', n = 10 WHERE id = 1")
	s.execOn("work", "UPDATE d.t SET n = n - 1 WHERE id = 1")
	if _, err := s.Merge(ctx, s.key, "work", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	s.hasCounters("1:work:8 2:old:10")
}

func TestARowStaysDeletedIfItsDeletionWasPickedFirst(t *testing.T) {
	s := twoCounters(t)
	s.execOn("work", "INSERT INTO d.t VALUES (3, 'draft', 1)")
	s.execOn("work", "DELETE FROM d.t WHERE id >= 2")
	if _, err := s.CherryPick(ctx, s.key, "work", repo.PickOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.Merge(ctx, s.key, "work", repo.MergeOptions{}); err != nil {
		t.Fatal(err)
	}
	s.hasCounters("1:old:10")
}
