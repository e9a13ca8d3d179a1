package cli

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/sign"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/repo"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

// resolveAddresses replaces the names of keys and identities by their accounts, wherever a Solidity function takes an address.
func (a *app) resolveAddresses(r *repo.Repository, rev, contract string, action *sqlcontract.Action, args map[string]any) error {
	if !takesAddress(action) {
		return nil
	}
	called, err := a.contract(r, rev, contract)
	if err != nil {
		return err
	}
	return resolveInputs(action, args, a.addressResolver(r, rev, called.EVM.Module, contract))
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

// addressResolver resolves names for the contract self, which has the given module. It refuses a name that also means a contract,
// since anybody who may deploy could take what is sent to that name. With the module of engine 1, it has always meant the contract.
func (a *app) addressResolver(r *repo.Repository, rev, module, self string) evm.Resolver {
	return func(name string) (string, error) {
		if name == "" || strings.HasPrefix(name, "0x") {
			return name, nil
		}
		account, unknown := a.accountOf(name)
		if string(account) == name || fault.Is(unknown, fault.NoSuchKey) { // the module knows the contracts
			return name, nil
		}
		switch _, _, err := r.Ledger().Contract(rev, name); {
		case err != nil && !fault.Is(err, fault.NotDeployed):
			return "", err
		case err != nil && name != self:
			return string(account), unknown
		case module == evm.Module1:
			return name, nil
		}
		return "", fault.New(fault.InvalidArgument, "Write the whole account (ag1…), or the address of the contract: "+evm.AddressOf(name).String(),
			"the name %s is ambiguous: it means a contract and an account", name)
	}
}

// refuseName is the resolver for --server. Without the directory, nobody can tell whether a name means a contract or an account.
func refuseName(name string) (string, error) {
	if _, _, err := sign.ParseAccount(name); err == nil || name == "" || strings.HasPrefix(name, "0x") {
		return name, nil
	}
	return "", fault.New(fault.InvalidArgument, "Write the whole account (ag1…). Only if you mean a contract with this name, write its address: "+evm.AddressOf(name).String(),
		"%s is not an address or an account, and --server does not look up names in the directory", name)
}
