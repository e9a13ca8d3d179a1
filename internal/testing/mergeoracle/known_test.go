package mergeoracle

import (
	"slices"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// These are the histories that the product gets wrong. A history that has passed before may never join them. AERGO_SEED shows the script of an entry.

// knownFailures has the histories of TestMergesLoseNoWork, with what goes wrong in them.
var knownFailures = map[deployment]map[uint64]string{
	onServer: {
		48538066751681: "a push refuses a migration that was made after a fetch",
		8739119469680:  "a push refuses a call about a row that a colleague's choice has brought back with an edit",
	},
	onHost: {
		148424272626427: "a merge back after a migration is refused, as if main had got another block",
		177954110969804: "a migration that somebody has let run twice also converts a later row of main",
	},
}

// knownFileFailures has the histories of tracked files, with what goes wrong in them.
var knownFileFailures = []struct {
	story story
	fault string
}{
	{newFileStory(281216041515939), "after the rename of its table, a row with many edits counts as new, and stays against a deletion"},
	{newFileStoryWithRules(169133448246039), "a choice brings a row with a picked edit, and the pick of its insertion doubles it"},
	{newFileStoryWithRules(169133448246112), "a choice brings a row with a picked child, and a rebase onto its insertion doubles it"},
	{newFileStoryWithRules(48), "a choice brings a row with a picked edit, and a rebase of its picked insertion doubles it"},
	{newFileStoryWithUndos(224240421945820), "a crosswise merge takes a restored row for a new one, and stops without a conflict to resolve"},
}

// knownShopFailures has the histories of TestShopsKeepTheLaws, with the ways in which they fail.
var knownShopFailures = map[uint64]string{
	258308531391717: "merge",                                  // a merge back asks again, after a migration and two changes of one key
	80653657215368:  "merge-source rebase-source push-source", // a row returns by an INSERT, whose trigger assigns a cell
	167132256193289: "reverse pick",                           // a row is lost although its parent stays
	167132256193633: "reverse pick",                           // a value is overwritten without a question
	167132256193988: "merge-source rebase-source push-source", // an edited row is lost without a question
	167132256194939: "reverse pick",                           // a trigger's value reaches another row
	167132256195275: "merge-source rebase-source push-source", // a row is lost although its parent stays
	167132256195800: "reverse pick",                           // a row arrives twice
	167132256196380: "reverse pick",                           // a reference is overwritten without a question
	205198548079652: "reverse pick",                           // a reference is cleared
	205198548080074: "merge-source rebase-source push-source", // a trigger's value reaches another row
	205198548080658: "push",                                   // an edit misses its row
	205198548081101: "merge reverse rebase pick push",         // a trigger overwrites a chosen value
	104844190378912: "pick-source",                            // a row is lost although its parent stays
	104844190380190: "merge rebase push",                      // a trigger overwrites a chosen value
	104844190381269: "merge-source rebase-source push-source", // a chosen value lacks its audit row
	86728314537903:  "merge rebase push",                      // a trigger overwrites a chosen value
	86728314538236:  "reverse-source pick-source",             // a row is lost although its parent stays
	86728314538345:  "merge-source rebase-source push-source", // a row is lost although its parent stays
	86728314539038:  "merge rebase push",                      // an edited row is lost without a question
	86728314539317:  "merge rebase push",                      // a deleted row returns without a question
	86728314540534:  "merge-source rebase-source push-source", // an audit row has no edit
	86728314541362:  "merge-source rebase-source push-source", // a trigger's value reaches another row
	86728314541439:  "merge-source rebase-source push-source", // a row is lost although its parent stays
	86728314541455:  "reverse reverse-source pick",            // a trigger overwrites a chosen value
	231772305621183: "merge-source rebase-source push-source", // a row is lost although its parent stays
}

func (s story) isKnownToFail() bool {
	return !s.tracksFile && knownFailures[s.deployment][s.seed] != ""
}

func (w way) isKnownToFail(seed uint64) bool {
	return slices.Contains(strings.Fields(knownShopFailures[seed]), w.String())
}

func TestKnownFailuresStillFail(t *testing.T) {
	tier.Slow(t)
	o := &oracle{t: t}
	for where, seeds := range knownFailures {
		for seed := range seeds {
			if o.play(where.story(seed)).err == nil {
				t.Errorf("move %d from knownFailures to the rare histories, because it passes", seed)
			}
		}
	}

	for seed := range knownShopFailures {
		o.checkStillFails(seed)
	}
}

func TestKnownFailuresOfFilesStillFail(t *testing.T) {
	tier.Slow(t)
	tier.Needs(t, "sqlite3")
	o := &oracle{t: t}
	for _, known := range knownFileFailures {
		if o.play(known.story).err == nil {
			t.Errorf("move %d from knownFileFailures to the rare histories, because this fault is gone: %s", known.story.seed, known.fault)
		}
	}
}

// checkStillFails ends at the first listed way that fails, to save time. A run of all their seeds compares every way.
func (o *oracle) checkStillFails(seed uint64) {
	for _, w := range ways {
		for _, w.sourceWins = range []bool{false, true} {
			if !w.isKnownToFail(seed) {
				continue
			}
			if o.playShop(newShopStory(seed), w).err != nil {
				return
			}
			o.t.Errorf("remove %s from knownShopFailures[%d], because it passes", w, seed)
		}
	}
}
