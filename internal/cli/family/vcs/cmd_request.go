package vcs

import (
	"slices"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/places"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/client"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
)

func RequestCommand(a *command.Context) *cmdline.Command {
	as := &ucli.StringFlag{Name: "as", Usage: "sign for the joint account `WHO`, of which you hold one key"}
	output := &ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "write the request to `FILE`, for another machine, instead of storing it here"}
	return &cmdline.Command{
		Name: "request", Usage: "open and review merge requests, or prepare a command for others", ArgsUsage: "[COMMAND…]", Category: "work", Action: a.Action(requestList),
		Flags:  []ucli.Flag{as, &ucli.BoolFlag{Name: "unsigned", Usage: "do not sign the request; only others will sign it"}, output},
		Rights: places.Connects, TakesCommand: true,
		Description: `A merge request asks for the review of a branch, and has a number. Besides the commands above:
aergo request approve NUMBER approves its rows, and aergo request merge NUMBER merges it. Without
NUMBER, a command means the open merge request of the current branch.

aergo request COMMAND signs a command without running it, for when several people must sign or
someone else must run it. Others sign it with aergo request sign, and the branch's producer (its
block signer) runs it with aergo submit.

A request is a command that is signed first and run later: a call, deploy, merge, approval, or
change of identities and rights. Without COMMAND, aergo request lists pending requests, and -o FILE
exports the fully signed ones. It first merges your waiting imports and commits with the rows that
you have fetched since, as a push does.

To request a consistent (three-way) merge that has conflicts, run aergo request merge SRC
--consistent, then aergo resolve, then aergo request merge --continue.`,
		Subcommands: append(reviewCommands(func() (merging.Reviewer, error) { return merging.Reviews(a) }), []*cmdline.Command{
			{
				Name: "show", Usage: "show what a request or merge request will do, and who has signed it", ArgsUsage: "[NUMBER|ID|FILE]", Action: a.InRepo(requestShow),
				Rights: places.Connects,
				Description: `For an open merge request, prints what its merge would do. For a merged one, prints the transactions
that did not arrive, and the values that the merge overwrote. --json prints all of them, and a
request's long arguments and sources in full.`,
			},
			{
				Name: "sign", Usage: "sign a request", ArgsUsage: "ID|FILE", Action: a.InRepo(requestSign),
				Flags: []ucli.Flag{as, output},
				Description: `Adds your signature to a request, a command that waits to be run. Give the ID of a request stored
here, or a FILE from another machine. Your signature is valid only for this request in this ledger.`,
			},
			requestRedoCommand(a),
			{
				Name: "drop", Usage: "delete a request from this replica", ArgsUsage: "ID", Action: a.InRepo(requestDrop),
				Description: `Copies of a dropped request on other machines stay valid until they expire.`,
			},
			{
				Name: "reject", Usage: "refuse a merge request or a waiting request", ArgsUsage: "NUMBER|ID", Action: a.InRepo(requestReject),
				TakesMessage: true, Rights: places.Connects,
				Description: `A producer or admin of the branch can reject a request, and so can its author. A change to an
unregistered branch can be rejected by the branch's creator, and by those who merge into main.
-m gives the reason. A rejection is signed, reaches the author, and stays: the request never runs.
If the server only relays requests, send the rejection with aergo push.`,
			},
		}...),
	}
}

