package statetest

import (
	"bytes"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/big"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/common/math"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/rlp"
	"github.com/ethereum/go-ethereum/trie"
	"github.com/holiman/uint256"

	"github.com/aergo-git/aergo-git/evm/machine"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/engine/wasm"
)

// knownToFail has the tests that go-ethereum leaves out, too. They create a contract where an account has storage but neither code
// nor nonce (EIP-7610). No such account can arise since 2016, so none can on a ledger.
var knownToFail = regexp.MustCompile(`/(RevertInCreateInInit.*|InitCollisionParis|dynamicAccountOverwriteEmpty_Paris|create2collisionStorageParis)\.json$`)

// TestNative runs the source of the module as an ordinary Go package.
func TestNative(t *testing.T) {
	runAll(t, func(w *world) error {
		machine.Message(func(question []byte) []byte { return machine.EncodeRow(w.answer(machine.DecodeRow(question))) })
		return nil
	})
}

// TestModule runs the installed module as a ledger does: rewritten, with the ledger's limits on memory and depth. A case may use
// ten times the usual gas limit of a call.
func TestModule(t *testing.T) {
	hash, err := os.ReadFile("../SHA256")
	if err != nil {
		t.Fatal(err)
	}
	runAll(t, func(w *world) error {
		module, err := evm.Load(strings.TrimSpace(string(hash)))
		if err != nil {
			t.Fatal(err)
		}
		_, err = module.Run("message", wasm.Budget{Steps: 10_000_000 * wasm.StepsPerGas}, func(_ *wasm.Call, question []any) ([]any, error) {
			return w.answer(question), nil
		})
		return err
	})
}

// runAll runs every case for the fork Cancun, and prints how many had which outcome, with the files of all exceptions.
func runAll(t *testing.T, run func(*world) error) {
	root := os.Getenv("ETHEREUM_TESTS")
	if root == "" {
		t.Skip("ETHEREUM_TESTS names no folder with the state tests; make evm runs them")
	}
	const passed, invalid = "passed", "not run, because the case is about an invalid Ethereum transaction"
	outcomes, all, stopped := map[string]map[string]int{}, 0, 0
	err := filepath.WalkDir(root, func(path string, _ fs.DirEntry, err error) error {
		if err != nil || filepath.Ext(path) != ".json" {
			return err
		}
		data, err := os.ReadFile(path)
		var tests map[string]*stateTest
		if err = errors.Join(err, json.Unmarshal(data, &tests)); err != nil {
			return fmt.Errorf("%s: %w", path, err)
		}
		for name, test := range tests {
			for i, post := range test.Post["Cancun"] {
				outcome := invalid
				if post.ExpectException == "" {
					var limit *wasm.Verdict
					switch err := test.run(post, run); {
					case err == nil:
						outcome = passed
					case errors.As(err, &limit) && limit.Kind != wasm.Trap:
						stopped++
						outcome = "stopped by a limit of the ledger: " + limit.Reason
					case knownToFail.MatchString(filepath.ToSlash(path)):
						outcome = "failed, and go-ethereum leaves them out (EIP-7610)"
					default:
						outcome = "FAILED"
						t.Errorf("%s, %s, case %d: %v", path, name, i, err)
					}
				}
				if all++; outcomes[outcome] == nil {
					outcomes[outcome] = map[string]int{}
				}
				outcomes[outcome][strings.TrimSuffix(filepath.Base(path), ".json")]++
			}
		}
		return nil
	})
	if err != nil || len(outcomes[passed]) == 0 {
		t.Fatalf("no test has passed in %s: %v", root, err)
	}
	if stopped > all/100 {
		t.Errorf("limits have stopped %d of %d cases", stopped, all)
	}
	for _, outcome := range slices.Sorted(maps.Keys(outcomes)) {
		cases, files := 0, ""
		for _, file := range slices.Sorted(maps.Keys(outcomes[outcome])) {
			if cases += outcomes[outcome][file]; outcome != passed {
				files += fmt.Sprintf(" %s (%d)", file, outcomes[outcome][file])
			}
		}
		t.Logf("%d %s%s", cases, outcome, files)
	}
}

