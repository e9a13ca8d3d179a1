package data

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/activity"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/hosts"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/rights"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/sqlsession"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func SQLCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "sql", Usage: "open an SQL shell, or run statements", ArgsUsage: "[SQL…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read at revision `REV`: eu, v1, 51d7a0e, main~3, #12, @2026-11-01T12:00"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "use branch `B` for queries and calls, not the current one"},
			&ucli.BoolFlag{Name: "keep-going", Usage: "continue after an error; the exit status is that of the first error"},
		},
		Action:   a.Action(runSql),
		Everyday: 7, TakesMessage: true, PrintsRows: true, Requestable: true,
		Copies: cmdline.Follow, OutlivesInterrupt: true,
		ExtraArgument: func(*ucli.Context) error {
			return fault.New(fault.InvalidArgument, `aergo sql "SELECT …" · aergo sql < QUERY.sql`, "aergo sql takes its statements as one argument: put them in quotes")
		},
		GasAdvice: "change fewer rows at a time, for example with a range of keys in WHERE; or put the statement into an action, which can get up to " +
			strconv.Itoa(sqlcontract.MaxGas) + " gas: aergo call CONTRACT.ACTION --gas N",
		Description: `In the SQL shell, statements end with a semicolon, .help lists the shell's commands, and Ctrl-C
cancels a query. An idle shell does not lock the ledger.

INSERT, UPDATE and DELETE are signed with your key and checked by the contract. They are allowed
for the contract's owner and for roles that the contract names. CREATE, ALTER and DROP deploy a new
contract version. CALL shop.sell(sku => 'tea', n => 2) runs an action. Statements between BEGIN and
COMMIT form one transaction.

On a terminal, an UPDATE or DELETE without WHERE on the main branch of a served or published ledger
asks first, unless you add --yes.

Without a terminal, aergo sql reads standard input and stops at the first error.`,
	}
}

// sqlRun is one run of aergo sql. It signs and prints what the statements of the shell write.
type sqlRun struct {
	*shell.Shell
	a *command.Context
}

func runSql(a *command.Context, c *ucli.Context) error {
	s := sqlRun{&shell.Shell{Printer: &a.Printer, Failed: func(err error) bool { return keepGoing(a, err) }}, a}
	s.Execute = s.runStatement
	defer s.Session.Close()
	s.Open = func(ctx context.Context) (*repo.Repository, error) {
		a.Ctx = ctx // on a terminal each statement has its own
		return a.Open()
	}
	if err := s.SetFormat(c.String("format")); err != nil {
		return err
	}
	if err := s.Start(a.Ctx, c.String("branch"), c.String("at")); err != nil {
		return err
	}
	if sql := strings.Join(c.Args().Slice(), " "); sql != "" {
		return withPullAdvice(a, s.RunScript(a.Ctx, strings.NewReader(sql)))
	}
	if !a.InTerminal {
		return s.RunScript(a.Ctx, a.Stdin)
	}
	ctx, signals, done := command.TakeSignals(a)
	defer done()
	s.Failed = func(err error) bool {
		_ = a.Out.Flush()
		a.Fail(err)
		return true
	}
	return s.RunTerminal(ctx, shell.Terminal{In: a.Stdin, Editor: lineEditor(a), Signals: signals, Release: a.Close})
}

// withPullAdvice adds to the error about an unknown table or column that the host may have it already.
func withPullAdvice(a *command.Context, err error) error {
	isUnknown := fault.Is(err, fault.NoSuchEntry) || fault.Is(err, fault.UnknownName)
	if !isUnknown || a.Repo == nil || !places.Hosted(a) {
		return err
	}
	f := fault.Of(err)
	return fault.New(f.ID, strings.TrimSpace(f.Next+"\nIf a colleague has just added it: aergo pull"), "%w", err)
}

// lineEditor returns an editor for the user's terminal, or nil if that does not support editing.
func lineEditor(a *command.Context) shell.LineEditor {
	if a.Forwarded != nil {
		return a.Forwarded.User.LineEditor()
	}
	return shell.NewLineEditor(a.Stdin, a.OutTerminal, a.Env)
}

// keepGoing prints an error of a script and returns true, if --keep-going is set.
func keepGoing(a *command.Context, err error) bool {
	if !a.Flags.Bool("keep-going") || errors.Is(err, context.Canceled) {
		return false
	}
	_ = a.Out.Flush()
	if status := a.Fail(err); a.Status == 0 {
		a.Status = status
	}
	return true
}

// runStatement runs an SQL statement in the shell's session, and prints its result.
func (s sqlRun) runStatement(ctx context.Context, r *repo.Repository, st sqlsession.Statement) error {
	defer activity.Query(ctx, st.Text)()
	if st.Kind == sqlsession.Call {
		if err := s.findAction(r, st); err != nil {
			return err
		}
	}
	if s.needsNewestBlocks(r, st) {
		if err := rights.RefreshForWrite(s.a); err != nil {
			return err
		}
	}

	t := s.target(r)
	if st.Kind == sqlsession.Query || st.Kind == sqlsession.Call {
		t.Repository = sending.Ahead(s.a, r, t.Revision)
	} else if s.a.HasWaiting(t.Revision) {
		t.Repository = r.Ahead()
	}
	if err := s.confirmWholeWrites(ctx, t, st); err != nil {
		return err
	}

	ctx, endProgress := s.a.ProgressOf(ctx, "rows changed")
	var submitted repo.Result
	t.Submit = func(call repo.Call) (_ repo.Result, err error) {
		endProgress()
		submitted, err = signing.SubmitOrAsk(s.a, r, call)
		if err == nil && st.Kind == sqlsession.Write {
			err = s.noteNoReplay(r, call)
		}
		return submitted, err
	}
	res, err := s.Session.Run(ctx, t, st)
	endProgress()
	switch {
	case err != nil:
		return err
	case res.Unprinted && res.Rows != nil:
		return s.PrintQuery(res.Rows)
	case res.Unprinted && !res.Submitted && !s.Session.InTransaction():
		s.Aside("Nothing has changed.")
	case res.Submitted && !res.Unprinted && st.Kind == sqlsession.Write && !submitted.Transaction.IsZero():
		return s.noteMatched(res, submitted.Changes)
	case res.Submitted: // submit has printed the result
	case res.Rows != nil:
		return s.printRead(res.Rows)
	case st.Kind == sqlsession.Write:
		n, err := res.RowsAffected()
		s.Aside("%s written, not yet committed", human.Plural(n, "row"))
		return err
	case st.Kind == sqlsession.Schema && s.Session.InTransaction():
		s.Aside("Changed, not yet committed.")
	case res.Withheld:
		s.Note("Called, not yet committed. An action returns no rows in a transaction.")
	case st.Kind == sqlsession.Call && s.Session.InTransaction():
		s.Aside("Called, not yet committed.")
	}
	return nil
}

