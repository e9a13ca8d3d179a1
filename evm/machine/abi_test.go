package machine

import (
	"bytes"
	"math/big"
	"reflect"
	"regexp"
	"strings"
	"testing"

	"github.com/ethereum/go-ethereum/accounts/abi"
	"github.com/ethereum/go-ethereum/common"
)

// lonely returns a call on a ledger without rows and names.
func lonely() *call {
	host := Host(func(question []byte) []byte { return EncodeRow([]any{nil}) })
	return &call{state: newState(host, nil), names: map[common.Address]string{}}
}

func refused(do func()) (why refusal) {
	defer func() {
		if r := recover(); r != nil {
			why = r.(refusal)
		}
	}()
	do()
	return ""
}

// TestABI compares the coder with go-ethereum's, in both directions.
func TestABI(t *testing.T) {
	most := new(big.Int).Sub(new(big.Int).Lsh(big.NewInt(1), 256), big.NewInt(1))
	least := new(big.Int).Lsh(big.NewInt(-1), 255)
	const address = "0x00000000000000000000000000000000000000ab"
	type pair struct {
		A string
		B []uint16
	}
	for _, c := range []struct {
		typ        string
		sql, value any
	}{
		{"uint256", most.String(), most},
		{"int256", least.String(), least},
		{"uint64", "18446744073709551615", uint64(1<<64 - 1)},
		{"int64", int64(-1 << 63), int64(-1 << 63)},
		{"int8", int64(-128), int8(-128)},
		{"uint8", int64(255), uint8(255)},
		{"bool", int64(1), true},
		{"address", address, common.HexToAddress(address)},
		{"bytes4", []byte{1, 2, 3, 4}, [4]byte{1, 2, 3, 4}},
		{"bytes", []byte{}, []byte{}},
		{"string", strings.Repeat("é", 17), strings.Repeat("é", 17)},
		{"uint256[]", `["1","2"]`, []*big.Int{big.NewInt(1), big.NewInt(2)}},
		{"bool[2][]", `[[true,false]]`, [][2]bool{{true, false}}},
		{"uint8[3]", `[1,2,3]`, [3]uint8{1, 2, 3}},
		{"bytes[2]", `["0x","0xff"]`, [2][]byte{{}, {255}}},
		{"(string,uint16[])[]", `[["x",[7]],["",[]]]`, []pair{{"x", []uint16{7}}, {"", nil}}},
		{"(string z,uint16[] a)[1]", `[{"z":"x","a":[7]}]`, [1]pair{{"x", []uint16{7}}}},
	} {
		name := regexp.MustCompile(`\(.*\)`).ReplaceAllString(c.typ, "tuple")
		theirs, err := abi.NewType(name, "", []abi.ArgumentMarshaling{{Name: "a", Type: "string"}, {Name: "b", Type: "uint16[]"}})
		if err != nil {
			t.Fatal(err)
		}
		want, err := abi.Arguments{{Type: theirs}, {Type: theirs}}.Pack(c.value, c.value)
		if err != nil {
			t.Fatal(c.typ, err)
		}
		fields, row := parseSignature("f("+c.typ+" a, "+c.typ+")").inputs, []any{c.sql, c.sql}
		if got := lonely().encodeRow(fields, row); !bytes.Equal(got, want) {
			t.Errorf("%s: %x, not %x", c.typ, got, want)
		}
		if got, ok := lonely().decodeRow(fields, want, byName); !ok || !reflect.DeepEqual(got, row) {
			t.Errorf("%s: %v, not %v", c.typ, got, row)
		}
	}
}

func TestValuesThatDoNotFit(t *testing.T) {
	for typ, values := range map[string][]any{
		"uint256":             {"-1", "2" + strings.Repeat("0", 77), "1.5", "1e18", "1.5e18", "+1", "01", "-0", " 1", "", "e5", "0x10", "1_000", nil, []byte{1}},
		"uint8":               {int64(256), int64(-1)},
		"int8":                {int64(128), int64(-129)},
		"bool":                {int64(2), "true", nil, []byte{}},
		"address":             {"0x12", "0x5aAeb6053F3E94C9b9A09f33669435E7Ef1BeAeD", "nobody", "", int64(1)},
		"bytes4":              {[]byte{1}, "text"},
		"string":              {int64(1), nil},
		"(uint8 a, string b)": {`{"a":1}`, `{"a":1,"b":"","c":1}`, `{"a":1,"a":2,"b":""}`, `{"a":null,"a":2,"b":""}`, `{"A":1,"b":""}`, `{"a":1,"b":[]}`, `{"a":{},"b":""}`, `[1]`, `[1,"",2]`},
		"(uint8)":             {`{"":1}`},
		"uint8[2]":            {"[1]", "[1,1e1]", `[1,"1e1"]`, "[1,256]", "null", "[1,2] x", `{"a":1}`},
	} {
		for _, v := range values {
			if refused(func() { lonely().encodeRow(parseSignature("f("+typ+")").inputs, []any{v}) }) == "" {
				t.Errorf("%s takes %#v", typ, v)
			}
		}
	}
}

// FuzzDecode holds that no signature and no result of a contract crashes the machine, and that decoded values can be encoded again.
func FuzzDecode(f *testing.F) {
	f.Add("f(uint8[][] a, (bytes,bool) indexed b) view returns (int24)", append(wordOf(64), bytes.Repeat(wordOf(1), 8)...))
	f.Add("f(string[2], address, int72, bytes3)", make([]byte, 256))
	f.Add("f(uint8[][][])", bytes.Repeat(wordOf(32), 200))
	f.Fuzz(func(t *testing.T, text string, data []byte) {
		var s signature
		if refused(func() { s = parseSignature(text) }) != "" {
			return
		}
		if row, ok := lonely().decodeRow(s.inputs, data, byName); ok {
			if again, _ := lonely().decodeRow(s.inputs, lonely().encodeRow(s.inputs, row), byName); !reflect.DeepEqual(again, row) {
				t.Errorf("%v became %v", row, again)
			}
		}
	})
}
