package mergeoracle

import (
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

func TestShopsKeepTheLaws(t *testing.T) {
	tier.Slow(t)
	o := &oracle{t: t, counts: tally{}, failures: map[failureKind]int{}}
	count := historyCount(t, 14, 1)
	forEachSeed(t, count, o.judgeShop)
	o.logCounts(count)
}

// judgeShop joins the branches of a story in each way. If a join asks, it is played once for each side.
func (o *oracle) judgeShop(seed uint64) {
	s := newShopStory(seed)
	var failed []string
	var reported []failureKind
	judge := func(w way, played outcome) {
		kind := kindOf(played.err)
		if kind != "" {
			failed = append(failed, w.String())
		}
		isKnown := w.isKnownToFail(seed) && !playsOneHistory()
		if isKnown || slices.Contains(reported, kind) {
			played.err = nil
		}
		earlier := o.record(played)
		if played.err != nil {
			reported = append(reported, kind)
			o.reportShop(seed, w, played, earlier < maxReports)
		}
	}

	err := o.withShop(s, inFolder, func(h *shopHistory) error {
		play := func(w way) outcome {
			if w.command == pushCommand {
				return o.playShop(s, w)
			}
			return h.join(w)
		}
		for _, w := range ways {
			played := play(w)
			judge(w, played)
			if played.counts[choices] > 0 {
				w.sourceWins = true
				judge(w, play(w))
			}
		}
		_, err := h.repo.Verify(h.ctx, audit.Options{Full: true})
		return err
	})
	if err != nil {
		o.t.Errorf("AERGO_SEED=%d: %v", seed, err)
	}
	if got := strings.Join(failed, " "); got != knownShopFailures[seed] {
		o.t.Errorf("AERGO_SEED=%d fails in the ways %q, but knownShopFailures has %q", seed, got, knownShopFailures[seed])
	}
}

func (o *oracle) reportShop(seed uint64, w way, played outcome, withScript bool) {
	if !withScript {
		o.t.Errorf("AERGO_SEED=%d (%s): %v", seed, w, played.err)
		return
	}
	short := shorten(newShopStory(seed), played, func(s shopStory) outcome { return o.playShop(s, w) })
	o.t.Errorf("AERGO_SEED=%d (%s): %v\nThese commands are enough:\n%s", seed, w, short.err, strings.Join(short.commands, "\n"))
}

// playShop plays one join in a new ledger.
func (o *oracle) playShop(s shopStory, w way) (played outcome) {
	where := inFolder
	if w.command == pushCommand {
		where = onServer
	}
	err := o.withShop(s, where, func(h *shopHistory) error {
		played = h.join(w)
		return played.err
	})
	played.err = err
	return played
}

// withShop calls use with a new ledger that has the edits of a story.
func (o *oracle) withShop(s shopStory, where deployment, use func(*shopHistory) error) error {
	scratch := o.t.TempDir()
	defer os.RemoveAll(scratch)

	h := &shopHistory{driver: newDriver(o.t.Context(), where, scratch)}
	err := h.begin(s)
	if err != nil {
		err = fmt.Errorf("%w\nThe commands were:\n%s", err, strings.Join(h.commands, "\n"))
	} else {
		err = use(h)
	}
	return errors.Join(err, h.close())
}

func (h *shopHistory) join(w way) outcome {
	j := &join{shopHistory: h, way: w, counts: tally{}, leftOut: map[*shopUnit]bool{}, asked: map[field]bool{}, replaced: map[tag]tag{}}
	err := j.play()
	return outcome{commands: h.commands, counts: j.counts, err: err}
}
