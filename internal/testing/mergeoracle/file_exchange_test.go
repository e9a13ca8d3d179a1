package mergeoracle

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"slices"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

// A fileExchange is one merge, rebase or cherry-pick of a tracked file, from its start to the check of its result.
type fileExchange struct {
	*fileHistory
	random    *rand.Rand
	operation operation
	source    string

	target  fileBranch // before the exchange
	brought intentions // all that the source knows, or the commit that is picked

	chosen         []func(spot) bool // the spots about which a person has chosen
	keptRows       []func(spot) bool // the rows that a person has kept beside each other
	kept, rejected []string          // the tokens of the chosen and of the other sides
	dropsParent    bool              // a choice has given up a customer with bills for another one
	hasKeptBoth    bool
	undoesChoice   bool // work has come back that an earlier choice had given up
	leavesOut      bool // a choice has left out whole commits
}

func (h *fileHistory) newExchange(s step) *fileExchange {
	return &fileExchange{
		fileHistory: h, random: h.randomFor(s), source: s.source, target: h.state[s.branch], brought: h.state[s.source].known,
		operation: operation{command: s.command, revision: s.source, into: s.branch},
	}
}

func (e *fileExchange) play() error {
	arriving := e.brought.without(e.target.known)
	if e.operation.command == pickCommand {
		arriving = slices.DeleteFunc(arriving, func(i *intention) bool { return i.branch != e.source || i.blocks == "" })
	}
	if len(arriving) == 0 {
		return nil
	}
	remark := ""
	if e.operation.command == pickCommand {
		picked := oneOf(e.random, arriving...)
		e.operation.revision, e.brought = picked.blocks, intentions{picked}
		remark = fmt.Sprintf(" # the commit of step %d", picked.step)
	}

	e.note("%s%s", e.operation, remark)
	e.counts[exchanges]++
	result, err := e.run(e.operation)
	if isStop(result, err) {
		return e.handleStop(result, err)
	}
	if err != nil {
		return failf(refused, "%v", err)
	}
	return e.checkResult()
}

func (e *fileExchange) handleStop(result repo.MergeResult, stop error) error {
	e.counts[stops]++
	if !e.hasReasonToStop() {
		e.counts[needlessStops]++
		if os.Getenv("AERGO_NEEDLESS") != "" {
			return failf(needlessStop, "%s (%v)", describeAll(result.Conflicts), stop)
		}
	}

	if isGuarded(stop) {
		e.note("# %v", stop)
		e.counts[guarded]++
		return e.checkUnchanged("the stop")
	}
	if len(result.Conflicts) == 0 {
		return failf(deadEnd, "the stop offers no conflict to resolve: %v", stop)
	}
	return e.resolve(result.Conflicts)
}

// resolve makes one random choice after another. A person mostly gives up if whole commits would have to be left out.
func (e *fileExchange) resolve(conflicts []repo.Conflict) error {
	for range maxChoices {
		if err := e.checkUnchanged("a stop"); err != nil {
			return err
		}
		c := oneOf(e.random, conflicts...)
		e.note("# conflict: %s", describe(c))
		givesUp := e.random.IntN(20) == 0 || len(c.Unit) > 0 && e.random.IntN(3) > 0
		if givesUp || !c.Resolvable() {
			return e.abort()
		}

		result, err := e.settle(e.operation, e.choose(c))
		if fault.Is(err, fault.KeyCollision) && e.dropsParent {
			e.counts[orphaning]++
			return e.abort()
		}
		if err != nil && len(result.Conflicts) == 0 {
			return failf(deadEnd, "the choice fails: %v", err)
		}
		e.counts[choices]++
		if conflicts = result.Conflicts; len(conflicts) == 0 {
			return e.checkResult()
		}
	}
	return failf(deadEnd, "%d choices leave the conflicts %s", maxChoices, describeAll(conflicts))
}

func (e *fileExchange) abort() error {
	e.note("aergo merge --abort")
	e.counts[aborted]++
	if err := e.repo.AbortMerge(e.operation.into); err != nil {
		return failf(deadEnd, "the merge cannot be aborted: %v", err)
	}
	return e.checkUnchanged("the aborted merge")
}

// checkUnchanged fails if a branch has another head. The next edit or merge compares the rows.
func (e *fileExchange) checkUnchanged(cause string) error {
	for name, b := range e.state {
		head, err := e.head(name)
		if err != nil {
			return err
		}
		if head != b.head {
			return failf(changedByStop, "%s has changed the branch %s", cause, name)
		}
	}
	return nil
}

