package mergeoracle

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/plainrules"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/internal/tool/workingcopy"
	"github.com/aergo-git/aergo-git/ledger/audit"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func TestMergesOfFilesLoseNoWork(t *testing.T) {
	tier.Needs(t, "sqlite3")
	judgeAll(t, newFileStory, historyCount(t, 6, 1))
}

// TestRareHistoriesOfFiles plays combinations that a few random histories seldom have. A change of the generator needs new seeds.
func TestRareHistoriesOfFiles(t *testing.T) {
	tier.Needs(t, "sqlite3")
	playAll(t, newFileStory, map[string]uint64{
		"a choice after a dropped column has come through a merge":            105,
		"a much edited row without a key that stays while others move":        225257021596908,
		"a row without a key that a rebase has moved and much edited":         230674355265242,
		"a deleted row that was merged between two renames of its table":      1568,
		"a parent that comes with a picked child":                             1641,
		"a row that was restated together with a commit of another row":       3172,
		"a moved row that was restated together with a later commit":          2460,
		"a deletion in a table whose rename was picked":                       218375065140495,
		"an orphan after a dropped column was left out":                       218375065140964,
		"a deletion of a row that a choice has brought back":                  225257021596695,
		"a kept row whose parent was deleted with it":                         20174976312717,
		"a row that both sides keep, whose parent one has deleted":            20174976312691,
		"a row that arrives after a picked backfill":                          20174976312824,
		"a kept row that two branches have deleted before they met":           126887319996917,
		"a table that both sides have renamed, and a VACUUM":                  1089,
		"a rename that has reached both sides through other merges":           1141,
		"a picked row with the rowid of a deleted one":                        1230,
		"a rebase that renumbers a row before its next insertion":             1286,
		"a rebase after a deploy was merged by cell":                          1292,
		"an edit of a backfilled cell in a deleted row":                       2141,
		"a picked row that a VACUUM moves to the rowid of another":            2206,
		"one rename on both sides beside a full-text index":                   3105,
		"a picked deletion of a row that arrives later":                       3327,
		"a renumbered row in a table that only one side has renamed":          7004,
		"an edit of a renamed column in a table that was emptied":             11051,
		"two renames of a column, one in an emptied table":                    11076,
		"a picked edit of a row that the same commit has moved":               11195,
		"a picked deletion of a row that the source has inserted":             11207,
		"a renumbered row that the upstream has picked and deleted":           3358,
		"a rebase whose second row has the key of one that was given up":      210550396920522,
		"a resumed rebase whose upstream has picked one of its commits":       210550396919558,
		"a reused key in a table that a merge has renamed":                    210550396919646,
		"rows that were merged while their full-text index was stale":         210550396920143,
		"the text of a picked row that has replaced another one":              20029629537139,
		"a column that both sides have restated, and one has renamed":         210550396921134,
		"a dropped column that the other side has restated":                   210550396919704,
		"a renamed column whose other values are gone":                        210550396921455,
		"a renamed table whose rows were all edited":                          210550396921132,
		"a picked deletion of a renumbered row":                               210550396920496,
		"an edit of a row that a rebase has renumbered with another edit":     210550396920817,
		"a row without a key that a merge has moved up":                       210550396920578,
		"a dropped column in a merge by cell with choices":                    20029629537015,
		"a picked row that a choice on the source has deleted":                210550396920532,
		"a row without a key that has moved, and was edited in most columns":  260543759634205,
		"a rebase with two conflicts about different rows under one rowid":    254383907080044,
		"a renumbered row that has lost a column since":                       30370869935241,
		"a picked deletion from a table that only the source has renamed":     30370869935257,
		"a value that came with its column, in a deleted row":                 30370869935415,
		"a picked deletion of a row without a key that has moved and changed": 31524570819899,
		"a deletion beside an edit, after a picked rename of the table":       116018800716807,
		"a picked row that its branch has deleted, and a renamed column":      116018800717677,
		"a row without a key that a picked edit has brought":                  116018800717902,
		"a row that a merge by cell has brought together with its deletion":   116018800718814,
		"a picked backfill of a row that a choice has brought back":           31524570819774,
		"a row that one branch has kept by choice, and two have deleted":      254798035013811,
		"a picked deletion of a row that the source has renumbered in place":  207777171889105,
		"a bill for a customer whom a rebase has renumbered in place":         65546919787540,
		"a deletion of a row that a merge has renamed and edited at once":     65546919787927,
		"a migration that runs again after a choice has given it up":          65546919788197,
		"a row without a key that both sides have kept against one deletion":  174596265349814,
		"a picked deletion with a choice, and of a row that arrives later":    213842543674106,
		"a deleted and edited row, whose rowid another one has got":           152376279930178,
		"a rebase of a new row onto its picked backfill":                      152376279931686,
		"a new cell in a row without a key that has moved and changed":        152376279932140,
		"an edit of a row that a choice has replaced, after a rebase":         152376279933573,
		"a picked rename of a column that the target has never had":           240988260224980,
		"a choice of their row, when they have renumbered ours":               240988260225737,
		"a choice of our row, when they have renumbered another one of ours":  240988260225752,
		"crosswise merges of a file with a full-text index":                   240988260226261,
		"a picked deletion of an edited row that a pick has restated":         273673255653647,
		"a text key on both sides, under the rowid of another row":            273673255653797,
		"a numbered row that both sides have kept against one deletion":       111045971032520,
	})
}

