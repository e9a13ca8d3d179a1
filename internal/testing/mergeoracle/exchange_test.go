package mergeoracle

import (
	"fmt"
	"math/rand/v2"
	"slices"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/repo"
)

// An exchange is one merge, pull, rebase, cherry-pick or push, from its start to the check of its result.
type exchange struct {
	*history
	step      step
	random    *rand.Rand
	operation operation

	target, source branch    // before the exchange
	brought        knowledge // all that the source knows, or the unit that is picked

	result    repo.MergeResult
	decisions decisions
}

func (h *history) newExchange(s step) *exchange {
	e := &exchange{history: h, step: s, random: h.randomFor(s), target: h.state[s.branch], source: h.state[s.source]}
	e.brought = e.source.known
	return e
}

// play runs the command of the step, and checks its result. It reports whether the work has arrived.
func (e *exchange) play() (finished bool, err error) {
	s := e.step
	e.operation = operation{command: s.command, revision: s.source, into: s.branch}
	remark := ""
	if s.command == pickCommand {
		picked := e.drawPick()
		if picked == nil {
			return false, nil
		}
		e.operation.revision = e.revisionOf(picked.headBefore, s.source) + ".." + e.revisionOf(picked.headAfter, s.source)
		e.allowOtherOrder(picked)
		e.brought = newKnowledge()
		e.brought.units[picked] = true
		remark = fmt.Sprintf(", picks the blocks of step %d", picked.step)
	}
	e.note("# step %d%s", s.number, remark)
	e.note("%s", e.operation)

	finished, err = e.start()
	if err != nil || !finished {
		return false, err
	}
	if err := e.fetch(s.branch); err != nil {
		return false, err
	}
	return true, e.checkResult()
}

// drawPick returns a unit of the source that the target does not know, or nil.
func (e *exchange) drawPick() *unit {
	candidates := slices.DeleteFunc(e.source.known.inEffect(), func(u *unit) bool {
		return u.branch != e.step.source || e.target.known.knows(u) || e.source.known.hasRulingOn(u)
	})
	if len(candidates) == 0 {
		return nil
	}
	return oneOf(e.random, candidates...)
}

// allowOtherOrder follows a cherry-pick that takes a migration without the rows before it, or a row without the migration before it.
func (e *exchange) allowOtherOrder(picked *unit) {
	picked.filled = slices.DeleteFunc(picked.filled, func(r *row) bool { return !e.target.sheet.hasRow(r) })

	price := e.ids.columns["price"]
	if slices.ContainsFunc(e.target.known.inEffect(), func(u *unit) bool { return u.fills == price }) {
		return
	}
	for _, r := range picked.rows() {
		if r.cents {
			e.blurred = append(e.blurred, slot{r, price, holds})
		}
	}
}

// start runs the operation, and resolves its conflicts. It reports whether the work has arrived.
func (e *exchange) start() (finished bool, err error) {
	previewed := e.random.IntN(8) == 0
	previewStops := false
	if previewed {
		if previewStops, err = e.preview(); err != nil {
			return false, err
		}
	}

	result, err := e.run(e.operation)
	stopped := isStop(result, err)
	if err != nil && !stopped {
		return false, failf(refused, "%v", err)
	}
	if previewed && previewStops != stopped {
		return false, failf(wrongPreview, "the preview stops: %t, the command stops: %t", previewStops, stopped)
	}

	e.result = result
	e.count(stopped)
	if !stopped {
		return true, nil
	}
	return e.handleStop(err)
}

func (e *exchange) preview() (stops bool, err error) {
	dry := e.operation
	dry.dryRun = true
	result, err := e.run(dry)
	stops = isStop(result, err)
	if err != nil && !stops {
		return false, failf(refused, "the preview: %v", err)
	}
	return stops, e.checkUnchanged("the preview")
}

func isStop(result repo.MergeResult, err error) bool {
	if err == nil {
		return len(result.Conflicts) > 0
	}
	return fault.Is(err, fault.ReplayDiffers) || isGuarded(err)
}

// isGuarded reports whether an error is a stop that opens no merge, and advises another command.
func isGuarded(err error) bool {
	return fault.Is(err, fault.RowKeyChanged) || fault.Is(err, fault.NotRebasable)
}

