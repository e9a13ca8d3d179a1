package machine

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"math/big"
	"slices"
	"strings"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"
)

// evmGas is the gas of the EVM for each call. It bounds memory and depth as on Ethereum. Nobody pays it: the ledger counts the
// instructions of this module.
const evmGas = 30_000_000

// call is one EVM step of an action.
type call struct {
	*state
	evm          *vm.EVM
	declarations string
	names        map[common.Address]string // the accounts and contracts that this call knows; "" for an address without a name
	mentioned    []common.Address          // those that the storage may not know yet
	takenBack    bool                      // the EVM has reverted a call of an action that writes
}

// Run asks for the request of an EVM step, executes it and reports the result.
func Run(host Host) {
	defer func() {
		switch why := recover().(type) {
		case nil:
		case refusal:
			host.ask("fail", strings.ToValidUTF8(strings.ReplaceAll(string(why), "\x00", ""), "?"))
		default:
			panic(why)
		}
	}()
	r := host.ask("request")
	contract, uses, declarations, caller, signer := r[0].(string), r[1].(string), r[2].(string), r[3].(string), r[4].(string)
	ledger, height, time, readOnly := r[5].([]byte), r[6].(int64), r[7].(int64), r[8].(int64) != 0
	text, _ := r[9].(string)
	f, args := parseSignature(text), r[10:]

	self := addressOf(contract)
	c := &call{state: newState(host, &self), declarations: declarations, names: map[common.Address]string{self: contract, {}: ""}}
	zero := new(big.Int)
	c.evm = newEVM(c.state, vm.BlockContext{GasLimit: evmGas, BlockNumber: big.NewInt(height), Time: uint64(max(time, 0) / 1000),
		BaseFee: zero, BlobBaseFee: zero, Random: new(common.Hash), GetHash: func(uint64) common.Hash { return common.Hash{} },
	}, new(uint256.Int).SetBytes(ledger[:6]).Uint64(), true)
	c.vacant = c.checkVacant
	c.use(strings.Fields(uses))
	from := c.mention(caller)
	origin := from
	if signer != caller {
		origin = c.mention(signer)
	}
	c.evm.SetTxContext(vm.TxContext{Origin: origin, GasPrice: new(uint256.Int)})
	c.Prepare(params.Rules{}, from, common.Address{}, &self, vm.PrecompiledAddressesOsaka, nil)

	var output []byte
	var err error
	switch gas := vm.NewGasBudget(evmGas, 0); {
	case f.name == "constructor":
		output, err = c.construct(from, f, args)
	case c.GetCodeSize(self) == 0:
		refuse("%s has no code in its table storage", contract)
	case readOnly:
		output, _, err = c.evm.StaticCall(from, self, append(f.selector(), c.encodeRow(f.inputs, args)...), gas)
	default:
		output, _, err = c.evm.Call(from, self, append(f.selector(), c.encodeRow(f.inputs, args)...), gas, new(uint256.Int))
	}
	if errors.Is(err, vm.ErrExecutionReverted) {
		refuse("%s", c.reason(output))
	} else if err != nil {
		refuse("the EVM stopped: %v", err)
	}
	if c.takenBack {
		refuse("the contract caught a revert after it had called an action that writes, and the ledger cannot undo that action alone")
	}
	structs := byName
	if caller != signer {
		structs = byPosition
	}
	row, ok := c.decodeRow(f.outputs, output, structs)
	if !ok {
		refuse("the result does not fit %s", text)
	}
	if !readOnly {
		c.commit()
		c.rememberNames()
		for _, log := range c.logs {
			action, values := c.event(log)
			host.call("", action, false, values...)
		}
	}
	host.ask(append([]any{"return"}, row...)...)
}

// construct runs the creation code, which is the last value. It does not use vm.EVM.Create, which would choose the address.
func (c *call) construct(from common.Address, f signature, args []any) ([]byte, error) {
	var creation []byte
	if len(args) > 0 {
		creation, _ = args[len(args)-1].([]byte)
	}
	if len(creation) == 0 || c.Exist(*c.self) {
		refuse("a constructor runs once, and its last value is the bytecode")
	}
	c.CreateContract(*c.self)
	c.SetNonce(*c.self, 1, tracing.NonceChangeNewContract)
	frame := vm.NewContract(from, *c.self, new(uint256.Int), vm.NewGasBudget(evmGas, 0), nil)
	frame.SetCallCode(common.Hash{}, append(creation, c.encodeRow(f.inputs, args[:len(args)-1])...))
	code, err := c.evm.Run(frame, nil, false)
	if err != nil {
		return code, err
	}
	if len(code) == 0 || code[0] == 0xef { // EIP-3541
		refuse("the constructor returned no code that can run")
	}
	c.SetCode(*c.self, code, tracing.CodeChangeContractCreation)
	return nil, nil
}

// addressOf returns the address of an account or contract of the ledger.
func addressOf(name string) common.Address {
	return common.BytesToAddress(crypto.Keccak256([]byte(name)))
}

