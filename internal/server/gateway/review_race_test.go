package gateway_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/server/host/mergerequest"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// A race is a board on which cat may also decide, so that ann's merge can meet each step of a colleague.
type race struct {
	*board
	opened int // requests
	merged int // each has sold one tea
}

func newRace(t *testing.T) *race {
	tier.Slow(t)
	r := &race{board: newBoard(t)}
	r.ok("shop", "grant", "producer", "--to", "cat")
	return r
}

// next returns ann's merge of a new request that is approved, and a colleague's step beside it.
func (r *race) next(verb string) (merge, other reviewStep) {
	r.opened++
	name := fmt.Sprint("ben/", r.opened)
	r.inClone(r.ben, "pull")
	r.inClone(r.ben, "branch", name)
	r.sellOn(name)
	r.inClone(r.ben, "request", "open", name)
	r.inClone(r.cat, "request", "approve", fmt.Sprint(r.opened))

	merge = reviewStep{by: r.ann, verb: "merge", shown: r.look(r.ann, r.opened)}
	other = reviewStep{by: r.cat, verb: verb, shown: merge.shown}
	if verb == "withdraw" {
		other.by = r.ben
	}
	return merge, other
}

// judge checks the refusals of a merge and of the step beside it against the request and the rows.
func (r *race) judge(verb, ofMerge, ofOther string) {
	r.Helper()
	q := r.look(r.ann, r.opened)
	story := fmt.Sprintf("request %d is %s after a merge (%q) beside %s (%q)", q.Number, q.State, ofMerge, verb, ofOther)
	isMerged := q.State == string(mergerequest.Merged)
	if isMerged {
		r.merged++
	}
	err := r.get(r.Context(), r.ann, "/api/v1/LEDGER/query?sql=SELECT+sku||stock+FROM+shop.item", fmt.Sprint("tea", 100-r.merged))
	if err != nil {
		r.Fatalf("%s, but the rows differ: %v", story, err)
	}

	isListed := slices.ContainsFunc(q.Entries[2:], func(e mergerequest.Entry) bool { return e.Kind != mergerequest.Merged })
	switch {
	case ofMerge == "" && !isMerged, ofMerge != "" && ofOther != "" && verb != "withdraw":
		r.Fatalf("%s: neither has taken effect", story)
	case ofMerge == "" && ofOther == "" && verb != "approve":
		r.Fatalf("%s: both have succeeded", story)
	case ofMerge != "" && isMerged && verb != "withdraw":
		r.Fatalf("%s: the server has not refused the merge", story)
	case ofOther == "" && !isListed:
		r.Fatalf("%s: the step is not listed", story)
	case ofOther != "" && ofOther != fault.MergeRequestClosed && ofOther != fault.RequestDone:
		r.Fatalf("%s: the step has the wrong refusal", story)
	}
}

// interrupted takes a step in the pages, and another one by a command between its checks and its signature.
func (r *race) interrupted(step, by reviewStep) (ofStep, ofOther string) {
	r.beforeSigning = sync.OnceFunc(func() { ofOther = r.stepByCommand(by) })
	ofStep = r.stepByPages(step)
	r.beforeSigning = nil
	return ofStep, ofOther
}

var stepsBesideAMerge = []string{"refuse", "withdraw", "changes", "approve", "unreview"}

func TestAStepThatAMergeOvertakesFails(t *testing.T) {
	r := newRace(t)
	for _, verb := range stepsBesideAMerge {
		merge, other := r.next(verb)
		ofOther, ofMerge := r.interrupted(other, merge)
		r.judge(verb, ofMerge, ofOther)
	}
}

// A merge by its block leaves the request without its last entry.
func TestALateStepDoesNotHideAMerge(t *testing.T) {
	r := newRace(t)
	for _, verb := range []string{"refuse", "withdraw", "changes"} {
		_, other := r.next(verb)
		r.beforeSigning = sync.OnceFunc(func() {
			r.inClone(r.ann, "request", "-o", r.path(verb), "merge", other.shown.Source, "--into", "main")
			r.ok("shop", "submit", r.path(verb), "--yes")
		})
		r.judge(verb, "", r.stepByPages(other))
	}
}

func TestAMergeThatAStepOvertakesIsRefused(t *testing.T) {
	r := newRace(t)
	for _, verb := range []string{"refuse", "withdraw", "changes"} {
		merge, other := r.next(verb)
		ofMerge, ofOther := r.interrupted(merge, other)
		r.judge(verb, ofMerge, ofOther)
		if r.merged > 0 {
			t.Fatalf("the request is merged after the step %s", verb)
		}
	}
}

func TestRandomStepsBesideAMerge(t *testing.T) {
	r := newRace(t)
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	entrances := []entrance{(*board).stepByCommand, (*board).stepByPages, (*board).stepByAPI}
	for range 30 {
		verb := stepsBesideAMerge[random.IntN(4)]
		merge, other := r.next(verb)
		var refusals [2]string
		var running sync.WaitGroup
		for i, step := range []reviewStep{merge, other} {
			through := entrances[random.IntN(len(entrances))]
			if step.verb == "changes" { // the API has no such step
				through = entrances[random.IntN(2)]
			}
			delay := time.Duration(random.IntN(40)) * time.Millisecond
			running.Go(func() {
				time.Sleep(delay)
				refusals[i] = strings.TrimSpace(through(r.board, step))
			})
		}
		running.Wait()
		r.judge(verb, refusals[0], refusals[1])
	}
}
