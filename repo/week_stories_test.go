package repo_test

import (
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/repo"
)

// pickedEarly makes two calls on ben/b, and picks the second into ben/a.
func pickedEarly(t *testing.T) (*week, *person) {
	w := newWeek(t, 1)
	ben := w.people[0]
	w.call(ben.story, "ben/b", weekCall{"leave", 3, 0})
	w.call(ben.story, "ben/b", weekCall{"limit", 1, 500})
	w.pick(ben, "ben/b", "ben/a")
	return w, ben
}

// The server first gets a block as the source of a cherry-pick, without its parent. Later its branch arrives, and is merged.
func TestMergeBringsTheCallsBeforeAPickedOne(t *testing.T) {
	t.Parallel()
	w, ben := pickedEarly(t)
	w.land(ben, "ben/a", repo.MergeOptions{NoFF: true})
	_, err := w.server.Ledger().History().Number(ben.head("ben/b").Head) // caches what the server knows of the block so far
	w.must(err)
	w.call(ben.story, "ben/b", weekCall{"limit", 2, 600})
	w.land(ben, "ben/b", repo.MergeOptions{})
	w.same("main", w.rows(w.server, "main"), w.rows(ben.story, "ben/b"))
	w.server.verify()
}

func TestPushABranchThatHasAPickBeforeItsSource(t *testing.T) {
	t.Parallel()
	w, ben := pickedEarly(t)
	w.merge(ben.story, "ben/b", "ben/a", repo.MergeOptions{})
	w.push(ben, "ben/a")
	w.fetch(w.people[1])
}

// The rebased call came to ben/a by a merge, so the server needs both that merge and the block of ben/b.
func TestPushARebasedCallOfAnotherBranch(t *testing.T) {
	t.Parallel()
	w := newWeek(t, 1)
	ben := w.people[0]
	w.call(ben.story, "ben/b", weekCall{"limit", 1, 500})
	w.merge(ben.story, "ben/b", "ben/a", repo.MergeOptions{NoFF: true})
	w.call(w.server, "main", weekCall{"spend", 2, 1})
	w.fetch(ben)
	w.rebase(ben, "ben/a")
	w.land(ben, "ben/a", repo.MergeOptions{})
	w.fetch(w.people[1])
	w.people[1].verify()
}

// A revert brings back a value that an open branch has, too. The revert reaches the clone only after that value was erased.
func TestAnOpenBranchKeepsARowUntilItMergesTheDeletion(t *testing.T) {
	t.Parallel()
	w := newWeek(t, 1)
	ben := w.people[0]
	before := w.rows(ben.story, "ben/b")
	w.call(w.server, "main", weekCall{"spend", 2, 6})
	w.revert()
	w.erase(ben, 2)
	w.same("the open branch", w.rows(ben.story, "ben/b"), before)
	w.call(ben.story, "ben/b", weekCall{"spend", 1, 1})
	w.merge(ben.story, "main", "ben/b", updating())
	w.fetch(ben)
	if foundIn(ben.story, "Person-2x", false) {
		t.Error("the clone still has the person")
	}
}

func TestRareWeeks(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	for seed, story := range map[uint64]string{
		165:  "a branch writes a value that was erased from another",
		725:  "a revert would bring an erased person back",
		1086: "a fetched block with erased values has the state of a local head",
		2914: "a rebase loses a call that was excluded on a branch which main has merged",
		3587: "a merge has nothing to bring, but the merge back would give other rows",
		5447: "a merge by cell would undo a call that a rebase of its source has excluded",
		6754: "a rebased branch and its sibling have the same calls in different orders",
		9247: "a rebase loses a call that a merge by cell has brought",

		279368400411644: "a replay would skip a call that a merge by cell has brought, and another branch has excluded",
		214759251183021: "a call is left out whose value somebody had chosen on the source",
		222275308928247: "a merge restates a source that has a merge by cell",
	} {
		t.Run(story, func(t *testing.T) {
			w := newWeek(t, seed)
			for range 30 {
				w.step()
			}
		})
	}
}
