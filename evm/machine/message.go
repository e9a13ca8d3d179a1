package machine

import (
	"math/big"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/holiman/uint256"
)

// newEVM returns an EVM on a state, with the rules of the fork Osaka or else of Cancun.
func newEVM(s *state, block vm.BlockContext, chain uint64, osaka bool) *vm.EVM {
	config := *params.MergedTestChainConfig // every fork up to Osaka, from block 0
	config.ChainID = new(big.Int).SetUint64(chain)
	if !osaka {
		config.PragueTime, config.OsakaTime = nil, nil
	}
	block.Difficulty = new(big.Int)
	block.CanTransfer = func(_ vm.StateDB, from common.Address, n *uint256.Int) bool {
		return n.IsZero() || !s.GetBalance(from).Lt(n)
	}
	block.Transfer = func(_ vm.StateDB, from, to common.Address, n *uint256.Int, _ *params.Rules) {
		if s.sender = &from; !n.IsZero() {
			s.SubBalance(from, n, tracing.BalanceChangeTransfer)
			s.AddBalance(to, n, tracing.BalanceChangeTransfer)
		}
	}
	return vm.NewEVM(block, s, &config, vm.Config{})
}

// Transaction is what Message needs of an Ethereum transaction and its block.
type Transaction struct {
	From            common.Address
	To              *common.Address `rlp:"nil"`
	Value, GasPrice *uint256.Int
	Gas             uint64 // without the intrinsic gas
	Data            []byte
	AccessList      types.AccessList
	BlobHashes      []common.Hash

	Coinbase               common.Address
	GasLimit, Number, Time uint64
	BaseFee, BlobBaseFee   *big.Int
	Random                 common.Hash
}

// Message executes an Ethereum transaction by the rules of Cancun, on the same EVM and state as Run. The request is a
// Transaction in RLP. The result is the gas that is left, the refund, and the logs in RLP; the host checks the transaction and
// settles its fees. No ledger calls Message: it lets Ethereum's state tests judge the very module that ledgers load.
func Message(host Host) {
	var tx Transaction
	if err := rlp.DecodeBytes(host.ask("request")[0].([]byte), &tx); err != nil {
		panic(err)
	}
	s := newState(host, nil)
	evm := newEVM(s, vm.BlockContext{Coinbase: tx.Coinbase, GasLimit: tx.GasLimit, BlockNumber: new(big.Int).SetUint64(tx.Number), Time: tx.Time,
		BaseFee: tx.BaseFee, BlobBaseFee: tx.BlobBaseFee, Random: &tx.Random,
		GetHash: func(n uint64) common.Hash { return common.BytesToHash(host.ask("hash", int64(n))[0].([]byte)) },
	}, 1, false)
	evm.SetTxContext(vm.TxContext{Origin: tx.From, GasPrice: tx.GasPrice, BlobHashes: tx.BlobHashes})
	s.Prepare(params.Rules{}, tx.From, tx.Coinbase, tx.To, vm.PrecompiledAddressesCancun, tx.AccessList)
	gas := vm.NewGasBudget(tx.Gas, 0)
	if tx.To == nil { // an error is in the state and the gas
		_, _, gas, _ = evm.Create(tx.From, tx.Data, gas, tx.Value)
	} else {
		s.SetNonce(tx.From, s.GetNonce(tx.From)+1, tracing.NonceChangeEoACall)
		_, gas, _ = evm.Call(tx.From, *tx.To, tx.Data, gas, tx.Value)
	}
	s.commit()
	logs, err := rlp.EncodeToBytes(s.logs)
	if err != nil {
		panic(err)
	}
	host.ask("return", int64(gas.ExecutionGas), int64(s.refund), logs)
}