func (e *fileExchange) choose(c repo.Conflict) request.Choice {
	if len(c.Unit) > 0 {
		e.note("aergo resolve %s --ours", c.Unit[0].Transaction.Short())
		e.leavesOut = true
		return choiceAbout(c, merge.Ours)
	}

	side := oneOf(e.random, merge.Ours, merge.Theirs)
	here, there := tokensIn(c.Ours), tokensIn(c.Theirs)
	looksAlike := slices.ContainsFunc(here, func(token string) bool { return slices.Contains(there, token) })
	if c.CanKeepBoth() && e.random.IntN(4) > 0 && !looksAlike {
		side = merge.Both
		e.counts[keptBoth]++
		e.hasKeptBoth = true
	}
	e.note("aergo resolve '%s' --%s", strings.TrimSuffix(databaseName+"."+c.Table+"["+text(c.Key[0])+"]."+c.Column, "."), side)

	switch { // a row that the chosen side has under another number stays
	case c.CanKeepBoth() && side == merge.Ours && e.target.file.hasRowWith(there):
		there = nil
	case c.CanKeepBoth() && side == merge.Theirs && e.state[e.source].file.hasRowWith(here):
		here = nil
	}

	switch side {
	case merge.Both:
		e.kept = slices.Concat(e.kept, here, there)
	case merge.Ours:
		e.kept, e.rejected = append(e.kept, here...), append(e.rejected, there...)
	default:
		e.kept, e.rejected = append(e.kept, there...), append(e.rejected, here...)
	}
	if c.CanKeepBoth() && side != merge.Both {
		e.dropsParent = e.dropsParent || slices.ContainsFunc(e.written, func(a *assertion) bool {
			return a.column == parentName && slices.Contains(e.rejected, a.value)
		})
	}
	if !c.Open() { // it overrules the earlier choices about its rows
		e.kept, e.rejected = nil, nil
	}
	if side != merge.Both || c.InBase { // to keep two new rows gives nothing up
		e.chosen = append(e.chosen, e.spotsOf(c))
	} else {
		e.keptRows = append(e.keptRows, e.spotsOf(c))
	}
	return choiceAbout(c, side)
}

// hasRowWith reports whether a file has a row whose tag is among some tokens.
func (f fileContent) hasRowWith(tokens []string) bool {
	return slices.ContainsFunc(tokens, func(token string) bool {
		_, hasRow := f.numbers[token]
		return hasRow
	})
}

func tokensIn(cells []any) []string {
	var tokens []string
	for _, cell := range cells {
		if token, isText := cell.(string); isText {
			tokens = append(tokens, token)
		}
	}
	return tokens
}

// spotsOf returns the spots about which a conflict asks. Its tokens tell the rows, or if it shows none, its key does.
func (e *fileExchange) spotsOf(c repo.Conflict) func(spot) bool {
	if !c.Open() { // a side takes all rows that break a declaration together
		return func(s spot) bool { return s.row != "" && (s.table == identityOf(c.Table) || c.Kind == "foreign key") }
	}

	tokens, rows := tokensIn(slices.Concat(c.Base, c.Ours, c.Theirs)), map[string]bool{}
	for _, a := range e.written {
		hasKey := a.row == text(c.Key[0]) || slices.Contains(e.numbers[a.row], text(c.Key[0]))
		hasToken := a.column != parentName && slices.Contains(tokens, a.value)
		rows[a.row] = rows[a.row] || hasToken || len(tokens) == 0 && hasKey
	}
	return func(s spot) bool {
		return s.table == identityOf(c.Table) && rows[s.row] && (c.Column == "" || s.column == identityOf(c.Column))
	}
}

func (e *fileExchange) isChosen(s spot) bool {
	return e.leavesOut || slices.ContainsFunc(e.chosen, func(contains func(spot) bool) bool { return contains(s) })
}

func (e *fileExchange) isKept(s spot) bool {
	return slices.ContainsFunc(e.keptRows, func(contains func(spot) bool) bool { return contains(s) })
}

