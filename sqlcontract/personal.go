package sqlcontract

import (
	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/base/personal"
	"github.com/aergo-git/aergo-git/internal/engine/plaindb"
)

// A ledger can let anybody deploy personal contracts, whose names begin with a prefix of their owner's account. The rules of engine 3
// in this file keep such a contract from reaching anything that its owner could not reach without it.

// MaxOpenDeployGas is the highest gas limit of a stranger's deploy. It is twice that of a call, because a deploy with modules must have
// DefaultGas left over.
const MaxOpenDeployGas = 2 * DefaultGas

// DeployGas returns the gas limit for the deploy of a contract. It is low for a personal one, whose signer must be able to pay for all of it.
func DeployGas(c *Contract) uint64 {
	switch {
	case !personal.Is(c.Name):
		return MaxGas
	case len(c.Functions) > 0 || c.EVM != nil:
		return MaxOpenDeployGas
	}
	return DefaultGas
}

// isPersonal reports whether the rules for personal contracts apply to a name.
func (b Block) isPersonal(contract string) bool {
	return b.Engine >= TeamEngine && personal.Is(contract)
}

// checkPersonal refuses a deploy under the prefix of another account, and a plain database under any prefix.
func (d *deploy) checkPersonal(source string) error {
	switch {
	case !d.block.isPersonal(d.name):
		return nil
	case d.old == nil && !personal.IsOf(d.name, d.header.Owner()):
		return fail(fault.PersonalContract, "the name belongs to another account")
	case plaindb.Is(source):
		return fail(fault.PersonalContract, "it cannot be a plain database")
	}
	return nil
}

// checkMayUse fails if a personal contract uses one that is not open to anybody. The failure does not tell whether that one exists.
// used is nil if it does not.
func (r *run) checkMayUse(user, name string, used *deployed) error {
	if !r.block.isPersonal(user) || r.block.IsOpen == nil {
		return nil
	}
	if used != nil && !IsSystem(name) {
		isOpen, err := r.block.IsOpen(name, used.owner)
		if err != nil || isOpen {
			return err
		}
	}
	return fail(fault.PersonalContract, "it uses "+name+", which is not open to anybody")
}
