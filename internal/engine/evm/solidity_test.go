package evm_test

import (
	"cmp"
	"encoding/hex"
	"fmt"
	"math/big"
	"math/rand/v2"
	"os"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/testing/seed"
	"github.com/aergo-git/aergo-git/keys"
	"github.com/aergo-git/aergo-git/ledger/proof"
	"github.com/aergo-git/aergo-git/repo"
)

// The tests of this file run evm/solidity/Contracts.sol on the real module. make evm builds both.

// compiled returns the file with the compiler's output, or skips the test.
func (b *book) compiled() string {
	file := os.Getenv("AERGO_SOLIDITY")
	if file == "" {
		b.Skip("it needs the EVM module and solc: make evm")
	}
	return file
}

// solidity deploys a contract under its name in small letters. uses are pairs of a contract and its interface.
func (b *book) solidity(name string, arguments map[string]string, uses ...string) {
	b.Helper()
	file := b.compiled()
	read := func(name string) *evm.Artifact { return must(evm.ReadArtifact(must(os.ReadFile(file)), name)) }
	faces := map[string]*evm.Artifact{}
	for i := 0; i < len(uses); i += 2 {
		faces[uses[i]] = read(uses[i+1])
	}
	b.deploy(evm.Name(name), must(evm.Source(read(name), cmp.Or(b.module, evm.Module2), arguments, faces)))
}

func somebody() string { return string(keys.Account(must(keys.New(nil)))) }

const zero = "0x0000000000000000000000000000000000000000"

func (b *book) merged(source string, included, excluded int) {
	b.Helper()
	if m := must(b.Merge(b.Context(), b.key, source, repo.MergeOptions{Into: b.branch, NoFF: true})); m.Included != included || m.Excluded != excluded {
		b.Errorf("merging %s: %d included, %d excluded", source, m.Included, m.Excluded)
	}
}

func TestSolidityERC20(t *testing.T) {
	b, bob, cid := newBook(t), somebody(), somebody()
	b.solidity("Token", map[string]string{"supply": "100000000000000000000"})
	b.read("token.symbol", nil, "[GLD]")
	b.read("token.decimals", nil, "[18]")
	b.call("token.transfer", args{"to": "bbo", "value": "1"}, "AG0410 address to must be an account…")
	b.call("token.transfer", args{"to": bob, "value": "-1"}, "AG0410 uint256 value must be a whole number…")
	b.call("token.transfer", args{"to": bob, "value": "1e18"}, "AG0410 uint256 value must be a whole number…")
	b.call("token.transfer", args{"to": zero, "value": "1"}, "AG0410 ERC20InvalidReceiver(receiver: "+zero+")")

	eu := b.fork("eu")
	eu.call("token.transfer", args{"to": bob, "value": "60000000000000000000"}, "[1] token.transfer[ME "+bob+" 60000000000000000000]")
	eu.call("token.transfer", args{"to": bob, "value": "5"}, "[1]…")
	b.call("token.transfer", args{"to": cid, "value": "60000000000000000000"}, "[1]…")
	b.call("token.transfer", args{"to": cid, "value": "60000000000000000000"}, "AG0410 ERC20InsufficientBalance(sender: ME, balance: 40000000000000000000, needed: 60000000000000000000)")
	_, err := b.Merge(t.Context(), b.key, "eu", repo.MergeOptions{Consistent: true})
	b.refused(err, "AG0713")
	b.merged("eu", 1, 1)
	b.read("token.balance_of", args{"account": bob}, "[5]")
	b.read("token.balance_of", args{"account": b.me}, "[39999999999999999995]")

	first := b.call("token.transfer", args{"to": bob, "value": "1"}, "[1]…")
	second := b.call("token.transfer", args{"to": cid, "value": "2"}, "[1]…")
	if res, _ := b.Revert(t.Context(), b.key, first.Block.String(), repo.RevertOptions{}); len(res.Conflicts) != 1 {
		t.Errorf("the balance of the sender has changed since, but the revert has %d conflicts", len(res.Conflicts))
	}
	must(b.Revert(t.Context(), b.key, second.Block.String(), repo.RevertOptions{}))
	must(b.Revert(t.Context(), b.key, first.Block.String(), repo.RevertOptions{}))
	b.read("token.balance_of", args{"account": bob}, "[5]")
	b.read("token.balance_of", args{"account": b.me}, "[39999999999999999995]")

	id := b.Ledger().ID()
	proven := must(proof.Verify(must(b.ProveRow(t.Context(), b.key, "", "token", "storage", []any{"0x2"})), &id))
	b.compare("the proven supply", new(big.Int).SetBytes(proven.Row[1].([]byte)).String(), "100000000000000000000")
	b.verify(0)
}

