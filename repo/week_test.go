package repo_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/change"
	"github.com/aergo-git/aergo-git/merge"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sync"
)

// TestATeamsWeek draws the work of three people, each with a clone, and of the owner, who merges on the server. After each step it checks:
//
//  1. A source that contains the target's head, or all of its calls, gives its own rows, or the merge stops. No call is undone
//     silently. Merges in both directions make two branches equal.
//  2. The preview has the rows that change, and lists each overwritten value that both heads had. A call without an effect is marked.
//  3. A settled conflict stays settled through both kinds of merge, and through a rebase.
//  4. A pushed name means the pushed work, and a deleted one nothing.
//  5. An erasure removes one person from every replica, and changes no other row.
//
// SQLite judges the rows of every call and replay, see week_judge_test.go. AERGO_WEEKS sets the number of
// weeks; make weeks draws 10,000.
func TestATeamsWeek(t *testing.T) {
	t.Parallel()
	weeks := tier.Rounds(1, 5)
	if n, err := strconv.Atoi(os.Getenv("AERGO_WEEKS")); err == nil {
		weeks = n
	}
	manyTimes(t, weeks, func(t *testing.T, seed uint64) {
		if os.Getenv("AERGO_SEED") == "" && soak() == 0 {
			t.Parallel()
		}
		// Package testing keeps a parallel test, and the replicas in its cleanups, until the last week has ended. It drops this inner one.
		t.Run("week", func(t *testing.T) { playWeek(t, seed) })
	})
}

func playWeek(t *testing.T, seed uint64) {
	w := newWeek(t, seed)
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("the week:\n" + strings.Join(w.steps, "\n"))
		}
	})
	for range 30 {
		w.step()
	}
	if seed%8 == 0 {
		w.server.verify()
	}
}

type week struct {
	*testing.T
	rng    *rand.Rand
	server *story
	people []*person
	judge  *weekJudge
	steps  []string
	read   map[replicaBlock]string // the rows that were queried; nil after an erasure, which changes what old blocks show
	// disputed has the calls that were made before a side was chosen in a conflict. The choice may have dropped them.
	disputed map[objectstore.Hash]bool
	revertOf map[objectstore.Hash]objectstore.Hash // the revert of each call's block, by call
	choices  int                                   // how often a side was chosen
	serial   int                                   // makes names and prices unique
}

// A person works in a clone, on two branches.
type person struct {
	*story
	name   string
	client *sync.Client
}

func newWeek(t *testing.T, seed uint64) *week {
	w := &week{T: t, rng: rand.New(rand.NewPCG(seed, 45)), disputed: map[objectstore.Hash]bool{}, read: map[replicaBlock]string{}}
	w.revertOf = map[objectstore.Hash]objectstore.Hash{}
	w.server, w.judge = begin(t, fixed(seed)), newWeekJudge(t)
	w.server.deploy("", "app", weekContract())
	for _, c := range []weekCall{{"join", 1, "Person-1x"}, {"join", 2, "Person-2x"}, {"join", 3, "Person-3x"}, {"order", 1, 1}, {"order", 2, 2}} {
		w.call(w.server, "main", c)
	}
	names := []string{"ben", "cara", "dan"}
	for _, name := range names {
		w.server.grant(dd.Writer, "*", name)
		w.server.grant(dd.Producer, name+"/*", name)
	}
	address := w.server.serve()
	for _, name := range names {
		p := &person{name: name, client: w.server.asks(address, keyOf(name))}
		p.story, _ = w.server.clone(keyOf(name), p.client, repo.FetchOptions{})
		p.branch(name + "/a")
		p.branch(name + "/b")
		w.people = append(w.people, p)
	}
	return w
}

func (w *week) note(format string, args ...any) {
	w.steps = append(w.steps, fmt.Sprintf(format, args...))
}

