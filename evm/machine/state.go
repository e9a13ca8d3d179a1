package machine

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"runtime"
	"slices"
	"strconv"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/stateless"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/types/bal"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/holiman/uint256"
)

// state is the vm.StateDB of one call. It reads rows when the EVM first needs them, and writes them in commit.
type state struct {
	host Host
	self *common.Address // its keys have no prefix; nil in a Message

	accounts    map[common.Address]*account
	slots       map[place]*slot
	read        []*slot    // slots, in the order of first use
	met         []*account // accounts, in the order of first use
	transient   map[place]common.Hash
	warm        map[place]bool
	precompiles []common.Address // always warm
	refund      uint64
	logs        []*types.Log
	undo        []func() // the journal

	// sender has made the CALL that is beginning now. It is nil for other kinds of calls.
	sender *common.Address
	calls  int

	// vacant sees each address without an account before the EVM does, whichever opcode asks. It is nil in a Message.
	vacant   func(common.Address)
	creating bool // the next account is the one that a CREATE is about to make
}

// place is a slot of an account, or in state.warm the whole account.
type place struct {
	address common.Address
	slot    common.Hash
	whole   bool
}

type slot struct {
	place
	stored, value common.Hash
}

type account struct {
	address  common.Address
	stored   []byte // its row
	nonce    uint64
	balance  uint256.Int
	codeHash common.Hash
	code     []byte // nil until it is read

	exists, changed, created, destroyed bool

	checked   bool // state.vacant need not see it
	announced bool // see announce; a revert does not reset it
}

func newState(host Host, self *common.Address) *state {
	return &state{host: host, self: self, accounts: map[common.Address]*account{}, slots: map[place]*slot{},
		transient: map[place]common.Hash{}, warm: map[place]bool{}}
}

// key returns the key of a row: what is "account", "name", "code/0", or the number of a slot.
func (s *state) key(address common.Address, what string) string {
	if s.self != nil && address == *s.self {
		return what
	}
	return "0x" + hex.EncodeToString(address[:]) + "/" + what
}

// CodeRow is the most bytes of code in one row. A transaction that meets a row of over 1 KiB runs again, at a higher price.
const CodeRow = 900

func (s *state) codeKey(address common.Address, at int) string {
	return s.key(address, "code/"+strconv.Itoa(at/CodeRow))
}

func (s *state) slotKey(p place) string {
	return s.key(p.address, new(uint256.Int).SetBytes32(p.slot[:]).Hex())
}

// change sets a variable, and notes in the journal how to take that back.
func change[T any](s *state, variable *T, value T) {
	old := *variable
	s.undo = append(s.undo, func() { *variable = old })
	*variable = value
}

// changeEntry is change for an entry of a map.
func changeEntry[T any](s *state, m map[place]T, p place, value T) {
	old := m[p]
	s.undo = append(s.undo, func() { m[p] = old })
	m[p] = value
}

// accountSize is the length of an account's row: nonce, balance and the hash of the code.
const accountSize = 8 + 32 + 32

func (s *state) account(address common.Address) *account {
	a := s.accounts[address]
	if a == nil {
		a = s.load(address)
	}
	if !a.exists && !a.checked && !s.creating && s.vacant != nil {
		s.vacant(address)
	}
	a.checked, s.creating = true, false
	return a
}

func (s *state) load(address common.Address) *account {
	a := &account{address: address, codeHash: types.EmptyCodeHash, stored: s.host.get(s.key(address, "account"))}
	if a.exists = len(a.stored) == accountSize; a.exists {
		a.nonce, a.codeHash = binary.BigEndian.Uint64(a.stored), common.Hash(a.stored[40:])
		a.balance.SetBytes(a.stored[8:40])
	}
	s.accounts[address], s.met = a, append(s.met, a)
	return a
}

// touched returns an account that is about to change. It exists from now on.
func (s *state) touched(address common.Address) *account {
	a := s.account(address)
	if !a.changed {
		change(s, &a.changed, true)
		change(s, &a.exists, true)
	}
	return a
}

