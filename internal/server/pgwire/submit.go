package pgwire

import "github.com/aergo-git/aergo-git/repo"

// commit signs a call with the user's key, and waits for its block.
func (c *session) commit(call repo.Call) (repo.Result, error) { return c.gate.Commit(c.rowsCtx, call) }
