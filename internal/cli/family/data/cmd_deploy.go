package data

import (
	"cmp"
	"fmt"
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/cmdline"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/cli/forward"
	"github.com/aergo-git/aergo-git/internal/cli/shared/merging"
	"github.com/aergo-git/aergo-git/internal/cli/shared/signing"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
)

func DeployCommand(a *command.Context) *cmdline.Command {
	return &cmdline.Command{
		Name: "deploy", Usage: "deploy a contract, or a new version of one", ArgsUsage: "FILE.sql | Solidity.json [name=value…]", Category: "work",
		Flags: []ucli.Flag{
			&ucli.StringFlag{Name: "name", Usage: "name the contract `N` (default: the name of the file)"},
			&ucli.StringFlag{Name: "branch", Aliases: []string{"b"}, Usage: "deploy on branch `B`, not the current one"},
			&ucli.IntFlag{Name: "replaces", Usage: "replace the current version `V`, even if the file was edited from an older version"},
			&ucli.StringFlag{Name: "origin", Usage: "record that the source came from `URL`, such as the address of a commit"},
			&ucli.StringSliceFlag{Name: "use", Usage: "let a Solidity contract call a contract of the ledger through an interface: `CONTRACT=INTERFACE`"},
			&ucli.BoolFlag{Name: "dry-run", Usage: "try the deploy on the stored rows, and change nothing"},
			&ucli.BoolFlag{Name: "drop-rows", Usage: "deploy even if a table loses all its rows, because the MIGRATION does not copy them"},
			signing.ServerFlag(),
		},
		Action:   a.Action(runDeploy),
		Everyday: 4, TakesMessage: true, Requestable: true, Completes: cmdline.Files,
		Rights: func(c *ucli.Context) forward.Rights {
			return forward.Rights{Contracts: c.Args().Slice()}
		},
		GasAdvice: "let the deploy change fewer rows, and change the others afterwards with calls of an action",
		Description: `Shows what deploying a contract would change, asks for confirmation, and deploys it. The contract is
named after the file. The .wasm modules of its functions are read from the same folder.

If someone deployed a newer version of the contract while you edited it, the deploy is refused, and
both sets of changes are written to NAME.merged.sql.

A .json file is a Solidity contract compiled by solc, Hardhat or Foundry; name=value sets
constructor arguments. Its functions become actions: balanceOf becomes balance_of. Solidity needs
the EVM module: docs/how-to/run-solidity.md

If a ledger lets anybody deploy, you need no role, and with --server no clone. The contract is then a
personal one: its name gets a prefix that only your account can use.`,
	}
}

func runDeploy(a *command.Context, c *ucli.Context) error {
	file, name := c.Args().First(), c.String("name")
	if err := checkDeployOnServer(a, c); err != nil {
		return err
	}
	if isSolidity(file) {
		return deploySolidity(a, c, file, cmp.Or(name, evm.Name(solidityName(file))))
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
	if c.IsSet("server") {
		return deployOnServer(a, c, name, file)
	}
	source, modules, err := a.ReadContract(name, file)
	if err != nil {
		return err
	}
	r, err := a.Open()
	if err != nil {
		return err
	}
	branch := c.String("branch")
	if name, err = nameToDeploy(a, r, branch, name); err != nil {
		return err
	}
	return putInForce(a, r, name, branch, source, repo.DeployOptions{Modules: modules}, func() error { return deployOutdated(a, c, r, file, name, source) }, "aergo deploy "+file+" --yes")
}

// deployOutdated refuses a deploy if the file was edited from an older version than the one in force,
// since it would silently undo newer changes. It writes a file with both changes. With --replaces
// the user allows the deploy.
func deployOutdated(a *command.Context, c *ucli.Context, r *repo.Repository, file, name, source string) error {
	r, err := a.Present(r, c.String("branch"))
	if err != nil {
		return err
	}
	j, err := r.Outdated(c.String("branch"), name, source)
	if err != nil {
		return err
	}
	if n := c.Int("replaces"); c.IsSet("replaces") {
		if n == 0 && j.Version != 0 {
			return fault.New(fault.DeployOutdated, "Choose another name with --name.", "there is a contract %s already, which this deploy must not replace", name)
		}
		if n != j.Version {
			return fault.New(fault.DeployOutdated, fmt.Sprintf("To see the current version: aergo contract show %s", name), "the current version is %s@%d, not %s@%d, the version that you expected", name, j.Version, name, n)
		}
		return nil
	}
	if j.From == 0 {
		return nil
	}
	into := cmp.Or(c.String("branch"), r.Ledger().Current())
	next := fmt.Sprintf("To discard the newer changes on purpose: aergo deploy %s --name %s --branch %s --replaces %d", file, name, into, j.Version)
	if j.Source != j.Ours && !c.Bool("dry-run") {
		_, how, err := merging.WriteJoined(a, j, into)
		if err != nil {
			return err
		}
		next = "To keep both changes: " + how + "\n" + next
	}
	a.Say("%s lacks these changes, made after %s@%d:", file, name, j.From)
	a.Merges().TextDiff(file, source, fmt.Sprintf("%s@%d", name, j.Version), j.Source)
	return fault.New(fault.DeployOutdated, next, "%s was edited from %s@%d, but %s@%d is the current version, so the deploy would undo newer changes", file, name, j.From, name, j.Version)
}
