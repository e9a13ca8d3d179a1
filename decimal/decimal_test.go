package decimal_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/big"
	"strconv"
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/decimal"
)

func Example() {
	total := decimal.MustParse("12.50").Add(decimal.FromInt(13))
	share, _ := total.Div(decimal.FromInt(7))
	fmt.Println(total, share, share.Round(2))
	// Output: 25.50 3.6428571428571429 3.64
}

func TestParse(t *testing.T) {
	for text, want := range map[string]any{
		"12.50": "12.50", "+012.": "12", "-.5": "-0.5", "-0.00": "0.00", "-0": "0", "1.50e1": "15.0", "1E-3": "0.001", "0e99999": "0",
		"": strconv.ErrSyntax, ".": strconv.ErrSyntax, "1e": strconv.ErrSyntax, " 1": strconv.ErrSyntax, "1,5": strconv.ErrSyntax, "NaN": strconv.ErrSyntax,
		"1e1000": strconv.ErrRange, "1e-1000": strconv.ErrRange, "1e99999999999": strconv.ErrRange, strings.Repeat("1", 1001): strconv.ErrRange,
	} {
		d, err := decimal.Parse(text)
		if cause, ok := want.(error); ok && !errors.Is(err, cause) || !ok && (err != nil || d.String() != want) {
			t.Errorf("%.20q is %v, %v; want %v", text, d, err, want)
		}
	}
	if decimal.MustParse("-0") != (decimal.Decimal{}) || decimal.New(1250, 2) != decimal.MustParse("12.50") || decimal.New(10, 1) == decimal.FromInt(1) {
		t.Error("== does not compare the digits and the scale")
	}
}

func TestInt64(t *testing.T) {
	for text, want := range map[string]string{"2.00": "2 true", "-2.9": "-2 false", "-9223372036854775808": "-9223372036854775808 true", "1e19": "9223372036854775807 false"} {
		if got := fmt.Sprint(decimal.MustParse(text).Int64()); got != want {
			t.Errorf("%s gives %s, want %s", text, got, want)
		}
	}
}

func TestJSONAndSQL(t *testing.T) {
	var amounts []decimal.Decimal
	err := json.Unmarshal([]byte(`["12.50", 0.10000000000000000001, 1e2]`), &amounts)
	if data, _ := json.Marshal(amounts); err != nil || string(data) != `["12.50","0.10000000000000000001","100"]` {
		t.Errorf("%s: %v", data, err)
	}
	var d decimal.Decimal
	for _, src := range []any{"0.1", []byte("0.1"), 0.1, decimal.New(1, 1)} {
		err := d.Scan(src)
		if v, _ := d.Value(); err != nil || v != "0.1" {
			t.Errorf("%#v is scanned as %v: %v", src, v, err)
		}
	}
	for _, src := range []any{nil, true, math.NaN(), "ten"} {
		if d.Scan(src) == nil || d.String() != "0.1" {
			t.Errorf("%#v is scanned as %v", src, d)
		}
	}
}

// FuzzArithmetic compares with the fractions of math/big, which also round a half away from zero.
func FuzzArithmetic(f *testing.F) {
	numbers := []string{"0", "0.00", "-1", "12.50", "-0.005", "999999999999999999", "-99999999999999999.95", "18446744073709551616", "1e-30"}
	for i, a := range numbers {
		for _, b := range numbers {
			f.Add(a, b, uint8(i))
		}
	}
	f.Fuzz(func(t *testing.T, aText, bText string, scale uint8) {
		a, aErr := decimal.Parse(aText)
		b, bErr := decimal.Parse(bText)
		if aErr != nil || bErr != nil {
			return
		}
		x, _ := new(big.Rat).SetString(a.String())
		y, _ := new(big.Rat).SetString(b.String())
		check := func(what string, got decimal.Decimal, exact *big.Rat, scale int) {
			want := exact.FloatString(scale)
			if strings.Trim(want, "-0.") == "" {
				want = strings.TrimPrefix(want, "-")
			}
			if got.String() != want {
				t.Errorf("%v %s %v is %v, want %s", a, what, b, got, want)
			}
		}
		larger := max(a.Scale(), b.Scale())
		check("+", a.Add(b), new(big.Rat).Add(x, y), larger)
		check("-", a.Sub(b), new(big.Rat).Sub(x, y), larger)
		check("*", a.Mul(b), new(big.Rat).Mul(x, y), a.Scale()+b.Scale())
		check("negated", a.Neg(), new(big.Rat).Neg(x), a.Scale())
		check("rounded", a.Round(int(scale)), x, int(scale))
		quotient, divErr := a.Div(b)
		rest, modErr := a.Mod(b)
		if a.Cmp(b) != x.Cmp(y) || a.Sign() != x.Sign() || (divErr != nil) != (y.Sign() == 0) || (modErr != nil) != (y.Sign() == 0) {
			t.Fatalf("%v and %v: order %d, sign %d, %v, %v", a, b, a.Cmp(b), a.Sign(), divErr, modErr)
		}
		if y.Sign() != 0 {
			exact := new(big.Rat).Quo(x, y)
			check("/", quotient, exact, quotient.Scale())
			whole := new(big.Rat).SetInt(new(big.Int).Quo(exact.Num(), exact.Denom()))
			check("%", rest, new(big.Rat).Sub(x, whole.Mul(whole, y)), larger)
		}
		var read decimal.Decimal
		if data, err := a.MarshalCBOR(); err != nil || read.UnmarshalCBOR(data) != nil || read != a {
			t.Errorf("%v is encoded as %x, and read as %v: %v", a, data, read, err)
		}
	})
}