// Random transfers on three branches, with merges of both kinds and reverts, never change the sum of the balances.
func TestSolidityTokensAreNeverMade(t *testing.T) {
	b := newBook(t)
	b.solidity("Token", map[string]string{"supply": "1000"})
	random := rand.New(rand.NewPCG(seed.New(t), 0))
	holders, branches := []string{b.me, somebody(), somebody(), somebody()}, []*book{b, b.fork("eu"), b.fork("us")}
	did := map[string]int{}
	for range 300 {
		on, other := branches[random.IntN(3)], branches[random.IntN(3)]
		var what string
		var err error
		switch n := random.IntN(10); {
		case n < 4:
			what = "transfer"
			_, err = on.try("token.transfer", args{"to": holders[1+random.IntN(3)], "value": fmt.Sprint(10 * (1 + random.IntN(2)))})
		case n < 5:
			what = "revert"
			if _, err = on.Revert(t.Context(), b.key, on.branch, repo.RevertOptions{Into: on.branch, DryRun: did["transfer"] < 20}); did["transfer"] < 20 {
				continue
			}
		default:
			what = fmt.Sprint("merge, by cell: ", n < 7)
			_, err = on.Merge(t.Context(), b.key, other.branch, repo.MergeOptions{Into: on.branch, Consistent: n < 7, NoFF: true})
		}
		if err != nil {
			what += ", refused"
		}
		did[what]++
		sum := new(big.Int)
		for _, holder := range holders {
			balance, _ := new(big.Int).SetString(on.receipt("token", "balance_of", args{"account": holder}).Rows[0][0].(string), 10)
			sum.Add(sum, balance)
		}
		if sum.Int64() != 1000 {
			t.Fatalf("%v tokens on %s after a %s", sum, on.branch, what)
		}
	}
	if t.Log(did); did["revert"] == 0 || did["merge, by cell: true, refused"] == 0 || did["merge, by cell: false"] == 0 {
		t.Error("the test has not tried everything")
	}
	b.verify(0)
}

func TestSolidityERC721(t *testing.T) {
	b, bob, cid := newBook(t), somebody(), somebody()
	b.solidity("Deed", nil)
	b.deploy("bank", bank)
	b.read("deed.owner", nil, "[ME]")
	b.read("deed.supports_interface", args{"interface_id": []byte{0x80, 0xac, 0x58, 0xcd}}, "[1]")
	b.call("deed.mint", args{"to": b.me, "token_id": "1"}, "deed.transfer["+zero+" ME 1]")

	eu := b.fork("eu")
	eu.call("deed.safe_transfer_from", args{"from": b.me, "to": bob, "token_id": "1"}, "deed.transfer[ME "+bob+" 1]")
	eu.call("deed.mint", args{"to": bob, "token_id": "2"}, "deed.transfer…")
	eu.call("deed.mint", args{"to": bob, "token_id": "3"}, "deed.transfer…")
	b.call("deed.safe_transfer_from_2", args{"from": b.me, "to": cid, "token_id": "1", "data": []byte("hello")}, "deed.transfer…")
	b.call("deed.mint", args{"to": "bank", "token_id": "2"}, "deed.transfer["+zero+" bank 2]")
	b.merged("eu", 1, 2)
	for id, owner := range map[string]string{"1": cid, "2": "bank", "3": bob} {
		b.read("deed.owner_of", args{"token_id": id}, "["+owner+"]")
	}
	b.call("deed.transfer_from", args{"from": bob, "to": b.me, "token_id": "3"}, "AG0410 ERC721InsufficientApproval(operator: ME, tokenId: 3)")

	must(b.Revert(t.Context(), b.key, b.call("deed.mint", args{"to": bob, "token_id": "4"}, "deed.transfer…").Block.String(), repo.RevertOptions{}))
	b.read("deed.owner_of", args{"token_id": "4"}, "AG0410 ERC721NonexistentToken(tokenId: 4)")
	b.read("deed.balance_of", args{"owner": bob}, "[1]")
	b.verify(0)
}

