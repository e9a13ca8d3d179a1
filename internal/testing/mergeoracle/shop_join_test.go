package mergeoracle

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A way says how the branches a and b are joined. The changes of the source run after those of the target.
type way struct {
	name           string
	command        command
	target, source string
	sourceWins     bool // each choice takes the side of the source, if that is offered
}

var ways = []way{
	{name: "merge", command: mergeCommand, target: "a", source: "b"},
	{name: "reverse", command: mergeCommand, target: "b", source: "a"},
	{name: "rebase", command: rebaseCommand, target: "a", source: "b"},
	{name: "pick", command: pickCommand, target: "b", source: "a"},
	{name: "push", command: pushCommand, target: "a", source: "b"},
}

func (w way) String() string {
	if w.sourceWins {
		return w.name + "-source"
	}
	return w.name
}

// sides returns the names that the conflicts of this way have for the target and the source.
func (w way) sides() (target, source merge.Side) {
	if w.command == rebaseCommand {
		return merge.Theirs, merge.Ours
	}
	return merge.Ours, merge.Theirs
}

// A join brings the two branches of a history together in one way.
type join struct {
	*shopHistory
	way
	operation operation
	counts    tally

	leftOut  map[*shopUnit]bool
	asked    map[field]bool // the cells that conflicts have shown; the tag stands for a whole row
	replaced map[tag]tag    // by the rows that have lost a choice between two rows with one key, those that have won

	// leavesDeleted tells that a person has accepted a parent without the rows that were deleted with it.
	leavesDeleted bool
}

func (j *join) play() error {
	if len(j.branches[j.source].units) == 0 {
		return nil
	}
	if err := j.prepare(); err != nil {
		return err
	}
	before, err := j.head(j.operation.into)
	if err != nil {
		return err
	}

	j.note("%s", j.operation)
	result, stop := j.run(j.operation)
	if err := j.count(result, stop); err != nil {
		return err
	}
	for isStop(result, stop) || len(result.Conflicts) > 0 {
		if err := j.checkHead(before); err != nil {
			return err
		}
		if isGuarded(stop) && j.counts[choices] == 0 {
			j.counts[guarded]++
			return nil
		}
		choice, isOffered := j.choose(result.Conflicts)
		if !isOffered || j.counts[choices] == maxShopChoices {
			return failf(deadEnd, "no choice resolves: %s (%v)", describeAll(result.Conflicts), stop)
		}
		j.counts[choices]++
		result, stop = j.settle(j.operation, choice)
	}
	if stop != nil {
		return failf(deadEnd, "the choice fails: %v", stop)
	}
	return j.checkResult(result)
}

// maxShopChoices is more than any story of the shop has conflicts.
const maxShopChoices = 20

// prepare gives the join a branch of its own, so that one ledger serves several joins.
func (j *join) prepare() error {
	j.operation = operation{command: j.command, revision: j.source, into: "by-" + j.way.String()}
	start := j.target
	switch j.command {
	case pushCommand:
		j.operation.into = "main"
		return nil
	case rebaseCommand:
		start, j.operation.revision = j.source, j.target
	case pickCommand:
		j.operation.revision = "main.." + j.source
	}
	return j.switchToNew(j.operation.into, start)
}

func (j *join) switchToNew(name, start string) error {
	j.note("aergo switch -c %s %s", name, start)
	_, err := j.repo.CreateBranch(name, start, j.key, false)
	return err
}

// count counts the first response to the command. The join in which the source wins only repeats that.
func (j *join) count(result repo.MergeResult, err error) error {
	stopped := isStop(result, err) || len(result.Conflicts) > 0
	if err != nil && !stopped {
		return failf(refused, "%v", err)
	}
	if j.sourceWins {
		return nil
	}

	j.counts[exchanges]++
	if !stopped {
		return nil
	}
	j.counts[stops]++
	if j.expectation().hasCollision() {
		return nil
	}
	j.counts[needlessStops]++
	if os.Getenv("AERGO_NEEDLESS") != "" || slices.ContainsFunc(result.Conflicts, isFoundByCheck) {
		return failf(needlessStop, "%s (%v)", describeAll(result.Conflicts), err)
	}
	return nil
}

// isFoundByCheck reports whether the check of the laws has made the conflict. Without a collision, either the check or the planner is wrong.
func isFoundByCheck(c repo.Conflict) bool { return strings.Contains(c.Text, "would break law") }

func (j *join) checkHead(before objectstore.Hash) error {
	if err := j.fetch(j.operation.into); err != nil {
		return err
	}
	now, err := j.head(j.operation.into)
	if err == nil && now != before {
		return failf(changedByStop, "the head has moved, although conflicts are open")
	}
	return err
}

// choose settles the first conflict that offers a choice.
func (j *join) choose(conflicts []repo.Conflict) (_ request.Choice, isOffered bool) {
	for _, c := range conflicts {
		side, sideOfSource := j.sides()
		if j.sourceWins && (len(c.Unit) == 0 || c.MayAccept()) {
			side = sideOfSource
		}
		choice, ok, err := c.Choose(side, nil)
		if err != nil || !ok {
			continue
		}

		j.note("# conflict: %s", strings.Join(strings.Fields(describe(c)), " "))
		if len(c.Unit) > 0 {
			j.noteUnit(c, side == sideOfSource)
			return choice, true
		}
		j.note("aergo resolve '%s' --%s", choice, side)
		for _, shown := range conflicts { // one choice may settle several
			j.noteAsked(shown)
			j.noteReplaced(shown, side)
		}
		return choice, true
	}
	return request.Choice{}, false
}