func (w *week) must(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *week) step() {
	p := w.people[w.rng.IntN(len(w.people))]
	own, other := p.name+"/a", p.name+"/b"
	if w.rng.IntN(4) == 0 {
		own, other = other, own
	}
	kind := repo.MergeOptions{Consistent: w.rng.IntN(4) == 0, NoFF: w.rng.IntN(2) == 0}
	switch n := w.rng.IntN(40); {
	case n < 12:
		w.call(p.story, own, w.drawCall())
		w.call(p.story, own, w.drawCall())
	case n < 18:
		w.call(w.server, "main", w.drawCall())
	case n < 21:
		w.fetch(p)
		w.merge(p.story, "main", own, updating())
		w.land(p, own, kind)
	case n < 24:
		w.fetch(p)
		w.merge(p.story, "main", own, kind)
	case n < 28:
		w.land(p, own, kind)
	case n < 30:
		if w.merge(p.story, own, other, kind) && w.merge(p.story, other, own, repo.MergeOptions{}) {
			w.same("merges in both directions", w.rows(p.story, own), w.rows(p.story, other))
		}
	case n < 32:
		w.fetch(p)
		w.rebase(p, own)
	case n < 34:
		w.settleAndLand(p, own, kind)
	case n < 36:
		w.pick(p, other, own)
	case n < 37:
		w.revert()
	case n < 39:
		w.recreate(p, own)
	default:
		w.erase(p, int64(1+w.rng.IntN(4)))
	}
}

func (w *week) drawCall() weekCall {
	w.serial++
	id := int64(1 + w.rng.IntN(4))
	switch w.rng.IntN(10) {
	case 0:
		return weekCall{"join", id, fmt.Sprintf("Person-%dx", 10+w.serial)}
	case 1:
		return weekCall{"order", id, 1 + w.rng.IntN(3)}
	case 2:
		return weekCall{"confirm", id, 0}
	case 3:
		return weekCall{"tidy", id, 0}
	case 4:
		return weekCall{"leave", id, 0}
	case 5, 6:
		return weekCall{"spend", 1 + id%2, 3 + w.rng.IntN(5)}
	}
	return weekCall{"limit", 1 + id%2, 100 + w.serial}
}

func (w *week) fetch(p *person) {
	w.note("%s: fetch", p.name)
	did, err := p.Fetch(ctx, p.client, repo.FetchOptions{})
	w.must(err)
	w.must(did.Err())
	w.same("main after a fetch", w.rows(p.story, "main"), w.rows(w.server, "main"))
}

// push pushes a name as Repository.Push takes it.
func (w *week) push(p *person, name string) {
	w.note("%s: push %s", p.name, name)
	did, err := p.Push(ctx, p.key, p.client, []string{name}, repo.FetchOptions{})
	w.must(err)
	w.must(did.Err())
	if name, deleted := strings.CutPrefix(name, ":"); deleted && w.server.head(name).Name != "" {
		w.Fatalf("the server still has %s", name)
	} else if name = strings.TrimPrefix(name, "+"); !deleted && w.server.head(name).Head != p.head(name).Head {
		w.Fatalf("%s means other work on the server", name)
	}
}

// land pushes a branch, and lets the owner merge it.
func (w *week) land(p *person, own string, o repo.MergeOptions) bool {
	w.push(p, own)
	return w.merge(w.server, own, "main", o)
}

