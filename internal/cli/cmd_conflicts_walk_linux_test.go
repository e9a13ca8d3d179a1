package cli

import (
	"strings"
	"testing"

	"github.com/aergo-git/aergo-git/internal/testing/tier"
)

// TestResolveOnATerminal walks through two conflicts, and back.
func TestResolveOnATerminal(t *testing.T) {
	tier.Slow(t)
	home, dir := shopOnDisk(t)
	run := func(fails bool, args ...string) string {
		t.Helper()
		out, err := aergo(t, home, append([]string{"-C", dir}, args...)...).CombinedOutput()
		if (err != nil) != fails {
			t.Fatalf("%s: %v\n%s", strings.Join(args, " "), err, out)
		}
		return string(out)
	}
	run(false, "call", "shop.add_item", "sku=cup", "price=900", "stock=1")
	run(false, "branch", "eu")
	for _, sku := range []string{"tea", "cup"} {
		run(false, "call", "shop.set_price", "sku="+sku, "price=500", "--branch", "eu")
		run(false, "call", "shop.set_price", "sku="+sku, "price=450")
	}
	run(true, "merge", "eu", "--consistent")
	x := onTerminal(t, aergo(t, home, "-C", dir, "resolve"))
	x.await("1/2  shop.item[cup].price  cell")
	x.await("was 900")
	x.await("theirs")
	x.await("you  shop.set_price(sku=cup, price=500)")
	x.await("[q]uit: ")
	x.typed("what\r")
	x.await("1/2  shop.item[cup].price")
	x.await("[q]uit: ")
	x.typed("o\r")
	x.await("2/2  shop.item[tea].price")
	x.await("[q]uit: ")
	x.typed("b\r")
	x.await("1/2  shop.item[cup].price")
	x.await("chosen: ours")
	x.await("[q]uit: ")
	x.typed("=many\r")
	x.await("1/2  shop.item[cup].price")
	x.await("[q]uit: ")
	x.typed("n\r")
	x.await("is NOT NULL")
	x.await("[q]uit: ")
	x.typed("=475\r")
	x.await("2/2  shop.item[tea].price")
	x.await("[q]uit: ")
	x.typed("t\r")
	x.await("Checks pass. Merge block")
	if code := x.ends(); code != 0 {
		t.Errorf("resolve ends with %d", code)
	}
	if out := run(false, "query", "SELECT price FROM shop.item ORDER BY 1", "--format", "csv"); !strings.Contains(out, "475\n500\n") {
		t.Errorf("the prices are %s", out)
	}
}

func TestSubmitAsksBeforeItMerges(t *testing.T) {
	tier.Slow(t)
	home, dir := shopOnDisk(t)
	for _, line := range []string{"call shop.set_price sku=tea price=500 --branch eu -c", "request merge eu --into main"} {
		if out, err := aergo(t, home, append([]string{"-C", dir}, strings.Fields(line)...)...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v\n%s", line, err, out)
		}
	}
	for _, step := range [][2]string{{"n", "It was not merged"}, {"y", "1 included"}} {
		x := onTerminal(t, aergo(t, home, "-C", dir, "submit"))
		x.await("→ 500")
		x.await("Merge it?")
		x.typed(step[0] + "\r")
		if x.await(step[1]); x.ends() != 0 {
			t.Errorf("submit fails after the answer %s", step[0])
		}
	}
}
