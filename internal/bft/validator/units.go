package validator

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// A unit gets a block of its own, which the other validators check like any other block.
//
// The validator that stores a unit first tries it on the head, outside the rounds. If the unit fails, does not fit a block or takes too
// long, it is refused before any other validator knows it. Otherwise it is forwarded.
//
// A leader runs a unit for at most a quarter of its round, because it must also store and send the block, and the others must run it. If
// that is too short, the leader proposes nothing. The round is then skipped, and later rounds are longer.

const (
	// maxUnitRounds is how long the trial of a unit may take, in RoundTime.
	maxUnitRounds = 4
	// lastUnitSkips is the number of skipped rounds after which a unit gets its last one. There, the leader allows twice the time of a trial.
	lastUnitSkips = 6
	// maxUnitAttempts is how often a leader tries to propose one unit. So a unit cannot delay the rounds for ever.
	maxUnitAttempts = 8
	// resendRounds is the shortest time between two messages with the same unit, in RoundTime.
	resendRounds = 10
)

// ErrUnitLate means that a unit needs more time than it was given.
var ErrUnitLate = errors.New("the unit needs more time")

// UnitTooLarge returns the refusal of a unit that validators cannot put into one block, for a reason.
func UnitTooLarge(reason string) error {
	return fault.New(fault.UnitTooLarge, "Make the change in smaller parts. Or make it on a branch of your own, and merge that: aergo switch -c NAME",
		"nothing was written: a validator set commits this change in one block, and %s", reason)
}

func unitTooSlow() error {
	return UnitTooLarge(fmt.Sprintf("it takes too long: the limit is about %v", maxUnitRounds*RoundTime))
}

// ownRequests has the transactions and units that are stored here for the branch.
type ownRequests struct {
	// calls and units can run now. An account's requests keep their order: a unit waits for all earlier ones, and all later ones wait
	// for it. They are not forwarded before, because a leader may lack the unit.
	calls []sqlcontract.Transaction
	units []request.Step

	waits map[objectstore.Hash]bool // the ids of all
}

// ownRequests reads the stored requests. head is that of the branch.
func (n *node) ownRequests(head objectstore.Hash) (ownRequests, error) {
	steps, err := n.backlog.Requests(n.ledger, n.rec.ID, head)
	if err != nil {
		return ownRequests{}, err
	}
	own := ownRequests{waits: make(map[objectstore.Hash]bool, len(steps))}
	for _, s := range steps {
		own.waits[s.ID] = true
	}

	if steps, err = unblocked(steps); err != nil {
		return ownRequests{}, err
	}
	for _, s := range steps {
		if s.IsUnit {
			own.units = append(own.units, s)
		} else {
			own.calls = append(own.calls, s.Transactions[0])
		}
	}
	return own, nil
}

// unblocked returns for each account its transactions before its first unit, or that unit if there are none.
func unblocked(steps []request.Step) (ready []request.Step, err error) {
	if !slices.ContainsFunc(steps, func(s request.Step) bool { return s.IsUnit }) {
		return steps, nil
	}
	hasEarlier, hasUnit := map[objectstore.Account]bool{}, map[objectstore.Account]bool{}
	for _, s := range steps {
		h, err := sqlcontract.DecodeHeader(s.Transactions[0].Data)
		if err != nil {
			return nil, err
		}
		blocked := hasUnit[h.Account] || s.IsUnit && hasEarlier[h.Account]
		if !blocked {
			ready = append(ready, s)
		}
		hasEarlier[h.Account] = true
		hasUnit[h.Account] = hasUnit[h.Account] || s.IsUnit
	}
	return ready, nil
}

// refreshUnits starts the trial of a new stored unit, and forwards those that have passed theirs.
func (n *node) refreshUnits(ctx context.Context, own []request.Step) error {
	n.units.removeIf(func(u pooledUnit) bool { return u.from == n.account && !slices.ContainsFunc(own, u.is) })
	for id := range n.unitsSentAt {
		if !slices.ContainsFunc(own, func(s request.Step) bool { return s.ID == id }) {
			delete(n.unitsSentAt, id)
		}
	}

	for _, s := range own {
		n.retryLater()
		key := unitKey{s.ID, n.account}
		sentAt, sent := n.unitsSentAt[s.ID]
		mayRepeat := time.Since(sentAt) > resendRounds*RoundTime
		if neverLeads := n.nonMember || n.lost > 0; sent && mayRepeat && neverLeads { // only another trial finds a refusal
			n.units.remove(key)
			delete(n.unitsSentAt, s.ID)
		}

		passed := n.units.has(func(u pooledUnit) bool { return u.unitKey == key })
		if !passed {
			n.startTrial(ctx, pooledUnit{unitKey: key, members: s.Transactions})
		} else if !sent || mayRepeat && !n.forwarded[s.ID] {
			if err := n.forwardUnit(s); err != nil {
				return err
			}
		}
	}
	return nil
}

// forwardUnit sends a unit in a message of its own.
func (n *node) forwardUnit(s request.Step) error {
	q, err := request.OfUnit(s.Transactions)
	if err != nil {
		return err
	}
	data, err := q.Bytes()
	if err != nil {
		return err
	}
	n.sendToSet(-1, envelope{Requests: [][]byte{data}})
	n.forwarded[s.ID], n.unitsSentAt[s.ID] = true, time.Now()
	return nil
}

