package data

import (
	"cmp"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
)

func QueryCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "query", Usage: "query tables with SQL", ArgsUsage: "[SQL…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read at revision `REV`: eu, v1, 51d7a0e, main~3, #12, @2026-11-01T12:00"},
			signing.ServerFlag(),
		},
		Action:   a.Action(runQuery),
		Everyday: 6, PrintsRows: true,
		Description: `In a query, table item of contract shop is written shop.item, and a query can span contracts.
Without an argument, the SQL is read from standard input.

FROM shop.item AS OF 'REV' reads one table at a different revision.

With --server ADDRESS you need no clone, and you trust that server for the result.`,
	}
}

func runQuery(a *command.Context, c *ucli.Context) (err error) {
	if _, err := a.RowFormat(); err != nil { // check the statement before opening the ledger
		return err
	}
	sql := strings.Join(c.Args().Slice(), " ")
	if sql == "" && !a.InTerminal || sql == "-" {
		if sql, err = a.ReadText("-", command.MaxSource); err != nil {
			return err
		}
	}
	if strings.TrimSpace(sql) == "" {
		return fault.New(fault.InvalidArgument, `aergo query "SELECT * FROM shop.item"`, "query needs an SQL statement")
	}
	if c.IsSet("server") {
		return queryOnServer(a, c, sql)
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	at := c.String("at")
	a.NoteBlock(r, at)
	defer activity.Query(a.Ctx, sql)()
	rows, err := sending.Ahead(a, r, at).Query(a.Ctx, at, sql)
	if begin := strings.ToLower(strings.TrimSpace(sql)); fault.Is(err, fault.InvalidQuery) && !strings.HasPrefix(begin, "select") && !strings.HasPrefix(begin, "with") {
		err = cmp.Or(suggest.ForeignCommand("aergo query", sql), err) // SHOW TABLES, \dt
	}
	if err != nil {
		return suggest.WithDialectAdvice(sql, err)
	}
	if err := a.PrintQuery(rows); err != nil {
		return err
	}
	return a.CheckQueriedPresent()
}