// merge previews and makes a merge, and settles its conflicts. It returns false if the merge has stopped.
func (w *week) merge(s *story, source, into string, o repo.MergeOptions) bool {
	o.Into, o.Keep = into, true
	w.note("merge %s into %s: consistent %v, no-ff %v, update %v", source, into, o.Consistent, o.NoFF, updates(o))
	from, was := s.head(source), s.head(into)
	before, theirs := w.rows(s, into), w.rows(s, source)
	dry := o
	dry.DryRun = true
	preview, previewErr := s.Merge(ctx, s.key, source, dry)
	m, err := s.Merge(ctx, s.key, source, o)
	chosen := w.hasOpenMerge(s, into)
	if chosen && fault.Is(err, fault.ReplayDiffers) { // a plan reports its open conflicts as an error too, and its preview only lists them
		err = nil
	}
	if s != w.server && slices.ContainsFunc(preview.Proposals, lacksApproval) { // the owner approves by merging
		w.checkAwaitsApproval(s, into, was.Head, preview.Proposals, err)
		return false
	}
	if code(err) != code(previewErr) || len(m.Conflicts) != len(preview.Conflicts) {
		w.Fatalf("the preview gives %v with %d conflicts, and the merge %v with %d", previewErr, len(preview.Conflicts), err, len(m.Conflicts))
	}
	for round := 0; err == nil && len(m.Conflicts) > 0 && round < 5; round++ {
		side := merge.Ours + merge.Side(w.rng.IntN(2))
		w.note("  resolve %s", side)
		w.choices++
		for id := range w.judge.calls {
			w.disputed[id] = true
		}
		m, err = s.Settle(ctx, s.key, into, request.Choice{Take: side, GiveUp: true})
	}
	if err != nil || len(m.Conflicts) > 0 {
		w.stopped(s, into, was.Head, err)
		if chosen {
			w.must(s.AbortMerge(into))
		}
		return false
	}
	w.note("  %s: %d included, %d excluded", m.Kind, m.Included, m.Excluded)
	after := w.rows(s, into)
	if contains, err := s.Ledger().History().IsAncestor(was.Head, from.Head); err != nil || contains && !chosen && was.Head != from.Head {
		w.must(err)
		w.same("the rows of a source that contains the target", after, theirs)
	}
	if !chosen {
		w.checkIdleTarget(s, was.Head, from.Head, after)
		w.checkPreview(s, preview, before, theirs, after)
		w.checkCallsStay(s, was.Head, into, m)
	}
	w.checkReplay(s, m, after)
	return true
}

func lacksApproval(p repo.Proposal) bool { return p.AcceptedBy == "" }

// checkAwaitsApproval checks a writer's merge whose preview lists a proposal without an approval: it must stop, and change nothing. All
// actions of a week are public, so only the rows that an earlier merge of a writer has signed can be proposals.
func (w *week) checkAwaitsApproval(s *story, branch string, head objectstore.Hash, proposals []repo.Proposal, err error) {
	w.Helper()
	w.note("  stopped: %v", err)
	if code(err) != "AG0558" || s.head(branch).Head != head {
		w.Fatalf("%s has moved, or a proposal has not stopped the merge: %v", branch, err)
	}
	for _, p := range proposals {
		if p.IsAction || p.Account == s.Ledger().Owner() {
			w.Fatalf("%s needs no approval, but is a proposal", p.Text)
		}
	}
}

func (w *week) hasOpenMerge(s *story, branch string) bool {
	record, err := s.Ledger().Record(branch)
	w.must(err)
	_, _, isOpen, err := s.Ledger().Opened(record.ID)
	w.must(err)
	return isOpen
}

// stopped checks that an operation has stopped for a reason that users are told of, and has changed nothing.
func (w *week) stopped(s *story, branch string, head objectstore.Hash, err error) {
	w.Helper()
	w.note("  stopped: %v", err)
	reasons := []string{"AG0501", "AG0711", "AG0713", "AG0721", "AG0726", "AG0735", "AG0751", "AG0752"}
	if err != nil && !slices.Contains(reasons, code(err)) && !isErased(err) || s.head(branch).Head != head {
		w.Fatalf("%s has moved, or the reason is unexpected: %v", branch, err)
	}
}

func (w *week) rebase(p *person, own string) bool {
	w.note("rebase %s", own)
	was := p.head(own).Head
	res, err := p.Rebase(ctx, p.key, "main", own, false)
	if err != nil {
		if w.stopped(p.story, own, was, err); code(err) == "AG0726" && !strings.Contains(err.Error(), "conflict") {
			w.Fatalf("a branch of one's own cannot be rebased: %v", err)
		}
		return false
	}
	w.checkCallsStay(p.story, was, own, res.MergeResult)
	w.checkReplay(p.story, res.MergeResult, w.rows(p.story, own))
	return true
}

