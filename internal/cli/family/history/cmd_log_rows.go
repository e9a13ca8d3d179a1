package history

import (
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger/history"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

// withQualifiedTable adds the contract to a table that the arguments of log name without it. A revision of that name comes first.
func withQualifiedTable(r *repo.Repository, args []string) ([]string, error) {
	i := slices.IndexFunc(args, func(arg string) bool { return !strings.HasPrefix(arg, "-") }) // log -5 item
	if i < 0 || strings.Contains(args[i], ".") {
		return args, nil
	}
	if _, err := r.Ledger().Resolve(args[i]); !fault.Is(err, fault.NoSuchObject) {
		return args, nil // the log reports any other error
	}

	table, err := command.OnlyTableNamed(r, args[i], "")
	if err != nil || table == "" {
		return args, err
	}
	return slices.Replace(slices.Clone(args), i, i+1, table), nil
}

// namesTable tells whether the arguments of log name a table: CONTRACT.TABLE [KEY…]. If a revision
// has the same name, the argument means the revision.
func namesTable(a *command.Context, r *repo.Repository, args []string) bool {
	if len(args) == 0 || strings.Contains(args[0], "..") {
		return false
	}
	contract, _, dotted := strings.Cut(args[0], ".")
	if !dotted {
		return false
	}
	if len(args) > 1 {
		return true
	}
	if _, err := r.Ledger().Resolve(args[0]); err == nil {
		return false
	}
	_, err := a.Contract(r, "", contract)
	return err == nil
}

// logRows prints the changes of a table's rows, newest first.
func logRows(a *command.Context, c *ucli.Context, r *repo.Repository, args []string, limit int) error {
	for _, flag := range []string{"graph", "oneline", "all", "stat", "first-parent", "since", "verbose"} {
		if c.IsSet(flag) {
			return fault.New(fault.InvalidArgument, "aergo log "+args[0], "--%s applies to blocks, but %s is a table", flag, args[0])
		}
	}
	contract, table, _ := strings.Cut(args[0], ".")
	key, err := a.KeyBegin(r, "", contract, table, args[1:], false)
	if err != nil {
		return err
	}
	f := logFilter{r: r}
	if who := c.String("author"); who != "" {
		if f.author, err = a.AccountOf(who); err != nil {
			return err
		}
	}
	shown := 0
	err = history.RowLog(a.Ctx, r.Ledger(), "", args[0], key, func(e history.RowEntry) error {
		cause, err := jsonview.CauseWithAuthors(a.Ctx, e)
		if err != nil {
			return err
		}
		if f.author != "" && !involves(cause, f.author) {
			return nil
		}
		if a.JSON {
			if err := a.EmitLine(jsonview.RowChange{Cause: cause, Row: jsonview.Row(e.Change)}); err != nil {
				return err
			}
		} else {
			logRow(a, e, cause.Authors, c.Bool("full-id"))
		}
		if shown++; shown == limit {
			return fault.ErrEnough
		}
		return nil
	})
	if err = fault.Enough(err); err == nil && shown == 0 {
		what := strings.Join(args, " ")
		if c.IsSet("author") {
			what += " by " + human.Clean(c.String("author"))
		}
		a.Say("There is no change of %s in this history.", what)
		if len(args) > 1 {
			a.Next("to list all rows, also those with a key of an earlier version: aergo log %s", args[0])
		}
	}
	return err
}

// involves reports whether an account has signed a change, or has written one of its values.
func involves(cause jsonview.Cause, account objectstore.Account) bool {
	signed := func(c jsonview.Call) bool { return c.Account == string(account) || c.SignedBy == string(account) }
	wrote := func(author jsonview.Author) bool { return signed(author.Call) }
	return signed(cause.Call) || slices.ContainsFunc(cause.Authors, wrote)
}

// logRow prints one change of a row. If a merge has brought it, it names the authors of its values and the merging account.
func logRow(a *command.Context, e history.RowEntry, authors []jsonview.Author, fullID bool) {
	block := e.Block.Short()
	if fullID {
		block = e.Block.String()
	}
	who, call := a.Signer(e.Call.Account, e.Call.SignedBy), jsonview.CallOf(e.Call)
	if len(authors) == 1 {
		call = authors[0].Call
		who = a.SignerOf(call.Account, call.SignedBy) + ", merged by " + who
	}
	a.Say("%s  #%s  %s  %s  %s", a.Paint("33", block), strconv.FormatUint(e.Number, 10), a.Date(e.Time), who, human.Clean(call.Call))
	a.SayMessage("", call.Message)
	a.Say("  %s", a.RowText(e.Change))
	if len(authors) < 2 {
		return
	}
	for _, author := range authors {
		columns := human.Clean(strings.Join(author.Columns, ", "))
		by := a.SignerOf(author.Call.Account, author.Call.SignedBy)
		if author.Call.Transaction == call.Transaction {
			a.Say("    %s by %s, in the merge", columns, by)
			continue
		}
		a.Say("    %s by %s  %s", columns, by, human.Clean(author.Call.Call))
		a.SayMessage("    ", author.Call.Message)
	}
}