// mention returns the address of a name, and notes the name.
func (c *call) mention(name string) common.Address {
	address := addressOf(name)
	if c.names[address] == "" && name != "" {
		c.names[address], c.mentioned = name, append(c.mentioned, address)
	}
	return address
}

// address reads an argument of the type address. It refuses a name that the ledger does not know, since what is sent there is lost.
func (c *call) address(text string) (common.Address, bool) {
	if strings.HasPrefix(text, "0x") {
		address := common.HexToAddress(text)
		return address, common.IsHexAddress(text) && (text == strings.ToLower(text) || text == address.Hex()) // EIP-55
	}
	return c.mention(text), c.host.ask("knows", text)[0] == int64(1)
}

// name returns the account or contract that has an address, or else the address in hexadecimal digits.
func (c *call) name(address common.Address) string {
	name, ok := c.names[address]
	if !ok {
		name = string(c.host.get(c.key(address, "name")))
		c.names[address] = name
	}
	if name == "" {
		return "0x" + hex.EncodeToString(address[:])
	}
	return name
}

// rememberNames stores the names that the call has met, because a hash cannot be turned back.
func (c *call) rememberNames() {
	for _, address := range c.mentioned {
		if key := c.key(address, "name"); c.host.get(key) == nil {
			c.host.set(key, []byte(c.names[address]))
		}
	}
}

// declared finds the first declaration of a selector whose target begins with a prefix. A declaration is a line with selector,
// target and signature.
func (c *call) declared(selector []byte, prefix string) (rest string, f signature, ok bool) {
	if len(selector) < 4 {
		return "", f, false
	}
	_, line, ok := strings.Cut(c.declarations, "0x"+hex.EncodeToString(selector[:4])+" "+prefix)
	if !ok {
		return "", f, false
	}
	line, _, _ = strings.Cut(line, "\n")
	rest, line, _ = strings.Cut(line, " ")
	return rest, parseSignature(line), true
}

// event returns the action that emits a log, and its arguments.
func (c *call) event(log *types.Log) (action string, values []any) {
	if len(log.Topics) > 0 && log.Address == *c.self {
		if name, f, ok := c.declared(log.Topics[0][:], "emit_"); ok && crypto.Keccak256Hash([]byte(f.String())) == log.Topics[0] {
			if values, ok := c.decodeLog(f.inputs, log.Topics[1:], log.Data); ok {
				return "emit_" + name, values
			}
		}
	}
	topics := []byte{}
	for _, t := range log.Topics {
		topics = append(topics, t[:]...)
	}
	return "emit_evm_log", []any{c.name(log.Address), topics, log.Data}
}

// decodeLog returns the values of an event. Of an indexed value that is longer than a word, a log has only the hash.
func (c *call) decodeLog(fields []field, topics []common.Hash, data []byte) (values []any, ok bool) {
	plain, ok := c.decodeRow(slices.DeleteFunc(slices.Clone(fields), func(f field) bool { return f.indexed }), data, byName)
	if !ok || len(plain)+len(topics) != len(fields) {
		return nil, false
	}
	for _, f := range fields {
		if !f.indexed {
			values, plain = append(values, plain[0]), plain[1:]
			continue
		}
		if !f.word() {
			f.abiType = &abiType{kind: "bytes", size: 32}
		}
		value, ok := c.decodeRow([]field{f}, topics[0][:], byName)
		if !ok {
			return nil, false
		}
		values, topics = append(values, value[0]), topics[1:]
	}
	return values, true
}

// The errors that every Solidity contract has.
var (
	errorString = parseSignature("Error(string)")
	errorPanic  = parseSignature("Panic(uint256)")
)

var panics = map[any]string{"1": "an assert failed", "17": "a number overflows", "18": "division by zero", "33": "no such value of an enum",
	"49": "pop on an empty array", "50": "an index is out of bounds", "65": "too much memory"}

// reason explains the data of a revert.
func (c *call) reason(data []byte) string {
	if len(data) == 0 {
		return "the contract reverted without a reason"
	}
	for _, f := range []signature{errorString, errorPanic} {
		if rest, ok := bytes.CutPrefix(data, f.selector()); ok {
			if values, ok := c.decodeRow(f.inputs, rest, byName); ok && f.name == "Error" {
				return values[0].(string)
			} else if ok {
				return strings.TrimSuffix(fmt.Sprintf("Panic(%s): %s", values[0], panics[values[0]]), ": ")
			}
		}
	}
	if _, f, ok := c.declared(data, "error"); ok {
		if values, ok := c.decodeRow(f.inputs, data[4:], byName); ok {
			parts := make([]string, len(values))
			for i, v := range values {
				parts[i] = strings.TrimPrefix(fmt.Sprint(f.inputs[i].name, ": ", readable(v)), ": ")
			}
			return f.name + "(" + strings.Join(parts, ", ") + ")"
		}
	}
	return fmt.Sprintf("the contract reverted with 0x%x", data[:min(len(data), 256)])
}
