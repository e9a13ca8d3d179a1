package mergeoracle

import (
	"math/rand/v2"
	"slices"

	"github.com/aergo-git/aergo-git/ledger"
)

// storyIn returns the story of a seed in a deployment. Where another machine makes the blocks of main, half of the stories are about two
// clones that edit main. The others are those of a folder, and half of these get one round in clones.
func storyIn(where deployment, seed uint64) story {
	s := newStory(seed)
	s.deployment = where
	if where == inFolder {
		return s
	}

	random := rand.New(rand.NewPCG(seed, 1<<32)) // no step has this number
	switch random.IntN(4) {
	case 0:
	case 1:
		at := random.IntN(len(s.steps))
		later := slices.Clone(s.steps[at:])
		s.steps = s.steps[:at]
		s.addRoundInClones(random)
		for _, next := range later {
			s.add(next)
		}
	default:
		s.branches, s.steps = nil, nil
		for range 1 + random.IntN(2) {
			s.addRoundInClones(random)
		}
	}
	return s
}

// addRoundInClones lets two clones edit main, and then push. The second one may fetch in between, and go on editing.
func (s *story) addRoundInClones(random *rand.Rand) {
	s.cloneNames = []string{"ben", "cleo"}
	at := random.IntN(2)
	first, second := s.cloneNames[at], s.cloneNames[1-at]
	addEdits := func(clone string) {
		for range oneOf(random, 1, 1, 2, 2, 3) {
			s.add(step{branch: clone})
		}
	}

	addEdits(first)
	addEdits(second)
	s.add(step{branch: "main", command: pushCommand, source: first})
	if random.IntN(3) == 0 {
		s.add(step{branch: second, command: fetchCommand, source: "main"})
		addEdits(second)
		if random.IntN(2) == 0 {
			s.add(step{branch: "main"})
		}
	}
	s.add(step{branch: "main", command: pushCommand, source: second})
}

// playFetch fetches into a clone, which then shows its waiting work on the new head. No plan has checked that yet. So if the work collides
// with the new blocks, or the clone does not show both, its owner pushes before the next edit.
func (h *history) playFetch(s step) error {
	h.note("# step %d", s.number)
	h.note("aergo fetch")
	if err := h.fetch(s.branch); err != nil {
		return err
	}

	push := step{number: s.number, branch: "main", command: pushCommand, source: s.branch}
	if h.newExchange(push).hasReasonToStop() {
		return h.playPush(push)
	}
	now, err := h.observe(s.branch)
	if err != nil {
		return err
	}
	now.known = h.state["main"].known.with(h.state[s.branch].known)
	if len(differences(now.known, now.sheet)) > 0 {
		return h.playPush(push)
	}

	h.state[s.branch] = now
	return nil
}

// playPush merges the waiting work of a clone into main. Work that stays in the clone is given up.
func (h *history) playPush(s step) error {
	e := h.newExchange(s)
	finished, err := e.play()
	if err != nil || h.beyondModel {
		return err
	}

	if finished {
		if err := e.checkNoEditStays(); err != nil {
			return err
		}
	}
	return h.resetClone(s.source)
}

// checkNoEditStays fails if a push without conflicts has left edits in its clone.
func (e *exchange) checkNoEditStays() error {
	waiting, err := e.waitingTransactions(e.step.source)
	if err != nil {
		return err
	}
	e.noteRestated(waiting)
	waiting = slices.DeleteFunc(waiting, func(t ledger.Body) bool { return e.units[t.Id] != nil && e.units[t.Id].form == asCall })
	if len(waiting) > 0 {
		return failf(deadEnd, "a push has no conflict, but leaves %d transactions in the clone", len(waiting))
	}
	return nil
}

// resetClone gives up what still waits in a clone, which must then show main.
func (h *history) resetClone(clone string) error {
	if err := h.dropWaiting(clone); err != nil {
		return err
	}
	now, err := h.observe(clone)
	if err != nil {
		return err
	}

	main := h.state["main"]
	if !now.isSameAs(main) {
		return failf(staleClone, "after its push, the clone %s does not show main:\n%s", clone, now.sheet.csv())
	}
	h.state[clone] = main
	return nil
}

// checkStillWaits fails if the clone of a push has lost its work. Its rows may differ, because a push fetches.
func (e *exchange) checkStillWaits(cause string) error {
	waiting, err := e.waitingTransactions(e.step.source)
	if err != nil {
		return err
	}
	e.noteRestated(waiting)

	if len(waiting) == 0 && len(e.arriving()) > 0 {
		return failf(changedByStop, "%s has removed the waiting work of %s", cause, e.step.source)
	}
	return nil
}