func TestSolidityAndSQLCallEachOther(t *testing.T) {
	b := newBook(t)
	b.solidity("Token", map[string]string{"supply": "100"})
	b.deploy("bank", bank)
	b.solidity("Vault", nil, "token", "IERC20", "bank", "IBank")
	b.deploy("shop", `DIALECT 1; USE token AS t;
		CREATE ACTION buy(:n INTEGER) PUBLIC RETURNS (n INTEGER) AS BEGIN
			CALL t.transfer_from(@caller, @contract, CAST(:n AS TEXT));
			LET :have = CALL t.balance_of(@contract);
			RETURN CAST(:have AS INTEGER);
		END;`)
	b.call("shop.buy", args{"n": 7}, "AG0410 ERC20InsufficientAllowance(spender: shop, allowance: 0, needed: 7)")
	for _, spender := range []string{"shop", "vault"} {
		b.call("token.approve", args{"spender": spender, "value": "10"}, "[1] token.approval[ME "+spender+" 10]")
	}
	b.call("shop.buy", args{"n": 7}, "[7] token.transfer[ME shop 7]")
	b.call("vault.deposit", args{"n": "3"}, "[3] token.transfer[ME vault 3] bank.paid[vault]")
	b.call("vault.deposit", args{"n": "0"}, "AG0410 pay more")
	b.read("vault.held", nil, "[3]")
	b.verify(0)
}

func TestSolidityHostile(t *testing.T) {
	b := newBook(t)
	b.deploy("bank", bank)
	b.solidity("Hostile", nil, "bank", "IBank")
	b.deploy("bank", strings.Replace(bank, "\n", "\nUSE hostile AS h;\nCREATE ACTION back() PUBLIC AS BEGIN CALL h.mark(); END;\n", 1))
	for _, c := range []struct {
		action string
		args   args
		want   string
	}{
		{"context", nil, "[ME ME hostile 3 …"},
		{"loop", nil, "AG0420"},
		{"fill", nil, "AG0410 the EVM stopped: out of gas"},
		{"shout", nil, "AG0410 the EVM stopped: out of gas"},
		{"grow", args{"size": "3000000"}, ""},
		{"grow", args{"size": "1000000000"}, "AG0410 the EVM stopped: out of gas"},
		{"dive", args{"depth": 200, "size": 0}, "[200]"},
		{"dive", args{"depth": 2000, "size": 0}, "AG0410 the…"},
		{"dive", args{"depth": 1000, "size": 300_000}, "AG0410 the…"},
		{"recurse", args{"n": "1"}, "AG0410 the EVM stopped: stack limit reached…"},
		{"divide", args{"n": 0}, "AG0410 Panic(18): division by zero"},
		{"flood", nil, "AG0421 receipt"},
		{"lie", nil, "AG0410 the result does not fit…"},
		{"destroy", nil, ""},
		{"reenter", nil, "AG0404 hostile"},
		{"catch_mark", nil, ""},
		{"pay_and_revert", nil, "AG0410 no"},
		{"catch_payment", nil, "AG0410 the contract caught a revert after…"},
		{"catch_refusal", nil, "AG0410 pay more"},
		{"pay_static", nil, "AG0402 readonly"},
		{"pay_inside_static", nil, "AG0402 readonly"},
		{"pay_delegated", nil, "AG0402 readonly"},
		{"pay_by_child", nil, "AG0402 readonly"},
		{"count", nil, "[1] hostile.evm_log[0x…"},
		{"count", nil, "[2] hostile.evm_log[0x…"},
		{"marks", nil, "[0]"},
		{"pay", nil, "bank.paid[hostile]"},
		{"signer", args{"v": 28, // the first vector of go-ethereum's ecRecover.json
			"hash": must(hex.DecodeString("18c547e4f7b0f325ad1e56f57e26c745b09a3e503d86e00e5255ff7f715d3d1c")),
			"r":    must(hex.DecodeString("73b1693892219d736caba55bdb67216e485557ea6b6af75f37096c9aa6a5a75f")),
			"s":    must(hex.DecodeString("eeb940b1d03b21e36b0e47e79769f095fe2ab855bd91e3a38756b7d75a9c4549"))}, "[0xa94f5374fce5edbc8e2a8697c15331677e6ebf0b]"},
	} {
		r := b.call("hostile."+c.action, c.args, c.want).Receipt
		t.Logf("%-18s %8d gas  %.90s", c.action, r.Gas, said(r))
	}
	b.call("bank.pay", args{"n": 1}, "[1]…")
	b.verify(0)
}