type number = math.HexOrDecimal256

type stateTest struct {
	Env struct {
		CurrentCoinbase                                     common.Address
		CurrentGasLimit, CurrentNumber, CurrentTimestamp    math.HexOrDecimal64
		CurrentBaseFee, CurrentRandom, CurrentExcessBlobGas *number
	}
	Pre         types.GenesisAlloc
	Transaction struct {
		Sender                                       common.Address
		To                                           string
		Data                                         []hexutil.Bytes
		GasLimit, Value                              []string // may be too large in an invalid transaction
		AccessLists                                  []types.AccessList
		GasPrice, MaxFeePerGas, MaxPriorityFeePerGas *number
		BlobVersionedHashes                          []common.Hash
	}
	Post map[string][]postState
}

type postState struct {
	Hash, Logs      common.Hash
	ExpectException string
	Indexes         struct{ Data, Gas, Value int }
}

// run settles the fees of a transaction as Ethereum does, lets the machine execute it, and compares state root and logs.
func (s *stateTest) run(post postState, execute func(*world) error) error {
	env, in := s.Env, s.Transaction
	baseFee, price := (*big.Int)(env.CurrentBaseFee), (*big.Int)(in.GasPrice)
	if price == nil {
		if price = new(big.Int).Add(baseFee, (*big.Int)(in.MaxPriorityFeePerGas)); price.Cmp((*big.Int)(in.MaxFeePerGas)) > 0 {
			price = (*big.Int)(in.MaxFeePerGas)
		}
	}
	limit := math.MustParseUint64(in.GasLimit[post.Indexes.Gas])
	tx := machine.Transaction{From: in.Sender, Data: in.Data[post.Indexes.Data], GasPrice: uint256.MustFromBig(price), BlobHashes: in.BlobVersionedHashes,
		Value:    uint256.MustFromBig(math.MustParseBig256(in.Value[post.Indexes.Value])),
		Coinbase: env.CurrentCoinbase, GasLimit: uint64(env.CurrentGasLimit), Number: uint64(env.CurrentNumber), Time: uint64(env.CurrentTimestamp),
		BaseFee: baseFee, BlobBaseFee: blobPrice((*big.Int)(env.CurrentExcessBlobGas)), Random: common.BigToHash((*big.Int)(env.CurrentRandom))}
	intrinsic := 21_000 + 16*len(tx.Data) - 12*bytes.Count(tx.Data, []byte{0})
	if in.To == "" {
		intrinsic += 32_000 + 2*((len(tx.Data)+31)/32)
	} else {
		tx.To = new(common.HexToAddress(in.To))
	}
	if in.AccessLists != nil {
		tx.AccessList = in.AccessLists[post.Indexes.Data]
		intrinsic += 2400*len(tx.AccessList) + 1900*tx.AccessList.StorageKeys()
	}
	tx.Gas = limit - uint64(intrinsic)

	w := newWorld(s.Pre)
	w.pay(tx.From, limit, new(big.Int).Neg(price))
	w.pay(tx.From, uint64(len(tx.BlobHashes))<<17, new(big.Int).Neg(tx.BlobBaseFee))
	var err error
	if w.request, err = rlp.EncodeToBytes(tx); err != nil {
		return err
	}
	if err := execute(w); err != nil {
		return err
	}
	used := limit - uint64(w.result[0].(int64))
	used -= min(uint64(w.result[1].(int64)), used/5)
	w.pay(tx.From, limit-used, price)
	w.pay(tx.Coinbase, used, new(big.Int).Sub(price, baseFee))
	if root, logs := w.root(), crypto.Keccak256Hash(w.result[2].([]byte)); root != post.Hash || logs != post.Logs {
		return fmt.Errorf("state %x and logs %x, not %x and %x", root[:4], logs[:4], post.Hash[:4], post.Logs[:4])
	}
	return nil
}

// blobPrice is fake_exponential of EIP-4844.
func blobPrice(excess *big.Int) *big.Int {
	fraction, sum := big.NewInt(3338477), new(big.Int)
	for i, term := int64(1), new(big.Int).Set(fraction); term.Sign() > 0; i++ {
		sum.Add(sum, term)
		term.Mul(term, excess).Div(term, fraction).Div(term, big.NewInt(i))
	}
	return sum.Div(sum, fraction)
}