func (a *account) empty() bool {
	return a.nonce == 0 && a.balance.IsZero() && a.codeHash == types.EmptyCodeHash
}

func (s *state) slot(address common.Address, number common.Hash) *slot {
	p := place{address: address, slot: number}
	x := s.slots[p]
	if x == nil {
		value := common.BytesToHash(s.host.get(s.slotKey(p)))
		x = &slot{p, value, value}
		s.slots[p], s.read = x, append(s.read, x)
	}
	return x
}

// store writes the row of an account, if it has changed.
func (s *state) store(a *account) {
	var row []byte
	if !a.destroyed && !a.empty() {
		balance := a.balance.Bytes32()
		row = append(append(binary.BigEndian.AppendUint64(nil, a.nonce), balance[:]...), a.codeHash[:]...)
	}
	if !bytes.Equal(row, a.stored) {
		s.host.set(s.key(a.address, "account"), row)
		a.stored = row
	}
}

// announce prepares a call of another contract. It stores the accounts that this call has created, so that the other does not find
// their addresses vacant. And the other may create accounts, so vacant addresses must be checked again.
func (s *state) announce() {
	for _, a := range s.met {
		a.checked = false
		if a.announced = a.announced || a.created; a.announced {
			s.store(a)
		}
	}
}

// commit writes the rows that have changed. A slot has no leading zeros, so a slot of zero has no row.
func (s *state) commit() {
	for _, a := range s.met {
		if a.changed || a.announced {
			s.store(a)
		}
		if a.created && !a.destroyed && len(a.code) > 0 {
			for at := 0; at < len(a.code); at += CodeRow {
				s.host.set(s.codeKey(a.address, at), a.code[at:min(at+CodeRow, len(a.code))])
			}
		}
	}
	for _, x := range s.read {
		if x.value != x.stored && !s.account(x.address).destroyed { // only an account of this call can be destroyed
			s.host.set(s.slotKey(x.place), common.TrimLeftZeroes(x.value[:]))
		}
	}
}

// The methods below implement vm.StateDB.

func (s *state) CreateAccount(address common.Address)  { s.touched(address) }
func (s *state) CreateContract(address common.Address) { change(s, &s.touched(address).created, true) }
func (s *state) SelfDestruct(address common.Address)   { change(s, &s.touched(address).destroyed, true) }

func (s *state) Exist(address common.Address) bool             { return s.account(address).exists }
func (s *state) Empty(address common.Address) bool             { return s.account(address).empty() }
func (s *state) IsNewContract(address common.Address) bool     { return s.account(address).created }
func (s *state) HasSelfDestructed(address common.Address) bool { return s.account(address).destroyed }
func (s *state) GetNonce(address common.Address) uint64        { return s.account(address).nonce }
func (s *state) GetCodeSize(address common.Address) int        { return len(s.GetCode(address)) }

func (s *state) GetBalance(address common.Address) *uint256.Int {
	return s.account(address).balance.Clone()
}

func (s *state) AddBalance(address common.Address, n *uint256.Int, _ tracing.BalanceChangeReason) uint256.Int {
	old := s.account(address).balance
	if !n.IsZero() {
		change(s, &s.touched(address).balance, *new(uint256.Int).Add(&old, n))
	}
	return old
}

func (s *state) SubBalance(address common.Address, n *uint256.Int, why tracing.BalanceChangeReason) uint256.Int {
	return s.AddBalance(address, new(uint256.Int).Neg(n), why)
}

func (s *state) SetNonce(address common.Address, nonce uint64, why tracing.NonceChangeReason) {
	change(s, &s.touched(address).nonce, nonce)
	s.creating = why == tracing.NonceChangeContractCreator
}

func (s *state) GetCodeHash(address common.Address) common.Hash {
	if a := s.account(address); a.exists {
		return a.codeHash
	}
	return common.Hash{}
}

