package pgwire

import (
	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fairshare"
	"github.com/aergo-git/aergo-git/internal/server/postgres/pgclient"
)

const (
	defaultSessions = 200
	maxSurplus      = 64
)

// connections are the limits of a server. A client gets at most half of what others leave of each. So a token leaves sessions for the other
// tokens of its address, and an address with many tokens leaves some for other addresses.
type connections struct {
	sessions fairshare.Pool // after the login, by token and address
	sockets  fairshare.Pool // by address
	surplus  fairshare.Pool // by address: further sockets, which can only cancel a query or learn why they are refused
}

func newConnections(sessions int) *connections {
	return &connections{fairshare.Pool{Limit: sessions}, fairshare.Pool{Limit: sessions + sessions/2}, fairshare.Pool{Limit: maxSurplus}}
}

func tooManyConnections(whose string) error {
	return pgclient.NewError("53300", "too many connections "+whose, "Close some, or try again later. The operator can allow more: aergo serve --sql-connections N")
}

// refuseSocket refuses a connection whose address has too many. Drivers show an error only after their first messages.
func (c *session) refuseSocket() error {
	if leave, ok := c.server.connections.surplus.Acquire(c.address); ok {
		defer leave()
		if start, err := c.begin(); start == nil || err != nil {
			return err
		}
	}
	c.server.Gateway.Activity.RefuseConnection(activity.SQLPort, c.address)
	return c.endWith(tooManyConnections("from " + c.address))
}

// acquireSession counts the session of a user who has logged in to the ledger at a place.
func (c *session) acquireSession(place string) (leave func(), err error) {
	pool, who := &c.server.connections.sessions, c.address+" "+place+" "+c.Name
	if !pool.Hold(who, 1) {
		c.server.Gateway.Activity.RefuseConnection(activity.SQLPort, c.address)
		return nil, c.endWith(tooManyConnections("for " + c.Name))
	}
	return func() { pool.Hold(who, -1) }, nil
}
