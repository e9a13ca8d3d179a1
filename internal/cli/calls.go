package cli

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const repeatedNote = "  (applied before; nothing was changed this time)"

// submitCall signs and runs a call, and prints and returns the result.
func (a *app) submitCall(r *repo.Repository, key crypto.Signer, call repo.Call) (repo.Result, error) {
	format, err := a.RowFormat()
	if err != nil {
		return repo.Result{}, err
	}
	var report sqlcontract.Report
	r.Observe(report.Observe)
	name := call.Contract
	isAction := !sqlcontract.IsTyped(call.Action) && call.Action != ""
	if isAction { // otherwise the user has just typed the statement
		name += "." + call.Action
	}
	res, done, err := a.runCall(r, key, call)
	if done {
		return res, err
	}
	if err != nil {
		return res, a.explained(a.callFailed(name, res, err), report.Refusal, a.account())
	}
	repeated := ""
	if res.Repeated {
		repeated = repeatedNote
	}
	tell := a.Say
	if format != "table" {
		tell = a.Note // standard output is for rows
	}
	cost := feeText(res.Receipt)
	if isAction || cost != "" {
		cost = fmt.Sprintf("  gas %d%s", res.Receipt.Gas, cost)
	}
	tell("%s %s  %s%s  %s%s", a.Paint("32", "✓"), name, ranIn(res), a.onBranch(res.Branch), changeText(call, res), cost+repeated)
	for _, e := range res.Receipt.Events {
		tell("  %s", render.EventText(e))
	}
	if warning := election.Warning(a.ctx, r.Ahead(), a.account(), call); warning != "" {
		a.Note("Warning: %s", warning)
	}
	if res.Block.IsZero() {
		defer a.nextFor(res.Transaction)
	}
	if len(res.Receipt.Columns) > 0 && !a.JSON {
		return res, a.PrintRows(res.Receipt.Columns, res.Receipt.Rows)
	}
	return res, nil
}

// runCall runs a call. If another machine makes the blocks of the branch, the call waits here until it is pushed, and the result
// has no block. With --json, runCall prints the result. done means that the call lacks signatures, and that the missing signers
// were printed.
func (a *app) runCall(r *repo.Repository, key crypto.Signer, call repo.Call) (res repo.Result, done bool, err error) {
	ctx, endProgress := a.ProgressOf(a.ctx, "rows signed")
	res, err = a.sending(r).Call(ctx, key, call)
	endProgress()
	if missing, ok := errors.AsType[*repo.SignaturesMissing](err); ok {
		return res, true, a.leave(a.repo, "", missing.Request)
	}
	if a.JSON && !res.Transaction.IsZero() {
		j := jsonview.ResultOf(res)
		j.Call, j.Waiting = ledger.ActionName(call.Contract, call.Action), err == nil && res.Block.IsZero()
		if fault.Is(err, fault.OutcomeUnknown) { // the call is stored, and has no receipt yet
			j.Waiting, j.Status = true, "waiting"
		}
		if e := a.emit(j); e != nil {
			return res, false, e
		}
	}
	return res, false, err
}

// ranIn names the block that contains a call, if any.
func ranIn(res repo.Result) string {
	if res.Block.IsZero() {
		return "in this replica"
	}
	if res.Proposed {
		return "block " + res.Block.Short() + ", as a proposal"
	}
	if res.Final {
		return "final block " + res.Block.Short()
	}
	return "block " + res.Block.Short()
}

// askProducer says how to request a command that only the producer of the branch may run.
func (a *app) askProducer(err error, command string) error {
	if err = a.serverDown(err); !fault.Is(err, fault.NotProducer) {
		return err
	}
	if b, e := a.branchNamed(a.repo, a.cmd.String("into")); e == nil && b.Protection != nil && len(b.Protection.Council) > 0 {
		return err // none of its producers can run the command for the user
	}
	if a.pushes() {
		next := fault.Advise(fault.MakeRequest, "aergo request %s, then aergo push. Or work on a branch of your own: aergo switch -c NAME", command)
		return fault.Advised(fault.NotProducer, next, "%w", err)
	}
	next := fault.Advise(fault.MakeRequest, "Ask its producer: aergo request %s -o FILE, and send FILE to the producer, who runs: aergo submit FILE. "+
		"Or work on a branch of your own: aergo switch -c NAME", command)
	return fault.Advised(fault.NotProducer, next, "%w", err)
}