func TestSolidityNoContractLooksEmpty(t *testing.T) {
	b := newBook(t)
	b.solidity("Probe", nil)
	b.solidity("Factory", nil, "probe", "Probe")
	b.deploy("bank", bank)
	child := b.call("factory.make", nil, "[0x…").Receipt.Rows[0][0].(string)
	for action, empty := range map[string]string{
		"op_call": "[1]", "op_call_value": "[0]", "op_callcode": "[1]", "op_delegatecall": "[1]", "op_staticcall": "[1]", "op_extcodesize": "[0]",
		"op_extcodehash": "[0]", "op_extcodecopy": "[0]", "op_balance": "[0]", "op_selfdestruct": "", "in_try": "", "in_child": "", "after_create": "[1]",
	} {
		for address, want := range map[string]string{
			"factory":                      unused("probe", "factory"),
			evm.AddressOf("bank").String(): unused("probe", "bank"),
			child:                          "AG0410 probe calls or inspects " + child + ", which the contract factory has created…",
			somebody():                     empty,
			zero:                           empty,
		} {
			b.call("probe."+action, args{"a": address}, want)
		}
	}
	b.read("probe.op_extcodesize", args{"a": "bank"}, unused("probe", "bank"))
	b.call("factory.make_and_show", nil, "AG0410 probe calls or inspects 0x…")
	b.solidity("Customer", nil, "factory", "Factory")
	b.call("customer.order", nil, "AG0410 customer calls or inspects 0x…")
	if n := b.call("factory.catch_make", nil, "").Receipt.Changed; n != 0 {
		t.Errorf("a creation that was reverted has left %d rows", n)
	}
	b.verify(0)
}

func unused(caller, contract string) string {
	return "AG0410 " + caller + " calls or inspects the contract " + contract + ", which it does not USE: deploy " + caller + " with --use " + contract + "=INTERFACE"
}

func TestSolidityAReceiverIsAddedLater(t *testing.T) {
	b, mint := newBook(t), args{"to": "vault", "token_id": "1"}
	b.solidity("Deed", nil)
	b.solidity("Vault", nil)
	b.call("deed.safe_mint", mint, unused("deed", "vault"))
	b.solidity("Deed", nil, "vault", "IERC721Receiver")
	b.call("deed.safe_mint", mint, "deed.transfer["+zero+" vault 1]")
	b.verify(0)
}

