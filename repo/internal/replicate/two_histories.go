package replicate

import (
	"fmt"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo/internal/marks"
	"github.com/aergo-git/aergo-git/sync"
)

// A server that was restored from an older backup may publish other blocks than it had published before. Neither replica can undo a
// published block, so only a new epoch lets the clones follow. A host has a way of its own, see noteHostBranch.

// hasTwoHistories reports whether a fetched head was refused because it lacks blocks of this replica.
func hasTwoHistories(refusal error) bool {
	return fault.Is(refusal, fault.Diverged) || fault.Is(refusal, fault.HeadMovedExternally)
}

// adviseOnTwoHistories gives the refusal of a fetched head the way out, if the producer has published both this head and a block that
// its first-parent history lacks.
func (in *receiver) adviseOnTwoHistories(is *FetchedBranch, h sync.Head) error {
	if !hasTwoHistories(is.Refused) || in.pusher != "" || len(h.Statement) == 0 {
		return nil
	}
	state, err := in.ledger.DD().Head()
	if err != nil {
		return err
	}
	known, isRegistered, err := state.Branch(is.id)
	if err != nil || !isRegistered || known.Together() {
		return err
	}
	published, err := in.publishedBlocks(state, is)
	if err != nil {
		return err
	}

	for _, block := range published {
		isKept, err := ledger.OnLine(in.ledger.History(), block, h.Block)
		if err != nil {
			return err
		}
		if !isKept {
			advice := twoHistoriesAdvice(branch.Name(known.Name), in.ledger.Called(known.Producer))
			if in.bundle {
				advice = "If the bundle is from before the restore of a server, only this branch is refused, and you can merge its others. Otherwise:\n" + advice
			}
			is.Refused = fault.New(fault.Of(is.Refused).ID, advice, "%w", is.Refused)
			return nil
		}
	}
	return nil
}

// publishedBlocks returns blocks of a branch that its producer has published.
// A change of the directory can make the branch drop its published head.
// The block before the dropped ones then stands for that head.
func (in *receiver) publishedBlocks(state dd.State, is *FetchedBranch) (blocks []objectstore.Hash, err error) {
	pins, err := in.ledger.Pins(state, is.id)
	if err != nil {
		return nil, err
	}
	for _, pin := range pins {
		blocks = append(blocks, pin.Block)
	}

	dropped, err := marks.DroppedHeadOf(in.ledger.Store(), is.id)
	if err != nil || dropped.Head.IsZero() {
		return blocks, err
	}
	isKeptPart, err := ledger.Before(in.ledger.History(), is.Before, dropped.Head)
	if err != nil {
		return nil, err
	}
	if isKeptPart {
		blocks = append(blocks, is.Before)
	}
	return blocks, nil
}

// twoHistoriesAdvice begins with a push, because that also returns the lost merges and the lost blocks of the directory.
func twoHistoriesAdvice(name branch.Name, producer string) string {
	return fmt.Sprintf(`Both histories are published, as after a write to a server that was restored from an older backup. To keep the work of both:
1. In the clone with the blocks that the server has lost: aergo branch rescued %[1]s~0, then: aergo push origin rescued
   That push sends the branch, although it prints this error again.
2. An admin, on the server: aergo merge rescued --into %[1]s, then: aergo branch producer %[1]s %[2]s
   Make each call again that the merge lists as excluded, as it does if both histories have generated the same key.
3. In each clone: aergo pull, then: aergo push. A Go program calls DB.Sync in the place of that push.`, name, producer)
}
