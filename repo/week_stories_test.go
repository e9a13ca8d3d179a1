package repo_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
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

// The revert makes dan's merge restate main, so it signs the value that cara has chosen. He may not write rows, which makes that a proposal.
func TestAChosenValueThatAWritersMergeRepeatsNeedsTheOwner(t *testing.T) {
	t.Parallel()
	w := newWeek(t, 1)
	cara, dan := w.people[1], w.people[2]
	w.call(cara.story, "cara/a", weekCall{"limit", 3, 102})
	w.call(w.server, "main", weekCall{"limit", 3, 101})
	w.fetch(cara)
	sure(cara.Merge(ctx, cara.key, "main", repo.MergeOptions{Into: "cara/a", Consistent: true, Keep: true}))
	sure(cara.Settle(ctx, cara.key, "cara/a", request.Choice{Take: merge.Theirs}))
	w.call(w.server, "main", weekCall{"spend", 1, 1})
	w.land(cara, "cara/a", repo.MergeOptions{NoFF: true})
	w.call(dan.story, "dan/a", weekCall{"spend", 1, 3})
	w.call(w.server, "main", weekCall{"spend", 1, 5})
	w.revert()
	w.fetch(dan)
	w.merge(dan.story, "main", "dan/a", repo.MergeOptions{})

	_, err := dan.Merge(ctx, dan.key, "dan/a", repo.MergeOptions{Into: "dan/b"})
	if code(err) != "AG0558" || !strings.Contains(fault.Of(err).Next, "must merge it into a shared branch first") {
		t.Fatalf("the merge into dan's other branch: %v", err)
	}

	want := w.rows(dan.story, "dan/a")
	w.land(dan, "dan/a", repo.MergeOptions{})
	w.fetch(dan)
	w.merge(dan.story, "main", "dan/b", repo.MergeOptions{})
	w.same("the rows after the advice of the error", w.rows(dan.story, "dan/b"), want)
	w.server.verify()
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
		279413019769858: "an update runs a deletion again that was given up in a conflict",
		98541347327747:  "a call that reaches main through another branch overwrites a value that its author has not seen",
		175246014783159: "the calls of a reverted merge leave a branch together with their revert",
		60838012609427:  "a merge by cell brings a source that has left out a call together with its revert",
		227012742039437: "a writer's merge signs a chosen value as a proposal, which cannot go to their other branch",
	} {
		t.Run(story, func(t *testing.T) {
			w := newWeek(t, seed)
			for range 30 {
				w.step()
			}
		})
	}
}
