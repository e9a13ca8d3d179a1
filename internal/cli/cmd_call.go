package cli

import (
	"cmp"
	"crypto"
	"strings"
	"unicode/utf8"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/render"
	"github.com/aergo-git/aergo-git/internal/cli/shell"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/internal/server/peers/election"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) callCommand() *ucli.Command {
	return &ucli.Command{
		Name: "call", Usage: "run an action of a contract", ArgsUsage: "CONTRACT.ACTION [name=value…] | --batch=FILE", Category: "work",
		Flags: append([]ucli.Flag{
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "call on branch `B`, not the current one"},
			serverFlag(),
			&ucli.BoolFlag{Name: "create", Aliases: []string{"c"}, Usage: "create that branch first"},
			&ucli.BoolFlag{Name: "scratch", Usage: "with -c: make a scratch branch, whose calls can never be merged or published"},
			&ucli.StringFlag{Name: "args", Usage: "arguments as a `JSON` object, the only way to pass NULL"},
			&ucli.StringSliceFlag{Name: "who", Usage: "for `ARG=WHO`, set argument ARG to the account of WHO, a key or a name in the directory; may be repeated"},
			&ucli.StringSliceFlag{Name: "row", Usage: "for `ARG=KEY`, prove the row of a linked ledger with this key; ARG=@FILE takes a proof file; may be repeated"},
			&ucli.Uint64Flag{Name: "gas", Usage: "let the call use at most `N` gas"},
			&ucli.StringFlag{Name: "idempotency-key", Usage: "use `KEY` as idempotency key, so that a repeated call changes nothing; in a batch: the field that holds the key"},
			&ucli.BoolFlag{Name: "final", Usage: "wait until the branch's validators have made the block final"},
			&ucli.StringFlag{Name: "batch", Usage: "run the calls in `FILE`, one JSON object on each line; - reads standard input"},
			&ucli.StringFlag{Name: "csv", Usage: "run the action once for each line of the table in `FILE`; - reads standard input"},
			&ucli.StringSliceFlag{Name: "map", Usage: "with --csv: for `ARG=COLUMN`, take argument ARG from this column; may be repeated"},
			&ucli.IntFlag{Name: "block-size", Usage: "put `N` transactions of a batch into each block", Value: repo.DefaultBlockSize},
			&ucli.StringFlag{Name: "refused", Usage: "write refused lines to `FILE`"},
			&ucli.BoolFlag{Name: "stop-on-error", Usage: "stop a batch at the first refused line"},
		}, flags.Table()...),
		Action: a.call,
	}
}

