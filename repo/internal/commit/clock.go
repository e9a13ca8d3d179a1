package commit

import (
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger/audit"
)

// checkClock refuses to continue after a block whose time is far ahead of this machine's clock.
// Times never decrease, so everybody with a correct clock would refuse the next block.
func checkClock(rec branch.Record, parent branch.Block, now time.Time) error {
	made := time.UnixMilli(parent.Time).UTC()
	if !made.After(now.Add(dd.MaxClockBack * time.Millisecond)) {
		return nil
	}
	return fault.New(fault.ClockSkew, "Compare the clocks. If this machine's clock is wrong, correct it. If it is right, remove the block with aergo undo, and submit its calls again. If the block was published, continue on a new branch that starts before it: aergo branch NAME REV",
		"block %d of branch %s has the time %s, which is ahead of this machine's clock, %s", parent.Number, rec.Name, made.Format("2006-01-02 15:04 UTC"), now.UTC().Format("2006-01-02 15:04 UTC"))
}

// checkSource refuses to merge a block whose time is ahead of this machine's clock and of the
// target. The next blocks of the target could not be earlier, so everybody with a correct clock
// would refuse them.
func checkSource(source, target branch.Block, now time.Time) error {
	made := time.UnixMilli(source.Time).UTC()
	if !made.After(now.Add(audit.HeadAhead)) || source.Time <= target.Time {
		return nil
	}
	return fault.New(fault.ClockSkew, "Compare the clocks. If this machine's clock is wrong, correct it. If it is right, run the calls in a new block: aergo cherry-pick .."+source.ID.Short(),
		"block %s has the time %s, which is ahead of this machine's clock, %s", source.ID.Short(), made.Format("2006-01-02 15:04 UTC"), now.UTC().Format("2006-01-02 15:04 UTC"))
}
