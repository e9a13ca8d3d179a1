package data

import (
	"cmp"
	"fmt"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/apiclient"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func queryOnServer(a *command.Context, c *ucli.Context, sql string) error {
	client, err := signing.ConnectToRead(a, c)
	if err != nil {
		return err
	}
	defer client.Close()
	columns, rows, err := client.Query(a.Ctx, c.String("at"), sql)
	if err != nil {
		return err
	}
	return a.PrintRows(columns, rows)
}

// checkServerFlags refuses the flags of call that need a clone, if --server is given.
func checkServerFlags(a *command.Context, c *ucli.Context) error {
	if !c.IsSet("server") {
		return nil
	}
	if a.Request != nil {
		return fault.New(fault.UnknownFlag, "aergo call … --server ADDRESS", "a request needs a clone")
	}
	for _, name := range []string{"batch", "csv", "create", "row"} {
		if c.IsSet(name) {
			return fault.New(fault.UnknownFlag, "Leave out one of them.", "--%s needs a clone, so it cannot be used with --server", name)
		}
	}
	_, err := a.RowFormat()
	return err
}

func callOnServer(a *command.Context, c *ucli.Context) error {
	client, err := signing.ConnectToServer(a, c, a.Key)
	if err != nil {
		return err
	}
	defer client.Close()
	a.OnServer = client.Account()
	name, actionName, hasAction := strings.Cut(c.Args().First(), ".")
	contract, err := client.Contract(a.Ctx, c.String("branch"), name)
	if err != nil {
		return err
	}
	if !hasAction && c.NArg() == 1 {
		return printActions(a, contract.Contract)
	}
	action, err := command.ActionOf(contract.Contract, actionName)
	if err != nil {
		return err
	}
	call := repo.Call{Action: action.Name, GasLimit: c.Uint64("gas"), IdempotencyKey: c.String("idempotency-key"), Message: a.Message}
	if call.Args, err = callArgs(a, c, nil, action); err != nil {
		return err
	}
	if err := resolveInputs(action, call.Args, refuseName); err != nil {
		return err
	}
	var receipt apiclient.Receipt
	switch {
	case !action.ReadOnly:
		receipt, err = client.Call(a.Ctx, contract, call, c.Bool("final"))
	case c.Bool("final"):
		err = fault.New(fault.UnknownFlag, "aergo call … --server ADDRESS", "--final waits for validators to sign a block, and a READONLY action makes none")
	default:
		receipt, err = client.Read(a.Ctx, contract, call)
	}
	if err != nil {
		return err
	}
	receipt.Call = c.Args().First()
	return printReceipt(a, receipt)
}

func printReceipt(a *command.Context, r apiclient.Receipt) error {
	if r.Waiting {
		a.LeftUndone("%s has not run yet. It waits on the server for the producer of the branch.", r.Call)
	}
	if err := cmp.Or(a.Document(r), r.Err()); err != nil || a.JSON || r.Waiting {
		return err
	}
	if r.Transaction == "" { // a READONLY action
		return a.PrintRows(r.Columns, apiclient.Cells(r.Columns, r.Rows))
	}
	block := "block"
	if r.Stage == "final" {
		block = "final block"
	}
	text := fmt.Sprintf("%s  %s %.7s  gas %d%s", r.Call, block, r.Block, r.Gas, signing.FeeText(sqlcontract.Receipt{Fee: r.Fee, Payer: r.Payer}))
	if r.Repeated {
		text += signing.RepeatedNote
	}
	tell := a.Say
	if format, _ := a.RowFormat(); format != "table" { // checkServerFlags has reported the error
		tell = a.Aside
	}
	tell("%s %s", a.Paint("32", "✓"), human.Clean(text))
	for _, e := range r.Events {
		tell("  %s", human.Clean(render.EventText(apiclient.Event(e))))
	}
	if r.Warning != "" {
		a.Warn("Warning: %s", human.Clean(r.Warning))
	}
	if len(r.Columns) == 0 {
		return nil
	}
	return a.PrintRows(r.Columns, apiclient.Cells(r.Columns, r.Rows))
}
