package evm_test

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/base/fault"
	"github.com/aergo-git/aergo-git/internal/engine/evm"
	"github.com/aergo-git/aergo-git/internal/testing/evmtest"
	"github.com/aergo-git/aergo-git/sqlcontract"
)

const awkwardABI = `[
	{"type": "constructor", "inputs": [{"name": "name_", "type": "string"}, {"name": "_decimals", "type": "uint8"}, {"name": "salt", "type": "bytes32"}]},
	{"type": "function", "name": "safeTransferFrom", "inputs": [{"name": "from", "type": "address"}, {"name": "tokenID", "type": "uint256"}, {"name": "data", "type": "bytes"}]},
	{"type": "function", "name": "safeTransferFrom", "inputs": [{"name": "from", "type": "address"}, {"name": "tokenID", "type": "uint256"}]},
	{"type": "function", "name": "DOMAIN_SEPARATOR", "stateMutability": "view", "outputs": [{"type": "bytes32"}, {"type": "int64"}, {"name": "order", "type": "uint64"}]},
	{"type": "function", "name": "evmStore", "inputs": [{"type": "tuple[]", "components": [{"name": "a", "type": "bool"}]}, {"name": "$1", "type": "uint8[2]"}]},
	{"type": "function", "name": "select"},
	{"type": "event", "name": "Paused"},
	{"type": "event", "name": "Transfer", "inputs": [{"name": "from", "type": "address", "indexed": true}, {"name": "to", "type": "address", "indexed": true}, {"name": "value", "type": "uint256"}]},
	{"type": "event", "name": "URIChanged", "inputs": [{"name": "uri", "type": "string", "indexed": true}]},
	{"type": "error", "name": "No"},
	{"type": "receive"}]`

var awkwardArgs = map[string]string{"name": "Ann's", "decimals": "18", "salt": "0xff"}

func TestSourceOfEachCompiler(t *testing.T) {
	for _, file := range []string{
		`{"abi": ABI, "bytecode": "0x6000"}`,
		`{"abi": ABI, "bytecode": {"object": "0x6000"}}`,
		`{"contracts": {"a.sol:Other": {"abi": []}, "a.sol:Token": {"abi": ABI, "bin": "6000"}}}`,
		`>>> a warning` + "\n" + `{"contracts": {"a.sol": {"Other": {"abi": []}, "Token": {"abi": ABI, "evm": {"bytecode": {"object": "6000"}}}}}}`,
	} {
		a := must(evm.ReadArtifact([]byte(strings.Replace(file, "ABI", awkwardABI, 1)), "Token"))
		source := must(evm.Source(a, evmtest.Hash(), awkwardArgs, nil))
		must(sqlcontract.Compile("token", source))
		for _, want := range []string{
			"ACTION safe_transfer_from(:from TEXT, :token_id TEXT) PUBLIC AS",
			"ACTION safe_transfer_from_2(:from TEXT, :token_id TEXT, :data BLOB) PUBLIC AS",
			"ACTION domain_separator() PUBLIC READONLY RETURNS (result BLOB, result_2 INTEGER, order TEXT) AS",
			"ACTION evm_store_2(:arg TEXT, :n1 TEXT) PUBLIC AS",
			"EVM ('evmStore((bool a)[], uint8[2] $1)', :arg, :n1);",
			"0xddf252ad emit_transfer Transfer(address indexed from, address indexed to, uint256 value)\n",
			"ACTION emit_uri_changed(:uri BLOB) PRIVATE AS",
			"(:name TEXT DEFAULT 'Ann''s', :decimals INTEGER DEFAULT 18, :salt BLOB DEFAULT x'ff') CONSTRUCTOR",
			":name, :decimals, :salt, x'6000');",
		} {
			if !strings.Contains(source, want) {
				t.Fatalf("no %s in\n%s", want, source)
			}
		}
	}
}

