package pgclient

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"
	"time"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
)

// StatActivity returns the rows of pg_stat_activity by the names of their columns. A user sees only the sessions of its own token.
// stamp converts a time to a value of the dialect.
func (c *Client) StatActivity(stamp func(time.Time) any) []map[string]any {
	return slicesx.Map(c.Activity.Own(), func(s activity.Info) map[string]any {
		row := map[string]any{
			"datname": cmp.Or(s.Database, c.LedgerName), "pid": int64(s.ID), "usename": s.User, "application_name": validText(s.Application), "backend_type": "client backend",
			"backend_start": stamp(s.Began), "state": string(s.State), "state_change": stamp(s.Since), "query": validText(cmp.Or(s.Query, s.Request)),
		}
		if s.Protocol != activity.SQL {
			row["backend_type"] = string(s.Protocol)
		}
		if address, err := netip.ParseAddr(s.From); err == nil {
			row["client_addr"] = address.String()
		}
		if !s.QueryBegan.IsZero() {
			row["query_start"] = stamp(s.QueryBegan)
		}
		return row
	})
}

func validText(text string) string {
	return strings.ToValidUTF8(strings.ReplaceAll(text, "\x00", "?"), "?")
}

// Signals returns PostgreSQL's functions that stop one of these sessions, by their names. Another user's session looks like none.
func (c *Client) Signals() map[string]func(pid int64) bool {
	signal := func(stop func(s, by *activity.Session)) func(int64) bool {
		return func(pid int64) bool {
			s := c.Activity.FindOwn(activity.ID(pid))
			if s == nil {
				c.Warn("01000", fmt.Sprintf("PID %d is not a session of %s", pid, c.Name))
				return false
			}
			stop(s, c.Activity)
			return true
		}
	}
	return map[string]func(int64) bool{"pg_cancel_backend": signal((*activity.Session).Cancel), "pg_terminate_backend": signal((*activity.Session).Disconnect)}
}