const databaseName = "app"

// newFileStory draws the steps of a history with a tracked file. Step 1 creates the file.
func newFileStory(seed uint64) story {
	random := rand.New(rand.NewPCG(seed, 0))
	random.IntN(2) // the stories of the pinned seeds begin after this draw
	s := story{seed: seed, deployment: inFolder, tracksFile: true}
	s.branches = []string{"main", "one", "two"}[:2+random.IntN(2)]

	for i := range 10 + random.IntN(10) {
		next := step{number: i + 2, branch: oneOf(random, s.branches...)}
		if i > 2 && random.IntN(5) < 2 {
			next.source = oneOf(random, slices.DeleteFunc(slices.Clone(s.branches), func(name string) bool { return name == next.branch })...)
			next.command = oneOf(random, mergeCommand, mergeCommand, mergeCommand, mergeCommand, rebaseCommand, pickCommand)
		}
		if next.command == rebaseCommand && next.branch == "main" {
			next.branch, next.source = next.source, next.branch
		}
		s.steps = append(s.steps, next)
	}
	return s
}

// A fileHistory is a story with a tracked file while it is played.
type fileHistory struct {
	story
	*driver
	app      application
	migrates bool
	churns   bool // most edits insert and delete, so that keys are reused

	state      map[string]fileBranch
	checkedOut string
	written    []*assertion
	numbers    map[string][]string // all rowids that a row has had, by its tag
	unchecked  map[spot]bool       // a choice that holds on one branch only was made about them
	hasCopied  bool                // a cherry-pick, a rebase, a repeated migration or a merge that left commits out has taken place
	hasLeftOut bool                // an earlier merge has left out whole commits
	hasEnded   bool                // the model cannot describe a branch

	counts tally
}

// A fileBranch is a branch as it was last seen.
type fileBranch struct {
	head  objectstore.Hash
	known intentions
	file  fileContent
}

func newFileHistory(s story, d *driver, dir string) *fileHistory {
	h := &fileHistory{
		story: s, driver: d, checkedOut: "main", counts: tally{},
		state: map[string]fileBranch{}, numbers: map[string][]string{}, unchecked: map[spot]bool{},
	}

	// Few tables make it likely that the branches meet in one.
	random := h.randomFor(step{})
	billing := []string{customerTable, billTable}
	all := []string{customerTable, billTable, noteTable, placeTable, logTable}
	h.app = application{dir: dir, tables: oneOf(random, billing, billing, billing, []string{noteTable}, []string{placeTable}, []string{logTable}, all)}
	h.app.autoincrement = random.IntN(3) == 0
	h.app.hasIndexes = random.IntN(2) == 0
	h.migrates = random.IntN(2) == 0
	h.churns = !h.migrates && random.IntN(2) == 0
	return h
}

func (h *fileHistory) randomFor(s step) *rand.Rand {
	return rand.New(rand.NewPCG(h.seed, uint64(s.number)+1))
}

// play plays all steps, and verifies the ledger.
func (h *fileHistory) play() error {
	if err := h.begin(); err != nil {
		return err
	}
	for _, next := range h.steps {
		if h.hasEnded {
			h.counts[endedEarly]++
			break
		}
		if err := h.playStep(next); err != nil {
			return fmt.Errorf("step %d: %w", next.number, err)
		}
	}

	if _, err := h.repo.Verify(h.ctx, audit.Options{Full: true}); err != nil {
		return failf(notVerified, "%v", err)
	}
	return nil
}

