package data

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// resolveAddresses replaces the names of keys and identities by their accounts, wherever a Solidity function takes an address.
func resolveAddresses(a *command.Context, r *repo.Repository, rev, contract string, action *sqlcontract.Action, args map[string]any) error {
	if !takesAddress(action) {
		return nil
	}
	called, err := a.Contract(r, rev, contract)
	if err != nil {
		return err
	}
	return resolveInputs(action, args, addressResolver(a, r, rev, called.EVM.Module, contract))
}

func takesAddress(action *sqlcontract.Action) bool {
	return strings.Contains(action.SoliditySignature(), "address")
}

func resolveInputs(action *sqlcontract.Action, args map[string]any, resolve evm.Resolver) (err error) {
	if !takesAddress(action) {
		return nil
	}
	inputs := evm.InputsOf(action.SoliditySignature())
	for name, v := range args {
		if text, ok := v.(string); ok {
			if args[name], err = inputs.Resolve(name, text, resolve); err != nil {
				return err
			}
		}
	}
	return nil
}

// refuseName is the resolver for --server. Without the directory, nobody can tell whether a name means a contract or an account.
func refuseName(name string) (string, error) {
	if _, _, err := sign.ParseAccount(name); err == nil || name == "" || strings.HasPrefix(name, "0x") {
		return name, nil
	}
	return "", fault.New(fault.InvalidArgument, "Write the whole account (ag1…). Only if you mean a contract with this name, write its address: "+evm.AddressOf(name).String(),
		"%s is not an address or an account, and --server does not look up names in the directory", name)
}
