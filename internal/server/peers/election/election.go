// Package election connects the stake in a ledger's coin with the validators that its directory lists.
//
// Block headers seat validators by stake, but only from among the listed validators and standbys (package quorum). With open elections,
// anybody can stand in the coin. Each validator then computes the next lists from the final state of main, and votes for them in the
// directory (dd.Nominate). The lists also record who sits now, so the right to vote follows the seats.
package election

import (
	"cmp"
	"context"
	"crypto"
	"reflect"
	"slices"
	"time"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/bft/quorum"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

const (
	interval   = 2 * time.Second // between two looks at the stake
	retryDelay = time.Minute     // after a failure
)

// Run votes with a key whenever it belongs to a validator of main and the lists should change, until ctx ends. The key of the node may be
// another one, which makes the blocks of the directory.
func Run(ctx context.Context, node repo.Node, key crypto.Signer, log func(error)) {
	var last *dd.Nominate // it may still be on its way to the directory
	for ; ctx.Err() == nil; notify.Sleep(ctx, interval) {
		vote, err := nextVote(ctx, node.Repository, key)
		if vote != nil && !reflect.DeepEqual(vote, last) {
			if err = cast(ctx, node, key, *vote); err == nil || fault.Is(err, fault.NoChange) || fault.Is(err, fault.StaleBranch) {
				last, err = vote, nil
			}
		}
		if err != nil && ctx.Err() == nil {
			log(err)
			notify.Sleep(ctx, retryDelay)
		}
	}
}

// CheckOpen fails if a ledger must not have open elections.
func CheckOpen(l *ledger.Ledger) error {
	if has, err := l.HasReadRules(); !has {
		return err
	}
	return fault.New(fault.Restricted, "Let an admin name the candidates: aergo branch price main COINS --stake --min-stake 0",
		"a ledger with read rules cannot have open elections, because every candidate reads all of main")
}

// cast applies a vote, or stores it for the producer of the directory.
func cast(ctx context.Context, node repo.Node, key crypto.Signer, vote dd.Nominate) error {
	signed, err := node.Ask(ctx, key, repo.Change{Change: vote}, "")
	if err != nil {
		return err
	}
	answers, err := node.Accept(ctx, signed.Account, []request.Request{signed.Request})
	if err != nil {
		return err
	}
	return answers[0].Err
}

// nextVote returns nil if the key has no vote, or nothing should change.
func nextVote(ctx context.Context, r *repo.Repository, key crypto.Signer) (*dd.Nominate, error) {
	l := r.Ledger()
	directory, err := l.DD().Head()
	if err != nil {
		return nil, err
	}
	if least, err := directory.MinStake(); least == 0 {
		return nil, err
	}
	main, _, err1 := directory.BranchNamed("main")
	voter, err2 := l.AccountFor(key)
	if err := cmp.Or(err1, err2); err != nil || !main.Together() || !slices.Contains(main.Protection.Council, voter) {
		return nil, err
	}
	if err := CheckOpen(l); err != nil {
		return nil, err
	}
	head, err := l.History().ReadHead(l.Store(), main.ID)
	if err != nil {
		return nil, err
	}
	set, ok, err := validatorset.Next(l, main.ID, head)
	if err != nil || !ok || set.Since() != main.Protection.Since { // the handover to the last lists is pending
		return nil, err
	}
	return coin{r, directory, head.ID.String(), main.Price.MinStake}.vote(ctx, set, *main.Protection)
}

// vote returns the lists that follow from the stake, or nil if they are the present ones.
func (c coin) vote(ctx context.Context, set quorum.Set, present dd.Protection) (*dd.Nominate, error) {
	stakes, err := c.stakes(ctx, set.Appointed())
	if err != nil {
		return nil, err
	}
	if slices.ContainsFunc(set.Equivocators, func(a objectstore.Account) bool { return stakes[a] > 0 }) {
		return nil, nil // the coin can punish an equivocator only while it is listed
	}
	standbys, err1 := c.backed(set.Standbys, stakes)
	best, err2 := c.bestCandidate(ctx, set.Appointed())
	if err := cmp.Or(err1, err2); err != nil {
		return nil, err
	}
	vote := dd.Nominate{Since: present.Since}
	if best != nil {
		stakes[best.account] = best.coins
		if standbys = enlist(standbys, best.account, stakes); slices.Contains(standbys, best.account) {
			vote.Descriptor, vote.Address = best.descriptor, best.address
		}
	}
	queue, seats := slices.Concat(set.Members, standbys), len(present.Council)
	if len(queue) < seats {
		return nil, nil
	}
	vote.Validators, vote.Standbys = sorted(queue[:seats]), queue[seats:]
	if slices.Equal(vote.Validators, present.Council) && slices.Equal(sorted(vote.Standbys), sorted(present.Standbys)) {
		return nil, nil
	}
	return &vote, nil
}

func sorted(list []objectstore.Account) []objectstore.Account {
	return slices.Sorted(slices.Values(list))
}

// backed returns the standbys that have the minimum stake, or whom an admin has named.
func (c coin) backed(standbys []objectstore.Account, stakes map[objectstore.Account]uint64) (kept []objectstore.Account, err error) {
	for _, a := range standbys {
		if nominated, err := c.directory.IsNominated(a); err != nil {
			return nil, err
		} else if !nominated || stakes[a] >= c.minStake {
			kept = append(kept, a)
		}
	}
	return kept, nil
}

// enlist adds a standby. If there are too many then, the last of those with the least stake leaves.
func enlist(standbys []objectstore.Account, newcomer objectstore.Account, stakes map[objectstore.Account]uint64) []objectstore.Account {
	if standbys = append(standbys, newcomer); len(standbys) <= dd.MaxStandbys {
		return standbys
	}
	weakest := 0
	for i, a := range standbys {
		if stakes[a] <= stakes[standbys[weakest]] {
			weakest = i
		}
	}
	return slices.Delete(standbys, weakest, weakest+1)
}
