package cli

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func blameCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "blame", Usage: "show who last wrote each row", ArgsUsage: "TABLE [KEY…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read the rows at revision `REV`"},
		},
		Action: a.inRepo(runBlame), ShowsWaiting: true,
		PrintsRows: true, Completes: cmdline.Table,
		Description: `Lists the most recently changed rows first. KEY selects rows whose key begins with the given values.
A merged row has the block of its merge, and the author, transaction and message of its last value.
TABLE is CONTRACT.TABLE, or only the table's name if no other contract has it.
In SQL, use blame() and history(): docs/reference/history.md`,
	}
}

func runBlame(a *app, c *ucli.Context, r *repo.Repository) error {
	name, err := qualifiedTable(r, c.Args().First(), c.String("at"))
	if err != nil {
		return err
	}
	contract, table, _ := strings.Cut(name, ".")
	key, err := a.keyBegin(r, c.String("at"), contract, table, c.Args().Tail(), false)
	if err != nil {
		return err
	}
	a.noteBlock(r, c.String("at"))
	args := append([]any{contract + "." + table}, key...)
	marks := "?1"
	for i := range key {
		marks += ", ?" + strconv.Itoa(i+2)
	}
	format, err := a.RowFormat()
	if err != nil {
		return err
	}
	columns := `key, number, block, time, tx AS "transaction", account`
	if format != "csv" && format != "md" {
		columns += ", author_tx, author_account, author_message"
	}

	list := []jsonview.Blame{}
	l := &callLister{
		a: a,
		document: func(row []any) error {
			list = append(list, blameOf(row))
			return nil
		},
		text: func(row []any) []string { return blameLine(a, row) },
	}
	if err := l.run(c.String("at"), "SELECT "+columns+" FROM blame("+marks+")", args...); err != nil {
		return err
	}
	if a.JSON {
		return a.emit(list)
	}
	return l.close()
}

// blameOf reads a row of the query of blame. A text that is NULL becomes empty.
func blameOf(row []any) jsonview.Blame {
	text := func(i int) string {
		value, _ := row[i].(string)
		return value
	}
	return jsonview.Blame{
		Key: json.RawMessage(text(0)), Number: row[1].(int64), Block: text(2), Time: jsonview.Time(time.UnixMilli(row[3].(int64))),
		Transaction: text(4), Account: text(5),
		Author: jsonview.BlameAuthor{Transaction: text(6), Account: text(7), Message: text(8)},
	}
}

// blameLine returns the line for a row of the query: the block that brought the row's latest value, and the author of that value.
func blameLine(a *app, row []any) []string {
	b := blameOf(row)
	who := a.Who(objectstore.Account(b.Author.Account))
	if b.Author.Transaction != b.Transaction {
		who += ", merged by " + a.Who(objectstore.Account(b.Account))
	}
	line := []string{
		fieldsText(string(b.Key)), "#" + strconv.FormatInt(b.Number, 10), shortID(b.Block),
		a.Date(time.UnixMilli(row[3].(int64))), who, shortID(b.Author.Transaction),
	}
	if b.Author.Message != "" {
		line = append(line, human.Subject(b.Author.Message))
	}
	return line
}

func shortID(id string) string { return id[:min(len(id), 7)] }
