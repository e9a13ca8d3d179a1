package signing

import (
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/branch"
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/metadir"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/shared/sending"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/tool/roles"
	"github.com/aergo-git/aergo-git/ledger"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// Watched collects why transactions are refused, by transaction.
type Watched map[objectstore.Hash]*sqlcontract.Refusal

// Observe records the first step of each transaction that failed.
func (w Watched) Observe(s sqlcontract.Step) {
	if s.Code == "" {
		return
	}
	if w[s.Transaction] == nil {
		f := s.Refusal()
		w[s.Transaction] = &f
	}
}

// Explained adds to the error of a refused call the values and rows that explain it.
func Explained(a *command.Context, err error, f *sqlcontract.Refusal, caller objectstore.Account) error {
	if f == nil {
		return err
	}
	if e := fault.Of(err); e != nil && e.ID == fault.OutOfGas && !a.JSON {
		e.Next = "" // GasAdvice knows the command
	}
	return command.Refused{Err: err, Why: *f, Text: Why(a, *f, caller)}
}

// explainedWrite is Explained for an SQL statement. If the user may not write an ordinary table, it speaks of editors, and not of actions.
func explainedWrite(a *command.Context, err error, f *sqlcontract.Refusal, contract string) error {
	lacksRole := f != nil && f.Code == fault.CallerNotAllowed && f.Caller == ""
	if !lacksRole && !fault.Is(err, fault.PermissionDenied) {
		return Explained(a, err, f, a.Account())
	}
	advice := EditAdvice(a, contract, a.Account())
	if advice == "" {
		return Explained(a, err, f, a.Account())
	}

	what := "nothing was written, because you may not write " + contract
	if lacksRole {
		return command.Refused{Err: err, Why: *f, Text: Why(a, *f, a.Account()), What: what}
	}
	onlyReads, failed := roles.OnlyReads(a.Repo.Ledger(), a.Account())
	if failed != nil {
		return errors.Join(err, failed)
	}
	if !onlyReads {
		return err
	}
	return fault.New(fault.PermissionDenied, advice, "%s", what)
}

// Why formats the explanation of a refusal for a terminal. caller is the account that was refused.
func Why(a *command.Context, f sqlcontract.Refusal, caller objectstore.Account) string {
	lines := []string{}
	if f.Code == fault.CallerNotAllowed && f.Caller == "" {
		if advice := EditAdvice(a, f.Contract, caller); advice != "" {
			f.Notes, f.Grantable = []string{advice}, ""
		}
	}
	if text := human.CleanLines(f.String()); text != "" {
		lines = append(lines, text)
	}
	if f.Code == fault.CallerNotAllowed && f.Owner != "" {
		lines = append(lines, "its owner is "+a.WhoFull(f.Owner))
		if f.Grantable != "" {
			who := string(caller)
			if f.Caller != "" {
				who = f.Caller
			} else if name := a.Who(caller); name != "you" && !strings.HasSuffix(name, "…") {
				who = name
			}
			lines = append(lines, "the owner can grant the role: aergo grant "+f.Grantable+" --contract "+f.Contract+" --to "+human.ShellWord(who))
		}
		if sending.MayProposeElsewhere(a) {
			lines = append(lines, "only the creator of this branch can propose such a change on it; to propose it on a branch of your own: aergo switch -c NAME")
		}
	}
	if f.Code == fault.OutOfGas {
		lines = append(lines, GasAdvice(a))
	}
	return "  " + strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n  ")
}

// GasAdvice says how to go on after a transaction ran out of gas. Only some commands can raise the limit.
func GasAdvice(a *command.Context) string {
	most := strconv.Itoa(sqlcontract.MaxGas)
	switch command := a.Invocation.Command(); {
	case cmdline.CanonicalFlag(command.Flags, "gas") != "" && !a.Flags.IsSet("batch") && !a.Flags.IsSet("csv"):
		return "to allow more gas add --gas N, up to " + most
	case command.GasAdvice != "":
		return command.GasAdvice
	}
	return "a single call can get up to " + most + " gas: aergo call CONTRACT.ACTION --gas N"
}

// ServerDown replaces the advice to ask the producers of a branch if this copy is one of them, and only lacks its server.
func ServerDown(a *command.Context, err error) error {
	name, together := errors.AsType[ledger.Together](err)
	if !together || a.Forwarded != nil || a.Repo == nil {
		return err
	}
	if _, e := os.Stat(metadir.Path(a.Repo.Dir(), "machine")); e != nil { // MachineKey would make one
		return err
	}
	key, e := repo.MachineKey(a.Repo.Dir())
	if e != nil {
		return err
	}
	machine, e := a.Repo.Ledger().AccountFor(key)
	b, e2 := a.BranchNamed(a.Repo, string(name))
	if e != nil || e2 != nil || b.Protection == nil || !slices.Contains(b.Protection.Council, machine) {
		return err
	}
	return fault.New(fault.OutcomeUnknown, "Start the server: aergo serve. Then run the command again.", "this replica is a validator of %s, but its server is not running. Nothing was stored, because a validator makes blocks only through its server", string(name))
}

// EditAdvice says how an account can get the right to write a contract that has no rules of its own, or returns "". After an error a
// refusal keeps its general advice.
func EditAdvice(a *command.Context, contract string, account objectstore.Account) string {
	if a.Repo == nil {
		return ""
	}
	l := a.Repo.Ledger()
	state, err := l.StateOf(string(branch.Main))
	if err != nil {
		return ""
	}
	if account == a.Keyring.Known(a.ChosenKey()).Account { // the key may have been added to an older account
		account = a.Account()
	}
	advice, _ := l.EditAdvice(state, contract, account)
	return advice
}
