package history

import (
	"slices"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/logview"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func LogCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "log", Usage: "list who has changed what, or the changes of rows", ArgsUsage: "[REV|A..B|TABLE [KEY…]]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "graph", Usage: "draw how the branches are connected"},
			&ucli.BoolFlag{Name: "all", Usage: "show the blocks of all branches"},
			&ucli.BoolFlag{Name: "oneline", Usage: "leave out the times, or with --verbose the lists of calls"},
			&ucli.BoolFlag{Name: "verbose", Aliases: []string{"v"}, Usage: "print each block with its number, time, whole message and calls"},
			&ucli.BoolFlag{Name: "patch", Aliases: []string{"p"}, Usage: "print the changed rows"},
			&ucli.BoolFlag{Name: "stat", Usage: "print how many rows each change has in each table"},
			&ucli.StringFlag{Name: "author", Usage: "show only blocks with a call that `WHO` signed"},
			&ucli.StringFlag{Name: "since", Usage: "leave out blocks of revision `REV`, or blocks before a time: yesterday, 2026-11-01"},
			&ucli.BoolFlag{Name: "first-parent", Usage: "leave out the blocks of merged branches"},
			&ucli.IntFlag{Name: "limit", Aliases: []string{"n"}, Usage: "show `N` changes; short form: -5"},
			&ucli.BoolFlag{Name: "full-id", Usage: "print ids in full"},
		},
		Action:   a.Action(runLog),
		Everyday: 9, Completes: cmdline.Revisions,
		Description: `Each change has one line with its time, the newest first. All blocks of an import or a merge are one
change, with the id of the last one. HEAD~1 is the change before HEAD. --verbose, --author and --json
list single blocks. A..B prints what B has and A does not.

Given a table, or a row's key, aergo log prints each row change: time, author, call, and old and new
values. If a merge has signed a change again, it names the author and who merged, and --author matches
both. TABLE is CONTRACT.TABLE, or only the table's name if no other contract has it. --json prints
one line per entry.`,
	}
}

func runLog(a *command.Context, c *ucli.Context) error {
	r, err := a.Open()
	if err != nil {
		return err
	}
	args, err := withQualifiedTable(r, c.Args().Slice())
	if err != nil {
		return err
	}

	limit := c.Int("limit")
	if len(args) == 2 && !strings.Contains(strings.ReplaceAll(args[0], "..", ""), ".") && strings.HasPrefix(args[1], "-") { // log main -5; after a table, -5 is a key
		args = []string{args[1], args[0]}
	}
	if len(args) > 0 && strings.HasPrefix(args[0], "-") { // log -5
		n, err := strconv.Atoi(args[0])
		if err != nil {
			return fault.New(fault.InvalidArgument, "aergo log -5", "%q is not a number", args[0])
		}
		limit, args = -n, args[1:]
	}
	if limit < 0 || limit == 0 && (c.IsSet("limit") || len(args) < c.NArg()) {
		return fault.New(fault.InvalidFlagValue, "aergo log -n 5", "-n must be 1 or more")
	}
	if namesTable(a, r, args) {
		return logRows(a, c, r, args, limit)
	}
	if len(args) > 1 {
		if full := command.TableNamed(r, "", args[0]); full != "" {
			return fault.New(fault.InvalidArgument, "aergo log "+full+" "+strings.Join(slicesx.Map(args[1:], human.ShellWord), " "), "%q does not name a table: write CONTRACT.TABLE", args[0])
		}
		return fault.New(fault.InvalidArgument, "aergo log [REV|A..B] [--graph] [-n N] · aergo log CONTRACT.TABLE [KEY…]", "unexpected argument %q", args[1])
	}
	return logBlocks(a, c, r, strings.Join(args, ""), limit)
}

