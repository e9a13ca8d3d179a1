package data

import (
	"crypto"
	"strings"
	"unicode/utf8"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/bft/validatorset"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/flags"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func CallCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "call", Usage: "run an action of a contract", ArgsUsage: "CONTRACT.ACTION [name=value…] | --batch=FILE", Category: "work",
		Flags: append([]ucli.Flag{
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "call on branch `B`, not the current one"},
			signing.ServerFlag(),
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
		Action:   a.Action(runCall),
		Everyday: 5, TakesMessage: true, PrintsRows: true, Requestable: true,
		Completes: cmdline.ActionAndArguments,
		Rights: func(c *ucli.Context) forward.Rights {
			isLinked := len(c.StringSlice("row")) > 0
			return forward.Rights{TakesCalls: true, LogsIn: isLinked, OtherLedgers: isLinked}
		},
		FlagHint: func(name string) string { return "Arguments of an action have no dashes: " + name + "=VALUE." },
		Description: `Signs a call of an action (a contract's stored procedure), and runs it in a new block. A READONLY
action creates no block. Given only a contract name, the command lists its actions.

With --server ADDRESS you need no clone: the call is signed here, and runs on that server. Write
other people as whole accounts (ag1…), because names in the directory are not looked up.

--batch FILE.jsonl runs one call per line, such as {"call":"bank.post","args":{…}}. Refused lines
go to FILE.jsonl.refused with their errors, and the batch continues. With --idempotency-key FIELD,
a second run skips calls that were already applied.

CONTRACT.ACTION --csv FILE runs one call per row of a table, which is read as aergo import reads it.
Each argument takes the column of the same name, unless --map or name=value overrides it. An empty
field means the argument's default. Without a default, it means '' for TEXT, and for other types the
row is refused. To allow NULL, declare the argument with DEFAULT NULL.
An argument of type FILE takes a path within the current folder. The file is refused if an unused
column's name looks like a misspelled argument, or if a used column occurs twice.

Only one account, the producer, creates a branch's blocks. In a clone of a server's ledger, your
call runs locally, and is queued until aergo push sends it to the server. If the producer has no
server, use aergo request call to sign a call that the producer runs later.`,
	}
}

func runCall(a *command.Context, c *ucli.Context) error {
	if err := checkServerFlags(a, c); err != nil {
		return err
	}
	if c.IsSet("batch") && c.IsSet("csv") {
		return fault.New(fault.UnknownFlag, "", "--batch and --csv cannot be used together")
	}
	if c.IsSet("batch") || c.IsSet("csv") {
		if a.Request != nil {
			return fault.New(fault.UnknownFlag, "Request each call separately: aergo request call CONTRACT.ACTION …", "a batch cannot be requested from others")
		}
		return callBatch(a, c)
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
		return callOnServer(a, c)
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	branch, at := c.String("branch"), c.String("branch")
	if c.Bool("create") {
		at = "" // a new branch starts at the current branch
	}
	if name := c.Args().First(); c.NArg() == 1 && !strings.Contains(name, ".") {
		k, err := a.Contract(r, at, name)
		if err != nil {
			return err
		}
		return printActions(a, k)
	}
	contract, action, err := a.FindAction(r, at, c.Args().First())
	if err != nil {
		return err
	}
	args, err := callArgs(a, c, r, action)
	if err == nil {
		err = resolveAddresses(a, r, at, contract, action, args)
	}
	if err != nil {
		return err
	}
	call := repo.Call{
		Contract: contract, Action: action.Name, Args: args, Branch: branch,
		GasLimit: c.Uint64("gas"), IdempotencyKey: c.String("idempotency-key"),
	}
	if a.Request != nil {
		if action.ReadOnly || c.Bool("create") || c.Bool("final") {
			return fault.New(fault.UnknownFlag, "aergo call …", "this call cannot be requested: a request cannot create a branch, call a READONLY action, or wait for its block")
		}
		return signing.Ask(a, r, call)
	}
	if c.Bool("final") {
		if err := validatorset.CheckCanFinalize(r.Ledger(), branch); err != nil {
			return err
		}
		if err := sending.PrepareToWrite(a, r, branch); err != nil { // the call would overtake the work that it was tried on
			return err
		}
	}
	if action.ReadOnly {
		call.Branch = at // a READONLY action creates no branch
		return signing.CallReadOnly(a, r, at, call)
	}
	key, err := a.Key()
	if err != nil {
		return err
	}
	if c.Bool("create") {
		if err := createBranchForCall(a, r, key, branch, c.Bool("scratch")); err != nil {
			return err
		}
	}
	_, err = signing.SubmitCall(a, r, key, call)
	sayBranchRemains(a, c, err)
	return err
}

// createBranchForCall creates the branch of -c at the head of the current one.
func createBranchForCall(a *command.Context, r *repo.Repository, key crypto.Signer, name string, isScratch bool) error {
	_, err := sending.CreateBranch(a, r, sending.NewBranch{
		Start: r.Ledger().Current(), IsScratch: isScratch,
		Create: func(start string) (ledger.Branch, error) { return r.CreateBranch(name, start, key, isScratch) },
	})
	return err
}

// sayBranchRemains says that the branch of -c exists although the command has failed with err.
func sayBranchRemains(a *command.Context, c *ucli.Context, err error) {
	if err != nil && c.Bool("create") {
		a.Warn("Branch %s was created, and remains. To call on it again, leave out -c. To delete it with its calls: aergo branch -D %[1]s", c.String("branch"))
	}
}

// callArgs reads --args or name=value arguments by the types that the action
// declares. r is nil with --server.
func callArgs(a *command.Context, c *ucli.Context, r *repo.Repository, action *sqlcontract.Action) (map[string]any, error) {
	given := c.Args().Tail()
	for _, w := range c.StringSlice("who") {
		name, who, ok := strings.Cut(w, "=")
		if !ok || name == "" || who == "" {
			return nil, fault.New(fault.InvalidArgument, "aergo call … --who owner=bob", "--who takes ARGUMENT=WHO, not %q", w)
		}
		account, err := a.AccountOf(who)
		if err != nil {
			return nil, err
		}
		given = append(given, name+"="+string(account))
	}
	for _, w := range c.StringSlice("row") {
		proven, err := rowArgument(a, r, action, w)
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
		return jsonArguments(a, r, action, raw, false)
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
			file, err := fileArgument(a, r, file)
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

// printActions prints a table of the actions that can be called.
func printActions(a *command.Context, contracts ...*sqlcontract.Contract) error {
	var rows [][]any
	for _, c := range contracts {
		for _, x := range c.Actions {
			if x.Visibility == sqlcontract.Private || x.Constructor {
				continue
			}
			who := map[sqlcontract.Visibility]string{sqlcontract.Public: "every writer", sqlcontract.Owner: "owner"}[x.Visibility]
			if x.Visibility == sqlcontract.Role {
				who = "role " + strings.Join(x.Roles, ", ")
			}
			if x.Visibility == sqlcontract.Public && personal.Is(c.Name) {
				who += ", and anybody while deploys are open"
			}
			does := "writes"
			if x.ReadOnly {
				does = "reads"
			}
			rows = append(rows, []any{c.Name + "." + x.Name, human.ActionForm(x), who, does})
		}
	}
	return a.PrintRows([]string{"action", "arguments", "who", "does"}, rows)
}