// world is the table storage, and the host of one transaction.
type world struct {
	rows    map[string][]byte
	request []byte
	result  []any
}

func key(address common.Address, what string) string { return hexutil.Encode(address[:]) + "/" + what }

func accountRow(nonce uint64, balance *big.Int, code []byte) []byte {
	return slices.Concat(binary.BigEndian.AppendUint64(nil, nonce), balance.FillBytes(make([]byte, 32)), crypto.Keccak256(code))
}

func newWorld(pre types.GenesisAlloc) *world {
	w := &world{rows: map[string][]byte{}}
	for address, a := range pre {
		w.rows[key(address, "account")] = accountRow(a.Nonce, a.Balance, a.Code)
		for i, part := range slices.Collect(slices.Chunk(a.Code, machine.CodeRow)) {
			w.rows[key(address, "code/"+strconv.Itoa(i))] = part
		}
		for slot, value := range a.Storage {
			w.set(key(address, hexutil.EncodeBig(slot.Big())), common.TrimLeftZeroes(value[:]))
		}
	}
	return w
}

func (w *world) set(key string, value []byte) {
	if w.rows[key] = value; len(value) == 0 {
		delete(w.rows, key)
	}
}

func (w *world) answer(q []any) []any {
	switch {
	case q[0] == "request":
		return []any{w.request}
	case q[0] == "hash": // as the tests define it
		return []any{crypto.Keccak256(fmt.Append(nil, q[1]))}
	case q[0] == "return":
		w.result = q[1:]
	case q[2] == "evm_store":
		w.set(q[4].(string), q[5].([]byte))
	case w.rows[q[4].(string)] != nil:
		return []any{w.rows[q[4].(string)]}
	}
	return nil
}

// pay adds the price of gas to a balance.
func (w *world) pay(to common.Address, gas uint64, price *big.Int) {
	amount := new(big.Int).Mul(new(big.Int).SetUint64(gas), price)
	if amount.Sign() == 0 {
		return
	}
	row := w.rows[key(to, "account")]
	if row == nil {
		row = accountRow(0, new(big.Int), nil)
		w.rows[key(to, "account")] = row
	}
	amount.Add(amount, new(big.Int).SetBytes(row[8:40])).FillBytes(row[8:40])
}

// root computes Ethereum's state root. It takes the hash of the code from the rows of the code, so that those are tested, too.
func (w *world) root() common.Hash {
	slots, accounts := map[string]map[string]any{}, map[string]any{}
	for k, value := range w.rows {
		if address, what, _ := strings.Cut(k, "/"); strings.HasPrefix(what, "0x") {
			if slots[address] == nil {
				slots[address] = map[string]any{}
			}
			slots[address][string(crypto.Keccak256(common.HexToHash(what).Bytes()))] = value
		}
	}
	for k, row := range w.rows {
		if address, ok := strings.CutSuffix(k, "/account"); ok {
			var code []byte
			for i := 0; w.rows[address+"/code/"+strconv.Itoa(i)] != nil; i++ {
				code = append(code, w.rows[address+"/code/"+strconv.Itoa(i)]...)
			}
			if !bytes.Equal(crypto.Keccak256(code), row[40:]) {
				return common.Hash{}
			}
			accounts[string(crypto.Keccak256(common.FromHex(address)))] = &types.StateAccount{Nonce: binary.BigEndian.Uint64(row),
				Balance: new(uint256.Int).SetBytes(row[8:40]), Root: trieRoot(slots[address]), CodeHash: row[40:]}
		}
	}
	return trieRoot(accounts)
}

func trieRoot(entries map[string]any) common.Hash {
	t := trie.NewStackTrie(nil)
	for _, k := range slices.Sorted(maps.Keys(entries)) {
		value, err := rlp.EncodeToBytes(entries[k])
		if err = errors.Join(err, t.Update([]byte(k), value)); err != nil {
			panic(err)
		}
	}
	return t.Hash()
}