func (h *fileHistory) begin() error {
	e := h.newEditor(step{number: 1, branch: "main"})
	e.createTables()
	if err := h.commit(e); err != nil {
		return err
	}

	if h.hasRules {
		if err := h.storeRules(); err != nil {
			return err
		}
	}

	for _, name := range h.branches[1:] {
		if err := h.createBranch(name); err != nil {
			return err
		}
		h.state[name] = h.state["main"]
	}
	return nil
}

func (h *fileHistory) playStep(s step) error {
	h.noteSwitch(s.branch)
	if s.command != "" {
		return h.newExchange(s).play()
	}

	e := h.newEditor(s)
	e.drawEdit()
	if len(e.sql) == 0 {
		return nil
	}
	if h.checkedOut != s.branch {
		if err := h.checkOut(s.branch); err != nil {
			return err
		}
	}
	if h.undoes {
		if err := h.deleteAndUndo(s); err != nil {
			return err
		}
	}
	return h.commit(e)
}

// checkOut switches to a branch, and brings the file to its head.
func (h *fileHistory) checkOut(branch string) error {
	if err := h.repo.Switch(branch); err != nil {
		return err
	}
	h.checkedOut = branch
	return workingcopy.With(h.ctx, h.repo, h.repo.Ledger().Current(), scriptUser{h.driver}, nil, func(s *workingcopy.Set) error {
		_, err := s.Named(databaseName).Follow()
		return err
	})
}

// commit runs the SQL of an edit, and commits the file.
func (h *fileHistory) commit(e *editor) error {
	sql := strings.Join(e.sql, " ")
	h.note("sqlite3 %s %q && aergo track %[1]s # step %[3]d", fileName, sql, e.step)
	file, err := h.app.run(h.ctx, sql)
	if err != nil {
		return err
	}

	if err := h.commitFile(); err != nil {
		return err
	}

	before := h.state[e.branch].head
	h.written = append(h.written, e.asserts...)
	if err := h.record(e.branch, e.known.with(e.intention), file, func(mismatch) bool { return false }); err != nil {
		return err
	}
	if after := h.state[e.branch].head; after != before {
		e.blocks = before.String() + ".." + after.String()
	}
	return nil
}

func (h *fileHistory) commitFile() error {
	submit := func(call repo.Call) (repo.Result, error) { return h.repo.Call(h.ctx, h.key, call) }
	err := workingcopy.With(h.ctx, h.repo, h.repo.Ledger().Current(), scriptUser{h.driver}, nil, func(s *workingcopy.Set) error {
		return s.Track(databaseName, filepath.Join(h.app.dir, fileName), workingcopy.TrackOptions{}, submit)
	})
	if err != nil {
		return failf(refused, "the commit: %v", err)
	}
	return nil
}

// record compares the file of a branch with the intentions that it has received, and notes its new state.
func (h *fileHistory) record(branch string, known intentions, file fileContent, isExpected func(mismatch) bool) error {
	for _, s := range slices.SortedFunc(maps.Keys(file.values), compareSpots) {
		if !h.wasWritten(s, file.values[s]) {
			return failf(misplacedValue, "nobody has written %q to %s", file.values[s], s)
		}
	}

	mismatches := known.mismatches(file)
	for _, m := range mismatches {
		if !h.unchecked[m.spot] && !isExpected(m) {
			return m.failure()
		}
	}
	if len(mismatches) > 0 {
		known = known.with(known.adopt(file, mismatches, h.written))
	}

	for row, number := range file.numbers {
		if !slices.Contains(h.numbers[row], number) {
			h.numbers[row] = append(h.numbers[row], number)
		}
	}
	head, err := h.head(branch)
	h.state[branch] = fileBranch{head, known, file}
	return err
}

func (h *fileHistory) wasWritten(s spot, value string) bool {
	return slices.ContainsFunc(h.written, func(a *assertion) bool { return a.spot == s && a.value == value })
}

// A scriptUser is the workingcopy.User of a script, which is never asked.
type scriptUser struct{ *driver }

func (u scriptUser) Warn(text string)               { u.note("# warning: %q", text) }
func (scriptUser) ConfirmEmptied(_, _ string) error { return nil }

func (scriptUser) AcceptsSuspects(string, []plainrules.Suspect) (bool, error) { return false, nil }