func (j *join) noteUnit(c repo.Conflict, isAccepted bool) {
	flag := "--leave-out"
	if isAccepted {
		flag = "--accept"
		j.leavesDeleted = j.leavesDeleted || strings.Contains(c.IfAccepted, "leave these rows deleted")
	}
	j.note(`aergo resolve %s $(aergo conflicts | awk '$1 == "transaction" { print $2; exit }')`, flag)

	for _, call := range c.Unit {
		u := j.units[call.Transaction]
		j.leftOut[u] = !isAccepted
		if u != nil && isAccepted {
			for _, row := range u.uses {
				j.asked[field{row, "tag"}] = true
			}
		}
	}
}

// noteAsked notes the rows that a conflict shows. A cell does not show its row, so it is noted in each row that has ever had its key.
func (j *join) noteAsked(c repo.Conflict) {
	if len(c.Key) == 0 {
		return
	}
	column := cmp.Or(firstNameOf(c.Column), "tag")
	shown := slicesx.Map(slices.Concat(c.Ours, c.Theirs), text)
	for _, version := range slices.Concat(j.branches["a"].versions, j.branches["b"].versions) {
		for _, row := range version.rowsOf(c.Table) {
			hasKey := version[field{row, "id"}] == text(c.Key[len(c.Key)-1])
			if column == "tag" && slices.Contains(shown, string(row)) || column != "tag" && hasKey {
				j.asked[field{row, column}] = true
			}
		}
	}
}

// noteReplaced notes the row that a choice gives up, if its conflict shows two different rows.
func (j *join) noteReplaced(c repo.Conflict, chosen merge.Side) {
	winner, loser := tagIn(c.Table, c.Ours), tagIn(c.Table, c.Theirs)
	if chosen == merge.Theirs {
		winner, loser = loser, winner
	}
	if winner != "" && loser != "" && winner != loser {
		j.replaced[loser] = winner
	}
}

// tagIn returns the tag among the cells of a row, or "".
func tagIn(table string, cells []any) tag {
	for _, cell := range cells {
		if value := text(cell); strings.HasPrefix(value, table+"-") {
			return tag(value)
		}
	}
	return ""
}

func (j *join) checkResult(result repo.MergeResult) error {
	if err := j.fetch(j.operation.into); err != nil {
		return err
	}
	got, err := j.readShop(j.operation.into)
	if err != nil {
		return err
	}

	expected := j.expectation()
	expected.overwritten = result.Overwritten
	if err := expected.check(got); err != nil {
		return fmt.Errorf("%w\nThe result is:\n%s", err, got)
	}
	return j.checkRepetition(got)
}

// checkRepetition merges again, and merges back. A choice in a cherry-pick, or about a unit, holds only on its own branch.
func (j *join) checkRepetition(joined shop) error {
	if j.command == pickCommand && j.counts[choices] > 0 {
		return nil
	}
	again := j.operation
	if j.command == pickCommand {
		again.command, again.revision = mergeCommand, j.source
	}
	if err := j.checkQuiet(again, joined); err != nil {
		return err
	}
	if j.command == pushCommand || len(j.leftOut) > 0 {
		return nil
	}

	back := operation{command: mergeCommand, revision: again.into, into: again.into + "-back"}
	if err := j.switchToNew(back.into, again.revision); err != nil {
		return err
	}
	if err := j.checkQuiet(back, joined); err != nil {
		return err
	}
	return j.checkChoicesHold(again, joined)
}

// checkChoicesHold merges back into a branch that has got unrelated work. That may stop, but not undo a choice.
func (j *join) checkChoicesHold(forth operation, joined shop) error {
	if j.counts[choices] == 0 {
		return nil
	}
	back := operation{command: mergeCommand, revision: forth.into, into: forth.into + "-later"}
	if err := j.switchToNew(back.into, forth.revision); err != nil {
		return err
	}
	if err := j.runSQL(back.into, []string{"CREATE TABLE aside.note (id INTEGER PRIMARY KEY)"}); err != nil {
		return err
	}

	j.note("%s", back)
	result, err := j.run(back)
	if isStop(result, err) || len(result.Conflicts) > 0 {
		return nil
	}
	if err != nil {
		return failf(refused, "%v", err)
	}

	got, err := j.readShop(back.into)
	if err != nil {
		return err
	}
	for f := range j.asked {
		isUndone := got[f] != joined[f] || f.column == "tag" && got[field{f.row, "id"}] != joined[field{f.row, "id"}]
		if isUndone {
			return failf(wrongChoice, "%s is no longer as chosen. The join gave:\n%sThe last command gives:\n%s", f, joined, got)
		}
	}
	return j.expectation().checkTotals(got)
}

// checkQuiet fails unless an operation gives the joined rows without a question.
func (j *join) checkQuiet(o operation, joined shop) error {
	j.note("%s", o)
	result, err := j.run(o)
	if err != nil || len(result.Conflicts) > 0 {
		return failf(askedAgain, "%s (%v)", describeAll(result.Conflicts), err)
	}
	if err := j.fetch(o.into); err != nil {
		return err
	}
	got, err := j.readShop(o.into)
	if err != nil {
		return err
	}
	if got.String() != joined.String() {
		return failf(changedAgain, "the join gave:\n%sThe last command gives:\n%s", joined, got)
	}
	return j.expectation().checkTotals(got)
}