func (a *app) call(c *ucli.Context) error {
	if err := a.checkServerFlags(c); err != nil {
		return err
	}
	if c.IsSet("batch") && c.IsSet("csv") {
		return fault.New(fault.UnknownFlag, "", "--batch and --csv cannot be used together")
	}
	if c.IsSet("batch") || c.IsSet("csv") {
		if a.request != nil {
			return fault.New(fault.UnknownFlag, "Request each call separately: aergo request call CONTRACT.ACTION …", "a batch cannot be requested from others")
		}
		return a.callBatch(c)
	}
	if c.NArg() == 0 {
		return fault.New(fault.InvalidArgument, "aergo call CONTRACT.ACTION NAME=VALUE · aergo call CONTRACT", "no action was given; to list the actions of a contract, give only its name")
	}
	for _, f := range []string{"refused", "stop-on-error", "block-size", "map", "encoding", "decimal-mark", "date-order", "header-row", "sheet", "totals"} {
		if c.IsSet(f) {
			return fault.New(fault.UnknownFlag, "aergo call --batch FILE.jsonl", "--%s works only with --batch or --csv", f)
		}
	}
	if c.Bool("final") && c.Bool("create") {
		return fault.New(fault.UnknownFlag, "aergo call … -c", "--final cannot be used with -c: only the blocks of a validator set become final, and a new branch has one producer")
	}
	if c.Bool("scratch") && !c.Bool("create") || c.Bool("create") && c.String("branch") == "" {
		return fault.New(fault.InvalidArgument, "aergo call … --branch NAME -c [--scratch]", "-c needs the name of the new branch, and --scratch needs -c")
	}
	if c.IsSet("server") {
		return a.callOnServer(c)
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	branch, at := c.String("branch"), c.String("branch")
	if c.Bool("create") {
		at = "" // a new branch starts at the current branch
	}
	if name := c.Args().First(); c.NArg() == 1 && !strings.Contains(name, ".") {
		k, err := a.contract(r, at, name)
		if err != nil {
			return err
		}
		return a.printActions(k)
	}
	contract, action, err := a.findAction(r, at, c.Args().First())
	if err != nil {
		return err
	}
	args, err := a.callArgs(c, r, action)
	if err == nil {
		err = a.resolveAddresses(r, at, contract, action, args)
	}
	if err != nil {
		return err
	}
	call := repo.Call{
		Contract: contract, Action: action.Name, Args: args, Branch: branch,
		GasLimit: c.Uint64("gas"), IdempotencyKey: c.String("idempotency-key"),
	}
	if a.request != nil {
		if action.ReadOnly || c.Bool("create") || c.Bool("final") {
			return fault.New(fault.UnknownFlag, "aergo call …", "this call cannot be requested: a request cannot create a branch, call a READONLY action, or wait for its block")
		}
		return a.ask(r, call)
	}
	if c.Bool("final") {
		if err := validatorset.CheckCanFinalize(r.Ledger(), branch); err != nil {
			return err
		}
	}
	if action.ReadOnly {
		return a.callReadOnly(r, at, call)
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	if c.Bool("create") {
		if _, err := r.CreateBranch(branch, r.Ledger().Current(), key, c.Bool("scratch")); err != nil {
			return err
		}
	}
	_, err = a.submitCall(r, key, call)
	a.sayBranchRemains(c, err)
	return err
}

// sayBranchRemains says that the branch of -c exists although the command has failed with err.
func (a *app) sayBranchRemains(c *ucli.Context, err error) {
	if err != nil && c.Bool("create") {
		a.Note("Branch %s was created, and remains. To call on it again, leave out -c. To delete it with its calls: aergo branch -D %[1]s", c.String("branch"))
	}
}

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
	if !sqlcontract.IsTyped(call.Action) && call.Action != "" { // the user has just typed the statement
		name += "." + call.Action
	}
	res, done, err := a.runCall(r, key, call)
	if done {
		return res, err
	}
	if err != nil {
		return res, a.explained(a.callFailed(name, res, err), report.Refusal, keys.Account(key))
	}
	repeated := ""
	if res.Repeated {
		repeated = repeatedNote
	}
	tell := a.Say
	if format != "table" {
		tell = a.Note // standard output is for rows
	}
	tell("%s %s  %s%s  %s  gas %d%s", a.Paint("32", "✓"), name, ranIn(res), a.onBranch(res.Branch), changeText(call, res), res.Receipt.Gas, feeText(res.Receipt)+repeated)
	for _, e := range res.Receipt.Events {
		tell("  %s", render.EventText(e))
	}
	if warning := election.Warning(a.ctx, r.Ahead(), keys.Account(key), call); warning != "" {
		a.Note("Warning: %s", warning)
	}
	if res.Block.IsZero() {
		defer a.nextPush()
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
	res, err = r.Call(a.ctx, key, call)
	if a.waits(err) {
		var st request.Status
		if a.cmd.Bool("final") {
			st, res, err = a.callFinal(r, key, call)
		} else {
			st, res, err = a.callAhead(r, key, call)
		}
		if err == nil && !st.Ready {
			return res, true, a.leave(r, "", st)
		}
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

// callFinal brings a call to the server, and waits there for its answer.
func (a *app) callFinal(r *repo.Repository, key crypto.Signer, call repo.Call) (st request.Status, res repo.Result, err error) {
	server, err := a.remoteOr("")
	if err != nil {
		return st, res, err
	}
	to, _, err := a.target(server, key)
	if err != nil {
		return st, res, err
	}
	defer to.Close()
	return r.CallFinal(a.ctx, key, call, to)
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
		return fault.New(fault.NotProducer, "aergo request "+command+", then aergo push. Or work on a branch of your own: aergo switch -c NAME", "%w", err)
	}
	return fault.New(fault.NotProducer, "Ask its producer: aergo request "+command+" -o FILE, and send FILE to the producer, who runs: aergo submit FILE. Or work on a branch of your own: aergo switch -c NAME", "%w", err)
}

// callFailed adds to the error of a refused call the name of the action and the block that records
// the attempt.
func (a *app) callFailed(name string, res repo.Result, err error) error {
	f := fault.Of(err)
	if fault.Is(err, fault.NotProducer) {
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

// findAction finds contract.action at a revision. If there is none, the error suggests a similar
// name.
func (a *app) findAction(r *repo.Repository, rev, full string) (string, *sqlcontract.Action, error) {
	name, action, ok := strings.Cut(full, ".")
	if !ok || name == "" || action == "" {
		next := "aergo call CONTRACT.ACTION name=value…"
		list, _ := shell.DeployedContracts(r, rev) // on an error the advice shows the general form
		for _, k := range list {
			if k.Action(full) != nil {
				next = strings.Join(append([]string{"aergo call " + k.Name + "." + full}, slicesx.Map(a.cmd.Args().Tail(), human.ShellWord)...), " ")
			}
		}
		return "", nil, fault.New(fault.InvalidArgument, next, "%q does not name an action: write CONTRACT.ACTION", full)
	}
	contract, err := a.contract(r, rev, name)
	if err != nil {
		return "", nil, err
	}
	found, err := actionOf(contract, action)
	return name, found, err
}

// actionOf finds an action, or suggests a similar name.
func actionOf(contract *sqlcontract.Contract, action string) (*sqlcontract.Action, error) {
	if found := contract.Action(action); found != nil {
		return found, nil
	}
	var names []string
	for _, x := range contract.Actions {
		if x.Visibility != sqlcontract.Private && !x.Constructor {
			names = append(names, x.Name)
		}
	}
	hint := "Its actions: " + strings.Join(names, ", ")
	if best := suggest.Closest(action, names); best != "" {
		hint = "Did you mean " + contract.Name + "." + best + "?  " + hint
	}
	return nil, fault.New(fault.NoSuchAction, hint, "contract %s has no action %s", contract.Name, action)
}

// contract finds a contract at a revision. If there is none, the error suggests a similar name.
func (a *app) contract(r *repo.Repository, rev, name string) (*sqlcontract.Contract, error) {
	contract, _, err := r.Ledger().Contract(rev, name)
	if err == nil {
		return contract, nil
	}
	if !fault.Is(err, fault.NotDeployed) && fault.ExitStatus(err) != 3 {
		return nil, err
	}
	if _, e := r.Ledger().Resolve(rev); e != nil {
		return nil, err // the revision is missing, not the contract
	}
	list, e := r.Ledger().Contracts(rev)
	if e != nil {
		return nil, err
	}
	var names []string
	for _, x := range list {
		if x.Current {
			names = append(names, x.Name)
		}
	}
	hint := "aergo contract list"
	if len(names) == 0 {
		hint = "No contract is deployed yet. To deploy one: aergo deploy FILE.sql"
	} else if best := suggest.Closest(name, names); best != "" {
		hint = "Did you mean " + best + "?  " + hint
	}
	return nil, fault.New(fault.NoSuchAction, hint, "there is no contract %s", name)
}

// callArgs reads --args or name=value arguments by the types that the action
// declares. r is nil with --server.
func (a *app) callArgs(c *ucli.Context, r *repo.Repository, action *sqlcontract.Action) (map[string]any, error) {
	given := c.Args().Tail()
	for _, w := range c.StringSlice("who") {
		name, who, ok := strings.Cut(w, "=")
		if !ok || name == "" || who == "" {
			return nil, fault.New(fault.InvalidArgument, "aergo call … --who owner=bob", "--who takes ARGUMENT=WHO, not %q", w)
		}
		account, err := a.accountOf(who)
		if err != nil {
			return nil, err
		}
		given = append(given, name+"="+string(account))
	}
	for _, w := range c.StringSlice("row") {
		proven, err := a.rowArgument(r, action, w)
		if err != nil {
			return nil, err
		}
		given = append(given, proven)
	}
	if c.IsSet("args") {
		if len(given) > 0 {
			return nil, fault.New(fault.InvalidArgument, "Write all arguments as name=value, or all in --args.", "--args cannot be combined with %s", given[0])
		}
		raw := []byte(c.String("args"))
		if err := jsonview.Check(raw); err != nil {
			return nil, fault.New(fault.InvalidArgument, `Write the arguments as a JSON object: --args '{"sku":"tea"}'`, "--args: %w", err)
		}
		return a.jsonArguments(r, action, raw, false)
	}
	text := make(map[string]string, len(given))
	for _, g := range given {
		name, value, ok := strings.Cut(g, "=")
		if !ok || name == "" {
			next := human.ActionForm(action)
			if len(given) <= len(action.Params) && !strings.Contains(strings.Join(given, ""), "=") {
				next = ""
				for i, v := range given {
					next += " " + action.Params[i].Name + "=" + human.ShellWord(v)
				}
			}
			return nil, fault.New(fault.InvalidArgument, "aergo call "+c.Args().First()+" "+strings.TrimSpace(next), "an argument is written name=value, not %q", g)
		}
		if _, twice := text[name]; twice {
			return nil, fault.New(fault.InvalidArgument, "", "argument %s is given twice", name)
		}
		if !utf8.ValidString(g) {
			return nil, fault.New(fault.InvalidArgument, "To pass a BLOB write hexadecimal digits: name=0x00ff", "argument %s is not UTF-8", human.Clean(name))
		}
		text[name] = value
	}
	for _, p := range action.Params {
		if file, given := text[p.Name]; given && p.Type == sqlcontract.FileType {
			file, err := a.fileArgument(r, file)
			if err != nil {
				return nil, err
			}
			text[p.Name] = file
		}
	}
	args, err := action.ParseArgs(text)
	if f := fault.Of(err); f != nil && f.Next == "" {
		f.Next = action.Name + " " + human.ActionForm(action)
	}
	return args, err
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
		return human.Plural(int(res.Receipt.Changed), "row") + " changed, signed as several transactions"
	} else if call.Args[sqlcontract.RowsArg] == nil {
		return text
	} else if res.Changes == nil && call.Action != "" {
		text = human.Plural(int(res.Receipt.Changed), "row") + " changed"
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
