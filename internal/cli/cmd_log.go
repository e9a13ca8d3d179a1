package cli

import (
	"slices"
	"strconv"
	"strings"
	"time"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
)

func logCommand(a *app) *cmdline.Command {
	return &cmdline.Command{
		Name: "log", Usage: "list blocks, or the changes of rows", ArgsUsage: "[REV|A..B|TABLE [KEY…]]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.BoolFlag{Name: "graph", Usage: "draw how the branches are connected"},
			&ucli.BoolFlag{Name: "all", Usage: "show the blocks of all branches"},
			&ucli.BoolFlag{Name: "oneline", Usage: "print one line for each block, without its list of calls"},
			&ucli.BoolFlag{Name: "stat", Usage: "print how many rows each block changed"},
			&ucli.StringFlag{Name: "author", Usage: "show only blocks with a call that `WHO` signed"},
			&ucli.StringFlag{Name: "since", Usage: "leave out blocks of revision `REV`, or blocks before a time: yesterday, 2026-11-01"},
			&ucli.BoolFlag{Name: "first-parent", Usage: "leave out the blocks of merged branches"},
			&ucli.IntFlag{Name: "limit", Aliases: []string{"n"}, Usage: "show `N` blocks; short form: -5"},
			&ucli.BoolFlag{Name: "full-id", Usage: "print ids in full"},
		},
		Action:   a.action(runLog),
		Everyday: 9, Completes: cmdline.Revisions,
		Description: `Blocks are listed newest first. A..B prints the blocks of B that are not in A.

Given a table, or a row's key, aergo log prints each row change: time, author, call, and old and new
values. If a merge has signed a change again, it names the author and who merged, and --author matches
both. TABLE is CONTRACT.TABLE, or only the table's name if no other contract has it. --json prints
one line per entry.`,
	}
}

func runLog(a *app, c *ucli.Context) error {
	r, err := a.open()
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
		if full := tableNamed(r, "", args[0]); full != "" {
			return fault.New(fault.InvalidArgument, "aergo log "+full+" "+strings.Join(slicesx.Map(args[1:], human.ShellWord), " "), "%q does not name a table: write CONTRACT.TABLE", args[0])
		}
		return fault.New(fault.InvalidArgument, "aergo log [REV|A..B] [--graph] [-n N] · aergo log CONTRACT.TABLE [KEY…]", "unexpected argument %q", args[1])
	}
	return logBlocks(a, c, r, strings.Join(args, ""), limit)
}

