package data

import (
	"strings"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/cli/command"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/repo"
)

// addressResolver resolves names for the contract self, which has the given module. It refuses a name that also means a contract,
// since anybody who may deploy could take what is sent to that name. With the module of engine 1, it has always meant the contract.
func addressResolver(a *command.Context, r *repo.Repository, rev, module, self string) evm.Resolver {
	return func(name string) (string, error) {
		if name == "" || strings.HasPrefix(name, "0x") {
			return name, nil
		}
		account, unknown := a.AccountOf(name)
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

// warnOfModule1 warns if a source names the EVM module of engine 1.
func warnOfModule1(a *command.Context, name, source string) {
	if evm.Names(source, evm.Module1) {
		a.Warn("Warning: %s has the EVM module %.7s, which takes a contract that --use does not name for an empty account: a low-level call to it succeeds and does nothing.", name, evm.Module1)
		a.Warn("  The module %s refuses such a call. To upgrade, see docs/how-to/run-solidity.md.", evm.Module2)
	}
}
