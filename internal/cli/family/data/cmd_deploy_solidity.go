package data

import (
	"path/filepath"
	"strings"

	ucli "github.com/urfave/cli/v2"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/slicesx"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/server/output/human"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// maxArtifact bounds the JSON of a Solidity compiler, which may have the syntax trees of all sources.
const maxArtifact = 64 << 20

func isSolidity(file string) bool { return strings.HasSuffix(file, ".json") }

// solidityName returns the name of the Solidity contract that a file is named after.
func solidityName(file string) string { return strings.TrimSuffix(filepath.Base(file), ".json") }

func deploySolidity(a *command.Context, c *ucli.Context, file, name string) error {
	r, err := a.Open()
	if err != nil {
		return err
	}
	source, err := soliditySource(a, c, r, file, name)
	if err != nil {
		return err
	}
	again := slicesx.Map(c.Args().Slice(), human.ShellWord)
	for _, use := range c.StringSlice("use") {
		again = append(again, "--use", human.ShellWord(use))
	}
	return putInForce(a, r, name, c.String("branch"), source, repo.DeployOptions{}, func() error { return deployOutdated(a, c, r, name+".sql", name, source) }, "aergo deploy "+strings.Join(again, " ")+" --yes")
}

// soliditySource writes the source of a contract for the JSON of a Solidity compiler, and for the arguments of aergo deploy.
func soliditySource(a *command.Context, c *ucli.Context, r *repo.Repository, file, name string) (string, error) {
	read := func(file, contract string) (*evm.Artifact, error) {
		text, err := a.ReadText(file, maxArtifact)
		if err != nil {
			return nil, err
		}
		return evm.ReadArtifact([]byte(text), contract)
	}
	artifact, err := read(file, solidityName(file))
	if err != nil {
		return "", err
	}
	args, uses := map[string]string{}, map[string]*evm.Artifact{}
	for _, arg := range c.Args().Tail() {
		key, value, ok := strings.Cut(arg, "=")
		if !ok {
			return "", fault.New(fault.InvalidArgument, "aergo deploy "+human.ShellWord(file)+" name=value…", "an argument of the constructor is written name=value, not %q", arg)
		}
		args[key] = value
	}
	for _, use := range c.StringSlice("use") {
		switch contract, face, ok := strings.Cut(use, "="); {
		case !ok:
			err = fault.New(fault.InvalidArgument, "--use bank=IBank, or --use bank=IBank.json", "--use needs a contract and its Solidity interface, not %q", use)
		case isSolidity(face):
			uses[contract], err = read(face, solidityName(face))
		default:
			uses[contract], err = read(file, face)
		}
		if err != nil {
			return "", err
		}
	}
	for name, face := range uses {
		if used, _, none := r.Ledger().Contract(c.String("branch"), name); none == nil && used.EVM != nil { // else the deploy says what is wrong
			face.Of(solidityFunctions(used))
		}
	}
	module, err := moduleFor(r, c.String("branch"), name)
	if err != nil {
		return "", err
	}
	inputs, resolve := artifact.Constructor(), addressResolver(a, r, c.String("branch"), module, name)
	for key, value := range args {
		if args[key], err = inputs.Resolve(key, value, resolve); err != nil {
			return "", err
		}
	}
	return evm.Source(artifact, module, args, uses)
}

// moduleFor returns the EVM module for a deploy. A deployed contract keeps its module.
func moduleFor(r *repo.Repository, branch, name string) (string, error) {
	if active, _, none := r.Ledger().Contract(branch, name); none == nil && active.EVM != nil {
		return active.EVM.Module, nil
	}
	return evm.Default()
}

// solidityFunctions returns the actions of a Solidity contract, by the signature that each passes to the EVM.
func solidityFunctions(c *sqlcontract.Contract) map[string]string {
	actions := map[string]string{}
	for _, action := range c.Actions {
		if signature := action.SoliditySignature(); signature != "" && actions[signature] == "" {
			actions[signature] = action.Name
		}
	}
	return actions
}