// needsNewestBlocks reports whether a statement must follow a fetch from the host. The directory decides who owns and edits a new table. And
// a write that goes to the host at once may be signed as the rows that it changes here. A COMMIT fetches, and may fail for any block that its
// BEGIN has not seen.
func (s sqlRun) needsNewestBlocks(r *repo.Repository, st sqlsession.Statement) bool {
	if s.Session.InTransaction() || !hosts.Direct(s.a) {
		return false
	}
	if st.Kind != sqlsession.Write && st.Kind != sqlsession.Begin {
		return st.Kind == sqlsession.Schema
	}
	name := cmp.Or(s.Branch, r.Ledger().Current())
	return s.At == "" && !client.Produces(r, s.a.Account(), name)
}

// target tells the session where the shell's statements run.
func (s sqlRun) target(r *repo.Repository) sqlsession.Target {
	t := sqlsession.Target{
		Repository: r, Revision: s.Revision(), Account: s.a.Account(), RowLocks: s.a.LocksRows,
		Alter: func(sql ...string) error {
			return s.alter(r.WithMessage(cmp.Or(s.Session.Message(), s.a.Message)), sql)
		},
		CallReadOnly: func(rev string, call repo.Call) (sqlcontract.Receipt, error) {
			return sqlcontract.Receipt{}, signing.CallReadOnly(s.a, r, rev, call) // it prints the rows
		},
	}
	if s.At != "" {
		t.Unwritable = fault.New(fault.InvalidArgument, ".at now", "the shell shows an older state, %s, but a statement writes at the head of branch %s; return to the head first", s.At, s.Branch)
	}
	return t
}

// findAction fails if a CALL names no action, and suggests a similar name.
func (s sqlRun) findAction(r *repo.Repository, st sqlsession.Statement) error {
	c, err := sqlcontract.ParseCall(st.Text)
	if err == nil {
		_, _, err = s.a.FindAction(r, s.Revision(), c.Contract+"."+c.Action)
	}
	return err
}

// printRead prints the rows of a statement that has only read.
func (s sqlRun) printRead(rows *sqlcontract.Rows) error {
	if err := s.PrintQuery(rows); err != nil {
		return err
	}
	return s.a.CheckQueriedPresent()
}

// noteNoReplay warns if a statement on a contract was signed as its rows, on a branch that is likely to be merged.
func (s sqlRun) noteNoReplay(r *repo.Repository, call repo.Call) error {
	name := cmp.Or(s.Branch, r.Ledger().Current())
	if call.Action != sqlcontract.RowChanges || name == string(branch.Main) {
		return nil
	}
	c, _, err := r.Ledger().Contract(name, call.Contract)
	if fault.Is(err, fault.NotDeployed) { // its deploy waits for a push
		return nil
	}
	if err != nil {
		return fmt.Errorf("the statement was submitted, but its contract cannot be read: %w", err)
	}
	if c.Plain() == nil {
		s.Note("A merge brings these values, but cannot run the statement again. So it misses the rows that others add or change meanwhile.")
	}
	return nil
}

// noteMatched says how many rows a committed statement has matched, if that is not the number of changed rows that was printed.
func (s sqlRun) noteMatched(res sqlsession.Result, changes []ledger.RowDiff) error {
	changes = slices.DeleteFunc(slices.Clone(changes), func(d ledger.RowDiff) bool { return sqlcontract.IsFeeTable(d.Table) })
	n, err := res.RowsAffected()
	if err != nil {
		return fmt.Errorf("the statement was submitted, but its rows cannot be counted: %w", err)
	}
	if n != len(changes) {
		s.Note("The statement matched %s.", human.Plural(n, "row"))
	}
	return nil
}

// alter applies CREATE, ALTER and DROP statements to the contract and deploys the result.
func (s sqlRun) alter(r *repo.Repository, statements []string) error {
	r, err := s.a.Present(r, s.Branch)
	if err != nil {
		return err
	}
	d, err := r.Ledger().Alter(s.Branch, sqlcontract.Draft{}, statements...)
	if err != nil {
		return err
	}
	if d.Contract == "" {
		s.Aside("Nothing to do.")
		return nil
	}
	source, err := r.Ledger().SourceToDeploy(d)
	if err != nil {
		return err
	}
	if isNew := d.Replaces == 0; isNew {
		if err := rights.NoteOwnTables(s.a, r.Ledger(), d.Contract); err != nil {
			return err
		}
	}
	return putInForce(s.a, r, d.Contract, s.Branch, source, repo.DeployOptions{Replaces: &d.Replaces}, func() error { return nil }, "")
}
