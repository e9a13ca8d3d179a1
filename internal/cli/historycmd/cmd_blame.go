package historycmd

import (
	"cmp"
	"encoding/json"
	"errors"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// BlameCommand returns aergo blame.
func (a Env) BlameCommand() *ucli.Command {
	return &ucli.Command{
		Name: "blame", Usage: "show who last wrote each row", ArgsUsage: "CONTRACT.TABLE [KEY…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read the rows at revision `REV`"},
		},
		Action: a.InRepo(a.blame),
	}
}

func (a Env) blame(c *ucli.Context, r *repo.Repository) error {
	name := c.Args().First()
	contract, table, ok := strings.Cut(name, ".")
	if !ok {
		return fault.New(fault.InvalidArgument, "aergo blame "+cmp.Or(TableNamed(r, c.String("at"), name), "CONTRACT.TABLE [KEY…]"), "%q does not name a table: write CONTRACT.TABLE", name)
	}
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

	list := []jsonview.Blame{}
	l := &lister{
		a: a,
		document: func(row []any) error {
			list = append(list, blameOf(row))
			return nil
		},
		text: a.blameLine,
	}
	if err := l.run(c.String("at"), "SELECT "+columns+" FROM blame("+marks+")", args...); err != nil {
		return err
	}
	if a.JSON {
		return a.Emit(list)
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
func (a Env) blameLine(row []any) []string {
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

// lister prints the rows of queries that all have the same columns: as lines for people, in the
// chosen format, or as JSON.
type lister struct {
	a        Env
	document func(row []any) error    // for --json
	text     func(row []any) []string // a line for people, in columns
	rows     *render.RowWriter        // for csv and md; nil before the first query
}

func (l *lister) run(rev, sql string, args ...any) (err error) {
	a := l.a
	format, err := a.RowFormat()
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	rows, err := r.Query(a.Ctx, rev, sql, args...)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, rows.Close()) }()
	if l.rows == nil && (format == "csv" || format == "md") {
		if l.rows, err = a.Rows(rows.Columns()); err != nil {
			return err
		}
	}
	var lines [][]string
	for rows.Next() {
		switch {
		case l.rows != nil:
			err = l.rows.Row(rows.Values())
		case a.JSON:
			err = l.document(rows.Values())
		default:
			if lines = append(lines, l.text(rows.Values())); len(lines) == render.TableSample {
				a.Columns(lines)
				lines = lines[:0]
			}
		}
		if err != nil {
			return err
		}
	}
	a.Columns(lines)
	return rows.Err()
}

func (l *lister) flush() error { return l.a.Out.Flush() }

func (l *lister) close() error {
	if l.rows == nil {
		return nil
	}
	return l.rows.Close()
}

// fieldsText is a JSON object of cells in a line: "sku=tea n=8".
func fieldsText(object string) string {
	d := json.NewDecoder(strings.NewReader(object))
	d.UseNumber()
	var parts []string
	name := ""
	for {
		t, err := d.Token()
		if err != nil {
			return strings.Join(parts, " ")
		}
		switch {
		case t == json.Delim('{') || t == json.Delim('}'):
		case name == "":
			name = t.(string) + "="
		default:
			if n, ok := t.(json.Number); ok {
				t = n.String()
			}
			parts, name = append(parts, human.Clean(name)+human.Cell(t)), ""
		}
	}
}