// ownBranchAdvice is askProducer for a change that can neither wait here nor be requested, such as a commit in the clone of a folder.
func (a *app) ownBranchAdvice(err error) error {
	if err = a.serverDown(err); !fault.Is(err, fault.NotProducer) || a.queues() {
		return err
	}
	const next = "Work on a branch of your own: aergo switch -c NAME. The producer gets it from this folder with aergo fetch FOLDER, and merges it.\n" +
		"Or let the producer run aergo serve. Your changes then wait for a push after: aergo remote add origin ADDRESS"
	return fault.New(fault.NotProducer, next, "%w", err)
}

// callFailed adds to the error of a refused call the name of the action and the block that records
// the attempt.
func (a *app) callFailed(name string, res repo.Result, err error) error {
	f := fault.Of(err)
	if fault.Is(err, fault.NotProducer) {
		if !a.invocation.Command().Requestable && !strings.Contains(name, ".") {
			return a.ownBranchAdvice(err)
		}
		command := "call " + name + " …"
		if !strings.Contains(name, ".") { // for a typed statement, name is only the contract
			command = `sql "…"`
		}
		return a.askProducer(err, command)
	}
	if f == nil || res.Transaction.IsZero() {
		return err
	}
	next := cmp.Or(f.Next, linkAdvice[f.ID])
	if next == "" && !res.Block.IsZero() {
		next = "No row changed. The ledger records the attempt: aergo show " + res.Transaction.Short()
	}
	return fault.New(f.ID, next, "%s: %w", name, err)
}

func (a *app) callReadOnly(r *repo.Repository, rev string, call repo.Call) error {
	var report sqlcontract.Report
	r.Observe(report.Observe)
	receipt, err := a.ahead(r, rev).CallReadOnly(a.ctx, rev, a.account(), call)
	if err != nil {
		return a.explained(a.callFailed(ledger.ActionName(call.Contract, call.Action), repo.Result{}, err), report.Refusal, a.account())
	}
	if a.JSON {
		return a.emit(jsonview.Result{
			Call: ledger.ActionName(call.Contract, call.Action), Status: sqlcontract.StatusOK.String(), Gas: receipt.Gas,
			Columns: receipt.Columns, Rows: jsonview.Objects(receipt.Columns, receipt.Rows), Changes: []jsonview.Row{},
		})
	}
	return a.PrintRows(receipt.Columns, receipt.Rows)
}

// changeText says what a call has changed, and how that was signed.
func changeText(call repo.Call, res repo.Result) string {
	text := human.ChangeSummary(res.Changes)
	if call.IsGroup() {
		return human.Plural(int(res.Receipt.Changed), "row") + " changed, signed in several parts"
	} else if call.Args[sqlcontract.RowsArg] == nil {
		return text
	}
	if res.Changes == nil && call.Action != "" {
		text = human.Plural(int(res.Receipt.Changed), "row") + " changed"
	} else if rows := ledger.SignedRows(call.Args); res.Changes == nil && rows > 0 { // the receipt of a deploy also counts system rows
		text = human.Plural(rows, "row") + " changed"
	}
	if call.Args[sqlcontract.BaseArg] != nil {
		text = "new schema, " + text
	}
	return text + ", signed as row changes"
}

// submitOrAsk signs and runs a call, and prints the result. The result is empty if the call is only requested.
func (a *app) submitOrAsk(r *repo.Repository, call repo.Call) (repo.Result, error) {
	if a.request != nil {
		return repo.Result{}, a.ask(r, call)
	}
	key, err := a.key()
	if err != nil {
		return repo.Result{}, err
	}
	return a.submitCall(r, key, call)
}
