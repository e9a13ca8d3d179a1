package cli

import (
	"cmp"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/contractcmd"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/internal/server/output/jsonview"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/request"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

func (a *app) deployCommand() *ucli.Command {
	return &ucli.Command{
		Name: "deploy", Usage: "deploy a contract, or a new version of one", ArgsUsage: "FILE.sql | Solidity.json [name=value…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "name", Usage: "name the contract `N` (default: the name of the file)"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "deploy on branch `B`, not the current one"},
			&ucli.IntFlag{Name: "replaces", Usage: "replace the current version `V`, even if the file was edited from an older version"},
			&ucli.StringFlag{Name: "origin", Usage: "record that the source came from `URL`, such as the address of a commit"},
			&ucli.StringSliceFlag{Name: "use", Usage: "let a Solidity contract call a contract of the ledger through an interface: `CONTRACT=INTERFACE`"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "try the deploy on the stored rows, and change nothing"},
		},
		Action: a.deploy,
	}
}

func (a *app) deploy(c *ucli.Context) error {
	file, name := c.Args().First(), c.String("name")
	if isSolidity(file) {
		return a.deploySolidity(c, file, cmp.Or(name, evm.Name(solidityName(file))))
	}
	if c.NArg() > 1 || c.IsSet("use") {
		return fault.New(fault.InvalidArgument, "aergo deploy FILE.sql", "only the JSON of a Solidity contract takes further arguments and --use")
	}
	if name == "" {
		if file == "-" {
			return fault.New(fault.InvalidArgument, "aergo deploy - --name N", "a contract from standard input needs --name")
		}
		var ok bool
		if name, ok = strings.CutSuffix(filepath.Base(file), ".sql"); !ok {
			return fault.New(fault.InvalidArgument, "aergo deploy "+human.ShellWord(file)+" --name NAME; for a CSV file or an SQLite database: aergo import "+human.ShellWord(file), "%s does not end in .sql, so the contract cannot be named after the file", file)
		}
	}
	source, modules, err := a.readContract(name, file)
	if err != nil {
		return err
	}
	r, err := a.open()
	if err != nil {
		return err
	}
	branch := c.String("branch")
	return a.putInForce(r, name, branch, source, repo.DeployOptions{Modules: modules}, func() error { return a.outdated(c, r, file, name, source) }, "aergo deploy "+file+" --yes")
}

// putInForce shows the plan of a deploy and runs it. outdated fails if the source was made from an older version. command is the
// command line that confirms the deploy; "" means that no confirmation is needed.
func (a *app) putInForce(r *repo.Repository, name, branch, source string, with repo.DeployOptions, outdated func() error, command string) error {
	with.Origin, with.Brief = a.cmd.String("origin"), !a.JSON
	plan, err := r.Plan(a.ctx, branch, name, source)
	if err != nil {
		return err
	}
	a.warnOfModule1(name, source)
	if now, info, err := r.Ledger().Contract(branch, name); err == nil {
		if now.Source == source {
			a.Done("Nothing to deploy: %s@%d is the current version and has the same source.", name, info.Version)
			return a.document(jsonview.Result{Contract: name, Version: info.Version, Status: "unchanged", Plan: []string{}, Changes: []jsonview.Row{}})
		}
		if err := outdated(); err != nil {
			return err
		}
	}
	a.Say("%s", strings.TrimSpace(human.CleanLines(plan.String())))
	if err := plan.Forbidden(); err != nil {
		return err
	}
	var report sqlcontract.Report
	r.Observe(report.Observe)
	if a.cmd.Bool("dry-run") {
		with.DryRun = true
		if _, err := r.Deploy(a.ctx, nil, branch, name, source, with); err != nil {
			return a.explained(err, report.Refusal, a.account())
		}
		a.Done("Dry run: the deploy would succeed, and all stored rows fit the contract. Nothing was changed.")
		return a.document(jsonview.Result{Contract: name, Plan: planLines(plan), Class: plan.Summary(), Status: "planned", Changes: []jsonview.Row{}})
	}
	if command != "" {
		if err := a.confirm("Deploy?", command); err != nil {
			return err
		}
	}
	if a.request != nil {
		return a.ask(r, repo.Deploy{Branch: branch, Contract: name, Source: source, With: with})
	}
	key, err := a.key()
	if err != nil {
		return err
	}
	res, err := r.Deploy(a.ctx, key, branch, name, source, with)
	if a.waits(err) {
		var st request.Status
		st, res, err = a.callAhead(r, key, repo.Deploy{Branch: branch, Contract: name, Source: source, With: with})
		switch {
		case !res.Block.IsZero(): // a connected producer has answered
		case err != nil:
			return a.explained(err, report.Refusal, keys.Account(key))
		default:
			return a.leave(r, "", st)
		}
	}
	if err != nil && res.Transaction.IsZero() {
		return err
	}
	if err != nil {
		err = a.explained(err, report.Refusal, keys.Account(key))
	}
	_, info, infoErr := r.Ledger().Contract(res.Branch, name)
	if a.JSON {
		j := jsonview.ResultOf(res)
		j.Contract, j.Version, j.Plan, j.Class = name, info.Version, planLines(plan), plan.Summary()
		return cmp.Or(a.emit(j), err)
	}
	if err != nil {
		return err
	}
	if infoErr != nil {
		return infoErr
	}
	a.Done("Deployed %s@%d in %s%s.", name, info.Version, ranIn(res), a.onBranch(res.Branch))
	if command != "" {
		a.Next("aergo contract show %s · aergo call %s.ACTION name=value…", name, name)
	}
	return nil
}

// onBranch returns " on branch NAME", or "" for the current branch.
func (a *app) onBranch(name string) string {
	if name == "" || a.repo == nil || name == a.repo.Ledger().Current() {
		return ""
	}
	return " on branch " + name
}

// readContract reads the source of a contract, with the modules that it names. Their paths begin in the folder of the file.
func (a *app) readContract(name, file string) (string, sqlcontract.Modules, error) {
	source, err := a.readText(file, contractcmd.MaxSource)
	if err != nil {
		return "", nil, err
	}
	if strings.HasPrefix(source, "\xff\xfe") || strings.HasPrefix(source, "\xfe\xff") {
		return "", nil, fault.New(fault.ContractSyntax, "Save it as UTF-8. Redirection with > writes UTF-16 in Windows PowerShell, but not in cmd or PowerShell 7.", "%s is UTF-16, but a contract must be UTF-8", file)
	}
	// Git for Windows checks files out with CRLF. The contract must be the same on every machine.
	return sqlcontract.PinModules(name, strings.ReplaceAll(source, "\r\n", "\n"), func(path string) ([]byte, error) {
		code, err := a.readText(filepath.Join(filepath.Dir(file), filepath.FromSlash(path)), sqlcontract.MaxModules)
		return []byte(code), err
	})
}

func planLines(p sqlcontract.Plan) []string {
	lines := slicesx.Map(p.Entries, sqlcontract.PlanEntry.String)
	for _, sentence := range p.Disclosures {
		lines = append(lines, "! "+sentence)
	}
	return lines
}