func TestSolidityAMergeLooksAgain(t *testing.T) {
	b := newBook(t)
	b.solidity("Deed", nil)
	b.fork("eu").call("deed.safe_mint", args{"to": evm.AddressOf("bank").String(), "token_id": "1"}, "deed.transfer…")
	b.deploy("bank", bank)
	b.merged("eu", 0, 1)
	b.verify(0)
}

func TestSolidityUpgradeOfTheReleasedModule(t *testing.T) {
	b := newBook(t)
	b.module = evm.Module1
	b.solidity("Deed", nil)
	b.solidity("Orders", nil)
	b.deploy("bank", bank)
	b.call("deed.safe_mint", args{"to": "bank", "token_id": "1"}, "deed.transfer…")
	b.call("orders.place", args{"order": `["bank",true,[]]`}, `[["bank",true,[]]]…`)
	b.module = evm.Module2
	b.solidity("Deed", nil)
	b.read("deed.owner_of", args{"token_id": "1"}, "[bank]")
	b.call("deed.safe_mint", args{"to": "bank", "token_id": "2"}, unused("deed", "bank"))
	b.verify(0)
}

func TestSolidityValues(t *testing.T) {
	const checksummed = "0xfB6916095ca1df60bB79Ce92cE3Ea74c37c5d359" // from EIP-55
	b, buyer := newBook(t), strings.ToLower(checksummed)
	b.solidity("Orders", nil)
	b.read("orders.echo", args{"b": true, "small": -5, "large": "18446744073709551615", "negative": "-2361183241434822606848", "raw": []byte{1, 2}},
		"[1 -5 18446744073709551615 -2361183241434822606848 [1 2]]")

	object := `{"buyer":"` + buyer + `","isPaid":true,"lines":[{"item":"thé","n":2}]}`
	array := `["` + buyer + `",true,[["thé",2]]]`
	for _, order := range []string{object, array, ` {"lines": [["thé", 2]], "isPaid": 1, "buyer": "` + checksummed + `"}`} {
		b.call("orders.place", args{"order": order}, "["+object+"] orders.placed["+object+"]")
	}
	b.call("orders.place", args{"order": `["` + strings.Replace(checksummed, "fB", "Fb", 1) + `",true,[]]`}, "AG0410 address buyer must be…")
	b.call("orders.place", args{"order": `["orders",true,[{"item":"tea"}]]`}, "AG0410 (string,uint8) must be a JSON object with exactly the fields item, n,…")
	b.call("orders.place", args{"order": `["` + evm.AddressOf(b.me).String() + `",false,[]]`}, `[{"buyer":"ME",…`)

	b.deploy("shop", "DIALECT 2; USE orders AS o; CREATE ACTION buy(:x TEXT) PUBLIC RETURNS (x TEXT) AS BEGIN LET :got = CALL o.place(:x); RETURN :got; END;")
	b.call("shop.buy", args{"x": object}, "["+array+"]…")
	b.verify(0)
}

func TestSolidityHasNoEtherAndTheLedgersGas(t *testing.T) {
	b := newBook(t)
	b.solidity("Probe", nil)
	b.call("probe.value", nil, "[0]")
	t.Log(b.call("probe.hash", args{"rounds": 10_000}, "[1]").Receipt.Gas, "gas for 10,000 hashes")
	b.call("probe.hash", args{"rounds": 20_000}, "AG0420")
	b.gas = 5_000_000
	b.call("probe.hash", args{"rounds": 20_000}, "[1]")
}

// The opcode CLZ, which counts leading zeros, came with Osaka.
func TestSolidityFollowsOsaka(t *testing.T) {
	b := newBook(t)
	b.compiled()
	const code = "60011e5f5260205ff3" // returns CLZ(1)
	file := `{"abi": [{"type": "function", "name": "f", "outputs": [{"type": "uint16"}]}], "bin": "68` + code + `5f5260096017f3"}`
	b.deploy("zeros", must(evm.Source(must(evm.ReadArtifact([]byte(file), "Zeros")), evm.Module2, nil, nil)))
	b.call("zeros.f", nil, "[255]")
}
