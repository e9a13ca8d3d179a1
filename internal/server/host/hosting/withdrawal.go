package hosting

import (
	"context"

	"github.com/aergo-git/aergo-git/dd"
	"github.com/aergo-git/aergo-git/request"
)

// Withdrawal is a signed request that takes access away. A host runs it also at a full quota, and in an archived ledger.
type Withdrawal struct {
	Place   string `json:"place"`
	Request []byte `json:"request"`
}

// TakesAccessAway reports whether a change of the directory can be a Withdrawal.
func TakesAccessAway(change dd.Change) bool {
	switch c := change.(type) {
	case dd.Revoke, dd.RevokeKey, dd.SetKeys:
		return true
	case dd.SetVisibility:
		return !c.Public
	case dd.OpenContract:
		return c.Owner == ""
	case dd.SetPeer:
		return c.Off
	case dd.SetToken:
		return len(c.Settings) == 0
	}
	return false
}

// Withdraw sends a request that takes access away.
func (c *Client) Withdraw(ctx context.Context, place string, q request.Request) error {
	data, err := q.Bytes()
	if err != nil {
		return err
	}
	_, err = OpWithdraw.Do(ctx, c, Withdrawal{place, data})
	return err
}
