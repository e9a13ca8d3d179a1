package pgclient

import (
	"context"
	"errors"

	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
)

// maxSavepoints is how many savepoints a transaction has at once.
const maxSavepoints = 10_000

// Control runs a statement that controls the transaction.
func (c *Client) Control(ctx context.Context, tag string, st sqlsession.Statement, args ...any) (*Result, error) {
	if st.Kind == sqlsession.Savepoint && c.SQL.Savepoints() == maxSavepoints {
		return nil, NewError("53200", "the transaction has too many savepoints", "RELEASE some of them.")
	}
	res, err := c.SQL.Run(ctx, c.Target(), st, args...)
	switch {
	case errors.Is(err, sqlsession.ErrNoTransaction):
		c.Warn("25P01", "there is no transaction in progress")
	case errors.Is(err, sqlsession.ErrInTransaction): // as in PostgreSQL, its modes take effect
		c.Warn("25001", "there is already a transaction in progress")
		st.Kind = sqlsession.SetTransaction
		return c.Control(ctx, tag, st)
	case err != nil:
		return nil, err
	}
	if res.RolledBack {
		tag = "ROLLBACK"
	}
	if st.Kind == sqlsession.Commit || st.Kind == sqlsession.Rollback {
		c.ended(tag == "COMMIT")
	}
	return Tag(tag), nil
}

// EndBatch commits the writes of a batch: of a simple query, or of the messages up to a Sync.
func (c *Client) EndBatch() error {
	err := c.SQL.EndBatch(c.Target())
	if err == nil && !c.SQL.InTransaction() {
		c.ended(true)
	}
	return err
}

// Abort fails the transaction or the batch after an error.
func (c *Client) Abort() {
	if c.SQL.Fail(); c.SQL.Savepoints() == 0 {
		c.ended(false)
	}
}

// ended closes what belongs to a transaction. A cursor WITH HOLD stays open if its transaction commits.
func (c *Client) ended(committed bool) {
	if !c.SQL.InTransaction() { // otherwise a portal reports that the transaction has failed
		c.Peer.ClosePortals()
	}
	c.closeCursorsIf(func(a *Cursor) bool {
		a.held = a.held || a.hold && committed
		return !a.held
	})
	c.Dialect.Ended(committed)
}
