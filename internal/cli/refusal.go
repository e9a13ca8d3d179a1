package cli

import (
	"strconv"
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// refused is the error of a refused call, with the values and rows that explain the refusal.
type refused struct {
	err error
	why  sqlcontract.Refusal
	text string // the explanation as text for this user
}

func (r refused) Error() string { return r.err.Error() }

func (r refused) Unwrap() error { return r.err }

// watched collects why transactions are refused, by transaction.
type watched map[objectstore.Hash]*sqlcontract.Refusal

// observe records the first step of each transaction that failed.
func (w watched) observe(s sqlcontract.Step) {
	if s.Code == "" {
		return
	}
	if w[s.Transaction] == nil {
		f := s.Refusal()
		w[s.Transaction] = &f
	}
}

func (a *app) explained(err error, f *sqlcontract.Refusal, caller objectstore.Account) error {
	if f == nil {
		return err
	}
	if e := fault.Of(err); e != nil && e.ID == fault.OutOfGas && !a.JSON {
		e.Next = "" // gasAdvice knows the command
	}
	return refused{err, *f, a.why(*f, caller)}
}

// why formats the explanation of a refusal for a terminal. caller is the account that was refused.
func (a *app) why(f sqlcontract.Refusal, caller objectstore.Account) string {
	lines := []string{}
	if f.Code == fault.CallerNotAllowed && f.Caller == "" {
		if advice := a.editAdvice(f.Contract, caller); advice != "" {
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
		if a.mayProposeElsewhere() {
			lines = append(lines, "only the creator of this branch can propose such a change on it; to propose it on a branch of your own: aergo switch -c NAME")
		}
	}
	if f.Code == fault.OutOfGas {
		lines = append(lines, a.gasAdvice())
	}
	return "  " + strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n  ")
}

// gasAdvice says how to go on after a transaction ran out of gas. Only some commands can raise the limit.
func (a *app) gasAdvice() string {
	most := strconv.Itoa(sqlcontract.MaxGas)
	switch command := a.invocation.Command(); {
	case cmdline.CanonicalFlag(command.Flags, "gas") != "" && !a.cmd.IsSet("batch") && !a.cmd.IsSet("csv"):
		return "to allow more gas add --gas N, up to " + most
	case command.GasAdvice != "":
		return command.GasAdvice
	}
	return "a single call can get up to " + most + " gas: aergo call CONTRACT.ACTION --gas N"
}
