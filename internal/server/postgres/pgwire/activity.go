package pgwire

import (
	"strings"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

// track reports the statement that a message begins or continues. That statement lasts until the next one, or until the client gets its answers.
func (c *session) track(m pgproto3.FrontendMessage) {
	var st *pgclient.Prepared
	switch m := m.(type) {
	case *pgproto3.Query:
		c.Activity.Begin(m.String)
	case *pgproto3.Bind:
		st, _ = c.Prepared(m.PreparedStatement) // bind reports the error
	case *pgproto3.Execute:
		if p := c.portals[m.Portal]; p != nil && p.st != c.tracked {
			st = p.st
		}
	}
	if st != nil && st.Statement != nil {
		c.tracked = st
		c.Activity.Begin(st.String())
	}
}

// idle sends the buffered answers, after which the session waits for its client.
func (c *session) idle() error {
	_, state := c.status()
	c.tracked = nil
	c.Activity.End()
	c.Activity.Update(func(i *activity.Info) { i.State, i.Since, i.Database = state, time.Now(), c.Database })
	return c.Flush()
}

// status returns the state of the transaction for ReadyForQuery and for pg_stat_activity.
func (c *session) status() (byte, activity.State) {
	switch {
	case c.SQL.Err() != nil:
		return 'E', activity.Aborted
	case c.SQL.InTransaction():
		return 'T', activity.IdleInTransaction
	}
	return 'I', activity.Idle
}

// isRefusal reports whether a SQLSTATE is about a right or a quota.
func isRefusal(state string) bool {
	return state == "42501" || strings.HasPrefix(state, "28") || strings.HasPrefix(state, "53")
}