// logBlocks prints the blocks of a revision or range, newest first. limit 0 means all.
func logBlocks(a *command.Context, c *ucli.Context, r *repo.Repository, rev string, limit int) (err error) {
	if c.Bool("all") {
		if rev != "" {
			return fault.New(fault.InvalidArgument, "aergo log --all", "--all shows all branches, so it cannot be combined with the revision %s", rev)
		}
		rev = "--all"
	}
	filter := logFilter{r: r}
	if rev, err = filter.since(c.String("since"), rev); err != nil {
		return err
	}
	if who := c.String("author"); who != "" {
		if filter.author, err = a.AccountOf(who); err != nil {
			return err
		}
	}

	if a.JSON {
		err = logEntries(a, filter, rev, c.Bool("first-parent"), limit)
	} else {
		err = logChanges(a, c, filter, rev, limit)
	}
	if fault.Is(err, fault.NoSuchObject) {
		if full := command.TableNamed(r, "", rev); full != "" {
			return fault.New(fault.NoSuchObject, "For the changes of a table: aergo log "+full, "%w", err)
		}
	}
	return err
}

// logEntries prints a line of JSON for each block.
func logEntries(a *command.Context, filter logFilter, rev string, firstParent bool, limit int) error {
	shown := 0
	return fault.Enough(filter.r.Ledger().Log(a.Ctx, rev, firstParent, 0, func(e ledger.Entry) error {
		isShown, err := filter.shows(e)
		if err != nil || !isShown {
			return err
		}
		if err := a.EmitLine(jsonview.EntryOf(e)); err != nil {
			return err
		}
		if shown++; shown == limit {
			return fault.ErrEnough
		}
		return nil
	}))
}

// logChanges prints the log for people.
func logChanges(a *command.Context, c *ucli.Context, filter logFilter, rev string, limit int) (err error) {
	r := filter.r
	l := &changeLog{a: a, flags: c, filter: filter, limit: limit}
	if c.Bool("graph") {
		l.graph = &render.Graph{}
	}
	if rev == "" {
		if rev, err = l.printWaiting(); err != nil {
			return err
		}
	}

	log, err := logview.New(a.Ctx, &a.Printer, r, c.Bool("verbose") || filter.author != "")
	if err != nil {
		return err
	}
	err = log.Each(a.Ctx, rev, c.Bool("first-parent"), l.print)
	if l.shallow {
		a.Note("This replica has only the headers of older blocks%s. To get their transactions: aergo fetch --unshallow", command.ArchivesText(r.Ledger()))
	}
	if err == nil && l.shown == 0 {
		a.Note("No block matches.")
	}
	return err
}

// waitingAfter returns the calls that are neither in the block head nor in one of its ancestors.
func waitingAfter(l *ledger.Ledger, head objectstore.Hash, calls []repo.Answer) (waiting []repo.Answer, err error) {
	for _, c := range calls {
		places, err := l.Appearances(c.Summary.Transaction)
		ran := false
		for i := 0; i < len(places) && !ran && err == nil; i++ {
			ran, err = ledger.Before(l.History(), places[i].Block, head)
		}
		if err != nil {
			return nil, err
		}
		if !ran {
			waiting = append(waiting, c)
		}
	}
	return waiting, nil
}

// changeLog prints the changes of a log.
type changeLog struct {
	a      *command.Context
	flags  *ucli.Context
	filter logFilter
	graph  *render.Graph // nil without --graph
	limit  int

	shown   int
	shallow bool // a printed block has only its header here
}

// printWaiting prints the work that waits for a push, and returns the revision that follows it.
func (l *changeLog) printWaiting() (string, error) {
	r := l.filter.r
	waiting, err := sending.Waiting(l.a, r, "")
	if err != nil || len(waiting) == 0 {
		return "", err
	}
	head, err := r.Ledger().Resolve("") // a follower gets blocks meanwhile, so both parts of the log use one head
	if err != nil {
		return "", err
	}
	if waiting, err = waitingAfter(r.Ledger(), head, waiting); err != nil {
		return "", err
	}

	for _, w := range slices.Backward(waiting) {
		l.a.Say("%s  %s", l.a.Paint("33", "waiting"), sending.WaitingLine(l.a, w))
		if !l.flags.Bool("oneline") {
			l.a.SayMessage("", w.Summary.Message)
		}
	}
	return head.String(), nil
}