func requestList(a *command.Context, c *ucli.Context) error {
	const form = "request [--as WHO] [-o FILE] COMMAND…"
	if c.NArg() > 0 {
		return fault.New(fault.UnknownCommand, "aergo "+form+" · aergo request show FILE", "there is no command %q", c.Args().First())
	}
	noCommand := fault.New(fault.InvalidArgument, "aergo "+form, "request needs the command that others must sign or run")
	if c.IsSet("as") || c.IsSet("unsigned") {
		return noCommand
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	if c.IsSet("output") {
		if err := planExport(a, r); err != nil {
			return err
		}
	}
	list, err := request.Kept(r.Ledger())
	if err != nil {
		return err
	}
	if !c.IsSet("output") {
		if e, _ := merging.Reviews(a); !a.JSON && e.Enabled() {
			if err := e.List(false); err != nil || len(list) == 0 {
				return err
			}
		}
		return printRequests(a, list)
	}
	if err := r.NoteOffered(a.Ctx, list); err != nil {
		return err
	}
	_ = signing.SayStuck(a, list) // the file is written for the others
	if list = slices.DeleteFunc(list, func(st request.Status) bool { return !st.Ready }); len(list) == 0 {
		return noCommand
	}
	return signing.Leave(a, r, c.String("output"), list...)
}

func requestShow(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	e, number, is, err := namedRequest(a)
	if err != nil {
		return err
	}
	if is {
		return e.Show(number)
	}
	list, err := requests(a, r, c.Args().First())
	if err != nil {
		return err
	}
	all, err := looked(a, r, list)
	if err != nil {
		return err
	}
	if err := printRequests(a, all); err != nil || a.JSON {
		return err
	}
	for _, p := range all { // show the contract's source before the user signs it
		if source := p.Source(); source != "" {
			a.Say("\n%s", strings.TrimRight(human.CleanLines(source), "\n"))
		}
	}
	return nil
}

func printRequests(a *command.Context, list []request.Status) error {
	if a.JSON {
		return signing.EmitRequests(a, list)
	}
	if len(list) == 0 {
		a.Say("No requests are waiting.")
	}
	for _, p := range list {
		if p.Account == "" {
			a.Say("%s  %s %s", a.Paint("33", p.ID.Short()), a.Paint("31", "✗"), human.Clean(p.Problem.Error()))
			continue
		}
		a.Say("%s  %s", a.Paint("33", p.ID.Short()), human.Clean(p.Text(a.WhoFull)))
		a.SayMessage("", p.Message)
		a.Chosen(p.Chosen)
		for _, line := range p.Change.NewKeys() {
			a.Say("  new key %s", line)
		}
		a.Say("  requested by %s, %s; expires %s", a.Who(p.Account), a.Date(p.Created), a.Date(p.Expires))
		a.Say("  %s", signing.Signatures(a, p))
		if p.Problem != nil {
			a.Say("  %s %s", a.Paint("31", "✗"), places.Indented(p.Problem.Error()))
		}
		if p.Request.Refused != nil && p.Request.HasTransactions() && sending.IsStuck(a, p) {
			a.Say("  To sign it anew for the current branch: aergo request redo %s", p.ID.Short())
		}
	}
	return nil
}

func requestSign(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	list, err := requests(a, r, c.Args().First())
	if err != nil {
		return err
	}
	var as objectstore.Account
	if c.IsSet("as") {
		if as, err = a.AccountOf(c.String("as")); err != nil {
			return err
		}
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	signed := make([]request.Status, len(list))
	for i, q := range list {
		if signed[i], err = request.Sign(r.Ledger(), key, q, as); err != nil {
			return err
		}
	}
	return signing.Leave(a, r, c.String("output"), signed...)
}

func requestDrop(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	p, err := keptRequest(a, r, c.Args().First())
	if err != nil {
		return err
	}
	if p.Account == a.Account() {
		if err := client.CheckOnNoServer(r.Ledger(), p); err != nil {
			return err
		}
	}
	if err := r.Drop(p.ID); err != nil {
		return err
	}
	if a.JSON {
		return signing.EmitRequests(a, []request.Status{p})
	}
	a.Done("Request %s is deleted from this replica.", p.ID.Short())
	if p.Ready && p.Account != a.Account() && sending.Pushes(a) {
		a.Say("  The next fetch may bring it again. To refuse it then: aergo request reject %s", p.ID.Short())
	}
	return nil
}
