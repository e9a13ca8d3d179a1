package machine

import (
	"reflect"
	"slices"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
)

// This file shows the other contracts of the ledger to the EVM. One that this contract USEs can be called. Touching any other one
// fails the transaction, because on Ethereum a call to an account without code succeeds.

// checkVacant refuses an address that has no account in this contract's storage, but belongs to another contract.
func (c *call) checkVacant(address common.Address) {
	if address == *c.self || slices.Contains(c.precompiles, address) {
		return
	}
	name := c.name(address)
	answer := c.host.ask("occupant", address[:], name)
	if len(answer) == 0 {
		return
	}
	self, occupant := c.names[*c.self], answer[0].(string)
	if addressOf(occupant) == address {
		refuse("%s calls or inspects the contract %s, which it does not USE: deploy %[1]s with --use %[2]s=INTERFACE", self, occupant)
	}
	refuse("%s calls or inspects %s, which the contract %s has created: only %[3]s can reach it", self, name, occupant)
}

// use puts the contracts that this one USEs at their addresses.
func (c *call) use(contracts []string) {
	if len(contracts) == 0 {
		return
	}
	all := vm.ActivePrecompiledContracts(c.evm.ChainConfig().Rules(c.evm.Context.BlockNumber, true, c.evm.Context.Time))
	code := []byte{byte(vm.INVALID)} // Solidity refuses to call an address without code
	for _, name := range contracts {
		address := addressOf(name)
		c.names[address], all[address] = name, other{c, name}
		c.accounts[address] = &account{address: address, exists: true, nonce: 1, code: code, codeHash: crypto.Keccak256Hash(code)}
	}
	c.evm.SetPrecompiles(all)
}

// other is another contract of the ledger, as a precompiled contract of the EVM.
type other struct {
	*call
	contract string
}

func (o other) Name() string              { return o.contract }
func (o other) RequiredGas([]byte) uint64 { return 0 }

// Run calls an action. If the action fails, the ledger ends the whole transaction.
func (o other) Run(input []byte) ([]byte, error) {
	action, f, ok := o.declared(input, o.contract+".")
	var args []any
	if ok {
		args, ok = o.decodeRow(f.inputs, input[4:], byPosition)
	}
	if !ok {
		refuse("the contract called 0x%x of %s, which does not fit the interface that was given at the deploy", input[:min(len(input), 4)], o.contract)
	}
	// The action sees this contract as its caller. So a contract that this one has created may only read.
	writes := o.sender != nil && *o.sender == *o.self && !o.static() && !f.view
	if writes {
		o.undo = append(o.undo, func() { o.takenBack = true })
	}
	o.announce()
	row := o.host.call(o.contract, action, !writes, args...)
	if len(f.outputs) == 0 {
		return nil, nil
	}
	return o.encodeRow(f.outputs, row), nil
}

// static tells whether the EVM is inside a STATICCALL. go-ethereum does not export that.
func (c *call) static() bool { return reflect.ValueOf(c.evm).Elem().FieldByName("readOnly").Bool() }