// staysWithKeptChild reports whether a surplus value belongs to a deleted or unpicked row, to which a row refers that a choice has kept.
func (e *fileExchange) staysWithKeptChild(file fileContent, m mismatch) bool {
	isNotPicked := e.operation.command == pickCommand && !e.target.file.has(m.tag())
	if len(m.lacking) > 0 || !isNotPicked && !e.target.known.with(e.brought...).hasRetracted(m.tag(), m.row) {
		return false
	}
	for s, parent := range file.values {
		if s.column == parentName && parent == m.row && (e.isChosen(s.tag()) || e.isKept(s.tag())) {
			return true
		}
	}
	return false
}

// isExpected reports whether a result may depart from the intentions in a spot.
func (e *fileExchange) isExpected(m mismatch) bool {
	switch {
	case e.isChosen(m.spot), e.wasMissedByPick(m):
		return true
	case len(m.lacking) == 0 && (e.isKept(m.spot) || e.wasRemovedBlindly(m) || e.picksDropOfOtherName(m)):
		return true
	case len(m.lacking) == 0 && (e.hasCopied || e.baseHasDeleted(m)) && e.target.known.with(e.brought...).outlivesDeletion(m):
		return true
	case e.mayUndoChoices() && e.target.known.with(e.brought...).onlyChoicesDemand(m):
		e.undoesChoice = true
		return true
	}
	return false
}

// wasMissedByPick reports whether neither side has the value of a backfill, because a cherry-pick has run it without that row.
func (e *fileExchange) wasMissedByPick(m mismatch) bool {
	lacksBackfill := m.surplus == "" && len(m.lacking) == 1 && m.lacking[0].isBackfill
	return lacksBackfill && e.hasCopied && !e.target.file.has(m.spot) && !e.state[e.source].file.has(m.spot)
}

// baseHasDeleted reports whether both sides know one deletion of a row. As in Git, another deletion of it is then no change since the merge base.
func (e *fileExchange) baseHasDeleted(m mismatch) bool {
	shared := e.brought.without(e.brought.without(e.target.known))
	return shared.hasRetracted(m.tag(), m.row)
}

// wasRemovedBlindly reports whether a value is removed only by a cherry-pick that has not found it, and so has done nothing.
func (e *fileExchange) wasRemovedBlindly(m mismatch) bool {
	here, there := e.target.known, e.brought
	if here.hasRetractedBlindly(m.spot, m.surplus) {
		return !there.hasRetracted(m.spot, m.surplus)
	}
	isMerge := e.operation.command != pickCommand
	return isMerge && there.hasRetractedBlindly(m.spot, m.surplus) && !here.hasRetracted(m.spot, m.surplus)
}

// picksDropOfOtherName reports whether a column stays because a cherry-pick drops it under a name that the target has never had.
func (e *fileExchange) picksDropOfOtherName(m mismatch) bool {
	if e.operation.command != pickCommand || !e.brought[0].drops(m.heading()) {
		return false
	}
	after := e.target.known.with(e.brought...)
	return slices.ContainsFunc(e.brought[0].retracts, func(r *retraction) bool {
		return r.of.spot == m.heading() && after.hasRetractedBlindly(r.of.spot, r.of.value)
	})
}

// mayUndoChoices reports whether the merge base may lack work that a choice has given up, or the two sides have chosen independently. That
// work can then come back, as the manual says.
func (e *fileExchange) mayUndoChoices() bool {
	hasChosenHere := slices.ContainsFunc(e.target.known.without(e.brought), (*intention).isChoice)
	hasChosenThere := slices.ContainsFunc(e.brought.without(e.target.known), (*intention).isChoice)
	return e.hasCopied || hasChosenHere && hasChosenThere
}

// hasRenamedEmptyColumn reports whether a column that a file has twice was renamed without a value. A commit shows that as a drop and an addition.
func (e *fileExchange) hasRenamedEmptyColumn(twice spot) bool {
	hasValue := func(a *assertion) bool { return a.row != "" && a.heading() == twice }
	givesValue := func(i *intention) bool { return slices.ContainsFunc(i.asserts, hasValue) }
	renamesEmpty := func(i *intention) bool {
		isRename := i.valueOf(twice) != "" && slices.ContainsFunc(i.retracts, func(r *retraction) bool { return r.of.spot == twice })
		return isRename && !slices.ContainsFunc(i.saw, givesValue)
	}
	return twice.row == "" && slices.ContainsFunc(e.target.known.with(e.brought...), renamesEmpty)
}

