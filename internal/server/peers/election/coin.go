package election

import (
	"context"
	"fmt"
	"slices"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// coin reads the ledger's coin at one revision, by its READONLY actions staked and candidates.
type coin struct {
	repo      *repo.Repository
	directory dd.State
	revision  string
	minStake  uint64
}

// candidate is a server that stands for election.
type candidate struct {
	account    objectstore.Account
	descriptor []byte
	address    string
	coins      uint64
	problem    error // why it cannot be listed
}

// call runs an action whose rows must have a number of columns.
func (c coin) call(ctx context.Context, action string, args map[string]any, columns int) ([][]any, error) {
	name, owner := c.directory.Coin()
	receipt, err := c.repo.CallReadOnly(ctx, c.revision, owner, repo.Call{Contract: name, Action: action, Args: args})
	if err == nil && len(receipt.Rows) > 0 && len(receipt.Columns) != columns {
		err = fault.New(fault.CoinUnusable, "Compare it with the template: aergo contract new coin", "it returns %d columns, not %d", len(receipt.Columns), columns)
	}
	if err != nil {
		return nil, fmt.Errorf("%s.%s: %w", name, action, err)
	}
	return receipt.Rows, nil
}

// amount counts all but a positive integer as no stake, as the ranking in a block does.
func amount(value any) uint64 {
	coins, _ := value.(int64)
	return uint64(max(coins, 0))
}

func (c coin) stakes(ctx context.Context, accounts []objectstore.Account) (map[objectstore.Account]uint64, error) {
	stakes := map[objectstore.Account]uint64{}
	for _, a := range accounts {
		rows, err := c.call(ctx, "staked", map[string]any{"producer": string(a)}, 1)
		if err != nil {
			return nil, err
		}
		if len(rows) > 0 {
			stakes[a] = amount(rows[0][0])
		}
	}
	return stakes, nil
}

// candidates returns the servers that stand and have the minimum stake, the highest stake first.
func (c coin) candidates(ctx context.Context) (list []candidate, err error) {
	rows, err := c.call(ctx, "candidates", map[string]any{"least": int64(c.minStake)}, 4)
	for _, row := range rows {
		k := candidate{account: objectstore.Account(fmt.Sprint(row[0])), address: fmt.Sprint(row[2]), coins: amount(row[3])}
		descriptor, account, err := keys.Descriptor(fmt.Sprint(row[1]))
		if k.descriptor = descriptor; err != nil || account != k.account {
			k.problem = fault.New(fault.InvalidValue, "", "the key that it has given is not the public key of its account")
		} else if _, k.problem = c.directory.Candidate(descriptor, k.address); k.problem != nil && fault.Of(k.problem) == nil {
			return nil, k.problem
		}
		list = append(list, k)
	}
	return list, err
}

// bestCandidate returns the valid candidate with the most stake that is not listed, or nil.
func (c coin) bestCandidate(ctx context.Context, listed []objectstore.Account) (*candidate, error) {
	list, err := c.candidates(ctx)
	for _, k := range list {
		if k.problem == nil && !slices.Contains(listed, k.account) {
			return &k, nil
		}
	}
	return nil, err
}