// settleAndLand makes a conflict with main, and settles it on the branch. Then main moves on, and gets the branch.
func (w *week) settleAndLand(p *person, own string, o repo.MergeOptions) {
	w.serial += 2
	w.call(p.story, own, weekCall{"limit", 3, 100 + w.serial})
	w.call(w.server, "main", weekCall{"limit", 3, 99 + w.serial})
	w.fetch(p)
	const cell = "SELECT most FROM app.person WHERE id = 3"
	if p.query(own, cell) == "" || p.query("main", cell) == "" || !w.merge(p.story, "main", own, repo.MergeOptions{Consistent: true}) {
		return
	}
	settled := p.query(own, cell)
	w.call(w.server, "main", weekCall{"spend", 1, 1})
	if w.fetch(p); w.rng.IntN(2) == 0 && w.rebase(p, own) && p.query(own, cell) != settled {
		w.Fatalf("the rebase has changed the settled value %s", settled)
	}
	if choices := w.choices; w.land(p, own, o) && w.choices == choices && w.server.query("main", cell) != settled {
		w.Fatalf("the merge has changed the settled value %s", settled)
	}
}

func (w *week) pick(p *person, from, into string) {
	w.note("pick the head of %s into %s", from, into)
	was := p.head(into).Head
	m, err := p.CherryPick(ctx, p.key, from, repo.PickOptions{Into: into})
	if err != nil && code(err) != "AG0720" {
		w.stopped(p.story, into, was, err)
	} else if err == nil && !m.Block.IsZero() {
		w.checkReplay(p.story, m, w.rows(p.story, into))
	}
}

func (w *week) revert() {
	w.note("revert the head of main")
	was, earlier := w.server.head("main").Head, w.rows(w.server, "main~1")
	res, err := w.server.Revert(ctx, w.server.key, "main", repo.RevertOptions{Into: "main"})
	if err != nil || res.Block.IsZero() {
		w.stopped(w.server, "main", was, err)
		return
	}
	w.same("the rows after a revert", w.rows(w.server, "main"), earlier)

	reverted, err := w.server.Ledger().Block(was.String())
	w.must(err)
	reverting, err := w.server.Ledger().Block(res.Block.String())
	w.must(err)
	if len(reverting.Calls) != 1 {
		return
	}
	for _, call := range reverted.Calls {
		w.revertOf[call.Transaction] = reverting.Calls[0].Transaction
	}
}

// recreate throws a branch away, and begins it again under the same name.
func (w *week) recreate(p *person, own string) {
	w.note("%s: delete and recreate %s", p.name, own)
	pushed := w.server.head(own).Name != ""
	w.must(p.DeleteBranch(own, true))
	if pushed && w.rng.IntN(2) == 0 {
		w.push(p, ":"+own)
	}
	w.fetch(p)
	p.branch(own)
	w.call(p.story, own, w.drawCall())
	w.push(p, "+"+own)
}

// erase removes a person from main and erases them. The branches of p then take the deletion from main.
func (w *week) erase(p *person, id int64) {
	name := strings.TrimSpace(w.server.query("main", fmt.Sprintf("SELECT name FROM app.person WHERE id = %d", id)))
	if name == "" {
		return
	}
	w.call(w.server, "main", weekCall{"join", id, name}) // entered twice, so it fails
	w.call(w.server, "main", weekCall{"leave", id, 0})
	w.note("erase person %d, %s", id, name)
	before := w.rows(w.server, "main")
	w.read = nil
	key, err := change.StateKey("app", "person", []any{id})
	w.must(err)
	e, err := change.EraseRow(w.server.Ledger(), dd.ReasonSecret, key)
	w.must(err)
	held := e.Check(w.server.Ledger()) != nil
	for _, c := range e.Changes {
		w.must(w.server.Direct(w.server.key, c))
	}
	w.same("main after an erasure", w.rows(w.server, "main"), before)
	if foundIn(w.server, name, held) {
		w.Fatalf("the server still has %s", name)
	}
	w.fetch(p)
	own := p.name + "/a"
	steps := len(w.steps)
	if w.merge(p.story, "main", own, updating()) && len(w.steps) == steps+2 && strings.Contains(w.rows(p.story, own), name) {
		w.Fatalf("the deletion of %s has not reached %s", name, own)
	}
}