func (s *state) GetCode(address common.Address) []byte {
	a := s.account(address)
	if a.code == nil && a.codeHash != types.EmptyCodeHash {
		for more := true; more; {
			part := s.host.get(s.codeKey(address, len(a.code)))
			a.code, more = append(a.code, part...), len(part) == CodeRow
		}
	}
	return a.code
}

func (s *state) SetCode(address common.Address, code []byte, _ tracing.CodeChangeReason) []byte {
	old, a := s.GetCode(address), s.touched(address)
	change(s, &a.code, code)
	change(s, &a.codeHash, crypto.Keccak256Hash(code))
	return old
}

func (s *state) GetState(address common.Address, number common.Hash) common.Hash {
	return s.slot(address, number).value
}

func (s *state) GetStateAndCommittedState(address common.Address, number common.Hash) (common.Hash, common.Hash) {
	x := s.slot(address, number)
	return x.value, x.stored
}

func (s *state) SetState(address common.Address, number, value common.Hash) common.Hash {
	x := s.slot(address, number)
	old := x.value
	change(s, &x.value, value)
	return old
}

func (s *state) GetTransientState(address common.Address, number common.Hash) common.Hash {
	return s.transient[place{address: address, slot: number}]
}

func (s *state) SetTransientState(address common.Address, number, value common.Hash) {
	changeEntry(s, s.transient, place{address: address, slot: number}, value)
}

func (s *state) AddRefund(gas uint64)  { change(s, &s.refund, s.refund+gas) }
func (s *state) SubRefund(gas uint64)  { change(s, &s.refund, s.refund-gas) }
func (s *state) GetRefund() uint64     { return s.refund }
func (s *state) AddLog(log *types.Log) { change(s, &s.logs, append(s.logs, log)) }

func (s *state) AddressInAccessList(address common.Address) bool {
	return s.warm[place{address: address, whole: true}] || slices.Contains(s.precompiles, address)
}

func (s *state) SlotInAccessList(address common.Address, number common.Hash) (bool, bool) {
	return s.AddressInAccessList(address), s.warm[place{address: address, slot: number}]
}

func (s *state) AddAddressToAccessList(address common.Address) {
	if !s.AddressInAccessList(address) {
		changeEntry(s, s.warm, place{address: address, whole: true}, true)
	}
}

func (s *state) AddSlotToAccessList(address common.Address, number common.Hash) {
	s.AddAddressToAccessList(address)
	changeEntry(s, s.warm, place{address: address, slot: number}, true)
}

func (s *state) Prepare(_ params.Rules, sender, coinbase common.Address, to *common.Address, precompiles []common.Address, list types.AccessList) {
	s.precompiles = precompiles
	s.AddAddressToAccessList(sender)
	s.AddAddressToAccessList(coinbase)
	if to != nil {
		s.AddAddressToAccessList(*to)
	}
	for _, entry := range list {
		s.AddAddressToAccessList(entry.Address)
		for _, number := range entry.StorageKeys {
			s.AddSlotToAccessList(entry.Address, number)
		}
	}
}

// Snapshot is the first thing that the EVM asks for in a call of any kind.
func (s *state) Snapshot() int {
	s.sender = nil
	// In WebAssembly, Go empties the module's stack whenever it switches goroutines. So the ledger's limit on that stack
	// leaves room for the 1024 nested calls of the EVM.
	if s.calls++; s.calls%16 == 0 {
		runtime.Gosched()
	}
	return len(s.undo)
}

func (s *state) RevertToSnapshot(n int) {
	for i := len(s.undo) - 1; i >= n; i-- {
		s.undo[i]()
	}
	s.undo = s.undo[:n]
}

func (s *state) Touch(common.Address)                                   {}
func (s *state) AddPreimage(common.Hash, []byte)                        {}
func (s *state) SetTxContext(common.Hash, int, uint32)                  {}
func (s *state) Witness() *stateless.Witness                            { return nil }
func (s *state) Finalise(params.Rules) *bal.ConstructionBlockAccessList { return nil }