func TestAnInterfaceFindsActionsBySelector(t *testing.T) {
	a := must(evm.ReadArtifact([]byte(`{"bin": "00", "abi": `+awkwardABI+`}`), "Token"))
	a.Of(map[string]string{
		"safeTransferFrom(address a, uint256 b) view returns (bool)": "safe_transfer_from_2",
		"safeTransferFrom(address a)":                                "safe_transfer_from",
		"evmStore((bool a)[] $b, uint8[2])":                          "keep",
	})
	source := must(evm.Source(a, evmtest.Hash(), awkwardArgs, map[string]*evm.Artifact{"other": a}))
	if strings.Count(source, " other.") != 2 || !strings.Contains(source, " other.keep evmStore(") ||
		!strings.Contains(source, " other.safe_transfer_from_2 safeTransferFrom(address from, uint256 tokenID)\n") {
		t.Error(source)
	}
}

func TestWhereTheStepMayStand(t *testing.T) {
	language := "LANGUAGE EVM '" + evmtest.Hash() + "' AS '';"
	for source, code := range map[string]string{
		"CREATE ACTION a() AS BEGIN EVM ('f()'); END;":           "AG0304",
		language + "MIGRATION FROM 1 AS BEGIN EVM ('f()'); END;": "AG0304",
		language + language: "AG0304",
		language + "CREATE ACTION a() AS BEGIN EVM ('f()', :x); END;": "AG0305",
		"LANGUAGE EVM '../../module' AS '';":                          "AG0301",
		"LANGUAGE EVM":                                                "AG0301",
	} {
		if _, err := sqlcontract.Compile("c", "DIALECT 1;"+source); !fault.Is(err, code) {
			t.Errorf("%s: %v, not %s", source, err, code)
		}
	}
	if _, err := withPuppet(t).Typed(t.Context(), "", "DELETE FROM puppet.storage; EVM (x'00')"); err == nil {
		t.Error("a typed statement runs the EVM")
	}
}

func TestFilesThatCannotBeDeployed(t *testing.T) {
	for file, want := range map[string]string{
		`[]`:                              "not the JSON",
		`{}`:                              "no ABI",
		`{"abi": []}`:                     "no bytecode",
		`{"abi": [], "bin": "60__$a$__"}`: "linked library",
		`{"contracts": {"a.sol:Coin": {"abi": []}}}`:                                                              `only ["Coin"]`,
		`{"abi": ` + awkwardABI + `, "bin": "00"}`:                                                                "needs name=…",
		`{"abi": [{"type": "function", "name": "f'); DELETE FROM storage; --"}], "bin": "00"}`:                    "not supported",
		`{"abi": [{"type": "error", "inputs": [{"type": "tuple", "components": [{"type": "'"}]}]}], "bin": "00"}`: "not supported",
	} {
		a, err := evm.ReadArtifact([]byte(file), "Token")
		if err == nil {
			_, err = evm.Source(a, evmtest.Hash(), nil, nil)
		}
		if fault.Of(err) == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, not %s", file, err, want)
		}
	}
}

// FuzzArtifact holds that a file cannot put SQL of its own into the source.
func FuzzArtifact(f *testing.F) {
	f.Add(`{"bin": "00", "abi": ` + strings.Replace(awkwardABI, "constructor", "function", 1) + `}`)
	f.Add(puppetJSON)
	f.Fuzz(func(t *testing.T, file string) {
		a, err := evm.ReadArtifact([]byte(file), "Token")
		if err != nil {
			return
		}
		source, err := evm.Source(a, evmtest.Hash(), nil, map[string]*evm.Artifact{"other": a})
		if err != nil {
			return
		}
		c, err := sqlcontract.Compile("token", source)
		if fault.Is(err, "AG0306") { // too large
			return
		} else if err != nil {
			t.Fatal(err)
		}
		for _, action := range c.Actions {
			if step := action.Body[0]; len(action.Body) > 1 || step.EVM == nil && step.Emit == nil && action.Name != "evm_load" && action.Name != "evm_store" {
				t.Fatalf("action %s of\n%s", action.Name, source)
			}
		}
	})
}
