package cli

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/contractcmd"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/repo"
)

func (a *app) queryCommand() *ucli.Command {
	return &ucli.Command{
		Name: "query", Usage: "query tables with SQL", ArgsUsage: "[SQL…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read at revision `REV`: eu, v1, 51d7a0e, main~3, #12, @2026-11-01T12:00"},
			serverFlag(),
		},
		Action: a.query,
	}
}

func (a *app) query(c *ucli.Context) (err error) {
	if _, err := a.RowFormat(); err != nil { // check the statement before opening the ledger
		return err
	}
	sql := strings.Join(c.Args().Slice(), " ")
	if sql == "" && !a.inTerminal || sql == "-" {
		if sql, err = a.readText("-", contractcmd.MaxSource); err != nil {
			return err
		}
	}
	if strings.TrimSpace(sql) == "" {
		return fault.New(fault.InvalidArgument, `aergo query "SELECT * FROM shop.item"`, "query needs an SQL statement")
	}
	if c.IsSet("server") {
		return a.queryOnServer(c, sql)
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	at := c.String("at")
	a.noteBlock(r, at)
	defer activity.Query(a.ctx, sql)()
	rows, err := a.ahead(r, at).Query(a.ctx, at, sql)
	if begin := strings.ToLower(strings.TrimSpace(sql)); fault.Is(err, fault.InvalidQuery) && !strings.HasPrefix(begin, "select") && !strings.HasPrefix(begin, "with") {
		err = cmp.Or(suggest.ForeignCommand("aergo query", sql), err) // SHOW TABLES, \dt
	}
	if err != nil {
		return suggest.WithDialectAdvice(sql, err)
	}
	return a.PrintQuery(rows)
}

// noteBlock says which block a revision means, if the revision is a time.
func (a *app) noteBlock(r *repo.Repository, rev string) {
	_, when, at := strings.Cut(rev, "@")
	if !at {
		when = rev
	}
	if _, _, err := r.Ledger().Period(when); err != nil {
		return
	}
	if b, err := r.Ledger().Block(rev); err == nil {
		a.Note("As of block %s (number %d, %s).", b.ID.Short(), b.Number, a.Date(b.Time))
	}
}