// handleStop checks a stop, and then resolves its conflicts or gives up.
func (e *exchange) handleStop(stop error) (finished bool, err error) {
	if err := e.checkUnchanged("the stop"); err != nil {
		return false, err
	}
	if e.minding && !e.hasReasonToStop() {
		return false, failf(needlessStop, "%s (%v)", describeAll(e.result.Conflicts), stop)
	}

	// A merge that would undo what the source has excluded stops without a conflict, unless that is a whole edit.
	undoesExcluded := e.disagreeOnPayment() || e.sharesIncompleteUnit()
	switch {
	case isGuarded(stop) || undoesExcluded && len(e.result.Conflicts) == 0:
		e.counts[guarded]++
		return false, nil
	case len(e.result.Conflicts) == 0:
		return false, failf(deadEnd, "the stop offers no conflict to resolve: %v", stop)
	case e.random.IntN(10) == 0:
		return false, e.abort()
	}
	return e.resolve()
}

func (e *exchange) abort() error {
	e.note("aergo merge --abort")
	if err := e.replicaOf(e.operation).AbortMerge(e.step.branch); err != nil {
		return failf(deadEnd, "the merge cannot be aborted: %v", err)
	}
	return e.checkUnchanged("the aborted merge")
}

// checkUnchanged fails if the target or the source has another head, or shows other rows.
func (e *exchange) checkUnchanged(cause string) error {
	if err := e.fetch(e.step.branch); err != nil {
		return err
	}
	if err := e.checkBranchUnchanged(e.step.branch, cause); err != nil {
		return err
	}
	if e.step.command == pushCommand {
		return e.checkStillWaits(cause)
	}
	return e.checkBranchUnchanged(e.step.source, cause)
}

func (e *exchange) checkBranchUnchanged(name, cause string) error {
	now, err := e.observe(name)
	if err == nil && !now.isSameAs(e.state[name]) {
		return failf(changedByStop, "%s has changed the branch %s", cause, name)
	}
	return err
}

func (e *exchange) count(stopped bool) {
	if len(e.arriving()) == 0 && !stopped {
		return
	}

	e.counts[exchanges]++
	if e.step.command == pushCommand {
		e.counts[pushes]++
	}
	if !stopped {
		return
	}
	e.counts[stops]++
	if !e.hasReasonToStop() {
		e.counts[needlessStops]++
	}
}

// arriving returns the units that are new to the target.
func (e *exchange) arriving() []*unit {
	return slices.DeleteFunc(e.brought.inEffect(), e.target.known.knows)
}

// disputed returns the units that one side has left out and the other has in effect.
func (e *exchange) disputed() []*unit {
	return slices.DeleteFunc(e.brought.list(), func(u *unit) bool {
		return !e.target.known.knows(u) || e.target.known.units[u] == e.brought.units[u]
	})
}

// sharesIncompleteUnit reports whether both sides have a unit of which one may lack a part. That loss must not spread unasked.
func (e *exchange) sharesIncompleteUnit() bool {
	return slices.ContainsFunc(e.brought.list(), func(u *unit) bool { return u.hasLostPart && e.target.known.knows(u) })
}

// disagreeOnPayment reports whether one side has excluded a payment that the other has made. A merge then may not undo it unasked.
func (e *exchange) disagreeOnPayment() bool {
	return slices.ContainsFunc(e.brought.list(), func(u *unit) bool {
		return u.payment != nil && e.target.known.knows(u) && e.target.bank.has(u.payment) != e.source.bank.has(u.payment)
	})
}

// hasReasonToStop reports whether the intentions of the two sides are not disjoint. A collision that somebody has resolved is no reason.
func (e *exchange) hasReasonToStop() bool {
	if len(e.disputed()) > 0 || e.disagreeOnPayment() {
		return true
	}

	own := slices.DeleteFunc(e.target.known.inEffect(), e.brought.knows)
	for _, theirs := range e.arriving() {
		if slices.ContainsFunc(own, func(ours *unit) bool { return collide(ours, theirs) }) {
			return true
		}
		if e.lacksBasisOf(theirs) {
			return true
		}
	}
	return slices.ContainsFunc(slices.Concat(own, e.arriving()), func(u *unit) bool { return slices.ContainsFunc(u.slots(), e.isBlurred) })
}

// lacksBasisOf reports whether a cherry-pick leaves behind a unit on which the picked one builds.
func (e *exchange) lacksBasisOf(picked *unit) bool {
	if e.step.command != pickCommand {
		return false
	}
	return slices.ContainsFunc(e.source.known.list(), func(earlier *unit) bool {
		isAlike := e.target.known.units[earlier] && !e.target.known.hasRulingOn(earlier)
		return !isAlike && picked.buildsOn(earlier)
	})
}
