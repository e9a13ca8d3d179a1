package history

import (
	"encoding/json"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func BlameCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "blame", Usage: "show who last wrote each row", ArgsUsage: "TABLE [KEY…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read the rows at revision `REV`"},
		},
		Action: a.InRepo(runBlame), ShowsWaiting: true,
		PrintsRows: true, Completes: cmdline.Table,
		Description: `Lists the most recently changed rows first. KEY selects rows whose key begins with the given values.
A merged row has the block of its merge, and the author, transaction and message of its last value.
TABLE is CONTRACT.TABLE, or only the table's name if no other contract has it.
In SQL, use blame() and history(): docs/reference/history.md`,
	}
}

func runBlame(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	name, err := command.QualifiedTable(r, c.Args().First(), c.String("at"))
	if err != nil {
		return err
	}
	contract, table, _ := strings.Cut(name, ".")
	key, err := a.KeyBegin(r, c.String("at"), contract, table, c.Args().Tail(), false)
	if err != nil {
		return err
	}
	a.NoteBlock(r, c.String("at"))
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

	list, signers := []jsonview.Blame{}, &teamSigners{ledger: r.Ledger(), known: map[string]string{}}
	l := &callLister{
		a: a,
		document: func(row []any) error {
			list = append(list, blameOf(row, signers))
			return nil
		},
		text: func(row []any) []string { return blameLine(a, row, signers) },
	}
	if err := l.run(c.String("at"), "SELECT "+columns+" FROM blame("+marks+")", args...); err != nil {
		return err
	}
	if signers.err != nil {
		return signers.err
	}
	if a.JSON {
		return a.Emit(list)
	}
	return l.close()
}

// blameOf reads a row of the query of blame. A text that is NULL becomes empty.
func blameOf(row []any, signers *teamSigners) jsonview.Blame {
	text := func(i int) string {
		value, _ := row[i].(string)
		return value
	}
	return jsonview.Blame{
		Key: json.RawMessage(text(0)), Number: row[1].(int64), Block: text(2), Time: jsonview.Time(time.UnixMilli(row[3].(int64))),
		Transaction: text(4), Account: text(5), SignedBy: signers.of(text(4), text(5)),
		Author: jsonview.BlameAuthor{Transaction: text(6), Account: text(7), SignedBy: signers.of(text(6), text(7)), Message: text(8)},
	}
}

// blameLine returns the line for a row of the query: the block that brought the row's latest value, and the author of that value.
func blameLine(a *command.Context, row []any, signers *teamSigners) []string {
	b := blameOf(row, signers)
	who := a.SignerOf(b.Author.Account, b.Author.SignedBy)
	if b.Author.Transaction != b.Transaction {
		who += ", merged by " + a.SignerOf(b.Account, b.SignedBy)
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

// teamSigners finds the people who have signed transactions for accounts that the team holds.
type teamSigners struct {
	ledger *ledger.Ledger
	known  map[string]string // by transaction
	err    error             // the first one
}

// of returns the account of the person who has signed a transaction of an account, or "" if that account has signed itself.
func (s *teamSigners) of(transaction, account string) string {
	person, isKnown := s.known[transaction]
	if isKnown || transaction == "" || s.err != nil {
		return person
	}
	person, s.err = s.find(transaction, objectstore.Account(account))
	if person != "" {
		s.known[transaction] = person
	}
	return person
}

func (s *teamSigners) find(transaction string, account objectstore.Account) (string, error) {
	directory, err := s.ledger.DD().Head()
	if err != nil {
		return "", err
	}
	isHeld, err := directory.IsHeldByTeam(account)
	if err != nil || !isHeld {
		return "", err
	}
	id, err := objectstore.ParseHash(transaction)
	if err != nil {
		return "", err
	}
	found, err := s.ledger.Find(id)
	if err != nil {
		return "", err
	}
	person, err := s.ledger.SignedForTeam(found.Block, found.Body)
	return string(person), err
}
