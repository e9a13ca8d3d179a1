package signing

import (
	"cmp"
	"crypto"
	"errors"
	"fmt"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// RepeatedNote follows the result of a transaction that had run already.
const RepeatedNote = "  (applied before; nothing was changed this time)"

// SubmitCall signs and runs a call, and prints and returns the result.
func SubmitCall(a *command.Context, r *repo.Repository, key crypto.Signer, call repo.Call) (repo.Result, error) {
	format, err := a.RowFormat()
	if err != nil {
		return repo.Result{}, err
	}
	var report sqlcontract.Report
	r.Observe(report.Observe)
	name := call.Subject()
	isAction := !sqlcontract.IsTyped(call.Action) && call.Action != ""
	if isAction { // otherwise the user has just typed the statement
		name += "." + call.Action
	}
	res, done, err := RunCall(a, r, key, call)
	if done {
		return res, err
	}
	if err != nil && !isAction {
		return res, explainedWrite(a, CallFailed(a, name, res, err), report.Refusal, call.Contract)
	}
	if err != nil {
		return res, Explained(a, CallFailed(a, name, res, err), report.Refusal, a.Account())
	}
	repeated := ""
	if res.Repeated {
		repeated = RepeatedNote
	}
	tell := a.Say
	if format != "table" {
		tell = a.Aside // standard output is for rows
	}
	cost := FeeText(res.Receipt)
	if isAction || cost != "" {
		cost = fmt.Sprintf("  gas %d%s", res.Receipt.Gas, cost)
	}
	changes := changeText(call, res, name)
	isRowChanges := !call.IsGroup() && call.Args[sqlcontract.RowsArg] != nil
	if isRowChanges && !command.IsPlainDatabase(r, call.Contract) { // a plain database has no other kind of change
		changes += ", signed as row changes"
	}
	tell("%s %s  %s%s  %s%s", a.Paint("32", "✓"), name, RanIn(res), OnBranch(a, res.Branch), changes, cost+repeated)
	for _, e := range res.Receipt.Events {
		tell("  %s", render.EventText(e))
	}
	if warning := election.Warning(a.Ctx, r.Ahead(), a.Account(), call); warning != "" {
		a.Warn("Warning: %s", warning)
	}
	if res.Block.IsZero() {
		defer sending.NextFor(a, res.Transaction)
	}
	if len(res.Receipt.Columns) > 0 && !a.JSON {
		return res, a.PrintRows(res.Receipt.Columns, res.Receipt.Rows)
	}
	return res, nil
}

// RunCall runs a call. If another machine makes the blocks of the branch, the call waits here until it is pushed, and the result
// has no block. With --json, RunCall prints the result. done means that the call lacks signatures, and that the missing signers
// were printed.
func RunCall(a *command.Context, r *repo.Repository, key crypto.Signer, call repo.Call) (res repo.Result, done bool, err error) {
	ctx, endProgress := a.ProgressOf(a.Ctx, "rows signed")
	res, err = sending.Sending(a, r).Call(ctx, key, call)
	endProgress()
	if missing, ok := errors.AsType[*repo.SignaturesMissing](err); ok {
		return res, true, Leave(a, a.Repo, "", missing.Request)
	}
	if a.JSON && !res.Transaction.IsZero() {
		j := jsonview.ResultOf(res)
		j.Call, j.Waiting = ledger.ActionName(call.Contract, call.Action), err == nil && res.Block.IsZero()
		if fault.Is(err, fault.OutcomeUnknown) { // the call is stored, and has no receipt yet
			j.Waiting, j.Status = true, "waiting"
		}
		if e := a.Emit(j); e != nil {
			return res, false, e
		}
	}
	return res, false, err
}

// RanIn names the block that contains a call, if any.
func RanIn(res repo.Result) string {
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

// AskProducer says how to request a command that only the producer of the branch may run.
func AskProducer(a *command.Context, err error, command string) error {
	if err = ServerDown(a, err); !fault.Is(err, fault.NotProducer) {
		return err
	}
	if b, e := a.BranchNamed(a.Repo, a.Flags.String("into")); e == nil && b.Protection != nil && len(b.Protection.Council) > 0 {
		return err // none of its producers can run the command for the user
	}
	if sending.Pushes(a) {
		next := fault.Advise(fault.MakeRequest, "aergo request %s, then aergo push. Or work on a branch of your own: aergo switch -c NAME", command)
		return fault.Advised(fault.NotProducer, next, "%w", err)
	}
	next := fault.Advise(fault.MakeRequest, "Ask its producer: aergo request %s -o FILE, and send FILE to the producer, who runs: aergo submit FILE. "+
		"Or work on a branch of your own: aergo switch -c NAME", command)
	return fault.Advised(fault.NotProducer, next, "%w", err)
}

// ownBranchAdvice is AskProducer for a change that can neither wait here nor be requested, such as a commit in the clone of a folder.
func ownBranchAdvice(a *command.Context, err error) error {
	if err = ServerDown(a, err); !fault.Is(err, fault.NotProducer) || a.Queues() {
		return err
	}
	const next = "Work on a branch of your own: aergo switch -c NAME. The producer gets it from this folder with aergo fetch FOLDER, and merges it.\n" +
		"Or let the producer run aergo serve. Your changes then wait for a push after: aergo remote add origin ADDRESS"
	return fault.New(fault.NotProducer, next, "%w", err)
}

// CallFailed adds to the error of a refused call the name of the action and the block that records
// the attempt.
func CallFailed(a *command.Context, name string, res repo.Result, err error) error {
	f := fault.Of(err)
	if fault.Is(err, fault.NotProducer) {
		if !a.Invocation.Command().Requestable && !strings.Contains(name, ".") {
			return ownBranchAdvice(a, err)
		}
		command := "call " + name + " …"
		if !strings.Contains(name, ".") { // for a typed statement, name is only the contract
			command = `sql "…"`
		}
		return AskProducer(a, err, command)
	}
	if f == nil || res.Transaction.IsZero() {
		return err
	}
	next := cmp.Or(f.Next, LinkAdvice[f.ID])
	if next == "" && !res.Block.IsZero() {
		next = "No row changed. The ledger records the attempt: aergo show " + res.Transaction.Short()
	}
	return fault.New(f.ID, next, "%s: %w", name, err)
}

// CallReadOnly runs a READONLY action at a revision, and prints its result.
func CallReadOnly(a *command.Context, r *repo.Repository, rev string, call repo.Call) error {
	var report sqlcontract.Report
	r.Observe(report.Observe)
	receipt, err := sending.Ahead(a, r, rev).CallReadOnly(a.Ctx, rev, a.Account(), call)
	if err != nil {
		return Explained(a, CallFailed(a, ledger.ActionName(call.Contract, call.Action), repo.Result{}, err), report.Refusal, a.Account())
	}
	if a.JSON {
		return a.Emit(jsonview.Result{
			Call: ledger.ActionName(call.Contract, call.Action), Status: sqlcontract.StatusOK.String(), Gas: receipt.Gas,
			Columns: receipt.Columns, Rows: jsonview.Objects(receipt.Columns, receipt.Rows), Changes: []jsonview.Row{},
		})
	}
	return a.PrintRows(receipt.Columns, receipt.Rows)
}

// changeText says what a call has changed, and how that was signed.
func changeText(call repo.Call, res repo.Result, subject string) string {
	text := human.ChangeSummaryAfter(subject, res.Changes)
	if call.IsJoint() {
		return human.Plural(int(res.Receipt.Changed), "row") + " changed"
	}
	if call.IsSplit() {
		return human.Plural(int(res.Receipt.Changed), "row") + " changed, signed in several parts"
	}
	if call.IsGroup() { // it has made a contract, and given it to the team
		if res.Changes == nil {
			text = human.Plural(int(res.Receipt.Changed), "row") + " changed"
		}
		return "new schema, " + text
	}
	if call.Args[sqlcontract.RowsArg] == nil {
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
	return text
}

// SubmitOrAsk signs and runs a call, and prints the result. The result is empty if the call is only requested.
func SubmitOrAsk(a *command.Context, r *repo.Repository, call repo.Call) (repo.Result, error) {
	if a.Request != nil {
		return repo.Result{}, Ask(a, r, call)
	}
	key, err := a.Key()
	if err != nil {
		return repo.Result{}, err
	}
	return SubmitCall(a, r, key, call)
}

// FeeText returns the fee of a receipt for the end of a line, or "".
func FeeText(r sqlcontract.Receipt) string {
	if r.Fee == 0 {
		return ""
	}
	return "  fee " + sqlcontract.Coins(r.Fee)
}

// AdviseProposal tells a user who may not change a contract who can, and how to propose the change.
func AdviseProposal(a *command.Context, refusal *fault.Error, branch, contract string) {
	l := a.Repo.Ledger()
	_, info, err := l.Contract(branch, contract)
	if err != nil || refusal.Next != "" || a.SignsFor(info.Owner) { // then a contract that it uses may be the cause
		return
	}
	refusal.Next = "Only " + l.ApproverOf(contract, info.Owner) + " can change the schema of " + contract + " here. Propose it on a branch of your own: aergo switch -c NAME"
}

// OnBranch returns " on branch NAME", or "" for the current branch.
func OnBranch(a *command.Context, name string) string {
	if name == "" || a.Repo == nil || name == a.Repo.Ledger().Current() {
		return ""
	}
	return " on branch " + name
}

// The ledger knows whom a link trusts. Where the other ledger is, only this machine knows: .aergo/links/NAME has the file
// address and, for a server, a copy of the linked branch.

// LinkAdvice has the next step after a refusal by a link.
var LinkAdvice = map[string]string{
	fault.NoLink:                "The owner of this ledger can add a link: aergo link add NAME SOURCE",
	fault.LinkFrozen:            "The owner of this ledger decides whether to trust the other ledger again: aergo link add NAME SOURCE",
	fault.LinkBlockNotPublished: "If the other ledger has new producers, the owner of this one must agree: aergo link add NAME SOURCE",
	fault.LinkVersionChanged:    "The owner of this ledger must review the new version of the contract, and accept it: aergo link add NAME SOURCE",
	fault.LinkDailyLimit:        "Try again tomorrow. aergo link shows the limit.",
}
