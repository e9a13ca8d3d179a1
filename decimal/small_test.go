package decimal

import (
	"math/rand/v2"
	"testing"
)

func TestSmallOperandsAreLikeLargeOnes(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	draw := func() Decimal {
		limit := []int64{10, 1e4, 1e9, 1e18, 4e18}[random.IntN(5)]
		return New(random.Int64N(2*limit)-limit, random.IntN(7))
	}
	for range 20_000 {
		d, e := draw(), draw()
		product := d.big(d.Scale())
		if got, want := d.Mul(e), fromBig(product.Mul(product, e.big(e.Scale())), d.Scale()+e.Scale()); got != want {
			t.Fatalf("%s * %s is %s, want %s", d, e, got, want)
		}
		if e.Sign() == 0 {
			continue
		}

		scale, shift := 1+random.IntN(40), max(d.Scale(), e.Scale())
		dividend := d.big(shift + scale)
		if got, want := d.quotient(e, scale), fromBig(dividend.Quo(dividend, e.big(shift)), scale); got != want {
			t.Fatalf("%s / %s is %s, want %s", d, e, got, want)
		}
	}
}
