package cli

import (
	_ "embed"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/suggest"
	"github.com/aergo-git/aergo-git/internal/server/human"
	"github.com/aergo-git/aergo-git/objectstore"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

type explainJSON struct {
	Code    string `json:"code"`
	Means   string `json:"means"`
	Do      string `json:"do"`
	Exit    int    `json:"exit"`
	Example string `json:"example,omitempty"`
}

// explanationText has a paragraph for each code. The first line is the code, the second its
// meaning, the third the next step. Examples can follow: usually a command that causes the error,
// and one that helps. The error itself has the details.
//
//go:embed explain.txt
var explanationText string

// explanations gives the explanation of each code. A test requires one for each code in the source.
func explanations() map[string]explainJSON {
	all := map[string]explainJSON{}
	for paragraph := range strings.SplitSeq(strings.TrimSpace(explanationText), "\n\n") {
		lines := append(strings.SplitN(paragraph, "\n", 4), "")
		all[lines[0]] = explainJSON{lines[0], lines[1], lines[2], exitStatus(&fault.Error{ID: lines[0]}), lines[3]}
	}
	return all
}

func (a *app) explainCommand() *ucli.Command {
	return &ucli.Command{
		Name: "explain", Usage: "explain an error code", ArgsUsage: "[CODE]", Category: "care",
		Action: a.explain,
	}
}

func (a *app) explain(c *ucli.Context) error {
	codes := explanations()
	if c.NArg() == 0 {
		var list []explainJSON
		var lines [][]string
		for _, code := range slices.Sorted(maps.Keys(codes)) {
			list = append(list, codes[code])
			lines = append(lines, []string{code, codes[code].Means})
		}
		a.Columns(lines)
		return a.document(list)
	}
	code := fullCode(c.Args().First())
	e, ok := codes[code]
	if !ok {
		return fault.New(fault.NoSuchCode, suggest.JoinHints(suggest.DidYouMean(code, slices.Sorted(maps.Keys(codes))), "aergo explain lists them."), "there is no error code %q", c.Args().First())
	}
	a.Say("%s  (exit status %d)\n%s\n%s", code, e.Exit, e.Means, e.Do)
	if e.Example != "" {
		a.Say("\n  %s", strings.ReplaceAll(e.Example, "\n", "\n  "))
	}
	return a.document(e)
}

// fullCode completes a code: 410, 0410 and ag0410 mean AG0410.
func fullCode(typed string) string {
	code := strings.ToUpper(strings.Trim(typed, "[]"))
	digits := strings.TrimPrefix(code, "AG")
	if n, err := strconv.ParseUint(digits, 10, 16); err == nil {
		return fmt.Sprintf("AG%04d", n)
	}
	return code
}

// refused is the error of a refused call, with the values and rows that explain the refusal.
type refused struct {
	error
	why  sqlcontract.Refusal
	text string // the explanation as text for this user
}

func (r refused) Unwrap() error { return r.error }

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
	return refused{err, *f, a.why(*f, caller)}
}

// why formats the explanation of a refusal for a terminal. caller is the account that was refused.
func (a *app) why(f sqlcontract.Refusal, caller objectstore.Account) string {
	lines := []string{}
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
	}
	if f.Code == fault.OutOfGas {
		lines = append(lines, a.gasAdvice())
	}
	return "  " + strings.ReplaceAll(strings.Join(lines, "\n"), "\n", "\n  ")
}

// gasAdvice says how to go on after a transaction ran out of gas. Only some commands can raise the limit.
func (a *app) gasAdvice() string {
	most := strconv.Itoa(sqlcontract.MaxGas)
	switch command := a.cmd.Command; {
	case cmdline.CanonicalFlag(command.Flags, "gas") != "" && !a.cmd.IsSet("batch") && !a.cmd.IsSet("csv"):
		return "to allow more gas add --gas N, up to " + most
	case command.Name == "sql":
		return "change fewer rows at a time, for example with a range of keys in WHERE; or put the statement into an action, which can get up to " + most + " gas: aergo call CONTRACT.ACTION --gas N"
	case command.Name == "deploy":
		return "let the deploy change fewer rows, and change the others afterwards with calls of an action"
	}
	return "a single call can get up to " + most + " gas: aergo call CONTRACT.ACTION --gas N"
}
