package server

import (
	"cmp"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
)

func ActivityCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "activity", Usage: "list or cancel the queries and sessions of the running server", Category: "care", Action: a.Action(runActivity),
		Flags: []ucli.Flag{
			&ucli.Int64Flag{Name: "cancel", Usage: "cancel the query, request or command of session `ID`"},
			&ucli.Int64Flag{Name: "disconnect", Usage: "end session `ID`, and roll back its open transaction"},
		},
		PrintsRows: true, ActsOnServer: true,
		Description: `Lists the SQL connections, HTTP requests and commands of the server that runs in this folder, each
with its running or last query. On a host, the list covers all ledgers. The column seconds is the
time in the present state.`,
	}
}

func runActivity(a *command.Context, c *ucli.Context) error {
	switch {
	case a.Forwarded == nil || a.Forwarded.Activity == nil:
		return fault.New(fault.InvalidArgument, "Run the command in the folder of a running server. To start one: aergo serve", "no server runs in this folder")
	case c.IsSet("cancel") && c.IsSet("disconnect"):
		return fault.New(fault.InvalidArgument, "Give one of them.", "--cancel and --disconnect exclude each other")
	case c.IsSet("cancel"):
		return stopSession(a, c.Int64("cancel"), (*activity.Session).Cancel)
	case c.IsSet("disconnect"):
		return stopSession(a, c.Int64("disconnect"), (*activity.Session).Disconnect)
	}
	return printSessions(a, a.Forwarded.Activity.List()...)
}

func stopSession(a *command.Context, id int64, stop func(s, by *activity.Session)) error {
	s := a.Forwarded.Activity.Find(activity.ID(id))
	if s == nil {
		return fault.New(fault.NoSuchEntry, "To list the sessions: aergo activity", "there is no session %d; it may have ended", id)
	}
	before := s.Info()
	stop(s, activity.From(a.Ctx))
	a.Note("This session was told to stop. A write that it has already submitted may still commit.")
	return printSessions(a, before)
}

func printSessions(a *command.Context, list ...activity.Info) error {
	var rows [][]any
	own := activity.From(a.Ctx).Info().ID
	for _, s := range list {
		if s.ID != own {
			rows = append(rows, []any{int64(s.ID), string(s.Protocol), cmp.Or(s.User, s.Account), s.From, s.Ledger, string(s.State),
				int64(time.Since(s.Since).Seconds()), cmp.Or(s.Query, s.Request)})
		}
	}
	return a.PrintRows([]string{"id", "protocol", "user", "client", "ledger", "state", "seconds", "query"}, rows)
}
