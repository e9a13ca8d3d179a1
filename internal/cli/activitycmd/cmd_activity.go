// Package activitycmd has the command with which an operator lists and cancels the sessions of a running server.
package activitycmd

import (
	"cmp"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
)

// Env is what the command needs from the program. Outside a server, it has only a Printer.
type Env struct {
	*render.Printer
	Sessions *activity.Tracker
	Own      *activity.Session // of the command itself
}

// Command returns aergo activity.
func (e Env) Command() *ucli.Command {
	return &ucli.Command{
		Name: "activity", Usage: "list or cancel the queries and sessions of the running server", Category: "care", Action: e.run,
		Flags: []ucli.Flag{
			&ucli.Int64Flag{Name: "cancel", Usage: "cancel the query, request or command of session `ID`"},
			&ucli.Int64Flag{Name: "disconnect", Usage: "end session `ID`, and roll back its open transaction"},
		},
	}
}

func (e Env) run(c *ucli.Context) error {
	switch {
	case e.Sessions == nil:
		return fault.New(fault.InvalidArgument, "Run the command in the folder of a running server. To start one: aergo serve", "no server runs in this folder")
	case c.IsSet("cancel") && c.IsSet("disconnect"):
		return fault.New(fault.InvalidArgument, "Give one of them.", "--cancel and --disconnect exclude each other")
	case c.IsSet("cancel"):
		return e.stop(c.Int64("cancel"), (*activity.Session).Cancel)
	case c.IsSet("disconnect"):
		return e.stop(c.Int64("disconnect"), (*activity.Session).Disconnect)
	}
	return e.print(e.Sessions.List()...)
}

func (e Env) stop(id int64, stop func(s, by *activity.Session)) error {
	s := e.Sessions.Find(activity.ID(id))
	if s == nil {
		return fault.New(fault.NoSuchEntry, "To list the sessions: aergo activity", "there is no session %d; it may have ended", id)
	}
	before := s.Info()
	stop(s, e.Own)
	e.Note("This session was told to stop. A write that it has already submitted may still commit.")
	return e.print(before)
}

func (e Env) print(list ...activity.Info) error {
	var rows [][]any
	own := e.Own.Info().ID
	for _, s := range list {
		if s.ID != own {
			rows = append(rows, []any{int64(s.ID), string(s.Protocol), cmp.Or(s.User, s.Account), s.From, s.Ledger, string(s.State),
				int64(time.Since(s.Since).Seconds()), cmp.Or(s.Query, s.Request)})
		}
	}
	return e.PrintRows([]string{"id", "protocol", "user", "client", "ledger", "state", "seconds", "query"}, rows)
}
