package history

import (
	"encoding/json"
	"errors"
	"strconv"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/notify"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func EventsCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "events", Usage: "show events that contracts emitted", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "since", Usage: "leave out blocks of revision `REV`, or blocks before a time: yesterday, 2026-11-01"},
			&ucli.StringFlag{Name: "at", Usage: "events up to revision `REV`, for instance another branch"},
			&ucli.BoolFlag{Name: "follow", Aliases: []string{"f"}, Usage: "wait for new events"},
		},
		Action: a.Action(runEvents), ShowsWaiting: true,
		PrintsRows: true, Completes: cmdline.Contracts,
		Description: `Prints events, oldest first; --json prints one per line. --follow does not lock the ledger. In SQL,
use events(): docs/reference/history.md`,
	}
}

func runEvents(a *command.Context, c *ucli.Context) error {
	var last [2]any // the transaction and block of the last event
	index := 0
	l := &callLister{
		a: a,
		document: func(row []any) error {
			if index++; last != [2]any(row[3:5]) {
				last, index = [2]any(row[3:5]), 0
			}
			return a.EmitLine(jsonview.EmittedEvent{Contract: row[0].(string), Name: row[1].(string), Fields: json.RawMessage(row[2].(string)), Transaction: row[3].(string), Block: row[4].(string),
				Number: row[5].(int64), Time: jsonview.Time(time.UnixMilli(row[6].(int64))), ID: jsonview.EventID(row[3].(string), index)})
		},
		text: func(row []any) []string {
			return []string{"#" + strconv.FormatInt(row[5].(int64), 10), row[4].(string)[:7], a.Date(time.UnixMilli(row[6].(int64))),
				human.Clean(row[0].(string) + "." + row[1].(string)), fieldsText(row[2].(string))}
		},
	}
	var from, shown objectstore.Hash // the events after from and up to shown are printed already
	if rev := c.String("since"); rev != "" {
		r, err := a.Open()
		if err != nil {
			return err
		}
		if _, before, ok := command.Beginning(r, rev); ok {
			rev = before
		}
		if rev != "" {
			if from, err = r.Ledger().Resolve(rev); err != nil {
				return err
			}
		}
	}
	for {
		head, err := showEvents(a, l, c.String("at"), from, shown)
		if !c.Bool("follow") {
			return errors.Join(err, l.close())
		}
		switch {
		case a.Ctx.Err() != nil:
			return l.flush() // an interrupt is the normal end
		case fault.Is(err, fault.LedgerLocked): // another command uses the ledger: try again later
		case err != nil:
			return err
		default:
			from, shown = head, head
		}
		if err := errors.Join(a.Close(), l.flush(), a.FlushMessages()); err != nil { // in this order, so that a slow reader does not keep the ledger open
			return err
		}
		if !notify.Sleep(a.Ctx, followEvery) {
			return nil
		}
	}
}

// followEvery is how often --follow looks for a new head.
const followEvery = 500 * time.Millisecond

// showEvents prints the events of a revision that from does not have, and returns the revision's block. It prints nothing if
// that block equals shown.
func showEvents(a *command.Context, l *callLister, rev string, from, shown objectstore.Hash) (objectstore.Hash, error) {
	r, err := a.Open()
	if err != nil {
		return objectstore.Hash{}, err
	}
	head, err := r.Ledger().Resolve(rev)
	if err != nil || head == shown {
		return head, err
	}
	blocks := ""
	if !from.IsZero() {
		blocks = from.String() + ".."
	}
	if err := noteMissingEvents(a, r, head, blocks); err != nil {
		return head, err
	}
	return head, l.run(head.String(), `SELECT contract, event AS name, fields, tx AS "transaction", block, number, time
		FROM events(?1) ORDER BY number, position, seq`, blocks)
}

// noteMissingEvents says why the events of a range of blocks may be incomplete.
func noteMissingEvents(a *command.Context, r *repo.Repository, head objectstore.Hash, blocks string) (err error) {
	rows, err := r.Query(a.Ctx, head.String(), "SELECT block FROM log(?1) WHERE transactions > 0", blocks)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	for rows.Next() {
		id, err := objectstore.ParseHash(rows.Values()[0].(string))
		if err != nil {
			return err
		}
		b, err := r.Ledger().History().Read(id)
		if err != nil {
			return err
		}
		missing, err := r.Ledger().MissingEvents(b)
		if err != nil {
			return err
		}
		for _, reason := range missing {
			a.Warn("Events may be missing: %s.", reason)
		}
	}
	return rows.Err()
}