// checkResult lets sqlite3 judge the merged file, and compares it with the intentions and the choices.
func (e *fileExchange) checkResult() error {
	if err := e.checkOut(e.operation.into); err != nil {
		return failf(brokenFile, "it cannot be written: %v", err)
	}
	file, err := e.app.run(e.ctx, "")
	if twice, ok := errors.AsType[doubled](err); ok {
		// A cherry-pick may have brought a row with an edit, so that two commits have inserted it, and somebody has chosen to keep both.
		isKeptTwice := e.unchecked[twice.at] && e.hasKeptBoth
		if e.hasEnded = isKeptTwice || e.hasRenamedEmptyColumn(twice.at); e.hasEnded {
			return nil
		}
	}
	if err != nil {
		return err
	}
	if e.leavesOut && e.hasLeftOut { // a merge back asks about single commits, which the model cannot follow
		e.hasEnded = true
		return nil
	}
	e.hasLeftOut = e.hasLeftOut || e.leavesOut
	if err := e.checkChoices(file); err != nil {
		return err
	}

	if e.operation.command == pickCommand { // no merge base records its choices, so a later merge may bring what they have given up
		for _, a := range e.written {
			e.unchecked[a.spot] = e.unchecked[a.spot] || e.isChosen(a.spot)
		}
	}
	if e.leavesOut { // a removal that was left out here may still arrive by another way
		for _, r := range e.brought.without(e.target.known).retractions() {
			e.unchecked[r.of.spot] = true
		}
	}
	e.hasEnded = e.leavesOut && e.operation.command != mergeCommand
	e.hasCopied = e.hasCopied || e.leavesOut || e.operation.command != mergeCommand
	isExpected := func(m mismatch) bool { return e.isExpected(m) || e.staysWithKeptChild(file, m) }
	err = e.record(e.operation.into, e.target.known.with(e.brought...), file, isExpected)
	if e.undoesChoice {
		e.counts[undoneChoices]++
	}
	return err
}

// checkChoices fails unless the file has the chosen sides. In a rebase, later commits may have changed them again.
func (e *fileExchange) checkChoices(file fileContent) error {
	switch {
	case e.operation.command == rebaseCommand:
		return nil
	case e.leavesOut && !maps.Equal(file.values, e.target.file.values):
		return failf(wrongChoice, "the commits were left out, but the file has changed")
	case e.leavesOut:
		return nil
	}

	for _, a := range e.written {
		if a.column == parentName || e.unchecked[a.spot] {
			continue
		}
		isKept, isRejected := slices.Contains(e.kept, a.value), slices.Contains(e.rejected, a.value)
		shown := file.values[a.spot]
		if isKept && !isRejected && shown == "" {
			return failf(wrongChoice, "%s was chosen, but %s is gone", a.value, a.spot)
		}
		if isRejected && !isKept && shown == a.value {
			return failf(wrongChoice, "%s was rejected, but %s shows it", a.value, a.spot)
		}
	}
	return nil
}

// hasReasonToStop reports whether the intentions of the two sides are not disjoint, or have given one number to two rows.
func (e *fileExchange) hasReasonToStop() bool {
	arriving, own := e.brought.without(e.target.known), e.target.known.without(e.brought)
	if e.operation.command == pickCommand {
		own = e.target.known.without(e.state[e.source].known)
		if arriving[0].buildsOnMoreThan(e.target.file) {
			return true
		}
	}

	for _, theirs := range arriving {
		for _, ours := range own {
			if ours.collidesWith(theirs) || e.shareNumber(ours, theirs) {
				return true
			}
		}
		if slices.ContainsFunc(theirs.touched(), func(a *assertion) bool { return e.unchecked[a.spot] }) {
			return true
		}
	}
	return e.operation.command == pickCommand && slices.ContainsFunc(e.target.known, func(i *intention) bool { return e.shareNumber(i, arriving[0]) })
}

// shareNumber reports whether two intentions have inserted different rows with one rowid, to which something may refer.
func (e *fileExchange) shareNumber(a, b *intention) bool {
	for _, here := range a.asserts {
		isHidden := here.table == logTable || here.table == noteTable && !e.app.hasIndexes
		if here.column != tagName || here.row == "" || isHidden {
			continue
		}
		for _, there := range b.asserts {
			isRival := there.heading() == here.heading() && there.row != here.row
			if isRival && slices.ContainsFunc(e.numbers[here.row], func(n string) bool { return slices.Contains(e.numbers[there.row], n) }) {
				return true
			}
		}
	}
	return false
}