// logBlocks prints the blocks of a revision or range, newest first. limit 0 means all.
func logBlocks(a *app, c *ucli.Context, r *repo.Repository, rev string, limit int) (err error) {
	if c.Bool("all") {
		if rev != "" {
			return fault.New(fault.InvalidArgument, "aergo log --all", "--all shows all branches, so it cannot be combined with the revision %s", rev)
		}
		rev = "--all"
	}
	l := &blockLog{app: a, filter: logFilter{r: r}, limit: limit, stat: c.Bool("stat"), oneline: c.Bool("oneline"), full: c.Bool("full-id"), firstParent: c.Bool("first-parent")}
	if c.Bool("graph") && !a.JSON {
		l.graph = &render.Graph{}
	}
	if rev, err = l.filter.since(c.String("since"), rev); err != nil {
		return err
	}
	if who := c.String("author"); who != "" {
		if l.filter.author, err = a.accountOf(who); err != nil {
			return err
		}
	}
	if rev == "" && !a.JSON {
		waiting, err := a.waiting(r, "")
		if err != nil {
			return err
		}
		if len(waiting) > 0 { // a follower gets blocks meanwhile, so both parts of the log use one head
			head, err := r.Ledger().Resolve("")
			if err != nil {
				return err
			}
			if waiting, err = waitingAfter(r.Ledger(), head, waiting); err != nil {
				return err
			}
			rev = head.String()
		}
		for _, w := range slices.Backward(waiting) {
			a.Say("%s  %s", a.Paint("33", "waiting"), waitingLine(a, w))
			if !l.oneline {
				a.SayMessage("", w.Summary.Message)
			}
		}
	}
	err = fault.Enough(r.Ledger().Log(a.ctx, rev, l.firstParent, 0, l.block))
	if l.shallow {
		a.Note("This replica has only the headers of older blocks%s. To get their transactions: aergo fetch --unshallow", archivesText(r.Ledger()))
	}
	if err == nil && l.shown == 0 {
		a.Note("No block matches.")
	}
	if fault.Is(err, fault.NoSuchObject) {
		if full := tableNamed(r, "", rev); full != "" {
			return fault.New(fault.NoSuchObject, "For the changes of a table: aergo log "+full, "%w", err)
		}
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

// blockLog prints the blocks of a log.
type blockLog struct {
	*app
	filter      logFilter
	graph       *render.Graph // nil without --graph
	firstParent bool
	stat, full  bool
	oneline     bool
	limit       int

	shown   int
	shallow bool // a printed block has only its header here
}

// block prints a block, if the filter shows it, with its calls and its part of the graph.
func (l *blockLog) block(e ledger.Entry) error {
	var node, margin string
	var below []string
	if l.graph != nil { // the graph also needs the blocks that are not printed
		var joins []string
		joins, node, below = l.graph.Row(e.ID, e.Parents, l.firstParent)
		for _, j := range joins {
			l.Say("%s", j)
		}
		margin = l.graph.Margin()
	}
	ok, err := l.filter.shows(e)
	switch {
	case err != nil:
		return err
	case !ok:
		for _, line := range below {
			l.Say("%s", line)
		}
		return nil
	case l.JSON:
		err = l.emitLine(jsonview.EntryOf(e))
	default:
		l.entry(e, node, margin, below)
		l.shallow = l.shallow || e.Shallow
		if l.stat && len(e.Parents) > 0 && !e.Shallow {
			err = logStat(l.app, l.filter.r, e, margin)
		}
	}
	if l.shown++; err == nil && l.shown == l.limit {
		return fault.ErrEnough
	}
	return err
}

// logStat counts the rows that a block changed.
func logStat(a *app, r *repo.Repository, e ledger.Entry, margin string) error {
	var rows []ledger.RowDiff
	err := r.Ledger().Diff(a.ctx, e.Parents[0].String(), e.ID.String(), func(d ledger.RowDiff) error {
		rows = append(rows, d)
		return nil
	})
	a.Say("%s  %s", margin, human.ChangeSummary(rows))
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
	from, before, ok := beginning(f.r, since)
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

// entry prints a block and, below it, the graph's lines and its calls.
func (l *blockLog) entry(e ledger.Entry, node, margin string, below []string) {
	line := node + l.headline(e)
	message := e.Message
	if message == "" && hasSoleCall(e) {
		message = e.Calls[0].Message
	}
	if l.oneline && message != "" {
		line += "  " + human.Subject(message)
	}
	l.Say("%s", line)
	for _, line := range below {
		l.Say("%s", line)
	}
	if l.oneline {
		return
	}

	l.SayMessage(margin, e.Message)
	for _, c := range e.Calls {
		if !hasSoleCall(e) {
			l.Say("%s  %s", margin, l.callLine(c, e.Producer))
		}
		if c.Message != e.Message { // also for the sole call of a cherry-pick
			l.SayMessage(margin+"  ", c.Message)
		}
	}
	if more := e.Transactions - len(e.Calls); more > 0 && !e.Shallow {
		l.Say("%s  … %d more: aergo show %s", margin, more, e.ID.Short())
	}
}

// headline returns the first line of a block.
func (l *blockLog) headline(e ledger.Entry) string {
	name := e.ID.Short()
	if l.full {
		name = e.ID.String()
	}
	refs := ""
	if len(e.Refs) > 0 {
		refs = "  (" + human.Clean(strings.Join(e.Refs, ", ")) + ")"
	}
	head := l.Paint("33", name) + "  #" + strconv.FormatUint(e.Number, 10) + "  " + l.Date(e.Time) + "  " + l.Who(e.Producer) + l.Paint("36", refs) + "  "

	switch {
	case len(e.Parents) == 0:
		return head + "start of the ledger"
	case len(e.Parents) == 2:
		return head + "merge of " + e.Parents[1].Short()
	case e.Shallow:
		return head + human.Plural(e.Transactions, "transaction") + ", not in this replica"
	case hasSoleCall(e):
		return head + l.callLine(e.Calls[0], e.Producer)
	}
	return head + human.Plural(e.Transactions, "transaction")
}

// hasSoleCall reports whether a block has one call, which its first line shows.
func hasSoleCall(e ledger.Entry) bool {
	return len(e.Parents) == 1 && !e.Shallow && e.Transactions == 1 && len(e.Calls) == 1
}