// startTrial tries a stored unit in the background, unless another trial is running.
func (n *node) startTrial(ctx context.Context, u pooledUnit) {
	if !n.trying.CompareAndSwap(false, true) {
		return
	}
	n.workers.Go(func() {
		err := n.tryUnit(ctx, u)
		n.trying.Store(false)
		if err == nil {
			n.arrived.Send()
		} else if ctx.Err() == nil {
			n.log(fmt.Errorf("the trial of unit %s: %w", u.id.Short(), err))
		}
	})
}

// tryUnit runs a stored unit on the head. Then it refuses the unit, or adds it to the pool.
func (n *node) tryUnit(ctx context.Context, u pooledUnit) error {
	if n.units.has(func(other pooledUnit) bool { return other.unitKey == u.unitKey }) { // its trial has just ended
		return nil
	}
	ran, err := n.repo.RunUnit(ctx, nil, u.members, maxUnitRounds*RoundTime)
	switch {
	case errors.Is(err, ErrUnitLate):
		return n.refuseUnit(u, unitTooSlow())
	case err != nil:
		return err
	case ran.Refused != nil:
		return n.refuseUnit(u, ran.Refused)
	}
	n.units.addOwn(u)
	return nil
}

// refuseUnit forgets a unit that cannot run. A forwarded unit is no reason to refuse a stored request with its id, which may differ.
func (n *node) refuseUnit(u pooledUnit, why error) error {
	n.units.remove(u.unitKey)
	if u.from != n.account {
		return nil
	}
	return n.refuse(map[objectstore.Hash]error{u.id: why})
}

// keepForwardedUnit keeps a unit that another validator has forwarded. Its members are verified when it runs.
func (n *node) keepForwardedUnit(from objectstore.Account, data []byte) error {
	q, err := request.Parse(data)
	if err != nil || q.BranchID() != n.rec.ID {
		return err
	}
	id := q.ID()
	if ran, err := n.ledger.Ran(id, n.rec.ID); err != nil || ran {
		return err
	}
	n.units.addForwarded(pooledUnit{unitKey{id, from}, q.Members(), len(data)})
	return nil
}

// nextUnit returns the unit for a block on parent, if it is a unit's turn. Units alternate with the other requests, except after a
// skipped round: the unit may need the longer round.
func (n *node) nextUnit(parent objectstore.Hash, skipped uint64, othersWait bool) (u pooledUnit, found bool, err error) {
	wasLast := n.unitWasLast.Swap(false)
	if n.units.len() == 0 || wasLast && othersWait && skipped == 0 {
		return u, false, nil
	}
	inParent, err := n.callsIn(parent)
	if err != nil {
		return u, false, err
	}
	u, found = n.units.first(func(u pooledUnit) bool { return !slices.Contains(inParent, u.id) })
	n.unitWasLast.Store(found)
	return u, found, nil
}

// proposeUnit makes the block of a unit, and returns zero if the unit cannot run. It fails with ErrUnitLate if the round is too short.
// skipped is the number of rounds that were skipped since the parent.
func (n *node) proposeUnit(ctx context.Context, bc BlockContext, u pooledUnit, skipped uint64) (made objectstore.Hash, body []byte, err error) {
	if n.units.countAttempt(u.unitKey) >= maxUnitAttempts {
		return made, nil, n.giveUpUnit(u, bc.Parent)
	}

	skipped = min(skipped, lastUnitSkips)
	roundLength := RoundTime << (max(skipped, 1) - 1) // see simplex.Core.roundTimeout
	ran, err := n.repo.RunUnit(ctx, &bc, u.members, roundLength/4)
	switch {
	case errors.Is(err, ErrUnitLate) && skipped == lastUnitSkips:
		return made, nil, n.giveUpUnit(u, bc.Parent)
	case err != nil:
		return made, nil, err
	case ran.Refused != nil && ran.OnHead: // otherwise it was tried on a block that may be replaced
		return made, nil, n.refuseUnit(u, ran.Refused)
	case ran.Block.IsZero():
		return made, nil, nil
	}

	body, err = n.repo.Encode(ctx, ran.Block, bc.Parent)
	if errors.Is(err, ErrTooLarge) {
		return made, nil, n.refuseUnit(u, UnitTooLarge("that block does not fit a message"))
	}
	return ran.Block, body, err
}

// giveUpUnit refuses a unit that the rounds are too short for. It waits while parent is not final, because an ancestor may have the unit.
func (n *node) giveUpUnit(u pooledUnit, parent objectstore.Hash) error {
	n.units.exhaust(u.unitKey)
	head, err := branch.Head(n.ledger.Store(), n.rec.ID)
	if err != nil || head != parent {
		return err
	}
	return n.refuseUnit(u, unitTooSlow())
}

// noteUnitRound notes the current round if a unit waits. If another validator leads the unit's last round, this one will not try it again.
// Otherwise each validator would let the rounds grow anew.
func (n *node) noteUnitRound() {
	u, found := n.units.first(func(pooledUnit) bool { return true })
	if !found || n.lost > 0 {
		return
	}
	round := n.core.Round()
	n.unitRound.Store(round)
	if leads := n.set.Members[n.set.Leader(round)] == n.account; !leads && n.core.Unfinished() >= lastUnitSkips {
		n.units.exhaust(u.unitKey)
	}
}
