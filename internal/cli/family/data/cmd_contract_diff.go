package data

import (
	"fmt"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func contractDiffCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "diff", Usage: "compare versions of a contract", ArgsUsage: "NAME[@VERSION] [NAME[@VERSION]|FILE.sql]",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "at", Usage: "read the contract at revision `REV`"},
			&ucli.BoolFlag{Name: "exit-code", Usage: "exit with status 1 if there is a difference"},
		},
		Action: a.InRepo(contractDiff), ShowsWaiting: true,
		Completes: cmdline.Contracts,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Contracts: c.Args().Slice()}
		},
		Description: `Compares two versions of a contract. It prints the differing source lines, and what would change if
the second version replaced the first. If you give one version, it is compared with its predecessor.`,
	}
}

// side is one of the two sources that are compared.
type side struct {
	title   string // "shop@2", or the file's name
	source  string
	version int // 0 for a file
}

func contractDiff(a *command.Context, c *ucli.Context, r *repo.Repository) error {
	const form = "contract diff NAME[@VERSION] [NAME[@VERSION]|FILE.sql]"
	first, second := c.Args().Get(0), c.Args().Get(1)
	name, _, _ := strings.Cut(first, "@")
	if isSourceFile(first) {
		return fault.New(fault.InvalidArgument, form, "the first argument must be a deployed contract such as shop or shop@2, not the file %s", first)
	}
	to, err := contractSide(a, r, c.String("at"), first)
	if err != nil {
		return err
	}
	var from side
	if second == "" {
		if to.version < 2 {
			return fault.New(fault.NoSuchObject, "To compare it with a file: aergo contract diff "+name+" FILE.sql", "%s is the first version, so there is no earlier one to compare it with", to.title)
		}
		if from, err = contractSide(a, r, c.String("at"), fmt.Sprintf("%s@%d", name, to.version-1)); err != nil {
			return err
		}
	} else {
		from = to
		if other, _, _ := strings.Cut(second, "@"); other != name && !isSourceFile(second) {
			return fault.New(fault.InvalidArgument, form, "%s and %s are different contracts, and only versions of the same contract can be compared", first, second)
		}
		if to, err = contractSide(a, r, c.String("at"), second); err != nil {
			return err
		}
	}
	return compareSources(a, name, from, to, c.Bool("exit-code"))
}

// isSourceFile tells whether an argument is a file: it contains a slash or ends in .sql, or is - for standard input.
func isSourceFile(arg string) bool {
	return arg == "-" || strings.ContainsAny(arg, "/\\") || strings.HasSuffix(arg, ".sql")
}

// contractSide reads a version of a contract, or a file as a version of it.
func contractSide(a *command.Context, r *repo.Repository, at, arg string) (side, error) {
	if isSourceFile(arg) {
		source, _, err := a.ReadContract(arg, arg)
		return side{title: arg, source: source}, err
	}
	k, err := a.Contract(r, at, arg)
	if err != nil {
		return side{}, err
	}
	_, info, err := r.Ledger().Contract(at, arg)
	return side{command.NameVersion(info), k.Source, info.Version}, err
}

func compareSources(a *command.Context, name string, from, to side, exitCode bool) error {
	older, err := sqlcontract.Compile(name, from.source)
	if err != nil {
		return err
	}
	newer, err := sqlcontract.Compile(name, to.source)
	if err != nil {
		return err
	}
	plan, err := sqlcontract.PlanDeploy(older, newer, from.version)
	if err != nil {
		return err
	}
	lines := human.Diff(from.title, from.source, to.title, to.source)
	if exitCode && lines != "" {
		a.Status = 1
	}
	if a.JSON {
		return a.Emit(jsonview.ContractDiff{Contract: name, From: from.title, To: to.title, Plan: planLines(plan), Class: plan.Summary(), Diff: lines})
	}
	if lines == "" {
		a.Say("%s and %s are identical.", from.title, to.title)
		return nil
	}
	if newer.Plain() == nil {
		a.Say("%s", strings.TrimSpace(human.CleanLines(plan.String())))
		a.Say("")
	}
	if a.OutTerminal {
		lines = human.CleanLines(lines)
	}
	_, err = a.Out.WriteString(lines)
	return err
}