// print prints a change, if the filter shows it, and its part of the graph.
func (l *changeLog) print(c logview.Change) error {
	var node, margin string
	var joins, below []string
	if l.graph != nil { // the graph also needs the changes that are not printed
		joins, node, below = l.graph.Row(c.Block, c.Parents, l.flags.Bool("first-parent"))
		margin = l.graph.Margin()
	}
	isShown, err := l.filter.shows(c.Newest)
	if err != nil {
		return err
	}

	for _, line := range joins {
		l.a.Say("%s", line)
	}
	if isShown {
		format := logview.Format{FullID: l.flags.Bool("full-id"), NoTime: l.flags.Bool("oneline"), Verbose: l.flags.Bool("verbose")}
		format.Print(&l.a.Printer, c, node, margin)
	}
	for _, line := range below {
		l.a.Say("%s", line)
	}
	if !isShown {
		return nil
	}

	l.shallow = l.shallow || c.Newest.Shallow
	if l.flags.Bool("verbose") && !l.flags.Bool("oneline") {
		l.printCalls(c, margin)
	}
	if err := l.printRows(c, margin); err != nil {
		return err
	}
	if l.shown++; l.shown == l.limit {
		return fault.ErrEnough
	}
	return nil
}

// printCalls prints the whole message of a block, and its first calls.
func (l *changeLog) printCalls(change logview.Change, margin string) {
	e := change.Newest
	if human.Subject(e.Message) != human.MessageLines(e.Message) { // otherwise the first line has it
		l.a.SayMessage(margin, e.Message)
	}
	for _, c := range e.Calls {
		if e.Transactions == 1 && isInSentence(c, change.Sentences[0].Text) {
			continue
		}
		l.a.Say("%s  %s", margin, l.a.CallLine(c, e.Producer))
		if c.Message != e.Message {
			l.a.SayMessage(margin+"  ", c.Message)
		}
	}
	if more := e.Transactions - len(e.Calls); more > 0 && !e.Shallow {
		l.a.Say("%s  … %d more: aergo show %s", margin, more, e.ID.Short())
	}
}

// isInSentence reports whether the sentence about a block says all about its only call.
func isInSentence(c ledger.CallSummary, sentence string) bool {
	isPlain := c.Status == sqlcontract.StatusOK && !c.Proposed && c.SignedBy == ""
	return isPlain && strings.Contains(sentence, c.Text)
}

// printRows prints what --patch and --stat add to a change.
func (l *changeLog) printRows(c logview.Change, margin string) error {
	listsRows, countsRows := l.flags.Bool("patch"), l.flags.Bool("stat")
	if !listsRows && !countsRows || len(c.Parents) == 0 || c.Newest.Shallow {
		return nil
	}
	rows := rowSource(func(fn func(ledger.RowDiff) error) error {
		return l.filter.r.Ledger().Diff(l.a.Ctx, c.Parents[0].String(), c.Block.String(), fn)
	})
	list := func(page []ledger.RowDiff) { l.a.Merges().RowLines(margin+"  ", page) }

	counts, _, err := rows.inPages(func(d ledger.RowDiff) bool { return listsRows && !d.Internal }, list)
	if err == nil && countsRows {
		l.a.Say("%s  %s", margin, human.CountSummary(counts))
	}
	return err
}

// logFilter chooses blocks of a log.
type logFilter struct {
	r      *repo.Repository
	from   time.Time           // print only blocks after this time
	author objectstore.Account // print only blocks with a call by this account; "" for all
}

// since applies --since, a time or a revision, and returns the revisions that the log must read.
func (f *logFilter) since(since, rev string) (string, error) {
	from, before, ok := command.Beginning(f.r, since)
	switch {
	case since == "":
	case ok:
		if f.from = from; rev == "" && before != "" {
			return before + "..", nil // the log can stop at this block
		}
	case rev == "--all" || strings.Contains(rev, ".."):
		return "", fault.New(fault.InvalidArgument, "aergo log A..B", "--since %s cannot be combined with the range %s", since, rev)
	default:
		return since + ".." + rev, nil
	}
	return rev, nil
}

func (f *logFilter) shows(e ledger.Entry) (bool, error) {
	if e.Time.Before(f.from) {
		return false, nil
	}
	if f.author == "" || e.Shallow { // the signers in a shallow block are unknown
		return true, nil
	}
	calls := e.Calls
	if e.Transactions > len(calls) {
		b, err := f.r.Ledger().Block(e.ID.String())
		if err != nil {
			return false, err
		}
		calls = b.Calls
	}
	return slices.ContainsFunc(calls, func(c ledger.CallSummary) bool { return c.Account == f.author || c.SignedBy == f.author }), nil
}
