package access

import (
	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/request"
)

func GiveCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "give", Usage: "send calls of a private branch to its origin", ArgsUsage: "TX…", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "output", Aliases: []string{"o"}, Usage: "add the calls to `FILE`"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "run them on the origin's branch `B` (default: the branch from which the private branch started)"},
		},
		Action: a.Action(runGive),
		Rights: func(*ucli.Context) forward.Rights { return forward.Rights{OtherLedgers: true} },
		Description: `If you forked a ledger with aergo init --origin, this command signs your calls again for the
original ledger. Each new call reveals only the action, the arguments, and the transaction's id in
your fork. A call sent twice runs once.

aergo give -o FILE appends calls from your fork to a file. The account that signs the original
ledger's blocks runs them with aergo submit FILE. If you have a clone of that ledger, run
aergo submit FILE and aergo push there.`,
	}
}

type givenJSON struct {
	File  string     `json:"file"`
	Given []giftJSON `json:"given"`
}

type giftJSON struct {
	Transaction string `json:"transaction"` // id of the new transaction, for the origin
	Provenance  string `json:"provenance"`  // id of the transaction on the private branch
	Call        string `json:"call"`
}

func runGive(a *command.Context, c *ucli.Context) error {
	const form = "give TX… -o FILE"
	if !c.IsSet("output") {
		return fault.New(fault.InvalidArgument, "aergo "+form, "give needs a file for the calls: -o FILE")
	}
	r, key, err := a.OpenSigning()
	if err != nil {
		return err
	}
	txs, err := request.Give(r.Ledger(), key, c.String("branch"), c.Args().Slice())
	if err != nil {
		return err
	}
	sum := givenJSON{File: c.String("output")}
	text := ""
	for i, t := range txs {
		line, err := t.Encode()
		if err != nil {
			return err
		}
		was, err := r.Ledger().Transaction(c.Args().Get(i))
		if err != nil {
			return err
		}
		text += line
		sum.Given = append(sum.Given, giftJSON{jsonview.ID(t.ID()), jsonview.ID(was.ID), was.Text})
	}
	if sum.File == "-" {
		_, err := a.Out.WriteString(text)
		return err
	}
	if err := signing.AppendFile(a, a.Path(sum.File), text); err != nil {
		return err
	}
	for _, g := range sum.Given {
		a.Say("  %s  %s", g.Transaction[:7], human.Clean(g.Call))
	}
	a.Done("%s signed for the origin and added to %s, not run yet.", human.Plural(len(txs), "call"), sum.File)
	a.Next("the origin's producer must run: aergo submit %s", human.ShellWord(sum.File))
	return a.Document(sum)
}
